package audit

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds the Pods and Kairon Machines (virtual machines) that run on a node outside their
// AffinityClass.
//
// It combines two checks. The scheduler model finds the objects that no longer match the labels of their
// node, or do not tolerate one of its taints. The ordinary audit finds the Pods whose node is not
// in their class.

// scheduledObject is a Pod or Machine that is assigned to a node.
type scheduledObject struct {
	*placement.Request
	owner string
}

// FindMisplaced lists the Pods and Machines that could not be scheduled onto their current node today.
func FindMisplaced(ctx context.Context, src *source.Source, o source.AuditOptions) (*MisplacedReport, error) {
	const keepPods = true // loadPlacement reads the Pods of a snapshot a second time
	in, err := src.LoadForAudit(ctx, o, keepPods)
	if err != nil {
		return nil, err
	}
	namespace := in.Selected()

	// The State does not keep whole Pods, so collect the scheduled ones while it loads.
	var all []scheduledObject
	var convertErr error
	collect := func(kind schema.GroupKind, object client.Object) {
		isPlaceable := kind == state.Pod || kind == state.Machine
		if !isPlaceable || source.NodeName(object) == "" {
			return
		}
		if namespace != "" && object.GetNamespace() != namespace {
			return
		}

		request, err := source.PlacementRequest(object)
		if err != nil {
			convertErr = cmp.Or(convertErr, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err))
			return
		}
		all = append(all, scheduledObject{request, ownerName(object)})
	}
	st, err := loadPlacement(ctx, in, namespace, state.Options{Observe: state.Observer{Object: collect}})
	if err != nil {
		return nil, err
	}
	if convertErr != nil {
		return nil, exit.Unavailable(convertErr)
	}

	report, err := in.Audit(ctx, o) // a Pod's class comes from its lineage, not from its labels
	if err != nil {
		return nil, err
	}

	found := selectMisplaced(st, all, report)
	if mismatch := source.RulesMismatch(in.State(), namespace); mismatch != nil {
		found.Notes = append(found.Notes, mismatch.Error())
	}
	return found, nil
}

// loadPlacement reads the nodes, Pods and Machines into a new State.
func loadPlacement(ctx context.Context, in *source.Inventory, namespace string, options state.Options) (*state.State, error) {
	if in.Snapshot != nil {
		if missing := in.State().Unread("", state.Node, state.Pod); missing != nil {
			return nil, missing
		}
		return in.Snapshot.NewState(options)
	}

	st := state.New(options)
	nodesErr := in.Cluster.List(ctx, st, "", state.Node)
	podsErr := in.Cluster.List(ctx, st, namespace, state.Pod, state.Machine)
	if err := cmp.Or(nodesErr, podsErr); err != nil {
		return nil, exit.Unavailable(err)
	}
	return st, source.RequireKinds(st, namespace, state.Node, state.Pod, state.Machine)
}

// selectMisplaced returns the objects that no longer fit their node, or that the audit finds outside their class.
func selectMisplaced(st *state.State, all []scheduledObject, report *scan.Report) *MisplacedReport {
	outside := map[client.ObjectKey]bool{}
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			outside[client.ObjectKey{Namespace: report.Releases[i].Namespace, Name: f.Pod}] = f.Outside
		}
	}

	found := &MisplacedReport{Placed: []Misplaced{}}
	if unknown := report.Summary.Unknown; unknown > 0 {
		found.Notes = []string{fmt.Sprintf("could not determine whether %d Pods are outside their class; run affinityctl audit for details", unknown)}
	}

	for _, s := range all {
		var why []string
		for _, reason := range st.Placement().Unfit(s.Request) {
			why = append(why, reason.Summary())
		}
		if s.Object.Kind == state.Pod.Kind && outside[client.ObjectKey{Namespace: s.Object.Namespace, Name: s.Object.Name}] {
			why = append(why, "outside its class")
		}
		if len(why) > 0 {
			found.Placed = append(found.Placed, Misplaced{
				Owner: s.owner, Kind: s.Object.Kind, Namespace: s.Object.Namespace, Name: s.Object.Name, Node: s.NodeName, Why: why,
			})
		}
	}

	slices.SortFunc(found.Placed, func(a, b Misplaced) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return found
}

// ownerName returns the application named by an object's labels, or else its controller.
func ownerName(object client.Object) string {
	labels := object.GetLabels()
	if name := labels[lineage.LabelApplicationName]; name != "" {
		return strings.TrimSpace(labels[lineage.LabelApplicationKind] + " " + name)
	}
	if owner := metav1.GetControllerOf(object); owner != nil {
		return owner.Kind + " " + owner.Name
	}
	return ""
}
