package lineage

import (
	"cmp"
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// Trace follows the owners of an object in a cluster.
func Trace(ctx context.Context, reads *lineagecluster.Reader, from *lineage.Object) *Report {
	return NewReport(from, lineage.Trace(ctx, from, reads.Begin(from.Namespace)))
}

// PassesThrough says whether a way up leads through the object, or ends at the release that stands
// for it: an application is known by the labels of its release.
func PassesThrough(found *Report, of *lineage.Object) bool {
	name := NameOf(of)
	return slices.ContainsFunc(found.Branches, func(branch Branch) bool {
		return slices.ContainsFunc(branch.Hops, func(hop Hop) bool { return hop.ObjectName == name || hop.Application == name })
	})
}

// TargetNamespaces are the namespaces in which the parts of an object may be: its own, and those into which
// it or a release among its parts deploys. Where releases could not be listed there may be more.
func TargetNamespaces(ctx context.Context, c *source.Cluster, reads *lineagecluster.Reader, of *lineage.Object) (spaces []string, unlisted []error) {
	spaces = []string{of.Namespace}
	for at := 0; at < len(spaces); at++ {
		read := state.New(state.Options{Extent: state.PoliciesOnly})
		if err := cmp.Or(c.List(ctx, read, spaces[at], state.HelmRelease), source.RequireKinds(read, spaces[at], state.HelmRelease)); err != nil {
			unlisted = append(unlisted, err)
		}
		for _, release := range append(read.Releases().All(), of) {
			if release.Release == nil || release.Release.TargetNamespace == "" || release.Release.Remote || slices.Contains(spaces, release.Release.TargetNamespace) {
				continue
			}
			if way := Trace(ctx, reads, release); PassesThrough(way, of) || way.Outcome == "Unknown" {
				spaces = append(spaces, release.Release.TargetNamespace)
			}
		}
	}
	return spaces, unlisted
}
