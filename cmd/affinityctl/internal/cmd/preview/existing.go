package preview

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
)

// This file finds the existing Pods and Kairon Machines (virtual machines) whose placement is
// previewed.

// existingObjects selects the existing Pods and Machines to preview: either one by name, or all that
// have no node.
type existingObjects struct {
	ref       *source.ObjectRef // nil unless one object is named
	pending   bool
	elsewhere bool // exclude the object's current node

	namespace string
	found     []client.Object
	podUIDs   sets.Set[types.UID] // of all Pods, to tell whether a Pod in a manifest exists
	gated     int                 // number of Pods blocked by scheduling gates
}

// selected reports whether existing Pods or Machines are previewed, instead of templates.
func (r *existingObjects) selected() bool { return r.ref != nil || r.pending }

// selectExisting returns the Pods and Machines that the options select. It rejects conflicting flags.
func (o *Options) selectExisting() (*existingObjects, error) {
	r := &existingObjects{pending: o.Pending, elsewhere: o.Elsewhere, podUIDs: sets.New[types.UID]()}
	if o.Object != nil {
		ref := *o.Object
		if ref.Matches(&lineage.Object{GroupKind: state.Pod, Name: ref.Name}) || ref.Matches(&lineage.Object{GroupKind: state.Machine, Name: ref.Name}) {
			r.ref = &ref
		}
	}
	switch named, files := o.Object != nil, len(o.Manifests) > 0; {
	case named && o.Pending, files && (named || o.Pending):
		return nil, errors.New("specify only one of -f, KIND/NAME and --pending")
	case r.elsewhere && r.ref == nil:
		return nil, errors.New("--elsewhere requires pod/NAME or machine/NAME")
	case !named && !files && !o.Pending:
		return nil, errors.New("nothing to preview: specify files with -f, or KIND/NAME")
	}
	return r, nil
}

// observe keeps the object if it is selected.
func (r *existingObjects) observe(kind schema.GroupKind, object client.Object) {
	if kind != state.Pod && kind != state.Machine {
		return
	}
	if kind == state.Pod && !r.selected() {
		r.podUIDs.Insert(object.GetUID())
	}
	if r.ref != nil {
		if object.GetNamespace() == r.namespace && r.ref.Matches(&lineage.Object{GroupKind: kind, Name: object.GetName()}) {
			r.found = append(r.found, object)
		}
		return
	}
	if !r.pending || source.NodeName(object) != "" || object.GetDeletionTimestamp() != nil {
		return
	}
	if pod, ok := object.(*corev1.Pod); ok && len(pod.Spec.SchedulingGates) > 0 {
		r.gated++
		return
	}
	if kind == state.Machine {
		if machine, err := source.PlacementRequest(object); err == nil && machine.Stopped {
			return
		}
	}
	r.found = append(r.found, object)
}

// notes returns the notes for --pending.
func (r *existingObjects) notes() []string {
	var notes []string
	if r.pending && len(r.found) == 0 {
		notes = append(notes, "no Pod or Machine is waiting for a node")
	}
	if r.gated > 0 {
		notes = append(notes, fmt.Sprintf("skipped %d Pod(s) that are blocked by scheduling gates", r.gated))
	}
	return notes
}

// requests returns a placement request for each selected object, oldest first, as if it were
// recreated. It records the Pods in seen, which reports what the snapshot lacks for them.
func (r *existingObjects) requests(model *source.PodModel, seen *source.Coverage) ([]*placement.Request, error) {
	if r.ref != nil && len(r.found) == 0 {
		return nil, fmt.Errorf("%s not found in namespace %s", r.ref, r.namespace)
	}
	slices.SortFunc(r.found, func(a, b client.Object) int {
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
			cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})
	requests := make([]*placement.Request, len(r.found))
	for i, object := range r.found {
		request, err := source.PlacementRequest(object)
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err)
		}
		requests[i] = request.Anew()
		if pod, ok := object.(*corev1.Pod); ok {
			seen.AddPod(pod)
			if pod.Spec.NodeName != "" { // a Pod without a node is scheduled as it is
				requests[i] = recreate(model, pod, requests[i])
			}
		}
	}
	return requests, nil
}

// recreate returns the request for a copy of a running Pod that passes admission now, when its class
// may have changed. It returns stored for a Pod whose terms the API server no longer accepts.
func recreate(model *source.PodModel, pod *corev1.Pod, stored *placement.Request) *placement.Request {
	pod = pod.DeepCopy()
	pod.UID = cmp.Or(pod.UID, "stored") // marks the Pod as admitted, also in a handwritten snapshot
	pod.Spec.NodeName, pod.Status = "", corev1.PodStatus{}
	affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	request, err := model.Request(pod)
	if err != nil {
		return stored
	}
	request.Replaces = stored
	return request.Anew()
}

// removeFrom returns a view of the snapshot without the selected objects, which frees their
// resources.
func (r *existingObjects) removeFrom(s *placement.Snapshot) *placement.Overlay {
	var node string
	var pods, machines []types.NamespacedName
	for _, object := range r.found {
		if r.elsewhere {
			node = source.NodeName(object)
		}
		if _, ok := object.(*corev1.Pod); ok {
			pods = append(pods, client.ObjectKeyFromObject(object))
		} else {
			machines = append(machines, client.ObjectKeyFromObject(object))
		}
	}
	return s.Drain(node, pods, machines...)
}
