package audit

import (
	"context"
	"errors"
	"slices"
	"strconv"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/fix"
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
	in, err := o.load(ctx, src, false)
	if err != nil {
		return nil, nil, err
	}
	report, err := o.evaluate(ctx, src, in)
	return report, in.State(), err
}

// load reads the snapshot or the cluster. A snapshot has no current namespace, so it is audited as a
// whole unless -n is set. With keepPods, the documents of a snapshot's Pods are kept.
func (o *Options) load(ctx context.Context, src *source.Source, keepPods bool) (*source.Inventory, error) {
	options := source.InventoryOptions{Mode: o.Mode, Hypothetical: o.Adopting || o.Inject != nil, Keep: func(*lineage.Object) bool { return keepPods }}
	if o.RequireNodes {
		options.Needed = append(options.Needed, state.Node)
	}
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return nil, err
	}
	if o.AllNamespaces {
		*src.Namespace = ""
	} else if len(src.Files) == 0 {
		cluster, err := src.Connect()
		if err != nil {
			return nil, err
		}
		*src.Namespace = cluster.Namespace
	}
	namespace := *src.Namespace
	in, err := src.LoadInventory(ctx, options)
	switch {
	case err != nil:
		return nil, err
	case in.Snapshot != nil:
		in.State().SetUnread(audit.ConfigMap, namespace, in.Snapshot.UnresolvedClasses(namespace))
		if missing := in.State().Unread(namespace, append(options.Needed, state.AffinityClass, state.Namespace)...); missing != nil {
			return nil, missing
		}
	case in.PodsUnread():
		return nil, exit.Unavailable(errors.New(in.Notes()[0]))
	}
	return in, nil
}

func (o *Options) evaluate(ctx context.Context, src *source.Source, in *source.Inventory) (*audit.Report, error) {
	namespace := *src.Namespace
	settings, _ := in.State().Policy().Namespace(namespace)
	awaitsInjection := o.Inject != nil && *o.Inject && !settings.Inject
	if object, ok := state.Object[*corev1.Namespace](in.State(), state.Namespace, types.NamespacedName{Name: namespace}); ok && o.Inject != nil {
		object = object.DeepCopy()
		metav1.SetMetaDataLabel(&object.ObjectMeta, policy.InjectLabel, strconv.FormatBool(*o.Inject))
		if err := in.State().Set(state.Namespace, object); err != nil {
			return nil, err
		}
	}
	a := audit.New(in.Evaluator, in.State())
	a.Adopting, a.RequireClassNodes = o.Adopting, o.RequireClassNodes
	if missing := in.State().Unread("", state.Node); missing != nil {
		note := "could not determine which Pods are on a node outside their class: " + missing.Error()
		if o.UnreadAsResults {
			a.NoteUnread(namespace, note)
		} else {
			a.Note(note)
		}
	}
	if missing := in.State().Unread("", state.Pod); missing != nil {
		a.NoteUnread(namespace, "no running Pods were evaluated: "+missing.Error())
	}
	report, err := a.Report(ctx, in.Scanner, namespace)
	if err != nil {
		return nil, err
	}
	for i := range report.Releases {
		release := &report.Releases[i]
		own, _ := in.State().Policy().Namespace(release.Namespace)
		if awaitsInjection || own.Mode == "" && (o.Adopting || own.Inject) {
			postponeRestarts(release)
		}
	}
	return report, nil
}

// postponeRestarts rewrites the fixes of an entry that assumes settings which its namespace does not have yet.
// A restart would not move its Pods now.
func postponeRestarts(release *audit.Release) {
	postpone := func(advice *audit.Advice) (changed bool) {
		if len(advice.Fixes) == 0 || advice.Fixes[0].Kind != fix.Recreate {
			return false
		}
		advice.Fixes = slices.Clone(advice.Fixes)
		first := &advice.Fixes[0]
		first.Text, first.Command = "adopt the namespace first, and only then "+first.Text, ""
		return true
	}
	for i := range release.Findings {
		postpone(&release.Findings[i].Advice)
	}
	for i := range release.Workloads {
		postpone(&release.Workloads[i].Advice)
	}
	for i := range release.Problems {
		if p := &release.Problems[i]; postpone(&p.Advice) {
			p.Message = p.Problem + "; " + p.Fixes[0].String()
		}
	}
}
