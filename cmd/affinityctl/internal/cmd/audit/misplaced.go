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
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// scheduledObject is what has a node.
type scheduledObject struct {
	*placement.Request
	owner string
}

// FindMisplaced lists the Pods and Machines that could not be scheduled onto their current node today.
func FindMisplaced(ctx context.Context, src *source.Source, o Options) (*MisplacedReport, error) {
	cluster, err := src.Connect()
	if err != nil {
		return nil, err
	}
	namespace, err := cluster.TargetNamespace(ctx, o.AllNamespaces)
	if err != nil {
		return nil, err
	}
	var all []scheduledObject
	var broken error
	read := state.New(state.Options{Observe: state.Observer{Object: func(kind schema.GroupKind, object client.Object) {
		if kind != state.Pod && kind != state.Machine || source.NodeName(object) == "" {
			return
		}
		request, err := source.PlacementRequest(object)
		if err != nil {
			broken = cmp.Or(broken, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err))
			return
		}
		all = append(all, scheduledObject{request, ownerName(object)})
	}}})
	err = cluster.List(ctx, read, "", state.Node)
	if err == nil {
		err = cluster.List(ctx, read, namespace, state.Pod, state.Machine)
	}
	if err = cmp.Or(err, broken); err != nil {
		return nil, exit.Unavailable(err)
	}
	if err := source.RequireKinds(read, namespace, state.Node, state.Pod, state.Machine); err != nil {
		return nil, err
	}
	report, judgedBy, err := Evaluate(ctx, src, o) // the class of a Pod is that of its lineage, whatever its labels say
	if err != nil {
		return nil, err
	}
	found := selectMisplaced(read, all, report)
	if differs := source.RulesMismatch(judgedBy, namespace); differs != nil {
		found.Notes = append(found.Notes, differs.Error())
	}
	return found, nil
}

func selectMisplaced(read *state.State, all []scheduledObject, report *audit.Report) *MisplacedReport {
	outside := map[[2]string]bool{}
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			outside[[2]string{report.Releases[i].Namespace, f.Pod}] = f.Outside
		}
	}
	found := &MisplacedReport{Placed: []Misplaced{}}
	if untold := report.Summary.Unknown; untold > 0 {
		found.Notes = []string{fmt.Sprintf("could not determine whether %d Pods are outside their class; run affinityctl audit for details", untold)}
	}
	for _, s := range all {
		var why []string
		for _, reason := range read.Placement().Unfit(s.Request) {
			why = append(why, reason.Summary())
		}
		if s.Object.Kind == state.Pod.Kind && outside[[2]string{s.Object.Namespace, s.Object.Name}] {
			why = append(why, "outside its class")
		}
		if len(why) > 0 {
			found.Placed = append(found.Placed, Misplaced{s.owner, s.Object.Kind, s.Object.Namespace, s.Object.Name, s.NodeName, why})
		}
	}
	slices.SortFunc(found.Placed, func(a, b Misplaced) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return found
}

// ownerName is the application by whose labels an object goes, else its controller.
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
