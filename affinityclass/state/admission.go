package state

import (
	"errors"
	"maps"
	"slices"

	corev1 "k8s.io/api/core/v1"
	nodev1 "k8s.io/api/node/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// This file holds the objects that the API server's admission plugins apply to a new Pod, and makes
// a State a podmodel.Source. Package podmodel uses them to predict how those plugins change a Pod. In this
// file, "admission" means those built-in plugins, and not this project's webhook.

// The kinds that admission applies, besides PriorityClass.
var (
	LimitRange   = schema.GroupKind{Kind: "LimitRange"}
	RuntimeClass = schema.GroupKind{Group: nodev1.GroupName, Kind: "RuntimeClass"}
)

// Admission returns the kinds that admission applies to a new Pod. A State keeps their objects in
// every Extent. It treats a kind as incomplete until a loader has recorded a read of it, and for as long as
// the latest such call reports an error.
func Admission() []schema.GroupKind {
	return []schema.GroupKind{LimitRange, PriorityClass, RuntimeClass}
}

var _ podmodel.Source = (*State)(nil)

func admissionEntries() []*Kind {
	limits := Kind{
		GroupVersionKind: LimitRange.WithVersion("v1"),
		Resource:         "limitranges",
		category:         admissionKinds,
		strip:            stripAdmissionObject,
	}
	priorities := Kind{
		GroupVersionKind: PriorityClass.WithVersion("v1"),
		Resource:         "priorityclasses",
		Cluster:          true,
		category:         admissionKinds,
		strip:            stripAdmissionObject,
	}
	runtimes := Kind{
		GroupVersionKind: RuntimeClass.WithVersion("v1"),
		Resource:         "runtimeclasses",
		Cluster:          true,
		category:         admissionKinds,
		strip:            stripAdmissionObject,
	}

	// State.Set also passes each of these objects to admissionObjects.set.
	return []*Kind{
		newPassiveKind(limits, empty[corev1.LimitRange]),
		newPlacementKind(priorities, empty[schedulingv1.PriorityClass]),
		newPassiveKind(runtimes, empty[nodev1.RuntimeClass]),
	}
}

// stripAdmissionObject drops the metadata. A LimitRange that is too large to cache is emptied and
// labelled as partly read.
func stripAdmissionObject(_ Options, object client.Object) {
	switch typed := object.(type) {
	case *corev1.LimitRange:
		stripMeta(&typed.ObjectMeta)
		if tooLarge(typed) {
			typed.Spec = corev1.LimitRangeSpec{}
			typed.Labels = map[string]string{placement.PartlyRead: ""}
		}
	case *schedulingv1.PriorityClass:
		stripMeta(&typed.ObjectMeta)
	case *nodev1.RuntimeClass:
		stripMeta(&typed.ObjectMeta)
	}
}

// admissionObjects holds the objects of the Admission kinds. State.mu guards it.
type admissionObjects struct {
	byScope     map[admissionScope]map[string]client.Object
	read        map[admissionScope]bool      // the scopes for which a read was attempted, even if it failed
	annotations map[string]map[string]string // by namespace, if it has any for admission plugins
	plugins     podmodel.Plugins
}

// admissionScope is a kind in one namespace, or in the whole cluster.
type admissionScope struct {
	kind      schema.GroupKind
	namespace string
}

func newAdmissionObjects() admissionObjects {
	return admissionObjects{
		byScope:     map[admissionScope]map[string]client.Object{},
		read:        map[admissionScope]bool{},
		annotations: map[string]map[string]string{},
	}
}

// set stores an object of an Admission kind, or a Namespace's annotations for admission plugins. From a Pod
// or Node, it learns which optional plugins are enabled.
func (a *admissionObjects) set(entry *Kind, object client.Object) {
	switch typed := object.(type) {
	case *corev1.Pod:
		a.plugins.ObservePod(typed)
	case *corev1.Node:
		a.plugins.ObserveNode(typed)
	}

	switch {
	case entry.category == admissionKinds:
		scope := admissionScope{kind: entry.GroupKind()}
		if !entry.Cluster {
			scope.namespace = object.GetNamespace()
		}
		if a.byScope[scope] == nil {
			a.byScope[scope] = map[string]client.Object{}
		}
		a.byScope[scope][object.GetName()] = object
	case entry.GroupKind() == Namespace:
		delete(a.annotations, object.GetName())
		hasPluginAnnotations := len(podmodel.DescribeAnnotations(object.GetName(), object.GetAnnotations())) > 0
		if hasPluginAnnotations {
			a.annotations[object.GetName()] = object.GetAnnotations()
		}
	}
}

// isPluginAnnotation reports whether an optional admission plugin acts on an annotation of a Namespace.
func isPluginAnnotation(key, value string) bool {
	return len(podmodel.DescribeAnnotations("", map[string]string{key: value})) > 0
}

func (a *admissionObjects) remove(kind schema.GroupKind, name types.NamespacedName) {
	if kind == Namespace {
		delete(a.annotations, name.Name)
	}

	scope := admissionScope{kind, name.Namespace}
	delete(a.byScope[scope], name.Name)
	if len(a.byScope[scope]) == 0 {
		delete(a.byScope, scope)
	}
}

func (a *admissionObjects) clone() admissionObjects {
	copied := admissionObjects{
		byScope:     maps.Clone(a.byScope),
		read:        maps.Clone(a.read),
		annotations: maps.Clone(a.annotations),
		plugins:     a.plugins,
	}
	for scope, objects := range copied.byScope {
		copied.byScope[scope] = maps.Clone(objects)
	}
	return copied
}

var errNotListed = errors.New("not listed")

// listAdmissionObjects returns the known objects of a kind sorted by name, and an error if there may
// be more.
func listAdmissionObjects[T client.Object](s *State, kind schema.GroupKind, namespace string) ([]T, error) {
	// Assign only a real error, because a nil *Unread would not be a nil error.
	var err error
	if unread := s.Unread(namespace, kind); unread != nil {
		err = unread
	}

	s.mu.RLock()
	defer s.mu.RUnlock()

	scope := admissionScope{kind, namespace}
	wholeCluster := admissionScope{kind: kind}
	wasAttempted := s.admission.read[scope] || s.admission.read[wholeCluster]
	if !wasAttempted { // no read was recorded, so there is no read error to replace
		err = errNotListed
	}

	var objects []T
	byName := s.admission.byScope[scope]
	for _, name := range slices.Sorted(maps.Keys(byName)) {
		if typed, ok := byName[name].(T); ok {
			objects = append(objects, typed)
		}
	}
	return objects, err
}

// LimitRanges implements podmodel.Source. Files without any LimitRange count as having none,
// because that is what a snapshot of most clusters looks like.
func (s *State) LimitRanges(namespace string) ([]*corev1.LimitRange, error) {
	ranges, err := listAdmissionObjects[*corev1.LimitRange](s, LimitRange, namespace)
	for _, limitRange := range ranges {
		if _, partlyRead := limitRange.Labels[placement.PartlyRead]; partlyRead {
			return ranges, errors.New("a LimitRange is too large to read")
		}
	}

	if errors.Is(err, ErrNotInFiles) {
		return ranges, nil
	}
	return ranges, err
}

// PriorityClasses implements podmodel.Source.
func (s *State) PriorityClasses() ([]*schedulingv1.PriorityClass, error) {
	return listAdmissionObjects[*schedulingv1.PriorityClass](s, PriorityClass, "")
}

// RuntimeClass implements podmodel.Source.
func (s *State) RuntimeClass(name string) (*nodev1.RuntimeClass, error) {
	classes, err := listAdmissionObjects[*nodev1.RuntimeClass](s, RuntimeClass, "")
	if i := slices.IndexFunc(classes, func(class *nodev1.RuntimeClass) bool { return class.Name == name }); i >= 0 {
		return classes[i], nil
	}
	return nil, err
}

// NamespaceNodeSelector implements podmodel.Source.
func (s *State) NamespaceNodeSelector(namespace string) string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.admission.annotations[namespace][podmodel.NodeSelectorAnnotation]
}

// AdmissionNotes returns the result of podmodel.DescribeAnnotations for a namespace.
func (s *State) AdmissionNotes(namespace string) []string {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return podmodel.DescribeAnnotations(namespace, s.admission.annotations[namespace])
}

// Plugins returns what the Pods and nodes that were passed to Set show about the API server's
// optional admission plugins.
func (s *State) Plugins() podmodel.Plugins {
	s.mu.RLock()
	defer s.mu.RUnlock()
	return s.admission.plugins
}
