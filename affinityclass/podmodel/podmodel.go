// Package podmodel predicts what the API server's built-in admission plugins do to a new Pod.
//
// A Pod template does not say everything about its Pods. LimitRanges add resource requests, a
// PriorityClass sets the priority, two plugins add tolerations, and a RuntimeClass adds a node
// selector, tolerations and overhead. Admit applies them in the API server's order. Mutating webhooks
// run afterwards; package webhook/review adds the injection of AffinityClasses.
package podmodel

import (
	"errors"
	"fmt"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/api/resource"
)

// Source provides the objects that admission reads. Callers must not modify them.
//
// An error means that the objects could not be read, or that only some of them are known. Admit still
// uses the PriorityClasses or the RuntimeClass that come with an error, but not the LimitRanges.
type Source interface {
	// LimitRanges returns the LimitRanges of a namespace, sorted by name.
	LimitRanges(namespace string) ([]*corev1.LimitRange, error)
	// PriorityClasses returns all PriorityClasses.
	PriorityClasses() ([]*schedulingv1.PriorityClass, error)
	// RuntimeClass returns the named RuntimeClass, or nil and no error if it does not exist.
	RuntimeClass(name string) (*nodev1.RuntimeClass, error)
	// NamespaceNodeSelector returns the NodeSelectorAnnotation of a namespace, or "".
	NamespaceNodeSelector(namespace string) string
}

// NodeSelectorAnnotation is the Namespace annotation of the PodNodeSelector admission plugin.
const NodeSelectorAnnotation = "scheduler.alpha.kubernetes.io/node-selector"

// LimitRangeKind is the entry in Result.Unread for LimitRanges.
const LimitRangeKind = "LimitRange"

// Result is the outcome of admission for one Pod.
type Result struct {
	// Rejected says why the Pod would not be created. It is empty if the Pod is admitted.
	Rejected string
	// MissingPriorityClass names the PriorityClass of the Pod, if the Pod is rejected because that does not exist.
	MissingPriorityClass string
	// Unread names what could not be read and could change the Pod, such as "RuntimeClass kata".
	Unread []string
	// UnreadKinds maps the kind of each API object in Unread, such as RuntimeClass, to its entry there.
	UnreadKinds map[string]string
	// Notes describe changes to the Pod, and possible changes that were not applied.
	Notes []string
}

func (r *Result) addUnread(kind, entry string) {
	if r.UnreadKinds == nil {
		r.UnreadKinds = map[string]string{}
	}
	r.UnreadKinds[kind] = entry
	r.Unread = append(r.Unread, entry)
}

// errUnread is returned by a step that needs an object that could not be read.
var errUnread = errors.New("not read")

// wasAdmitted reports whether the API server has stored the Pod, which gives it a UID. A Pod that was built
// from a template has none.
func wasAdmitted(pod *corev1.Pod) bool { return pod.UID != "" }

// Admit modifies pod as the API server would on creation. The Pod must have its namespace set.
//
// A Pod that has a UID has been admitted before. It stands in for its replacement, so it keeps what
// it got from objects that cannot be read now.
func Admit(pod *corev1.Pod, from Source) Result {
	var result Result
	// rejectOn rejects the Pod if err is not nil. Only the first rejection is kept.
	rejectOn := func(err error) {
		if err != nil && result.Rejected == "" {
			result.Rejected = err.Error()
			if name, ok := errors.AsType[missingPriorityClassError](err); ok {
				result.MissingPriorityClass = string(name)
			}
		}
	}
	// record is like rejectOn, for a step that reads an API object of the given kind. errUnread does not reject
	// the Pod, but adds entry to Result.Unread.
	record := func(kind, entry string, err error) {
		switch {
		case !errors.Is(err, errUnread):
			rejectOn(err)
		case !wasAdmitted(pod):
			result.addUnread(kind, entry)
		}
	}

	// 1. The API server's own defaults.
	DefaultRequests(&pod.Spec)
	rejectOn(checkRequests(&pod.Spec))

	// 2. LimitRanger adds its defaults. LimitRanges that would take too long to apply count as unread.
	ranges, err := from.LimitRanges(pod.Namespace)
	if err != nil || isTooLarge(&pod.Spec, ranges) {
		ranges = nil
		record(LimitRangeKind, LimitRangeKind, errUnread)
	}
	result.Notes = applyLimitRanges(&pod.Spec, ranges)

	// 3. The plugins that read Namespace annotations are only noted.
	result.Notes = append(result.Notes, annotationNotes(from, pod.Namespace)...)

	// 4. Priority.
	err = applyPriorityClass(pod, from)
	record("PriorityClass", "PriorityClass "+pod.Spec.PriorityClassName, err)

	// 5. DefaultTolerationSeconds and ExtendedResourceToleration.
	DefaultTolerations(&pod.Spec)
	applyResourceTolerations(&pod.Spec, pluginsOf(from))

	// 6. RuntimeClass.
	if name := pod.Spec.RuntimeClassName; name != nil {
		record("RuntimeClass", "RuntimeClass "+*name, applyRuntimeClass(pod, from))
	}

	// 7. LimitRanger validates the finished Pod.
	rejectOn(checkLimitRanges(pod, ranges))
	return result
}

// DefaultRequests sets each missing resource request to the limit, as the API server does before
// admission.
func DefaultRequests(spec *corev1.PodSpec) {
	requested := map[corev1.ResourceName]bool{} // resources that some container requests
	for _, c := range allContainers(spec) {
		c.Resources.Requests = withDefaults(c.Resources.Requests, c.Resources.Limits)
		for name := range c.Resources.Requests {
			requested[name] = true
		}
	}

	// Pod-level limits are the default only for resources that no container requests.
	if r := spec.Resources; r != nil {
		limits := maps.Clone(r.Limits)
		maps.DeleteFunc(limits, func(name corev1.ResourceName, _ resource.Quantity) bool { return requested[name] })
		r.Requests = withDefaults(r.Requests, limits)
	}
}

// checkRequests returns an error for a request above its limit, which makes a Pod invalid.
func checkRequests(spec *corev1.PodSpec) error {
	for _, c := range allContainers(spec) {
		for _, name := range slices.Sorted(maps.Keys(c.Resources.Limits)) {
			request, limit := c.Resources.Requests[name], c.Resources.Limits[name]
			if request.Cmp(limit) > 0 {
				return fmt.Errorf("container %s requests %s %s, more than its limit %s", c.Name, &request, name, &limit)
			}
		}
	}
	return nil
}

// withDefaults returns list with the entries of defaults that it lacks. It modifies neither.
func withDefaults(list, defaults corev1.ResourceList) corev1.ResourceList {
	if len(defaults) == 0 {
		return list
	}
	all := maps.Clone(defaults)
	maps.Copy(all, list)
	return all
}

func allContainers(spec *corev1.PodSpec) []*corev1.Container {
	all := make([]*corev1.Container, 0, len(spec.Containers)+len(spec.InitContainers))
	for _, containers := range [][]corev1.Container{spec.Containers, spec.InitContainers} {
		for i := range containers {
			all = append(all, &containers[i])
		}
	}
	return all
}
