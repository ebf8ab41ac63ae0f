package main

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/preview"
	"github.com/cozystack/affinityclass/lineage"
)

// residents are the Pods and Machines that are asked about where they exist already: one by
// name, or all that have no node.
type residents struct {
	asked     *named // nil unless one object is named
	pending   bool
	elsewhere bool // its own node is no candidate

	namespace string
	found     []client.Object
	gated     int // Pods that wait for their scheduling gates
}

// asks says whether anything is asked about.
func (r *residents) asks() bool { return r.asked != nil || r.pending }

// parse holds the flags to what can be asked.
func (r *residents) parse(files int) error {
	if r.asked != nil {
		if !r.asked.is(&lineage.Object{GroupKind: state.Pod, Name: r.asked.name}) && !r.asked.is(&lineage.Object{GroupKind: state.Machine, Name: r.asked.name}) {
			return fmt.Errorf("%s: only pod/NAME and machine/NAME have a place already; give the file of other kinds with -f", r.asked)
		}
	}
	switch {
	case r.asked != nil && r.pending, r.asks() && files > 0:
		return errors.New("ask about files with -f, about what is there by KIND/NAME, or about all that waits with --pending: one of them")
	case r.elsewhere && r.asked == nil:
		return errors.New("--elsewhere goes with KIND/NAME: what has no node yet has none to leave")
	}
	return nil
}

// see keeps an object that is asked about.
func (r *residents) see(kind schema.GroupKind, object client.Object) {
	if kind != state.Pod && kind != state.Machine {
		return
	}
	if r.asked != nil {
		if object.GetNamespace() == r.namespace && r.asked.is(&lineage.Object{GroupKind: kind, Name: object.GetName()}) {
			r.found = append(r.found, object)
		}
		return
	}
	if !r.pending || nodeOf(object) != "" || object.GetDeletionTimestamp() != nil {
		return
	}
	if pod, ok := object.(*corev1.Pod); ok && len(pod.Spec.SchedulingGates) > 0 {
		r.gated++
		return
	}
	r.found = append(r.found, object)
}

// notes is what is to be said of all that wait.
func (r *residents) notes() []string {
	var notes []string
	if r.pending && len(r.found) == 0 {
		notes = append(notes, "nothing waits for a node")
	}
	if r.gated > 0 {
		notes = append(notes, fmt.Sprintf("left out, since they wait for their scheduling gates and not for a node: %d Pod(s)", r.gated))
	}
	return notes
}

// requests are theirs, as if they were made anew, in the order in which they were made.
// What a dump lacks of what they need is noted.
func (r *residents) requests(seen *preview.Seen) ([]*placement.Request, error) {
	if r.asked != nil && len(r.found) == 0 {
		return nil, fmt.Errorf("%s not found in namespace %s", r.asked, r.namespace)
	}
	slices.SortFunc(r.found, func(a, b client.Object) int {
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
			cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})
	requests := make([]*placement.Request, len(r.found))
	for i, object := range r.found {
		request, err := preview.RequestOf(object)
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err)
		}
		requests[i] = request.Anew()
		if pod, ok := object.(*corev1.Pod); ok {
			seen.Asked(pod)
		}
	}
	return requests, nil
}

// leave is the snapshot without them: what they take is free.
func (r *residents) leave(s *placement.Snapshot) *placement.Overlay {
	var node string
	var pods, machines []types.NamespacedName
	for _, object := range r.found {
		if r.elsewhere {
			node = nodeOf(object)
		}
		if _, ok := object.(*corev1.Pod); ok {
			pods = append(pods, client.ObjectKeyFromObject(object))
		} else {
			machines = append(machines, client.ObjectKeyFromObject(object))
		}
	}
	return s.Drain(node, pods, machines...)
}

// nodeOf is the node of a Pod or a Machine; empty for none.
func nodeOf(object client.Object) string {
	switch o := object.(type) {
	case *corev1.Pod:
		return o.Spec.NodeName
	case *unstructured.Unstructured:
		node, _, _ := unstructured.NestedString(o.Object, "spec", "nodeName")
		return node
	}
	return ""
}
