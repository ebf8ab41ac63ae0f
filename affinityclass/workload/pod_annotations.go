package workload

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
)

// This file finds the class annotation that a custom resource passes on to its Pods.

// classAnnotation is policy.ClassAnnotation. That package depends on this one.
const classAnnotation = "affinity.cozystack.io/class"

// podAnnotationPaths are the places next to the scheduling fields in which operators take Pod annotations.
var podAnnotationPaths = []string{"metadata.annotations", "podMetadata.annotations", "podAnnotations"}

// inheritedAnnotationPaths are the places in which operators take annotations for all that they create.
var inheritedAnnotationPaths = []string{"spec.inheritedMetadata.annotations", "spec.inheritMetadata.annotations"}

// addClassAnnotations adds to each template, in place, the class annotation that the object sets for its Pods.
func addClassAnnotations(templates []Fragments, object []byte) {
	var content any
	if !bytes.Contains(object, []byte(classAnnotation)) || json.Unmarshal(object, &content) != nil {
		return
	}

	for i := range templates {
		t := &templates[i]
		class := t.findClass(content)
		if class == "" {
			continue
		}
		var pod map[string]any
		if json.Unmarshal(t.JSON, &pod) != nil {
			continue
		}

		pod["metadata"] = map[string]any{"annotations": map[string]string{classAnnotation: class}}
		t.JSON, _ = json.Marshal(pod, json.Deterministic(true)) // cannot fail: pod was decoded from JSON
	}
}

// findClass returns the class that the decoded object sets for the Pods of this role, or "". It looks in the Pod
// template, then next to the scheduling fields, and last among the annotations that all Pods inherit.
func (f *Fragments) findClass(content any) string {
	// If the scheduling fields are in X.spec, then X is a Pod template, which has its own metadata.
	var paths []string
	for _, spec := range []string{parentPath(f.NodeSelector), f.Path} {
		if template, isPodSpec := strings.CutSuffix(spec, ".spec"); isPodSpec {
			paths = append(paths, template+".metadata.annotations")
		}
	}
	for _, path := range podAnnotationPaths {
		paths = append(paths, f.Path+"."+path)
	}

	for _, path := range append(paths, inheritedAnnotationPaths...) {
		annotations, _ := valueAt(content, path).(map[string]any)
		if class, _ := annotations[classAnnotation].(string); class != "" {
			return class
		}
	}
	return ""
}

// valueAt returns the value at a path such as spec.pools[0].template, or nil.
func valueAt(value any, path string) any {
	for _, step := range strings.FieldsFunc(path, func(r rune) bool { return strings.ContainsRune(".[]", r) }) {
		// A step is an index if the value is a list that has it, and otherwise a field name.
		list, _ := value.([]any)
		if index, err := strconv.Atoi(step); err == nil && index >= 0 && index < len(list) {
			value = list[index]
			continue
		}
		fields, _ := value.(map[string]any)
		value = fields[step]
	}
	return value
}
