package main

import (
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/manifest"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// below answers for an object that has no Pod itself, such as a release or an application,
// by what runs for it: the workloads, operators' resources and Pods whose lineage passes
// through it. Of those that make one another the first is asked.
func (a *asker) below(report *whyReport, of *lineage.Object) error {
	unlisted, err := a.cluster.running(a.ctx, spaceOf(of), func(d *manifest.Document) error { return a.ifBelow(report, of, d) })
	if err != nil {
		return err
	}
	for _, each := range unlisted {
		report.Notes = append(report.Notes, "not looked at: "+each.Error())
	}
	if of.GroupKind == lineage.HelmRelease {
		a.ofRelease(report, of)
	}
	switch {
	case len(report.Items) > 0:
		return nil
	case len(unlisted) > 0:
		return unread(fmt.Errorf("could not tell what runs for %s: %w", of, errors.Join(unlisted...)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator's resource in namespace %s leads to %s", spaceOf(of), of))
	return nil
}

// spaceOf is where the parts of an object are.
func spaceOf(of *lineage.Object) string {
	if of.Release != nil && of.Release.TargetNamespace != "" {
		return of.Release.TargetNamespace
	}
	return of.Namespace
}

// ifBelow judges an object that leads to the one asked about, unless another one made it that is
// asked too, as a Deployment does each ReplicaSet.
func (a *asker) ifBelow(report *whyReport, of *lineage.Object, d *manifest.Document) error {
	made := slices.ContainsFunc(d.Object.Owners, func(owner metav1.OwnerReference) bool {
		kind := schema.FromAPIVersionAndKind(owner.APIVersion, owner.Kind).GroupKind()
		return owner.Controller != nil && *owner.Controller && (slices.Contains(workloads(), kind) || workload.Operators().Has(kind))
	})
	if made || !passes(newLineageReport(d.Object, lineage.Trace(a.ctx, d.Object, a.lineage.Begin(d.Object.Namespace))), of) {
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
