package lineage

import (
	"context"
	"errors"
	"slices"
	"sync"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file implements Trace, which walks an object's owners up to the HelmRelease that deployed
// it. The walk is a depth-first search: visit calls resolve, which follows each link of the object and calls visit
// for the object at its end. One step along a link is a hop. A typical walk has three:
//
//	Pod -(controller)-> ReplicaSet -(controller)-> Deployment -(Flux label)-> HelmRelease

// Limits of one walk. They are needed because the API server accepts a Pod with thousands of
// owner references.
const (
	maxHops        = 16 // from the object up to the last hop
	maxReads       = 32 // distinct references read
	maxOtherOwners = 8  // references of one object that are not its controller
)

// Trace walks from the object to the HelmRelease that deployed it. It reads each reference and
// visits each object at most once. See the Outcome types for the possible results.
func Trace(ctx context.Context, object *Object, get Getter) Outcome {
	w := walkPool.Get().(*walk)

	w.get = get
	w.path = w.buffers.path[:0]
	w.reads = w.buffers.reads[:0]
	w.done = w.buffers.done[:0]
	outcome := w.visit(ctx, &Hop{Ref: object.ref(), Object: object})

	*w = walk{} // do not keep the objects alive from the pool
	walkPool.Put(w)
	return outcome
}

// walkPool reuses walk buffers, which would otherwise be half of a review's allocations.
var walkPool = sync.Pool{New: func() any { return new(walk) }}

// typicalHops is the length up to which a walk needs no allocation for its own state.
const typicalHops = 8

// walk is the state of one Trace. It uses slices rather than maps because walks are short.
// Hops are passed by pointer to keep stack frames small.
type walk struct {
	get     Getter
	path    []Hop        // from the object to where the walk is now
	reads   []readResult // the Getter's responses so far
	done    []visited    // the objects whose outcome is known
	buffers struct {     // initial storage of the slices above; no outcome may refer to it
		path  [typicalHops]Hop
		reads [typicalHops]readResult
		done  [typicalHops]visited
	}
}

type readResult struct {
	ref    Ref
	object *Object
	err    error
}

// visited caches the outcome of an object, in case another branch reaches it too.
type visited struct {
	object  *Object
	depth   int // the object's index in the outcome's chain
	outcome Outcome
}

// visit returns the outcome for the object at hop.
func (w *walk) visit(ctx context.Context, hop *Hop) Outcome {
	for i := range w.done {
		if w.done[i].object.isSame(hop.Object) {
			return w.reuseOutcome(&w.done[i], hop)
		}
	}

	depth := len(w.path)
	w.path = append(w.path, *hop)
	outcome := w.resolve(ctx, hop.Object)
	w.path = w.path[:depth]

	w.done = append(w.done, visited{object: hop.Object, depth: depth, outcome: outcome})
	return outcome
}

// resolve returns the outcome for an object. It applies these rules in order:
//  1. An application release ends the walk.
//  2. The owner references are followed. While the object is unmanaged, the Flux label is tried next, and then
//     the application labels.
//  3. A release that is still unmanaged has no other release above it, and ends the walk.
func (w *walk) resolve(ctx context.Context, object *Object) Outcome {
	if object.isLocalRelease() && IsApplication(object) {
		return Resolved{Release: object, Chain: w.chain()}
	}

	outcome := w.followOwners(ctx, object)
	if isUnmanaged(outcome) {
		outcome = w.followFluxLabel(ctx, object, outcome)
	}
	if isUnmanaged(outcome) {
		outcome = w.followApplicationLabels(ctx, object, outcome)
	}
	if !isUnmanaged(outcome) || !object.isLocalRelease() {
		return outcome
	}

	// The object is a release with no other release above it.
	if end, ok := outcome.(Unmanaged); ok && end.Top == object {
		return Resolved{Release: object, Chain: end.Chain} // the common case; reuse the chain
	}
	return Resolved{Release: object, Chain: w.chain()}
}

// followOwners follows the controller reference. It follows the other references only if there
// is no controller or the controller is unmanaged. It returns nil if there are no references.
func (w *walk) followOwners(ctx context.Context, object *Object) Outcome {
	var outcome Outcome
	controller := slices.IndexFunc(object.Owners, IsController)
	if controller >= 0 {
		outcome = w.followOwner(ctx, object, controller, ViaController)
	}

	if isUnmanaged(outcome) {
		return w.followOtherOwners(ctx, object, controller, outcome)
	}
	return outcome
}

// IsController reports whether a reference names the controller.
func IsController(owner metav1.OwnerReference) bool {
	return owner.Controller != nil && *owner.Controller
}

// followOtherOwners follows up to maxOtherOwners non-controller references, in order. If all of
// them are unmanaged and more remain, the chain is Broken: an owner that was never read might
// lead to a release.
//
// controller is the index of the controller reference, and outcome is where that reference led. They are -1
// and nil if the object has no controller.
func (w *walk) followOtherOwners(ctx context.Context, object *Object, controller int, outcome Outcome) Outcome {
	var followed []int
	for i := range object.Owners {
		if i == controller || isDuplicateOwner(object.Owners, followed, i) {
			continue
		}
		if len(followed) == maxOtherOwners {
			if isUnmanaged(outcome) {
				return w.broken(&Hop{Ref: ownerRef(object, i), Via: ViaOwner}, BrokenBound)
			}
			break
		}

		followed = append(followed, i)
		outcome = mergeOutcomes(outcome, w.followOwner(ctx, object, i, ViaOwner))
		if _, unknown := outcome.(Unknown); unknown {
			break // no other outcome takes precedence over it
		}
	}
	return outcome
}

// isDuplicateOwner reports whether owners[i] equals one of the references already followed.
func isDuplicateOwner(owners []metav1.OwnerReference, followed []int, i int) bool {
	return slices.ContainsFunc(followed, func(earlier int) bool {
		a, b := &owners[earlier], &owners[i]
		return a.UID == b.UID && a.Name == b.Name && a.Kind == b.Kind && a.APIVersion == b.APIVersion
	})
}

// ownerRef converts an owner reference to a Ref. It drops the version, because an old apiVersion
// still identifies the same object.
func ownerRef(object *Object, i int) Ref {
	owner := &object.Owners[i]
	kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
	return Ref{GroupKind: kind, Namespace: object.Namespace, Name: owner.Name, UID: owner.UID}
}

// followOwner follows one reference. A missing owner or a UID mismatch breaks the chain.
func (w *walk) followOwner(ctx context.Context, object *Object, i int, via Via) Outcome {
	hop := &Hop{Ref: ownerRef(object, i), Via: via}
	if hop.Ref.Name == "" || hop.Ref.Kind == "" {
		return w.broken(hop, BrokenDangling)
	}

	read, overLimit := w.readOnce(ctx, &hop.Ref)
	switch {
	case overLimit:
		return w.broken(hop, BrokenBound)
	case errors.Is(read.err, ErrNotFound):
		return w.broken(hop, BrokenDangling)
	case read.err != nil:
		return w.unknown(hop, read.err)
	}

	// Check that the reference means this owner:
	//   - An owner from a file may lack a UID. Any reference with its name then matches.
	//   - If both have a UID, the UIDs must be equal.
	//   - If only the reference lacks a UID, the owner must be in the same namespace. Otherwise a guessed name
	//     would reveal whether a cluster-scoped object exists.
	ownerHasUID := read.object.UID != ""
	refHasUID := hop.Ref.UID != ""
	hasOtherUID := refHasUID && hop.Ref.UID != read.object.UID
	leavesNamespaceByName := !refHasUID && read.object.Namespace != object.Namespace
	if ownerHasUID && (hasOtherUID || leavesNamespaceByName) {
		return w.broken(hop, BrokenDangling)
	}

	hop.Object = read.object
	return w.visitUnlessCycle(ctx, hop)
}

// visitUnlessCycle continues the walk at hop, unless its object is already on the path.
func (w *walk) visitUnlessCycle(ctx context.Context, hop *Hop) Outcome {
	for i := range w.path {
		if w.path[i].Object.isSame(hop.Object) {
			return w.broken(hop, BrokenCycle)
		}
	}
	return w.visit(ctx, hop)
}

// errIncompleteObject guards against a faulty Getter. A HelmRelease without its Release fields
// must not be mistaken for one that deploys to this cluster.
var errIncompleteObject = errors.New("the getter returned neither a complete object nor an error")

// readOnce calls the Getter once for each distinct reference. It returns overLimit, without reading,
// if the read would exceed maxHops or maxReads.
func (w *walk) readOnce(ctx context.Context, ref *Ref) (read *readResult, overLimit bool) {
	if len(w.path) > maxHops {
		return nil, true
	}
	for i := range w.reads {
		if w.reads[i].ref == *ref {
			return &w.reads[i], false
		}
	}
	if len(w.reads) == maxReads {
		return nil, true
	}

	object, err := w.get.Get(ctx, *ref)
	if err == nil && isIncomplete(object) {
		err = errIncompleteObject
	}
	w.reads = append(w.reads, readResult{ref: *ref, object: object, err: err})
	return &w.reads[len(w.reads)-1], false
}

func isIncomplete(object *Object) bool {
	if object == nil {
		return true
	}
	return object.GroupKind == HelmRelease && object.Release == nil
}

// chain returns a copy of the current path, because an outcome outlives the pooled walk.
func (w *walk) chain() []Hop { return slices.Clone(w.path) }

func (w *walk) broken(hop *Hop, why BrokenWhy) Outcome {
	return Broken{Hop: *hop, Chain: w.chain(), Why: why}
}

func (w *walk) unknown(hop *Hop, err error) Outcome {
	lasting := errors.Is(err, ErrForbidden) || errors.Is(err, ErrNoKind)
	return Unknown{Hop: *hop, Chain: w.chain(), Lasting: lasting, Err: err}
}

// reuseOutcome returns the outcome that another branch found for the same object, with the start
// of each chain replaced by the current path. For example, if the first branch found Pod < A < C < release and
// this one reaches C through B, the result is Pod < B < C < release. The new chain can be longer than the first,
// so maxHops is checked again.
func (w *walk) reuseOutcome(seen *visited, hop *Hop) Outcome {
	move := func(chain []Hop) []Hop {
		moved := append(w.chain(), *hop)
		return append(moved, chain[seen.depth+1:]...)
	}

	// longest is the longest new chain. It stays nil for Broken and Unknown, which keep their own failure.
	var longest []Hop
	outcome := seen.outcome
	switch o := outcome.(type) {
	case Resolved:
		o.Chain = move(o.Chain)
		outcome = o
		longest = o.Chain
	case Unmanaged:
		o.Chain = move(o.Chain)
		outcome = o
		longest = o.Chain
	case Broken:
		o.Chain = move(o.Chain)
		outcome = o
	case Unknown:
		o.Chain = move(o.Chain)
		outcome = o
	case Ambiguous:
		o.Branches = slices.Clone(o.Branches)
		for i := range o.Branches {
			o.Branches[i].Chain = move(o.Branches[i].Chain)
			if len(o.Branches[i].Chain) > len(longest) {
				longest = o.Branches[i].Chain
			}
		}
		outcome = o
	}

	if len(longest) > maxHops+1 { // a chain also has the starting object
		return w.broken(hop, BrokenBound)
	}
	return outcome
}
