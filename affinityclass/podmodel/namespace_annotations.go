package podmodel

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file describes the Namespace annotations of optional admission plugins. They are not applied,
// because no API reports which plugins an API server runs.

// annotationEffects completes the phrase "the annotation, which ...".
var annotationEffects = map[string]string{
	NodeSelectorAnnotation:       "restricts its Pods if the API server runs the PodNodeSelector admission plugin",
	"openshift.io/node-selector": "restricts its Pods on OpenShift",

	"scheduler.alpha.kubernetes.io/defaultTolerations":   "adds tolerations to its Pods if the API server runs the PodTolerationRestriction admission plugin",
	"scheduler.alpha.kubernetes.io/tolerationsWhitelist": "rejects Pods with other tolerations, also injected ones, if the API server runs the PodTolerationRestriction admission plugin",
}

// maxShownValue limits the part of an annotation that is quoted.
const maxShownValue = 200

// DescribeAnnotations returns a note for each annotation of a Namespace with which an optional
// admission plugin changes or rejects Pods.
func DescribeAnnotations(namespace string, annotations map[string]string) (notes []string) {
	if len(annotations) == 0 {
		return nil
	}
	for _, key := range slices.Sorted(maps.Keys(annotationEffects)) {
		value := annotations[key]
		if value != "" && value != "[]" { // the annotations about tolerations hold a JSON list, which may be empty
			notes = append(notes, fmt.Sprintf("not applied: namespace %s has the annotation %s=%s, which %s",
				namespace, key, bounded.Shorten(value, maxShownValue), annotationEffects[key]))
		}
	}
	return notes
}

// annotationNotes returns the notes for a namespace. The Source interface provides only the node selector annotation.
// A Source that has the optional method AdmissionNotes covers the other annotations too.
func annotationNotes(from Source, namespace string) []string {
	if all, ok := from.(interface{ AdmissionNotes(string) []string }); ok {
		return all.AdmissionNotes(namespace)
	}
	return DescribeAnnotations(namespace, map[string]string{NodeSelectorAnnotation: from.NamespaceNodeSelector(namespace)})
}
