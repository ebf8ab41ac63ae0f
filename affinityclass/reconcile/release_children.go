package reconcile

import (
	"context"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Releases are those of the cluster, as a watch last told them. Children and
// Parents go by Flux labels alone.
type Releases interface {
	Release(namespace, name string) (*lineage.Object, bool)
	Children(namespace, name string) []*lineage.Object
	Parents() []types.NamespacedName
}

// Children finds the releases whose parts may have to follow, and those that await their
// own class. It is told of every change of a release on every replica, and passes it on
// only where a replica is elected. It is safe for concurrent use.
type Children struct {
	enqueuer
	releases Releases
	// Adopt finds releases that were stored where no admission was asked; without it none
	// is derived.
	Adopt *Adoption
}

// NewChildren makes one that looks releases up where it is told.
func NewChildren(releases Releases) *Children { return &Children{releases: releases} }

// Changed tells of a release before and after a change, nil for nothing. It neither
// blocks nor looks releases up.
func (c *Children) Changed(before, after *lineage.Object) {
	if after == nil {
		return // what is gone has no class to hand on, and needs none
	}
	moved := before == nil || before.Labels[policy.ClassLabel] != after.Labels[policy.ClassLabel]
	if moved || policy.Underived(after) || isUnresolved(after) {
		c.enqueue(0, nameOf(after))
	}
	// A part may have been admitted while its parent changed: then it is told of only
	// after the parent.
	parent, part := lineage.FluxRelease(after)
	if was, _ := lineage.FluxRelease(before); part && (moved || parent != was) {
		c.enqueue(0, parent)
	}
}

func nameOf(release *lineage.Object) types.NamespacedName {
	return types.NamespacedName{Namespace: release.Namespace, Name: release.Name}
}

// start is the source of the controller: every parent first, then those that
// changed, until ctx ends.
func (c *Children) start(ctx context.Context, q queue) error {
	c.attach(ctx, q)
	for _, parent := range c.releases.Parents() {
		q.Add(request(parent))
	}
	c.Adopt.forEachCandidate(func(release *lineage.Object) { q.Add(request(nameOf(release))) })
	return nil
}

// staleChildren are the parts of the release that do not have its class, and are to.
func staleChildren(parent *lineage.Object, children []*lineage.Object) []*lineage.Object {
	if parent.Release.Terminating {
		return nil
	}
	var found []*lineage.Object
	for _, child := range children {
		if inheritsClass(child, parent) && hasStaleClass(child, parent) {
			found = append(found, child)
		}
	}
	return found
}

// inheritsClass says whether the child is a part of the parent whose class is derived
// from it: the label of a release that deploys elsewhere is no evidence.
func inheritsClass(child, parent *lineage.Object) bool {
	return parent.DeploysInto(child.Namespace) && !lineage.IsApplication(child) &&
		!child.Release.Remote && !child.Release.Terminating
}

// hasStaleClass compares the classes. Where the parent has none the child may have one of
// its own, but not the one that it had from the parent.
func hasStaleClass(child, parent *lineage.Object) bool {
	has, wanted := child.Labels[policy.ClassLabel], parent.Labels[policy.ClassLabel]
	if wanted == "" {
		return has != "" && child.Annotations[policy.SourceAnnotation] == string(policy.Parent)
	}
	return has != wanted
}
