package admit

import (
	"encoding/json"
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/constraints"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file reads the Namespace annotations of PodNodeSelector, PodTolerationRestriction and OpenShift. No API reports
// whether those plugins run, so a scan does not apply the annotations to Pods. It only reports those that would matter.

const (
	projectSelector    = "openshift.io/node-selector"
	defaultTolerations = "scheduler.alpha.kubernetes.io/defaultTolerations"
	allowedTolerations = "scheduler.alpha.kubernetes.io/tolerationsWhitelist"
)

var pluginAnnotations = []string{podmodel.NodeSelectorAnnotation, projectSelector, allowedTolerations, defaultTolerations}

// parseAnnotation returns the node selector or the tolerations in an annotation.
func parseAnnotation(key, value string) (*corev1.PodSpec, error) {
	spec := &corev1.PodSpec{}
	if value == "" {
		return spec, nil
	}

	var err error
	if key == defaultTolerations || key == allowedTolerations {
		err = json.Unmarshal([]byte(value), &spec.Tolerations)
	} else {
		spec.NodeSelector, err = labels.ConvertSelectorToLabelsMap(value)
	}
	return spec, err
}

// findAnnotations returns the keys of the annotations with which a plugin would change or reject the next Pod of a
// workload that has a class.
func findAnnotations(r *Admission, w *Workload) (keys []string) {
	namespace := r.Cluster.Namespace(w.Object.Namespace)
	isSet := func(key string) bool { return namespace.Annotations[key] != "" }
	if namespace == nil || !slices.ContainsFunc(pluginAnnotations, isSet) {
		return nil
	}
	if w.Plugins().Violates {
		return nil // its verdict shows what the plugin does
	}

	// Build the next Pod from an Item that has a class. Prefer a Pod to a template, because only a Pod shows what
	// other webhooks add. The Pods come last in w.Items, so search backwards.
	var pod *corev1.Pod
	for _, it := range slices.Backward(w.Items) {
		if !it.IsFinished() && r.ReachesScheduler(it) && r.LimitOf(it).HasClasses() {
			pod = r.NextPodOf(it)
			break
		}
	}
	if pod == nil {
		return nil
	}

	for _, key := range pluginAnnotations {
		if affects(key, namespace.Annotations[key], &pod.Spec) {
			keys = append(keys, key)
		}
	}
	return keys
}

// affects reports whether the plugin that reads an annotation would change or reject a Pod.
func affects(key, value string, pod *corev1.PodSpec) bool {
	annotated, err := parseAnnotation(key, value)
	if err != nil {
		return true // the plugin rejects every Pod
	}

	// Most annotations add constraints, so they affect a Pod that lacks those.
	if key != allowedTolerations {
		return !constraints.Added(pod, annotated).IsEmpty()
	}

	// The whitelist rejects a Pod that has any other toleration. An empty whitelist allows all.
	isUnlisted := func(t corev1.Toleration) bool {
		return !slices.ContainsFunc(annotated.Tolerations, func(listed corev1.Toleration) bool { return constraints.Covers(listed, t) })
	}
	return len(annotated.Tolerations) > 0 && slices.ContainsFunc(pod.Tolerations, isUnlisted)
}

// annotationThatAdds returns the key of the Namespace annotation whose node selector has every pair of
// added.Selector, or "".
func annotationThatAdds(c *inventory.Cluster, namespaceName string, added constraints.Additions) string {
	namespace := c.Namespace(namespaceName)
	if namespace == nil || len(added.Selector) == 0 {
		return ""
	}

	for _, key := range pluginAnnotations {
		annotated, err := parseAnnotation(key, namespace.Annotations[key])
		if err == nil && labels.SelectorFromValidatedSet(added.Selector).Matches(labels.Set(annotated.NodeSelector)) {
			return key
		}
	}
	return ""
}
