package check

import (
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file looks up AffinityClasses and releases in the input manifests.

// Compiled returns the named class from the input, compiled as the server would compile it.
func (in *Input) Compiled(name string) (*affinityclass.Class, error) {
	read, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return nil, err
	}
	class, err := read.Policy().Class(name)
	if names := read.Policy().Names(); errors.Is(err, policy.ErrClassNotFound) && len(names) > 0 {
		err = fmt.Errorf("%w among %s", err, strings.Join(names, ", "))
	}
	if err != nil {
		return nil, fmt.Errorf("AffinityClass %q: %w", name, err)
	}
	return class, nil
}

// Default returns the class that the Pods of a release in the namespace get if it names none, or "".
func (in *Input) Default(namespace string) (string, error) {
	read, _, err := in.loadState(in.allDocuments())
	if err != nil {
		return "", err
	}
	return read.Policy().Tenancy(namespace).Default, nil
}

// TakeReleases moves the HelmReleases and applications for which take is true from the items to the
// context, and returns them. If Class is set, it becomes the class of each HelmRelease that has no class annotation.
func (in *Input) TakeReleases(take func(*Item) bool) ([]Item, error) {
	var taken, rest []Item
	in.Context = slices.Clone(in.Context)
	for _, item := range in.Items {
		if !item.InstallsChart() || !take(&item) {
			rest = append(rest, item)
			continue
		}
		release := &item.document
		release.Object = new(*release.Object)
		if in.Class != "" && release.Object.GroupKind == lineage.HelmRelease && release.Object.Annotations[policy.ClassAnnotation] == "" {
			annotations := map[string]string{}
			maps.Copy(annotations, release.Object.Annotations)
			annotations[policy.ClassAnnotation] = in.Class
			patched, err := audit.Patched(release.JSON, []review.PatchOp{{Op: "add", Path: "/metadata/annotations", Value: annotations}})
			if err != nil {
				return nil, errorAt(release, err)
			}
			release.JSON, release.Object.Annotations = patched, annotations
		}
		taken, in.Context = append(taken, item), append(in.Context, *release)
	}
	in.Items = rest
	return taken, nil
}

// AsContext returns a copy of the input in which the items have become context, and Class has become
// ChartClass.
func (in *Input) AsContext() Input {
	result := *in
	result.ChartClass = in.Class
	result.Context, result.Items, result.Class, result.repeated = in.allDocuments(), nil, "", true
	return result
}
