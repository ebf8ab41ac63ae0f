package policy

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// This file determines the AffinityClass of a HelmRelease that is already stored in the cluster.

// OfRelease returns the effective class of a stored release and its previous classes. This is
// normally what admission derived. If the release names a different class, it was stored without
// admission, and the named class applies until it is derived again.
func OfRelease(release *lineage.Object) Derived {
	d := ReadDerived(release.Labels, release.Annotations)
	named := requestedClass(release)
	if named == "" || named == d.Class || d.Class != "" && d.Source == Parent {
		return d
	}
	if d.Class != "" && d.Source != "" && !slices.Contains(d.Previous, d.Class) {
		d.Previous = append(d.Previous, d.Class)
	}
	d.Class, d.Source = named, Explicit
	return d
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
	d, named := ReadDerived(release.Labels, release.Annotations), requestedClass(release)
	switch {
	case release.Release == nil, release.Release.Remote, release.Release.Terminating, d.Class != "" && d.Source == Parent:
		return false
	case named == "": // a class in valuesFrom is not visible here
		return false
	}
	return named != d.Class || d.Source == ""
}

// Refers returns the classes that a stored release depends on: the one in its label, and the one
// that it names if that has not been derived yet.
func Refers(release *lineage.Object) (classes []string) {
	if class, named := ClassName(release.Labels); named {
		classes = append(classes, class)
	}
	if Underived(release) && requestedClass(release) != release.Labels[ClassLabel] {
		classes = append(classes, requestedClass(release))
	}
	return classes
}

// MayTake reports whether the objects in a release's valuesFrom could give it a different class.
// kinds lists the kinds of such objects that the server reads. Only admission reads them, so the
// caller must send the release through admission to find out.
func (s *Snapshot) MayTake(release *lineage.Object, kinds []string) bool {
	_, governed := s.Namespace(release.Namespace)
	r := release.Release
	if !governed || r == nil || r.Remote || r.Terminating {
		return false
	}
	d := OfRelease(release)
	_, noted := release.Annotations[ClassAnnotation] // an empty annotation opts out of any class
	reads := func(kind string) bool { return slices.Contains(kinds, kind) }
	return d.Source == Taken || d.Class == "" && !noted && slices.ContainsFunc(r.TakesFrom, reads)
}

// Awaits reports whether admission would now succeed in deriving the class of an underived release:
// its namespace is governed, and the class is valid, not terminating and allowed there.
func (s *Snapshot) Awaits(release *lineage.Object) bool {
	if _, governed := s.Namespace(release.Namespace); !governed || !Underived(release) {
		return false
	}
	name := requestedClass(release)
	class, err := s.Class(name)
	return err == nil && !class.Terminating() && s.Tenancy(release.Namespace).Allows(name)
}
