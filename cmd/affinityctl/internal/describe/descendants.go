package describe

import (
	"cmp"
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// TraceOwners follows the owners of an object in a cluster.
func TraceOwners(ctx context.Context, reader *lineagecluster.Reader, from *lineage.Object) *OwnerChain {
	return NewOwnerChain(from, lineage.Trace(ctx, from, reader.Begin(from.Namespace)))
}

// PassesThrough reports whether a lineage contains an object. An application counts as contained if
// the lineage has a release with that application's labels.
func PassesThrough(found *OwnerChain, object *lineage.Object) bool {
	name := NameOf(object)
	return slices.ContainsFunc(found.Branches, func(branch Branch) bool {
		isObject := func(hop Hop) bool { return hop.ObjectName == name || hop.Application == name }
		return slices.ContainsFunc(branch.Hops, isObject) || slices.Contains(branch.Bypassed, name)
	})
}

// TargetNamespaces returns the namespaces that can contain descendants of an object: its own, and
// the target namespaces of the object and of its descendant releases. If unlisted is not empty, some
// releases could not be listed and the result may be incomplete.
func TargetNamespaces(ctx context.Context, c *source.Cluster, reader *lineagecluster.Reader, object *lineage.Object) (namespaces []string, unlisted []error) {
	trace := func(from *lineage.Object) *OwnerChain { return TraceOwners(ctx, reader, from) }

	namespaces = []string{object.Namespace}
	for i := 0; i < len(namespaces); i++ { // the list grows in the loop
		st := state.New(state.Options{Extent: state.PoliciesOnly})
		listErr := c.List(ctx, st, namespaces[i], state.HelmRelease)
		unreadErr := source.RequireKinds(st, namespaces[i], state.HelmRelease)
		if err := cmp.Or(listErr, unreadErr); err != nil {
			unlisted = append(unlisted, err)
		}
		namespaces = AppendTargetNamespaces(namespaces, st.Releases().All(), object, trace)
	}
	return namespaces, unlisted
}

// AppendTargetNamespaces appends the spec.targetNamespace of each release that may belong to object, unless it is already
// listed. If object is a HelmRelease, its own target is appended too. A release that deploys to another cluster
// (Remote) is skipped.
func AppendTargetNamespaces(namespaces []string, releases []*lineage.Object, object *lineage.Object, trace func(*lineage.Object) *OwnerChain) []string {
	for _, release := range append(slices.Clip(releases), object) {
		isHelmRelease := release.Release != nil // object may be of any kind
		if !isHelmRelease || release.Release.Remote {
			continue
		}
		target := release.Release.TargetNamespace
		if target == "" || slices.Contains(namespaces, target) {
			continue
		}

		chain := trace(release)
		ownersUnread := chain.Outcome == "Unknown" // so it may belong to the object
		if PassesThrough(chain, object) || ownersUnread {
			namespaces = append(namespaces, target)
		}
	}
	return namespaces
}
