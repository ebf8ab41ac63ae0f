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
	a, read, err := o.newAudit(ctx, src, cluster, namespace)
	if err != nil {
		return nil, nil, err
	}
	operated, err := feed.Served(cluster.Kinds, workload.Operators().Kinds()...)
	if err != nil {
		return nil, nil, exit.Unavailable(err)
	}
	line := output.NewProgress(src.Stderr)
	defer line.End()
	report, err := a.Run(ctx, cluster.Config, operated, namespace, func(pods int) { line.Say("%d Pods evaluated", pods) })
	if err != nil {
		return nil, nil, exit.Unavailable(err)
	}
	return report, read, nil
}

// newAudit reads what the Pods are judged by.
func (o *Options) newAudit(ctx context.Context, src *source.Source, cluster *source.Cluster, namespace string) (*audit.Audit, *state.State, error) {
	var needed []schema.GroupKind
	if o.RequireNodes {
		needed = append(needed, state.Node)
	}
	read, err := src.LoadPolicies(ctx, cluster, namespace, needed...)
	if err != nil {
		return nil, nil, err
	}
	decision, err := cluster.NewEvaluator(ctx, read, namespace, o.Mode)
	if err != nil {
		return nil, nil, err
	}
	a := audit.New(decision, read)
	a.Adopting = o.Adopting
	if missing := read.Unread("", state.Node); missing != nil {
		note := "could not determine which Pods are on a node outside their class: " + missing.Error()
		if o.UnreadAsResults {
			a.NoteUnread(namespace, note)
		} else {
			a.Note(note)
		}
	}
	return a, read, nil
}
