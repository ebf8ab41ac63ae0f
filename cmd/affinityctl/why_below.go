package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// below answers for an object that has no Pod itself, such as a release or an application,
// by what runs for it: the workloads, operators' resources and Pods whose lineage passes
// through it. Of those that make one another the first is asked.
func (a *asker) below(report *whyReport, of *lineage.Object) error {
	spaces, unlisted := spacesOf(a.ctx, a.cluster, a.lineage, of)
	for _, space := range spaces {
		more, err := a.cluster.running(a.ctx, space, func(d *manifest.Document) error { return a.ifBelow(report, of, d) })
		if err != nil {
			return err
		}
		unlisted = append(unlisted, more...)
	}
	for _, each := range unlisted {
		report.unlooked(each.Error())
	}
	if of.GroupKind == lineage.HelmRelease {
		a.ofRelease(report, of)
	}
	switch {
	case len(report.Items) > 0:
		return nil
	case report.partial:
		return unread(fmt.Errorf("could not tell what runs for %s: %s", of, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator's resource in namespace %s leads to %s", strings.Join(spaces, ", "), of))
	return nil
}

// spacesOf are the namespaces in which the parts of an object may be: its own, and those into which
// it or a release among its parts deploys. Where releases could not be listed there may be more.
func spacesOf(ctx context.Context, c *cluster, reads *lineagecluster.Reader, of *lineage.Object) (spaces []string, unlisted []error) {
	spaces = []string{of.Namespace}
	for at := 0; at < len(spaces); at++ {
		read := state.New(state.Options{Extent: state.PoliciesOnly})
		if err := cmp.Or(c.List(ctx, read, spaces[at], state.HelmRelease), need(read, spaces[at], state.HelmRelease)); err != nil {
			unlisted = append(unlisted, err)
		}
		for _, release := range append(read.Releases().All(), of) {
			if release.Release == nil || release.Release.TargetNamespace == "" || release.Release.Remote || slices.Contains(spaces, release.Release.TargetNamespace) {
				continue
			}
			if way := wayUp(ctx, reads, release); passes(way, of) || way.Outcome == "Unknown" {
				spaces = append(spaces, release.Release.TargetNamespace)
			}
		}
	}
	return spaces, unlisted
}

func wayUp(ctx context.Context, reads *lineagecluster.Reader, from *lineage.Object) *lineageReport {
	return newLineageReport(from, lineage.Trace(ctx, from, reads.Begin(from.Namespace)))
}

// ifBelow judges an object that leads to the one asked about, unless another one made it that is
// asked too, as a Deployment does each ReplicaSet.
func (a *asker) ifBelow(report *whyReport, of *lineage.Object, d *manifest.Document) error {
	made := slices.ContainsFunc(d.Object.Owners, func(owner metav1.OwnerReference) bool {
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		return owner.Controller != nil && *owner.Controller && (slices.Contains(workload.BuiltInKinds(), kind) || workload.Operators().Has(kind))
	})
	if made {
		return nil
	}
	if way := wayUp(a.ctx, a.lineage, d.Object); !passes(way, of) {
		if way.Outcome == "Unknown" {
			report.unlooked(fmt.Sprintf("%s, which may be a part of it: %s", d.Object, way.Why))
		}
		return nil
	}
	err := a.judge(report, d, true)
	if errors.Is(err, audit.ErrNoPod) {
		return nil // its operator makes none of it
	}
	return err
}

// passes says whether a way up leads through the object, or ends at the release that stands
// for it: an application is known by the labels of its release.
func passes(found *lineageReport, of *lineage.Object) bool {
	name := nameObject(of)
	return slices.ContainsFunc(found.Branches, func(branch lineageBranch) bool {
		return slices.ContainsFunc(branch.Hops, func(hop lineageHop) bool { return hop.objectName == name || hop.Application == name })
	})
}

// ofRelease says how a release stands to the class that it names.
func (a *asker) ofRelease(report *whyReport, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release) && a.know(release.Namespace) == nil:
		reason, _ := audit.Underived(a.state, release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q and was not given it: %s; its Pods are judged by it all the same", release, class, reason))
	}
}
