package podmodel

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

// This file models the admission plugins DefaultTolerationSeconds and ExtendedResourceToleration.
//
// The second plugin is off by default, and on in several managed clusters. The API server does not
// publish which plugins it runs, so the model infers that from the Pods that it has admitted.
// ObservePod and ObserveNode collect the evidence. Admit applies the plugin if it is known to run, and
// AssumeTolerations handles the case in which there is no evidence, or the evidence conflicts.

// defaultTolerationSeconds is the default of the API server's flags. Another value changes when a
// Pod is evicted, but not where it can be scheduled.
const defaultTolerationSeconds = 300

// DefaultTolerations adds the tolerations for not-ready and unreachable nodes that every new Pod gets
// unless it has its own.
func DefaultTolerations(spec *corev1.PodSpec) {
	for _, key := range []string{corev1.TaintNodeNotReady, corev1.TaintNodeUnreachable} {
		if !hasToleration(spec, key, corev1.TaintEffectNoExecute) {
			spec.Tolerations = append(slices.Clip(spec.Tolerations), corev1.Toleration{
				Key: key, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoExecute, TolerationSeconds: new(int64(defaultTolerationSeconds)),
			})
		}
	}
}

// hasToleration reports whether a Pod has a toleration for a taint's key and effect, whatever its value.
func hasToleration(spec *corev1.PodSpec, key string, effect corev1.TaintEffect) bool {
	return slices.ContainsFunc(spec.Tolerations, func(t corev1.Toleration) bool {
		return (t.Key == key || t.Key == "") && (t.Effect == effect || t.Effect == "")
	})
}

// Plugins records what a cluster's Pods and nodes show about the optional admission plugins. The zero
// value has seen nothing. A Source that has the method "Plugins() Plugins" provides it to Admit; for
// any other Source, the optional plugins are off.
type Plugins struct {
	added   bool // a Pod was seen to which ExtendedResourceToleration has added a toleration
	omitted bool // a Pod was seen to which that plugin would have added one, and has not
	// tainted holds the extended resources, such as nvidia.com/gpu, that are also the key of a NoSchedule taint on
	// some node. Copies of a Plugins share the array, so it is clipped before each append.
	tainted []string
}

// ObservePod records the evidence in a Pod. A Pod that has not been admitted has none.
//
// The position of a toleration shows who added it. The author's tolerations come before the default ones.
// Those of ExtendedResourceToleration and of a RuntimeClass come after them.
func (p *Plugins) ObservePod(pod *corev1.Pod) {
	if !wasAdmitted(pod) {
		return
	}

	tolerations, runtimeClass := Evidence(pod)
	for _, resource := range extendedResources(&pod.Spec) {
		// A missing toleration shows that the plugin did not run. One that is present shows that it ran
		// only if nothing else can have added it: it follows a default toleration, and the Pod has no
		// RuntimeClass.
		at := slices.Index(tolerations, resourceToleration(resource))
		switch {
		case at < 0:
			p.omitted = true
		case runtimeClass == nil && slices.ContainsFunc(tolerations[:at], isDefaultToleration):
			p.added = true
		}
	}
}

// Evidence returns the tolerations, without injected ones, and the runtimeClassName that ObservePod
// needs of a Pod. A cache may drop all others. Both are nil for most Pods.
func Evidence(pod *corev1.Pod) (tolerations []corev1.Toleration, runtimeClass *string) {
	if len(extendedResources(&pod.Spec)) == 0 {
		return nil, nil
	}

	original := *pod
	affinityclass.RecordedInjection(pod.Annotations).Revert(&original)
	return original.Spec.Tolerations, pod.Spec.RuntimeClassName
}

// ObserveNode records the taints of a node.
func (p *Plugins) ObserveNode(node *corev1.Node) {
	for _, taint := range node.Spec.Taints {
		if taint.Effect == corev1.TaintEffectNoSchedule && isExtendedResource(taint.Key) && !slices.Contains(p.tainted, taint.Key) {
			p.tainted = append(slices.Clip(p.tainted), taint.Key)
		}
	}
}

