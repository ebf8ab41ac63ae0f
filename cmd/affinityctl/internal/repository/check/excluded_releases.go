package check

import (
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file keeps a release that could not be checked from failing the check, if the server would not check it either.

// waiveExcluded turns the Unknown results of a release into a note, if the release installs its chart into an excluded
// namespace. Each result keeps its omission, which has the commands that download the chart, because a chart may also
// put Pods into other namespaces.
func (c *checker) waiveExcluded(report *Report, item *Item) {
	for i := range report.Results {
		result := &report.Results[i]
		if result.Verdict != review.Unknown || !c.concernsOnlyExcluded(item, result) {
			continue
		}

		report.addGap(gapExcludedReleases, objectTitle(result))
		report.markNotEvaluated(result.Object, releases)
		*result = Result{
			Object:        result.Object,
			Verdict:       review.NotGoverned,
			Reason:        review.NoClass,
			Violations:    result.Violations,
			Source:        result.Source,
			Application:   result.Application,
			Kustomization: result.Kustomization,
			omission:      result.omission,
			deployers:     result.deployers,
		}
	}
}

// concernsOnlyExcluded reports whether an Unknown result is about a chart that is installed into an excluded namespace.
func (c *checker) concernsOnlyExcluded(item *Item, result *Result) bool {
	object := item.document.Object
	switch {
	case object.GroupKind == ArgoApplication && item.argo != nil:
		// Only a missing chart counts. A missing directory may hold further Applications, with destinations of their
		// own.
		return result.Cause == MissingChart && c.isExcluded(item.argo.destination)
	case object.Release != nil && item.InstallsChart():
		// NotChecked means that the chart was not rendered. Any other reason is about the HelmRelease itself, which
		// the server does review, unless the release's own namespace is excluded too.
		isAboutChart := result.Reason == NotChecked || c.isExcluded(object.Namespace)
		return isAboutChart && c.isExcluded(object.TargetNamespace())
	}
	return false
}
