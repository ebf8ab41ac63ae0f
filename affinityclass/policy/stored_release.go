package policy

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/lineage"
)

// This file determines the AffinityClass of a HelmRelease that is already stored in the cluster.
//
// A release has two classes, which normally agree. The named class is the one that its author wrote in the
// values or an annotation. The derived class is the one that the admission webhook computed and stored in
// ClassLabel. A release is underived if it names a class that the webhook has not yet stored there.

// OfRelease returns the effective class of a stored release and its previous classes. This is
// normally what admission derived. If the release names a different class, it was stored without
// admission, and the named class applies until it is derived again.
func OfRelease(release *lineage.Object) Derived {
	d := ReadDerived(release.Labels, release.Annotations)
	named := requestedClass(release)
	if named == "" || named == d.Class || d.inherited() {
		return d
	}

	// The Pods of the derived class may still be running, so it becomes a previous class. Admission
	// always records a source, so a label without one was not derived and does not count.
	hasDerivedClass := d.Class != "" && d.Source != ""
	if hasDerivedClass && !slices.Contains(d.Previous, d.Class) {
		d.Previous = append(d.Previous, d.Class)
	}
	d.Class = named
	d.Source = Explicit
	return d
}

// inherited reports whether the class comes from the parent release, which overrides any that the release names.
func (d *Derived) inherited() bool {
	return d.Class != "" && d.Source == Parent
}

// requestedClass returns the class that a release names in its values or else in ClassAnnotation.
func requestedClass(release *lineage.Object) string {
	if release.Release == nil {
		return ""
	}
	return cmp.Or(release.Release.Class, lineage.ClassName(release.Annotations[ClassAnnotation]))
}

// Underived reports whether a stored release names a class that admission has not derived. That
// happens if it was stored before its namespace was governed, or while the webhook was not called.
func Underived(release *lineage.Object) bool {
	if !isLocalAndActive(release) {
		return false
	}

	d := ReadDerived(release.Labels, release.Annotations)
	named := requestedClass(release) // a class in valuesFrom is not visible here
	if named == "" || d.inherited() {
		return false
	}
	// A matching label without a source was not set by admission.
	return named != d.Class || d.Source == ""
}

// isLocalAndActive reports whether the object is a release that deploys to this cluster and is not being deleted.
func isLocalAndActive(release *lineage.Object) bool {
	return release.Release != nil && !release.Release.Remote && !release.Release.Terminating
}

// Refers returns the classes that a stored release depends on: the one in its label, and the one
// that it names if that has not been derived yet.
func Refers(release *lineage.Object) (classes []string) {
	if class, labelled := ClassName(release.Labels); labelled {
		classes = append(classes, class)
	}
	if Underived(release) && requestedClass(release) != release.Labels[ClassLabel] {
		classes = append(classes, requestedClass(release))
	}
	return classes
}

// DeliveredClass returns the class of which a stored release holds a copy in its values or post renderers, or "".
// A class that the release names and that admission has not derived yet has not been copied.
func DeliveredClass(release *lineage.Object) string {
	hasSchedulingValue := release.Release != nil && release.Release.Given
	hasRecordedCopy := len(delivery.Delivered(release.Annotations[delivery.RecordAnnotation])) > 0
	if !hasSchedulingValue && !hasRecordedCopy {
		return ""
	}
	return release.Labels[ClassLabel]
}

// MayUseValuesFrom reports whether the objects in a release's valuesFrom could give it a different class.
// kinds lists the kinds of such objects that the server reads. Only admission reads them, so the
// caller must send the release through admission to find out.
func (s *Snapshot) MayUseValuesFrom(release *lineage.Object, kinds []string) bool {
	_, governed := s.Namespace(release.Namespace)
	if !governed || !isLocalAndActive(release) {
		return false
	}

	d := OfRelease(release)
	// The class was taken from valuesFrom, whose objects may have changed since.
	if d.Source == FromValuesFrom {
		return true
	}

	// Otherwise valuesFrom matters only for a release that has no class.
	_, annotated := release.Annotations[ClassAnnotation] // an empty annotation opts out of any class
	if d.Class != "" || annotated {
		return false
	}
	return slices.ContainsFunc(release.Release.TakesFrom, func(kind string) bool { return slices.Contains(kinds, kind) })
}

// Awaits reports whether admission would now succeed in deriving the class of an underived release:
// its namespace is governed, and the class is valid, not terminating and allowed there.
// It is unrelated to Derived.Awaited, which concerns a missing object in valuesFrom.
func (s *Snapshot) Awaits(release *lineage.Object) bool {
	_, governed := s.Namespace(release.Namespace)
	if !governed || !Underived(release) {
		return false
	}

	name := requestedClass(release)
	class, err := s.Class(name)
	return err == nil && !class.Terminating() && s.NamespacePolicy(release.Namespace).Allows(name)
}
