package apply

import (
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// settings has the labels and annotations with which users control placement.
var settings = map[string][]string{
	"labels":      {policy.EnforceLabel, policy.InjectLabel},
	"annotations": {policy.DefaultClassAnnotation, policy.AllowedClassesAnnotation, policy.ClassAnnotation, delivery.FormAnnotation},
}

// resultsWithoutOwners returns the possible results for an object that does not record who owns its fields, as in a
// snapshot without managedFields. The most likely result comes first. file is the manifest that is applied. kept is
// the result of applying it if every field that the file omits stays.
func resultsWithoutOwners(kept, file *object) []*object {
	kind := file.GroupVersionKind().GroupKind()
	if kind == state.Node { // a manifest never describes a whole Node
		return []*object{kept}
	}

	// The other possibility is that the file replaces the whole spec.
	replaced := kept.DeepCopy()
	if file.Object["spec"] != nil && kind != state.Namespace {
		replaced.Object["spec"] = file.DeepCopy().Object["spec"]
	}
	if kind.Group == state.AffinityClass.Group || kind == state.Tenant { // a policy usually has one author
		return []*object{replaced, kept}
	}

	// The file may also remove the settings that it omits. One result loses only the annotations, and another
	// loses the labels too. Both are needed: a Namespace without its labels is not governed, which would hide the
	// effect of a removed annotation.
	withoutAnnotations := withoutOmittedSettings(replaced, file, "annotations")
	withoutBoth := withoutOmittedSettings(withoutAnnotations, file, "labels")
	return []*object{kept, withoutAnnotations, withoutBoth}
}

// withoutOmittedSettings returns a copy of merged without the settings that the file omits. section is "labels"
// or "annotations".
func withoutOmittedSettings(merged, file *object, section string) *object {
	result := merged.DeepCopy()
	for _, key := range settings[section] {
		if _, isWritten, _ := unstructured.NestedFieldNoCopy(file.Object, "metadata", section, key); !isWritten {
			unstructured.RemoveNestedField(result.Object, "metadata", section, key)
		}
	}
	return result
}