func pluginsOf(from Source) Plugins {
	if source, ok := from.(interface{ Plugins() Plugins }); ok {
		return source.Plugins()
	}
	return Plugins{}
}

// applyResourceTolerations models ExtendedResourceToleration where it is known to run.
func applyResourceTolerations(spec *corev1.PodSpec, plugins Plugins) {
	knownToRun := plugins.added && !plugins.omitted
	if !knownToRun {
		return
	}

	for _, resource := range extendedResources(spec) {
		if wanted := resourceToleration(resource); !slices.Contains(spec.Tolerations, wanted) {
			spec.Tolerations = append(slices.Clip(spec.Tolerations), wanted)
		}
	}
}

// AssumeTolerations completes Admit where it is not known whether the API server runs
// ExtendedResourceToleration. Call it after the mutating webhooks, which may add the same toleration.
//
// For example, the Pod requests nvidia.com/gpu, and does not tolerate a node's taint with that key.
// AssumeTolerations adds the toleration and names the plugin in Unread. If the Pod then fits no node, it fits none
// without the plugin either. If it fits, the result is unknown.
func (r *Result) AssumeTolerations(pod *corev1.Pod, from Source) {
	plugins := pluginsOf(from)
	isKnown := plugins.added != plugins.omitted // there is evidence, and it is consistent
	// An admitted Pod already has whatever the plugin adds. Without a tainted node, the plugin has no effect.
	if wasAdmitted(pod) || isKnown || len(plugins.tainted) == 0 {
		return
	}

	const plugin = "ExtendedResourceToleration"
	for _, resource := range extendedResources(&pod.Spec) {
		if hasToleration(&pod.Spec, resource, corev1.TaintEffectNoSchedule) || !slices.Contains(plugins.tainted, resource) {
			continue
		}

		pod.Spec.Tolerations = append(slices.Clip(pod.Spec.Tolerations), resourceToleration(resource))
		r.Notes = append(r.Notes, fmt.Sprintf("the Pod tolerates the taint %s only if the API server runs the %s admission plugin, which no existing Pod shows; add the toleration to be sure", resource, plugin))
		if !slices.Contains(r.Unread, plugin) {
			r.Unread = append(r.Unread, plugin)
		}
	}
}

// extendedResources returns the sorted names of the extended resources that the containers request.
func extendedResources(spec *corev1.PodSpec) []string {
	var names map[string]bool // most Pods request none
	for _, containers := range [][]corev1.Container{spec.Containers, spec.InitContainers} {
		for i := range containers {
			for name := range containers[i].Resources.Requests {
				if isExtendedResource(string(name)) {
					if names == nil {
						names = map[string]bool{}
					}
					names[string(name)] = true
				}
			}
		}
	}
	if names == nil {
		return nil
	}
	return slices.Sorted(maps.Keys(names))
}

// isExtendedResource imitates IsExtendedResourceName in Kubernetes v1.37 (pkg/apis/core/v1/helper), without its
// check that the name is valid.
func isExtendedResource(name string) bool {
	isNative := !strings.Contains(name, "/") || strings.Contains(name, corev1.ResourceDefaultNamespacePrefix)
	return !isNative && !strings.HasPrefix(name, corev1.DefaultResourceRequestsPrefix)
}

func resourceToleration(resource string) corev1.Toleration {
	return corev1.Toleration{Key: resource, Operator: corev1.TolerationOpExists, Effect: corev1.TaintEffectNoSchedule}
}

func isDefaultToleration(t corev1.Toleration) bool {
	hasDefaultKey := t.Key == corev1.TaintNodeNotReady || t.Key == corev1.TaintNodeUnreachable
	return hasDefaultKey && t.TolerationSeconds != nil && *t.TolerationSeconds == defaultTolerationSeconds
}
