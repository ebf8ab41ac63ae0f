package audit

import (
	"cmp"
	"context"
	"errors"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// This file runs "affinityctl audit", which evaluates running Pods as if they were created now.

// Options select what to audit.
type Options struct {
	Namespace     string // replaces that of the source
	AllNamespaces bool
	Mode          policy.Mode // evaluate as if every namespace had this mode
	Inject        *bool       // evaluate as if injection were on or off in the namespace; nil keeps its setting
	// RequireClassNodes reports every Pod and workload whose class has no usable node.
	RequireClassNodes bool
	// RequireNodes makes it an error if Nodes cannot be read. Otherwise the report gets a note.
	RequireNodes bool
	// UnreadAsResults also records unreadable Nodes for PolicyReports, which have no notes.
	UnreadAsResults bool
	// DryRun sends next Pods to the API server as dry runs, if another admission plugin seems to change them.
	DryRun bool
}

// Run evaluates the running Pods and their workloads as if they were created now.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	const keepPods = false
	in, err := o.load(ctx, src, keepPods)
	if err != nil {
		return nil, err
	}
	report, err := o.evaluate(ctx, in)
	if err != nil {
		return nil, err
	}
	return &Report{Report: report, Conclusions: conclusion.List(report.Workloads), mode: o.Mode}, nil
}

// EvaluateAdoption is like Run for namespaces of a cluster that are treated as governed, whatever their labels.
// It returns a report for each, and the state that the Pods were evaluated against.
func EvaluateAdoption(ctx context.Context, src *source.Source, o Options, namespaces []string) ([]*scan.Report, *state.State, error) {
	in, err := src.LoadForAdoption(ctx, o.Mode, namespaces)
	if err != nil {
		return nil, nil, err
	}
	a := o.newAudit(in, "") // the notes are not about one namespace
	a.Adopting = true
	reports, err := a.ReportEach(ctx, in.Scanner, namespaces)
	return reports, in.State(), err
}

// load reads the snapshot or the cluster. A snapshot has no current namespace, so it is audited as a
// whole unless -n is set. With keepPods, the documents of a snapshot's Pods are kept.
func (o *Options) load(ctx context.Context, src *source.Source, keepPods bool) (*source.Inventory, error) {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return nil, err
	}

	fromCluster := len(src.Files) == 0
	namespace := cmp.Or(o.Namespace, *src.Namespace)
	if o.AllNamespaces {
		namespace = ""
	} else if namespace == "" && fromCluster {
		cluster, err := src.Connect()
		if err != nil {
			return nil, err
		}
		namespace = cluster.Namespace
	}

	options := source.InventoryOptions{
		Neighbours: true,
		Namespace:  &namespace,
		Mode:       o.Mode,
		SkipEvents: o.Inject != nil, // they describe the present policy
		DryRun:     o.DryRun,
		Keep:       func(*lineage.Object) bool { return keepPods },
	}
	if o.RequireNodes {
		options.Needed = append(options.Needed, state.Node)
	}
	in, err := src.LoadInventory(ctx, options)
	if err != nil {
		return nil, err
	}

	// Fail if essential input is missing. A snapshot must have the classes and the Namespaces. In a cluster,
	// the Pods must be readable.
	if in.Snapshot != nil {
		// A release may take its class from valuesFrom, which is not read from a snapshot. Record that as unread.
		in.State().SetUnread(scan.ConfigMap, namespace, in.Snapshot.UnresolvedClasses(namespace))
		if missing := in.State().Unread(namespace, append(options.Needed, state.AffinityClass, state.Namespace)...); missing != nil {
			return nil, missing
		}
	} else if in.PodsUnread() {
		return nil, exit.Unavailable(errors.New(in.Notes()[0])) // the notes say what could not be read
	}
	return in, nil
}

func (o *Options) evaluate(ctx context.Context, in *source.Inventory) (*scan.Report, error) {
	return o.newAudit(in, in.Selected()).Report(ctx, in.Scanner, in.Selected())
}

// newAudit returns an Audit that has notes about the Nodes and Pods that were not read. Note only adds text
// to the report. NoteUnread also records that the namespace was not evaluated in full.
func (o *Options) newAudit(in *source.Inventory, namespace string) *scan.Audit {
	a := scan.New(in.Evaluator, in.State())
	a.RequireClassNodes = o.RequireClassNodes
	a.Inject = o.Inject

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
