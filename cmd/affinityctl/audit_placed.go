package main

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
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// strangers are the Pods and Machines on nodes that they could not enter now.
type strangers struct {
	Placed []stranger `json:"placed"`          // by whom they belong to
	Notes  []string   `json:"notes,omitempty"` // what could not be told
}

// stranger is one of them.
type stranger struct {
	Owner     string   `json:"owner"` // the application, else the controller; empty for none
	Kind      string   `json:"kind"`
	Namespace string   `json:"namespace"`
	Name      string   `json:"name"`
	Node      string   `json:"node"`
	Why       []string `json:"why"`
}

// settled is what has a node.
type settled struct {
	*placement.Request
	owner string
}

// runPlaced lists the Pods and Machines that could not be scheduled onto their current node today.
func runPlaced(ctx context.Context, src *source, o auditOptions) (*strangers, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	namespace, err := cluster.in(ctx, o.everywhere)
	if err != nil {
		return nil, err
	}
	var all []settled
	var broken error
	read := state.New(state.Options{Observe: state.Observer{Object: func(kind schema.GroupKind, object client.Object) {
		if kind != state.Pod && kind != state.Machine || nodeOf(object) == "" {
			return
		}
		request, err := preview.RequestOf(object)
		if err != nil {
			broken = cmp.Or(broken, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err))
			return
		}
		all = append(all, settled{request, ownerOf(object)})
	}}})
	err = cluster.List(ctx, read, "", state.Node)
	if err == nil {
		err = cluster.List(ctx, read, namespace, state.Pod, state.Machine)
	}
	if err = cmp.Or(err, broken); err != nil {
		return nil, unread(err)
	}
	if err := need(read, namespace, state.Node, state.Pod, state.Machine); err != nil {
		return nil, err
	}
	report, judgedBy, err := evaluateAudit(ctx, src, o) // the class of a Pod is that of its lineage, whatever its labels say
	if err != nil {
		return nil, err
	}
	found := strangersAmong(read, all, report)
	if differs := stricterIn(judgedBy, namespace); differs != nil {
		found.Notes = append(found.Notes, differs.Error())
	}
	return found, nil
}

func strangersAmong(read *state.State, all []settled, report *audit.Report) *strangers {
	outside := map[[2]string]bool{}
	for i := range report.Releases {
		for _, f := range report.Releases[i].Findings {
			outside[[2]string{report.Releases[i].Namespace, f.Pod}] = f.Outside
		}
	}
	found := &strangers{Placed: []stranger{}}
	if untold := report.Summary.Unknown; untold > 0 {
		found.Notes = []string{fmt.Sprintf("%d Pods may be outside their class, of which not all could be told: affinityctl audit says why", untold)}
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
			found.Placed = append(found.Placed, stranger{s.owner, s.Object.Kind, s.Object.Namespace, s.Object.Name, s.NodeName, why})
		}
	}
	slices.SortFunc(found.Placed, func(a, b stranger) int {
		return cmp.Or(cmp.Compare(a.Namespace, b.Namespace), cmp.Compare(a.Owner, b.Owner), cmp.Compare(a.Kind, b.Kind), cmp.Compare(a.Name, b.Name))
	})
	return found
}

// ownerOf is the application by whose labels an object goes, else its controller.
func ownerOf(object client.Object) string {
	labels := object.GetLabels()
	if name := labels[lineage.LabelApplicationName]; name != "" {
		return strings.TrimSpace(labels[lineage.LabelApplicationKind] + " " + name)
	}
	if owner := metav1.GetControllerOf(object); owner != nil {
		return owner.Kind + " " + owner.Name
	}
	return ""
}

// Text is a line for each, for people.
func (s *strangers) Text(width int) string {
	if len(s.Placed) == 0 {
		return cmp.Or(output.Notes(s.Notes, width), "Everything that has a node could enter it now.\n")
	}
	rows := make([]output.Row, 0, len(s.Placed))
	for _, p := range s.Placed {
		rows = append(rows, output.Row{Cells: []string{p.Namespace, cmp.Or(p.Owner, "-"), p.Kind + " " + p.Name, p.Node}, Note: strings.Join(p.Why, "; ")})
	}
	return output.Table(width, []string{"NAMESPACE", "OWNER", "PLACED", "NODE"}, rows) + output.Notes(s.Notes, width)
}
