// Package namedclass decides which class annotation applies to a Pod. Admission, the scan and the CLI all use it.
//
// The Pod's own annotation wins. Otherwise the highest readable owner that names a class decides. The highest one
// wins because operators copy annotations to the objects that they create, and do not always update the copies.
//
// The result is only a request. The Pod's release, the defaults and the allowed classes are applied elsewhere.
package namedclass

import (
	"iter"
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// annotation is policy.ClassAnnotation. That package is in a higher layer.
const annotation = "affinity.cozystack.io/class"

// Choice is the class annotation that applies to a Pod. It is zero if there is none.
type Choice struct {
	// Class is the value of the annotation. It need not be a valid name.
	Class string
	// OptsOut is set if the annotation is empty, and no other one names a class.
	OptsOut bool
	// Owner is the object that has the annotation. It is nil if the Pod or its template has it.
	Owner *lineage.Object
}

// Find returns the annotation that applies to a Pod with the given annotations and owners.
func Find(podAnnotations map[string]string, chain Chain) Choice {
	class, isAnnotated := podAnnotations[annotation]
	if class != "" {
		return Choice{Class: class}
	}

	optOut := Choice{OptsOut: isAnnotated}
	for choice := range chain.Choices() {
		if choice.Class != "" {
			return choice
		}
		if !optOut.OptsOut {
			optOut = choice
		}
	}
	return optOut
}

// Chain holds the readable owners between a Pod and its first release.
type Chain struct {
	// Owners starts with the Pod's direct owner.
	Owners []*lineage.Object
	// Incomplete is set if the last of Owners has an owner that is missing or unreadable.
	Incomplete bool
}

// ChainOf returns the complete chain of the given owners, without those that are nil.
func ChainOf(owners ...*lineage.Object) Chain {
	return Chain{Owners: slices.DeleteFunc(owners, func(owner *lineage.Object) bool { return owner == nil })}
}

// Choices yields the annotation of each owner that has one and can name the class, starting with the highest.
func (c Chain) Choices() iter.Seq[Choice] {
	return func(yield func(Choice) bool) {
		for i, owner := range slices.Backward(c.Owners) {
			class, isAnnotated := owner.Annotations[annotation]
			isTopLevel := i == len(c.Owners)-1 && !c.Incomplete
			counts := isAnnotated && (isTopLevel || CountsWhenOwned(owner))
			if counts && !yield(Choice{Class: class, OptsOut: class == "", Owner: owner}) {
				return
			}
		}
	}
}

// CountsWhenOwned reports whether an owner can name the class even if it has an owner itself. An old ReplicaSet
// keeps an outdated copy of its Deployment's annotations. The annotation of an owned Pod is for that Pod's role: the
// class of a Spark driver is not meant for the executors that it owns.
func CountsWhenOwned(owner *lineage.Object) bool {
	isReplicaSet := owner.Group == "apps" && owner.Kind == "ReplicaSet"
	isPod := owner.Group == "" && owner.Kind == "Pod"
	return !isReplicaSet && !isPod
}

// OwnersOn returns the owners that a walk found below its first release. It leaves out the first hop, which is the
// object at which the walk started.
func OwnersOn(hops []lineage.Hop) (owners []*lineage.Object) {
	for i, hop := range hops {
		// A walk that reaches a release through labels skips the owners that lead to none. They still own the Pod.
		if hop.BypassedChain != nil {
			owners = append(owners, OwnersOn(*hop.BypassedChain)...)
		}
		if hop.Object == nil || hop.Object.GroupKind == lineage.HelmRelease {
			break
		}
		if i > 0 {
			owners = append(owners, hop.Object)
		}
	}
	return owners
}
