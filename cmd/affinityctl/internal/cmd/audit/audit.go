package audit

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file runs "affinityctl audit", which evaluates running Pods as if they were created now.

// Options select what to audit. The namespace is that of the source.
type Options struct {
	AllNamespaces bool
	Mode          policy.Mode // evaluate as if every namespace had this mode
	Adopting      bool        // treat the namespace as governed, whatever its labels
	// RequireNodes makes it an error if Nodes cannot be read. Otherwise the report gets a note.
	RequireNodes bool
	// UnreadAsResults also records unreadable Nodes for PolicyReports, which have no notes.
	UnreadAsResults bool
}

// Run evaluates the running Pods and their workloads as if they were created now.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	report, _, err := Evaluate(ctx, src, o)
	if err != nil {
		return nil, err
	}
	return &Report{Report: report}, nil
}

// Evaluate is like Run, and also returns the state that the Pods were evaluated against.
func Evaluate(ctx context.Context, src *source.Source, o Options) (*audit.Report, *state.State, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, nil, err
	}
	namespace, err := cluster.TargetNamespace(ctx, o.AllNamespaces)
	if err != nil {
		return nil, nil, err
	}
	a, st, err := o.newAudit(ctx, src, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	operatorKinds, err := feed.Served(cluster.Kinds, workload.Operators().Kinds()...)
	if err != nil {
		return nil, nil, exit.Unavailable(err)
	}
	progress := output.NewProgress(src.Stderr)
	defer progress.End()
	report, err := a.Run(ctx, cluster.Config, operatorKinds, namespace, func(pods int) { progress.Say("%d Pods evaluated", pods) })
	if err != nil {
		return nil, nil, exit.Unavailable(err)
	}
	return report, st, nil
}

// newAudit loads the policies and prepares the audit of a namespace, or of all if it is "".
func (o *Options) newAudit(ctx context.Context, src *source.Source, cluster *source.Cluster, namespace string) (*audit.Audit, *state.State, error) {
	var needed []schema.GroupKind
	if o.RequireNodes {
		needed = append(needed, state.Node)
	}
	st, err := src.LoadPolicies(ctx, cluster, namespace, needed...)
	if err != nil {
		return nil, nil, err
	}
	evaluator, err := cluster.NewEvaluator(ctx, st, namespace, o.Mode)
	if err != nil {
		return nil, nil, err
	}
	a := audit.New(evaluator, st)
	a.Adopting = o.Adopting
	if missing := st.Unread("", state.Node); missing != nil {
		note := "could not determine which Pods are on a node outside their class: " + missing.Error()
		if o.UnreadAsResults {
			a.NoteUnread(namespace, note)
		} else {
			a.Note(note)
		}
	}
	return a, st, nil
}
