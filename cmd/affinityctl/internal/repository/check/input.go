package check

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file looks up AffinityClasses and releases in the input manifests.

// Compiled returns the named class from the input, compiled as the server would compile it.
func (in *Input) Compiled(name string) (*affinityclass.Class, error) {
	st, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return nil, err
	}

	class, err := st.Policy().Class(name)
	if names := st.Policy().Names(); errors.Is(err, policy.ErrClassNotFound) && len(names) > 0 {
		err = fmt.Errorf("%w among %s", err, strings.Join(names, ", "))
	}
	if err != nil {
		return nil, fmt.Errorf("AffinityClass %q: %w", name, err)
	}
	return class, nil
}

// Default returns the class that the Pods of a release in the namespace get if it names none, or "".
func (in *Input) Default(namespace string) (string, error) {
	st, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return "", err
	}
	return st.Policy().NamespacePolicy(namespace).Default, nil
}

// TakeReleases moves the HelmReleases and applications for which take is true from in.Items to in.Context, and
// returns them. If in.Class is set, it becomes the class of each HelmRelease that has no class annotation.
func (in *Input) TakeReleases(take func(*Item) bool) ([]Item, error) {
	var taken, rest []Item
	in.Context = slices.Clone(in.Context) // copies of the Input share the slice, which the loop appends to
	for _, item := range in.Items {
		if !item.InstallsChart() || !take(&item) {
			rest = append(rest, item)
			continue
		}

		release := &item.document
		release.Object = new(*release.Object) // copies of the Input share the original
		lacksClass := release.Object.GroupKind == lineage.HelmRelease && release.Object.Annotations[policy.ClassAnnotation] == ""
		if lacksClass && in.Class != "" {
			if err := setClassAnnotation(release, in.Class); err != nil {
				return nil, err
			}
		}

		taken = append(taken, item)
		in.Context = append(in.Context, *release)
	}

	in.Items = rest
	return taken, nil
}

// setClassAnnotation sets the annotation in both the JSON and the metadata of a document.
func setClassAnnotation(document *manifest.Document, class string) error {
	annotations := labels.Merge(document.Object.Annotations, labels.Set{policy.ClassAnnotation: class})

	patched, err := podrequest.Patched(document.JSON, []review.PatchOp{{Op: "add", Path: "/metadata/annotations", Value: annotations}})
	if err != nil {
		return document.WrapError(err)
	}
	document.JSON = patched
	document.Object.Annotations = annotations
	return nil
}

// AsContext returns a copy of the input for a further run with other items, such as the objects of rendered charts.
// The present items become context: they inform the verdicts, but are not reported again. Class becomes ChartClass,
// which applies only to the Pods that do not get the class from their release.
func (in *Input) AsContext() Input {
	result := *in
	result.ChartClass = in.Class
	result.Class = ""
	result.Context = in.allDocuments()
	result.Items = nil
	result.repeated = true // an earlier run has reported on the context
	return result
}
