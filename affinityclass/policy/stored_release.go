package policy

import (
	"cmp"
	"slices"

	"github.com/cozystack/affinityclass/lineage"
)

// OfRelease is the class that a stored release stands for, with those of which what it
// has deployed may still be. That is what admission derived, unless the release names
// another class by now: then it was stored where no admission was asked, and what it
// names counts until it is derived.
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

// requestedClass is the class that a release names by its values, else by its annotation.
func requestedClass(release *lineage.Object) string {
	if release.Release == nil {
		return ""
	}
	return cmp.Or(release.Release.Class, lineage.ClassName(release.Annotations[ClassAnnotation]))
}

// Underived says whether a stored release lacks what admission derives of its class: it
// was stored before its namespace was governed, or while no admission was asked.
func Underived(release *lineage.Object) bool {
	d, named := ReadDerived(release.Labels, release.Annotations), requestedClass(release)
	switch {
	case release.Release == nil, release.Release.Remote, release.Release.Terminating, d.Class != "" && d.Source == Parent:
		return false
	case named == "": // or it is named in what the values are taken from, which is not read here
		return false
	}
	return named != d.Class || d.Source == ""
}

// Refers are the classes that a stored release cannot do without: the one that its label names,
// and the one that it names itself and was not given yet.
func Refers(release *lineage.Object) (classes []string) {
	if class, named := ClassName(release.Labels); named {
		classes = append(classes, class)
	}
	if Underived(release) && requestedClass(release) != release.Labels[ClassLabel] {
		classes = append(classes, requestedClass(release))
	}
	return classes
}

// MayTake says whether a stored release may name another class than it has in what it takes
// its values from, of the kinds that are read. Who wants to know has admission asked.
func (s *Snapshot) MayTake(release *lineage.Object, kinds []string) bool {
	_, governed := s.Namespace(release.Namespace)
	r := release.Release
	if !governed || r == nil || r.Remote || r.Terminating {
		return false
	}
	d := OfRelease(release)
	_, noted := release.Annotations[ClassAnnotation] // an empty one is none, wherever else one is named
	reads := func(kind string) bool { return slices.Contains(kinds, kind) }
	return d.Source == Taken || d.Class == "" && !noted && slices.ContainsFunc(r.TakesFrom, reads)
}

// Awaits says whether admission would derive what an underived release lacks: its
// namespace is governed, and its class can be had there.
func (s *Snapshot) Awaits(release *lineage.Object) bool {
	if _, governed := s.Namespace(release.Namespace); !governed || !Underived(release) {
		return false
	}
	name := requestedClass(release)
	class, err := s.Class(name)
	return err == nil && !class.Terminating() && s.Tenancy(release.Namespace).Allows(name)
}
