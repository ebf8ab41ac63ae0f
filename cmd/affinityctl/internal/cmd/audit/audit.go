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
	in, err := o.load(ctx, src, false)
	if err != nil {
		return nil, err
	}
	report, err := o.evaluate(ctx, src, in)
	if err != nil {
		return nil, err
	}
	return &Report{Report: report}, nil
}

// EvaluateAdoption is like Run for namespaces of a cluster that are treated as governed, whatever their labels.
// It returns a report for each, and the state that the Pods were evaluated against.
func EvaluateAdoption(ctx context.Context, src *source.Source, o Options, namespaces []string) ([]*audit.Report, *state.State, error) {
	in, err := src.LoadForAdoption(ctx, o.Mode, namespaces)
	if err != nil {
		return nil, nil, err
	}
	present := in.State().Policy()
	for _, namespace := range namespaces {
		if err := o.assumeInjection(in.State(), namespace); err != nil {
			return nil, nil, err
		}
	}
	a := o.newAudit(in, "")
	a.Adopting = true
	reports, err := a.ReportEach(ctx, in.Scanner, namespaces)
	for _, report := range reports {
		own, _ := present.Namespace(report.Namespace)
		awaitsInjection := o.Inject != nil && *o.Inject && !own.Inject
		if own.Mode != "" && !awaitsInjection {
			continue
		}
		for i := range report.Releases {
			postponeRestarts(&report.Releases[i])
		}
	}
	return reports, in.State(), err
}

// load reads the snapshot or the cluster. A snapshot has no current namespace, so it is audited as a
// whole unless -n is set. With keepPods, the documents of a snapshot's Pods are kept.
func (o *Options) load(ctx context.Context, src *source.Source, keepPods bool) (*source.Inventory, error) {
	options := source.InventoryOptions{Mode: o.Mode, Hypothetical: o.Inject != nil, Keep: func(*lineage.Object) bool { return keepPods }}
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
	if err := o.assumeInjection(in.State(), namespace); err != nil {
		return nil, err
	}
	report, err := o.newAudit(in, namespace).Report(ctx, in.Scanner, namespace)
	if err != nil {
		return nil, err
	}
	for i := range report.Releases {
		release := &report.Releases[i]
		own, _ := in.State().Policy().Namespace(release.Namespace)
		if own.Mode == "" && own.Inject {
			postponeRestarts(release)
		}
	}
	return report, nil
}

// assumeInjection gives the State's copy of a Namespace the inject label that the options ask for.
func (o *Options) assumeInjection(st *state.State, namespace string) error {
	object, found := state.Object[*corev1.Namespace](st, state.Namespace, types.NamespacedName{Name: namespace})
	if !found || o.Inject == nil {
		return nil
	}
	object = object.DeepCopy()
	metav1.SetMetaDataLabel(&object.ObjectMeta, policy.InjectLabel, strconv.FormatBool(*o.Inject))
	return st.Set(state.Namespace, object)
}

// newAudit returns an Audit that has notes about the Nodes and Pods that were not read.
func (o *Options) newAudit(in *source.Inventory, namespace string) *audit.Audit {
	a := audit.New(in.Evaluator, in.State())
	a.RequireClassNodes = o.RequireClassNodes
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
	return a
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
