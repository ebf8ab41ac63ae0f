package audit

import (
	"context"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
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
	Inject        *bool       // evaluate as if injection were on or off in the namespace; nil keeps its setting
	// RequireClassNodes reports every Pod and workload whose class has no usable node.
	RequireClassNodes bool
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
	in, err := o.load(ctx, src)
	if err != nil {
		return nil, nil, err
	}
	report, err := o.evaluate(ctx, src, in)
	return report, in.state, err
}

// input is what an audit reads.
type input struct {
	namespace string // "" for all
	state     *state.State
	evaluator *audit.Evaluator
	cluster   *source.Cluster  // nil for a snapshot
	snapshot  *source.Snapshot // nil for a cluster
}

// load reads the policies from the snapshot or the cluster. A snapshot has no current namespace, so
// it is audited as a whole unless -n is set.
func (o *Options) load(ctx context.Context, src *source.Source) (in *input, err error) {
	in = &input{}
	var needed []schema.GroupKind
	if o.RequireNodes {
		needed = append(needed, state.Node)
	}
	if len(src.Files) > 0 {
		if o.AllNamespaces {
			*src.Namespace = ""
		}
		if err := files.CheckStdinOnce(src.Files...); err != nil {
			return nil, err
		}
		if in.snapshot, err = src.LoadSnapshot(); err != nil {
			return nil, err
		}
		in.namespace, in.state = *src.Namespace, in.snapshot.State
		in.state.SetUnread(audit.ConfigMap, in.namespace, in.snapshot.UnresolvedClasses(in.namespace))
		in.evaluator = in.snapshot.NewEvaluator(audit.Options{Mode: o.Mode, Running: true})
		if missing := in.state.Unread(in.namespace, append(needed, state.AffinityClass, state.Namespace)...); missing != nil {
			return nil, missing
		}
		return in, nil
	}
	if in.cluster, err = src.Connect(); err != nil {
		return nil, err
	}
	if in.namespace, err = in.cluster.TargetNamespace(ctx, o.AllNamespaces); err != nil {
		return nil, err
	}
	if in.state, err = src.LoadPolicies(ctx, in.cluster, in.namespace, needed...); err != nil {
		return nil, err
	}
	in.evaluator, err = in.cluster.NewEvaluator(ctx, in.state, in.namespace, o.Mode)
	return in, err
}

func (o *Options) evaluate(ctx context.Context, src *source.Source, in *input) (*audit.Report, error) {
	if object, ok := state.Object[*corev1.Namespace](in.state, state.Namespace, types.NamespacedName{Name: in.namespace}); ok && o.Inject != nil {
		object = object.DeepCopy()
		metav1.SetMetaDataLabel(&object.ObjectMeta, policy.InjectLabel, strconv.FormatBool(*o.Inject))
		if err := in.state.Set(state.Namespace, object); err != nil {
			return nil, err
		}
	}
	a := audit.New(in.evaluator, in.state)
	a.Adopting, a.RequireClassNodes = o.Adopting, o.RequireClassNodes
	if missing := in.state.Unread("", state.Node); missing != nil {
		note := "could not determine which Pods are on a node outside their class: " + missing.Error()
		if o.UnreadAsResults {
			a.NoteUnread(in.namespace, note)
		} else {
			a.Note(note)
		}
	}
	if missing := in.state.Unread("", state.Pod); missing != nil {
		a.NoteUnread(in.namespace, "no running Pods were evaluated: "+missing.Error())
	}
	progress := output.NewProgress(src.Stderr)
	defer progress.End()
	report, err := a.RunOn(ctx, in.evaluator.Objects(), in.namespace, func(pods int) { progress.Say("%d Pods evaluated", pods) })
	if err != nil && in.cluster != nil {
		err = exit.Unavailable(err)
	}
	return report, err
}
