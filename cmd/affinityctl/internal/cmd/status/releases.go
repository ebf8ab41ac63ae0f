package status

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// addReleasesWithoutClass warns about the releases that have workloads but no class, although their Tenant has a
// default. A release takes that default only when it is created.
func addReleasesWithoutClass(c *Check, policies *policy.Snapshot, scanned *scan.Scan) {
	listed := map[inventory.Object]bool{}
	for _, workload := range scanned.Workloads {
		release := workload.Release
		if release == nil {
			continue
		}

		nsPolicy := policies.NamespacePolicy(workload.Object.Namespace)
		namespace, governed := policies.Namespace(workload.Object.Namespace)

		// A default comes from the cluster, the namespace's annotation or a Tenant. ReleaseDefault is empty for the
		// first, and DefaultByNamespace is set for the second.
		hasTenantDefault := governed && nsPolicy.ReleaseDefault() != "" && !nsPolicy.DefaultByNamespace

		// The class is Awaited if the release was created before an object in its valuesFrom, which may name one.
		derived := policy.OfRelease(release)
		hasClass := derived.Class != "" || derived.Awaited() || namesOwnClass(workload)

		object := inventory.Object{APIVersion: state.HelmRelease.Group + "/v2", Kind: release.Kind, Namespace: release.Namespace, Name: release.Name}
		if !hasTenantDefault || hasClass || listed[object] {
			continue
		}
		listed[object] = true

		effect := "injection is off, so its Pods do not get"
		if namespace.Inject {
			effect = "its new Pods only prefer"
		}
		f := advisedFinding(Warning, reasonReleaseWithoutClass, conclusion.Name(object)+" ", advise.Advice{
			Problem: fmt.Sprintf("has no class; %s its Tenant's default class %s", effect, nsPolicy.Default),
			Fixes:   []review.Fix{nameClassFix(release)},
		})
		f.Object = &object
		c.add(f)
	}
}

// namesOwnClass reports whether a workload or its Pods have a class annotation.
func namesOwnClass(workload *scan.WorkloadRecord) bool {
	if workload.Owner != nil && workload.Owner.Annotations[policy.ClassAnnotation] != "" {
		return true
	}
	if workload.Worst == nil {
		return false
	}
	// Only the Pod or template with the worst verdict is checked. Review returns its request and its verdict.
	request, verdict := workload.Worst.Review()
	return verdict.Facts.ClassOwner != nil || request.Pod.Metadata.Annotations[policy.ClassAnnotation] != ""
}

// nameClassFix returns the fix that names a class on a release, or on its Cozystack application. It has no
// command, because the class may not reach the volumes that the release already has.
func nameClassFix(release *lineage.Object) review.Fix {
	f := review.Fix{
		Kind: fix.ChooseClass, Actor: fix.User, Field: "metadata.annotations",
		Object: fix.Object{Group: release.Group, Kind: release.Kind, Namespace: release.Namespace, Name: release.Name},
	}
	place := "the annotation " + policy.ClassAnnotation
	if application, isApplication := lineage.ApplicationOf(release); isApplication {
		f.Object = fix.Object{Group: application.Group, Kind: application.Kind, Namespace: release.Namespace, Name: application.Name}
		f.Field = "spec.affinityClass"
		place = f.Field
	}
	f.Text = fmt.Sprintf("name a class in %s of %s %s; volumes do not move, so try the change first with affinityctl impact -f FILE", place, f.Object.Kind, f.Object.Name)
	return f
}
