package source

import (
	"cmp"
	"context"
	"errors"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// AuditOptions select what to audit.
type AuditOptions struct {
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
}

// LoadForAudit reads the snapshot or the cluster. A snapshot has no current namespace, so it is audited as a
// whole unless -n is set. With keepPods, the documents of a snapshot's Pods are kept.
func (s *Source) LoadForAudit(ctx context.Context, o AuditOptions, keepPods bool) (*Inventory, error) {
	if err := files.CheckStdinOnce(s.Files...); err != nil {
		return nil, err
	}

	fromCluster := len(s.Files) == 0
	namespace := cmp.Or(o.Namespace, *s.Namespace)
	if o.AllNamespaces {
		namespace = ""
	} else if namespace == "" && fromCluster {
		cluster, err := s.Connect()
		if err != nil {
			return nil, err
		}
		namespace = cluster.Namespace
	}

	options := InventoryOptions{
		Neighbours: true,
		Namespace:  &namespace,
		Mode:       o.Mode,
		SkipEvents: o.Inject != nil, // they describe the present policy
		Keep:       func(*lineage.Object) bool { return keepPods },
	}
	if o.RequireNodes {
		options.Needed = append(options.Needed, state.Node)
	}
	in, err := s.LoadInventory(ctx, options)
	if err != nil {
		return nil, err
	}

	// Fail if essential input is missing. A snapshot must have the classes and the Namespaces. In a cluster,
	// the Pods must be readable.
	if in.Snapshot != nil {
		// A release may take its class from valuesFrom, which is not read from a snapshot. Record that as unread.
		in.State().RecordRead(scan.ConfigMap, namespace, in.Snapshot.UnresolvedClasses(namespace))
		if missing := in.State().Unread(namespace, append(options.Needed, state.AffinityClass, state.Namespace)...); missing != nil {
			return nil, missing
		}
	} else if in.PodsUnread() {
		return nil, exit.Unavailable(errors.New(in.Notes()[0])) // the notes say what could not be read
	}
	return in, nil
}

// Audit evaluates the running Pods and the workloads of the selected namespaces as if they were created now.
func (in *Inventory) Audit(ctx context.Context, o AuditOptions) (*scan.Report, error) {
	return in.NewAudit(o, in.Selected()).Report(ctx, in.Scanner, in.Selected())
}

// NewAudit returns an Audit that has notes about the Nodes and Pods that were not read. Note only adds text
// to the report. NoteUnread also records that the namespace was not evaluated in full.
func (in *Inventory) NewAudit(o AuditOptions, namespace string) *scan.Audit {
	a := scan.NewAudit(in.Evaluator, in.State())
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
