package inventory

import (
	"cmp"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// This file describes Flux HelmReleases ("releases") and the progress of their upgrades.

// ReleaseName returns namespace/name, or "" for nil.
func ReleaseName(release *lineage.Object) string {
	if release != nil {
		return release.Namespace + "/" + release.Name
	}
	return ""
}

// ReleaseObject returns the identity of a release.
func ReleaseObject(release *lineage.Object) Object {
	return Object{state.Lookup(state.HelmRelease).GroupVersion().String(), state.HelmRelease.Kind, release.Namespace, release.Name}
}

// IsChangingClass reports whether a release has had another class since it was last ready.
func IsChangingClass(release *lineage.Object) bool {
	if release.Release.Settled() {
		return false
	}
	// OfRelease also infers a previous class for a release that was stored without admission. That alone does not count.
	isChangeRecorded := release.Annotations[policy.PreviousAnnotation] != ""
	return isChangeRecorded && len(policy.OfRelease(release).Previous) > 0
}

// Upgrade is the progress of a release that is not ready. The zero value means that it is still in progress.
type Upgrade struct {
	Suspended, Failed bool
	Condition         *Condition // reports the failure; nil unless Failed is set and the release's document was read
}

// Condition is a condition of a HelmRelease.
type Condition struct {
	Type, Status, Reason, Message string
	ObservedGeneration            int64
}

// ReadUpgrade returns the progress of a release. The State does not keep its conditions, so they come from the
// whole document, which may be nil.
func ReadUpgrade(release *lineage.Object, document *manifest.Document) Upgrade {
	r := release.Release
	var whole struct {
		Status struct{ Conditions []Condition }
	}
	isRead := document != nil &&
		json.Unmarshal(document.JSON, &whole, json.MatchCaseInsensitiveNames(true), jsontext.AllowDuplicateNames(true)) == nil
	if !isRead {
		// Without its conditions, a release counts as failed if Flux has seen its current spec and it is not ready.
		return Upgrade{Suspended: r.Suspended, Failed: !r.Ready && r.ObservedGeneration == r.Generation}
	}

	for _, c := range whole.Status.Conditions {
		// Flux keeps the Released condition of a failed upgrade while it deploys the corrected spec.
		isCurrent := cmp.Or(c.ObservedGeneration, r.Generation) == r.Generation
		describesCurrentSpec := c.Type == "Ready" || (c.Type == "Released" && isCurrent)
		if describesCurrentSpec && c.Status == "False" {
			return Upgrade{Suspended: r.Suspended, Failed: true, Condition: &c}
		}
	}
	return Upgrade{Suspended: r.Suspended}
}
