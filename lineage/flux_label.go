package lineage

import (
	"cmp"
	"context"
	"errors"

	"k8s.io/apimachinery/pkg/types"
)

// This file follows the labels that Flux puts on an object to the HelmRelease that deployed the
// object.

// followFluxLabel continues the walk at the HelmRelease named by the object's Flux labels. viaOwners is the
// outcome of following the object's owner references, which led to no release. It is nil if the object has none.
//
// Labels are untrusted. If the release does not exist, does not deploy into the object's
// namespace, or the cluster has no HelmRelease CRD, the outcome is the same Unmanaged with
// WhyFluxLabel. Only a failed read is Unknown.
func (w *walk) followFluxLabel(ctx context.Context, object *Object, viaOwners Outcome) Outcome {
	name, labelled := FluxRelease(object)
	if !labelled {
		return w.unmanaged(object, viaOwners, WhyNoOwner)
	}

	ref := Ref{GroupKind: HelmRelease, Namespace: name.Namespace, Name: name.Name}
	hop := &Hop{Ref: ref, Via: ViaFluxLabel}

	// Into tells the Getter that the release counts only if it deploys into this namespace. The outcome does not need
	// that, so it is set after the hop has copied ref.
	ref.Into = object.Namespace
	read, overLimit := w.readOnce(ctx, &ref)
	switch {
	case overLimit:
		return w.broken(hop, BrokenBound)
	case isAbsent(read.err):
		return w.unmanaged(object, viaOwners, WhyFluxLabel)
	case read.err != nil:
		return w.unknown(hop, read.err)
	case !read.object.DeploysInto(object.Namespace):
		return w.unmanaged(object, viaOwners, WhyFluxLabel)
	}

	hop.Object = read.object
	w.setBypassed(hop, object, viaOwners)
	return w.visitUnlessCycle(ctx, hop)
}

// setBypassed records in hop the owners of a labelled object, which led to no release. The object is the last one
// on the current path.
func (w *walk) setBypassed(hop *Hop, object *Object, viaOwners Outcome) {
	if above, ok := viaOwners.(Unmanaged); ok && above.Top != object {
		hop.Bypassed = above.Top
		hop.BypassedChain = new(above.Chain[len(w.path)-1:])
	}
}

// isAbsent reports whether a release does not exist, or the cluster has no HelmRelease CRD.
func isAbsent(err error) bool { return errors.Is(err, ErrNotFound) || errors.Is(err, ErrNoKind) }

// unmanaged returns the Unmanaged outcome for object. It prefers the outcome of the owner chain,
// unless that is only WhyNoOwner and this object has a more specific reason.
func (w *walk) unmanaged(object *Object, viaOwners Outcome, why Why) Outcome {
	above, hasOwners := viaOwners.(Unmanaged)
	moreSpecific := why != WhyNoOwner && above.Why == WhyNoOwner
	if hasOwners && !moreSpecific {
		return above
	}
	return Unmanaged{Top: object, Chain: w.chain(), Why: why}
}

// FluxRelease returns the release named by the object's Flux labels. It returns false if the
// object is nil or has no such labels. It does not verify that the release exists or that it
// deploys into the object's namespace.
func FluxRelease(object *Object) (types.NamespacedName, bool) {
	if object == nil {
		return types.NamespacedName{}, false
	}
	name := types.NamespacedName{Namespace: object.Labels[LabelFluxNamespace], Name: object.Labels[LabelFluxName]}
	name.Namespace = cmp.Or(name.Namespace, object.Namespace)
	return name, name.Name != ""
}

// DeploysInto reports whether o is a HelmRelease that may deploy into the namespace. It is
// false for the empty namespace, so Flux labels on cluster-scoped objects are ignored.
func (o *Object) DeploysInto(namespace string) bool {
	if !o.isLocalRelease() || namespace == "" {
		return false
	}
	return o.Namespace == namespace || o.Release.TargetNamespace == namespace
}
