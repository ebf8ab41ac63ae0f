package apply

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/equality"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/conversion"
	"k8s.io/apimachinery/pkg/runtime"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// IsUnchanged reports whether applying a manifest is known to leave the stored object as it is, apart from
// metadata that cannot affect placement.
func IsUnchanged(storedJSON []byte, d *manifest.Document) bool {
	// Applying a manifest can have several possible results, and each of them must equal the stored object.
	stored, results, err := new(Merger).mergeAll(storedJSON, d)
	if err != nil {
		return false
	}
	return !slices.ContainsFunc(results, func(result *object) bool { return !isEquivalent(stored, result) })
}

// isEquivalent compares two versions of an object. Those of a built-in kind are compared as the API server would
// store them.
func isEquivalent(a, b *object) bool {
	a = withoutDescriptiveMetadata(a)
	b = withoutDescriptiveMetadata(b)
	if differences(a, b) == nil {
		return true
	}

	typedA := decodeWithDefaults(a)
	typedB := decodeWithDefaults(b)
	return typedA != nil && typedB != nil && storedEquality.DeepEqual(typedA, typedB)
}

// versionLabels are the labels that change with every version of a chart.
var versionLabels = []string{"helm.sh/chart", "app.kubernetes.io/version", "chart"}

// withoutDescriptiveMetadata returns a copy of an object that has only the metadata that may affect placement.
func withoutDescriptiveMetadata(original *object) *object {
	result := original.DeepCopy()
	delete(result.Object, "metadata")

	// Labels and annotations matter only for storage and for custom resources. Labels give the zone of a volume,
	// and an annotation makes a StorageClass the default. An operator may read any key of its resource.
	kind := original.GroupVersionKind()
	isStorage := kind.GroupKind() == state.PersistentVolume || kind.GroupKind() == state.StorageClass
	isBuiltIn := scheme.Scheme.Recognizes(kind)
	if isBuiltIn && !isStorage {
		return result
	}

	result.SetLabels(original.GetLabels())
	result.SetAnnotations(original.GetAnnotations())
	unstructured.RemoveNestedField(result.Object, "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
	for _, key := range versionLabels {
		unstructured.RemoveNestedField(result.Object, "metadata", "labels", key)
	}
	return result
}

// decodeWithDefaults returns the typed form of an object with the API server's defaults. It returns nil for a custom
// resource, and for an object with fields that its type lacks.
func decodeWithDefaults(from *object) runtime.Object {
	typed, err := scheme.Scheme.New(from.GroupVersionKind())
	if err != nil {
		return nil
	}

	unknownFields, err := state.Decode(encode(from.Object), typed)
	if err != nil || len(unknownFields) > 0 {
		return nil
	}

	setDefaults(typed)
	return typed
}

// storedEquality compares quantities by value, after rounding them up to thousandths as the API server does.
var storedEquality = func() conversion.Equalities {
	equalities := equality.Semantic.Copy()
	utilruntime.Must(equalities.AddFunc(func(a, b resource.Quantity) bool {
		a.RoundUp(resource.Milli)
		b.RoundUp(resource.Milli)
		return a.Cmp(b) == 0
	}))
	return equalities
}()
