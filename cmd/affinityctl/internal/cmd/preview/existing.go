package preview

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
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
	podUIDs   sets.Set[types.UID] // of all Pods, to tell whether a Pod in a manifest exists; empty if selected is true
	gated     int                 // number of Pods blocked by scheduling gates
}

// selected reports whether existing Pods or Machines are previewed, instead of templates.
func (e *existingObjects) selected() bool { return e.ref != nil || e.pending }

// selectExisting returns the Pods and Machines that the options select. It rejects conflicting flags.
func (o *Options) selectExisting() (*existingObjects, error) {
	e := &existingObjects{pending: o.Pending, elsewhere: o.Elsewhere, podUIDs: sets.New[types.UID]()}
	if o.Object != nil {
		ref := *o.Object
		// Passing ref's own name makes Matches compare only the kind, which the user may write as "pods" or "po".
		isPod := ref.Matches(&lineage.Object{GroupKind: state.Pod, Name: ref.Name})
		isMachine := ref.Matches(&lineage.Object{GroupKind: state.Machine, Name: ref.Name})
		if isPod || isMachine {
			e.ref = &ref
		}
	}

	named := o.Object != nil
	files := len(o.Manifests) > 0
	hasSeveralInputs := (named && o.Pending) || (files && named) || (files && o.Pending)
	switch {
	case hasSeveralInputs:
		return nil, errors.New("specify only one of -f, KIND/NAME and --pending")
	case e.elsewhere && e.ref == nil:
		return nil, errors.New("--elsewhere requires pod/NAME or machine/NAME")
	case !named && !files && !o.Pending:
		return nil, errors.New("nothing to preview: specify files with -f, or KIND/NAME")
	}
	return e, nil
}

// observe is called for each object that is loaded, and keeps those that are selected. If the preview is about
// templates or manifests instead, observe records only the UIDs of the Pods.
func (e *existingObjects) observe(kind schema.GroupKind, object client.Object) {
	if kind != state.Pod && kind != state.Machine {
		return
	}

	switch {
	case e.ref != nil:
		if object.GetNamespace() == e.namespace && e.ref.Matches(&lineage.Object{GroupKind: kind, Name: object.GetName()}) {
			e.found = append(e.found, object)
		}
	case e.pending:
		e.keepIfPending(kind, object)
	case kind == state.Pod:
		e.podUIDs.Insert(object.GetUID())
	}
}

// keepIfPending keeps a Pod or Machine that waits for a node. A Pod with scheduling gates is counted, but not kept.
func (e *existingObjects) keepIfPending(kind schema.GroupKind, object client.Object) {
	if source.NodeName(object) != "" || object.GetDeletionTimestamp() != nil {
		return
	}
	if pod, ok := object.(*corev1.Pod); ok && len(pod.Spec.SchedulingGates) > 0 {
		e.gated++
		return
	}
	if kind == state.Machine {
		// A stopped Machine needs no node. One that cannot be decoded is kept, so that requests reports the error.
		if machine, err := source.PlacementRequest(object); err == nil && machine.Stopped {
			return
		}
	}

	e.found = append(e.found, object)
}

// notes returns the notes for --pending.
func (e *existingObjects) notes() []string {
	if e.gated == 0 {
		return nil
	}
	return []string{fmt.Sprintf("skipped %d Pod(s) that are blocked by scheduling gates", e.gated)}
}

// requests returns a placement request for each selected object, oldest first, as if it were
// recreated. It records the Pods in s.coverage, which reports what the snapshot lacks for them.
func (e *existingObjects) requests(ctx context.Context, s *previewState) ([]*placement.Request, error) {
	if e.ref != nil && len(e.found) == 0 {
		return nil, source.NotFound(e.ref.String(), "%s not found in namespace %s", e.ref, e.namespace)
	}

	slices.SortFunc(e.found, func(a, b client.Object) int {
		return cmp.Or(a.GetCreationTimestamp().Compare(b.GetCreationTimestamp().Time),
			cmp.Compare(a.GetNamespace(), b.GetNamespace()), cmp.Compare(a.GetName(), b.GetName()))
	})

	requests := make([]*placement.Request, len(e.found))
	for i, object := range e.found {
		request, err := source.PlacementRequest(object)
		if err != nil {
			return nil, fmt.Errorf("%s/%s: %w", object.GetNamespace(), object.GetName(), err)
		}
		asStored := request.Recreated() // a copy without its node and UID

		// A running Pod would be recreated and pass admission again. Anything else is scheduled as it is stored.
		pod, isPod := object.(*corev1.Pod)
		if isPod {
			s.coverage.AddPod(pod)
		}
		if isPod && pod.Spec.NodeName != "" {
			requests[i] = s.recreate(ctx, pod, asStored)
		} else {
			requests[i] = asStored
		}
	}
	return requests, nil
}

// recreate returns the request for the replacement of a running Pod. stored is the request for the Pod as it runs.
// recreate returns it if the API server no longer accepts the Pod's affinity terms.
func (s *previewState) recreate(ctx context.Context, pod *corev1.Pod, stored *placement.Request) *placement.Request {
	var controller *manifest.Document
	if key, hasTemplate := disruption.ControllerKey(pod); hasTemplate {
		found, err := s.findStoredVersion(ctx, &lineage.Object{GroupKind: key.GroupKind, Namespace: key.Namespace, Name: key.Name})
		if err != nil {
			s.gapNotes = append(s.gapNotes, fmt.Sprintf("the Pod is assumed to be recreated as it runs now: %v", err))
		}
		controller = cmp.Or(found...)
	}

	next, _ := inventory.KnownKinds().Replacement(pod, controller, s.State)
	request, err := s.model.Request(next)
	if err != nil {
		return stored
	}
	request.Replaces = stored
	request = request.Recreated()
	request.NodeName = next.Spec.NodeName // the template may set it
	return request
}

// removeFrom returns a view of the snapshot without the selected objects, which frees their
// resources. It does not change s. With --elsewhere exactly one object is selected, and the view also
// marks its node as drained, so that the node is never a candidate.
func (e *existingObjects) removeFrom(s *placement.Snapshot) *placement.Overlay {
	var node string
	var pods, machines []types.NamespacedName
	for _, object := range e.found {
		if e.elsewhere {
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
