package check

import (
	"encoding/json"
	"errors"
	"reflect"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/internal/scan/podrequest"
	"github.com/cozystack/affinityclass/config/crd"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file handles the objects that are both in a repository and in an export from the cluster. Input.Given holds
// the exported copies, and Input.Items those of the repository.

// stateLoader is a files.Loader that accepts a second copy of a policy object if it has the same spec.
type stateLoader struct {
	*files.Loader
	state *state.State
	texts map[Key][]byte // the JSON of each policy object, HelmRelease and storage object that was added
}

// Add stores an object in the State. Of two copies, the later one counts, except for a storage object. Its
// exported copy comes first, and shows whether it is bound.
func (l *stateLoader) Add(d *manifest.Document) error {
	key := KeyOf(d.Object)
	if locatesVolumes(key.GroupKind) && l.texts[key] != nil {
		return nil
	}

	err := l.Loader.Add(d)
	if errors.Is(err, files.ErrDuplicate) && hasSameSpec(l.texts[key], d.JSON) {
		return files.NewLoader(l.state).Add(d) // a new Loader has not seen the first copy
	}

	if err == nil && (IsPolicy(key.GroupKind) || key.GroupKind == lineage.HelmRelease || locatesVolumes(key.GroupKind)) {
		l.texts[key] = d.JSON
	}
	return err
}

// hasSameSpec reports whether the API server would store the same spec for two objects.
func hasSameSpec(a, b []byte) bool {
	first, second := storedSpec(a), storedSpec(b)
	return first != nil && reflect.DeepEqual(first, second)
}

// storedSpec returns the spec of an object, with its defaults if the kind is one of this project. If the defaults
// cannot be applied, it returns the spec as written, or nil if the text is not valid JSON.
func storedSpec(text []byte) any {
	content, err := crd.Default(text)
	if err != nil {
		if err := json.Unmarshal(text, &content); err != nil {
			return nil
		}
	}
	return content["spec"]
}

// keepGivenMetadata gives each Namespace and class the labels and annotations that only its copy in Given
// has. Applying a manifest does not remove those that an administrator has set.
func (in *Input) keepGivenMetadata() {
	given := map[Key]*lineage.Object{}
	for i := range in.Given {
		if object := in.Given[i].Object; object.GroupKind == state.Namespace || object.GroupKind == state.AffinityClass {
			given[KeyOf(object)] = object
		}
	}

	for i := range in.Items {
		item := &in.Items[i]
		if stored := given[KeyOf(item.document.Object)]; stored != nil && !item.invalid {
			item.keepMetadataOf(stored)
		}
	}
}

// keepMetadataOf gives the item all labels of the stored copy, and those of its annotations that belong to this
// project (OwnMetadata). If both have a key, the item's value wins.
func (i *Item) keepMetadataOf(stored *lineage.Object) {
	written := i.document.Object
	merged := *written
	merged.Labels = labels.Merge(stored.Labels, written.Labels)
	merged.Annotations = labels.Merge(OwnMetadata(stored.Annotations), written.Annotations)

	text, err := podrequest.Patched(i.document.JSON, []review.PatchOp{
		{Op: "add", Path: "/metadata/labels", Value: merged.Labels},
		{Op: "add", Path: "/metadata/annotations", Value: merged.Annotations},
	})
	if err != nil {
		i.invalidate(err)
		return
	}
	i.document.JSON = text
	i.document.Object = &merged

	gainedLabel := len(OwnMetadata(merged.Labels)) > len(OwnMetadata(written.Labels))
	gainedAnnotation := len(merged.Annotations) > len(written.Annotations)
	if gainedLabel || gainedAnnotation {
		i.keepsGiven = true
	}
}
