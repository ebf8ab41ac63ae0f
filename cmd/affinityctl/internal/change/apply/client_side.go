package apply

import (
	"fmt"

	jsonpatch "github.com/evanphx/json-patch/v5"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/jsonmergepatch"
	"k8s.io/apimachinery/pkg/util/strategicpatch"
	"k8s.io/client-go/kubernetes/scheme"
)

// applyClientSide does what kubectl apply does, in Patcher.Patch of k8s.io/kubectl v0.37. lastApplied is the
// previous manifest, or empty.
func applyClientSide(stored, file *object, lastApplied string) (*object, error) {
	// Record the manifest in its own annotation. kubectl encodes it with an empty map of annotations if it has none.
	modified := file.DeepCopy()
	if annotations, _, _ := unstructured.NestedFieldNoCopy(modified.Object, "metadata", "annotations"); annotations == nil {
		modified.SetAnnotations(map[string]string{})
	}
	err := unstructured.SetNestedField(modified.Object, string(encode(modified.Object)), "metadata", "annotations", corev1.LastAppliedConfigAnnotation)
	if err != nil {
		return nil, err
	}

	merged, err := mergeThreeWay(file.GroupVersionKind(), []byte(lastApplied), encode(modified.Object), encode(stored.Object))
	if err != nil {
		return nil, fmt.Errorf("merge %s %s with the stored object: %w", file.GetKind(), file.GetName(), err)
	}
	result := &object{}
	return result, result.UnmarshalJSON(merged)
}

// mergeThreeWay uses a strategic merge patch for a built-in kind, and a JSON merge patch for a custom resource.
func mergeThreeWay(kind schema.GroupVersionKind, original, modified, current []byte) (merged []byte, err error) {
	defer func() { // package strategicpatch panics if a merge key, such as the name of a container, is not a scalar
		if failure := recover(); failure != nil {
			err = fmt.Errorf("the manifest or the last applied one has a field of the wrong type: %v", failure)
		}
	}()

	typed, err := scheme.Scheme.New(kind)
	if err != nil { // a custom resource
		patch, err := jsonmergepatch.CreateThreeWayJSONMergePatch(original, modified, current)
		if err != nil {
			return nil, err
		}
		return jsonpatch.MergePatch(current, patch)
	}

	strategies, err := strategicpatch.NewPatchMetaFromStruct(typed)
	if err != nil {
		return nil, err
	}
	const overwrite = true // the default of kubectl apply: the manifest wins a conflict with the stored object
	patch, err := strategicpatch.CreateThreeWayMergePatch(original, modified, current, strategies, overwrite)
	if err != nil {
		return nil, err
	}
	return strategicpatch.StrategicMergePatchUsingLookupPatchMeta(current, patch, strategies)
}
