package policy

import (
	"cmp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/lineage"
)

// This file determines which AffinityClass applies to a HelmRelease, and tracks the classes that
// applied before.
//
// The admission webhook calls Derive for each write of a release, and stores the result in the release's
// label and annotations. ReadDerived reads it back. A parent release is one whose chart created this release.

// The annotations that record and control the class of a HelmRelease.
const (
	// ClassAnnotation names the class. An empty value opts a workload out of the cluster's default, but gives a
	// HelmRelease its default. See docs/guides/developers.md#choose-a-class.
	//
	// On a HelmRelease, `spec.values.affinityClass` takes precedence, and the annotation serves charts whose values
	// schema rejects unknown keys.
	//
	// Type: annotation. On: HelmRelease, owner of a Pod, Pod. Set by: user.
	//
	//reference:table pod-keys
	ClassAnnotation = "affinity.cozystack.io/class"

	// SourceAnnotation records where the class came from: `explicit`, `default`, `parent` or `valuesFrom`.
	//
	// Type: annotation. On: HelmRelease. Set by: server.
	//
	//reference:table release-keys
	SourceAnnotation = "affinity.cozystack.io/class-source"

	// PreviousAnnotation lists the classes that Pods may still use until Flux completes a class change.
	//
	// They are separated by commas, oldest first.
	//
	// Type: annotation. On: HelmRelease. Set by: server.
	//
	//reference:table release-keys
	PreviousAnnotation = "affinity.cozystack.io/previous-class"

	// ResolveAnnotation makes the server derive and deliver the class again whenever it gets a new value. See
	// docs/guides/charts.md#edit-a-delivered-class.
	//
	// The leader sets it to the current time.
	//
	// Type: annotation. On: HelmRelease. Set by: leader or user.
	//
	//reference:table release-keys
	ResolveAnnotation = "affinity.cozystack.io/resolve"
)

// NoneBefore is the entry in PreviousAnnotation for a period without a class.
const NoneBefore = "-"

// Source identifies where a release's class came from.
type Source string

// The sources of a class.
const (
	Explicit Source = "explicit" // the release names it
	Default  Source = "default"  // the tenant's default when the release was created
	Parent   Source = "parent"   // inherited from the parent release
	// FromValuesFrom means that an object in valuesFrom names the class. If the class is empty, it is not
	// known yet; see Derived.Awaited.
	FromValuesFrom Source = "valuesFrom"
)

// Choice holds everything that decides the class of a release. It is the input to Derive.
type Choice struct {
	Named          string   // the class that the release names, if any
	FromValuesFrom bool     // Named comes from valuesFrom
	Unread         bool     // an object in valuesFrom that may name a class does not exist yet
	Remote         bool     // the release deploys to another cluster
	Child          bool     // the release has a parent release
	Parent         string   // the parent's class, if any
	Before         *Derived // the stored release's class; nil on creation
	// Settled is true if Flux has deployed the spec of the stored release, so no Pods of its
	// previous classes remain.
	Settled          bool
	Default          string // the tenant's effective default class
	ReappliesDefault bool   // apply the tenant's default on this update, as on creation
}

// Derived is the class information that admission sets on a release. Users cannot set it directly.
type Derived struct {
	Class    string // empty if there is none
	Source   Source
	Previous []string // oldest first; see PreviousAnnotation
}

// Awaited reports whether the class is still unknown because an object in valuesFrom did not exist
// when the release was created. Callers must not treat such a release as having no class.
func (d *Derived) Awaited() bool { return d.Class == "" && d.Source == FromValuesFrom }

// Derive computes the class of a release. The parent's class takes precedence, then the class that
// the release names, then the tenant's default. The default is applied on creation or when an
// update asks for it, and then sticks, so an unrelated edit never changes the class.
func Derive(c Choice) Derived {
	d := c.selectClass()
	// A release without a class has no source. The exception is a class that is not known yet, which
	// Awaited recognizes by its source.
	if d.Class == "" && !d.Awaited() {
		d.Source = ""
	}
	d.Previous = previousClasses(c, d.Class)
	return d
}

// selectClass returns the class and its source. The first case that applies decides:
//
//  1. A release for another cluster has no class.
//  2. If the release has a parent with a class, it inherits that class, whatever it names itself.
//  3. If an object in valuesFrom is missing, the class that the release names cannot be determined.
//  4. A class that the release names applies, whether it is in valuesFrom or in the release itself.
//  5. A class that came from the default is kept, even if the tenant's default has changed.
//  6. Otherwise the release may get the present default; see takesCurrentDefault.
func (c *Choice) selectClass() Derived {
	switch {
	case c.Remote:
		return Derived{}
	case c.Child && c.Parent != "":
		return Derived{Class: c.Parent, Source: Parent}
	case c.Unread:
		return c.whileUnresolved()
	case c.Named != "" && c.FromValuesFrom:
		return Derived{Class: c.Named, Source: FromValuesFrom}
	case c.Named != "":
		return Derived{Class: c.Named, Source: Explicit}
	case !c.isCreation() && c.Before.Source == Default:
		return Derived{Class: c.Before.Class, Source: Default}
	case c.takesCurrentDefault():
		return Derived{Class: c.Default, Source: Default}
	default:
		return Derived{}
	}
}

// isCreation reports whether the release is being created, so that there is no stored version.
func (c *Choice) isCreation() bool { return c.Before == nil }

// takesCurrentDefault reports whether a release that names no class gets the tenant's present default:
// on creation, on request, or when its class used to depend on valuesFrom. A child release never does.
func (c *Choice) takesCurrentDefault() bool {
	if c.Child {
		return false
	}
	return c.isCreation() || c.ReappliesDefault || c.Before.Source == FromValuesFrom
}

// whileUnresolved returns the class to use while an object in valuesFrom is missing. An existing
// release keeps its class, so that its Pods keep running.
func (c *Choice) whileUnresolved() Derived {
	if c.isCreation() {
		// An empty class with this source marks the class as not known yet; see Derived.Awaited.
		return Derived{Source: FromValuesFrom}
	}

	// Record that the class now depends on valuesFrom, so that the controller keeps checking it. A class from
	// the default keeps its source, because selectClass needs that to preserve the class later.
	d := Derived{Class: c.Before.Class, Source: c.Before.Source}
	if d.Class != "" && d.Source != Default {
		d.Source = FromValuesFrom
	}
	return d
}

// maxPrevious limits the length of PreviousAnnotation.
const maxPrevious = 8

// previousClasses returns the earlier classes whose Pods may still be running or be recreated. The
// class label changes before the chart is rendered again, and the upgrade may fail, be suspended or
// roll back. The first entry, the class that was last ready, is always kept.
func previousClasses(c Choice, class string) []string {
	if c.isCreation() || c.Remote {
		return nil
	}

	var list []string
	// A settled release has no Pods of earlier classes, so its list starts empty.
	if !c.Settled {
		list = slices.Clone(c.Before.Previous)
	}

	// If the class changes, add the one that the release is leaving. A class that was not known yet is not
	// added. Its entry would be NoneBefore, which would wrongly admit Pods that have no class.
	leaving := cmp.Or(c.Before.Class, NoneBefore)
	changed := c.Before.Class != class && !c.Before.Awaited()
	if changed && !slices.Contains(list, leaving) {
		list = append(list, leaving)
	}

	// The current class is not a previous one, even if the release has returned to it.
	list = slices.DeleteFunc(list, func(name string) bool {
		stillHasNoClass := name == NoneBefore && class == ""
		return name == class || stillHasNoClass
	})

	// If the list is too long, drop the oldest entries after the first, which is the class that was last ready.
	if extra := len(list) - maxPrevious; extra > 0 {
		list = slices.Delete(list, 1, 1+extra)
	}
	return list
}

// ReadDerived reads the derived class from the labels and annotations of a release.
func ReadDerived(labels, annotations map[string]string) Derived {
	return Derived{
		Class:    labels[ClassLabel],
		Source:   Source(annotations[SourceAnnotation]),
		Previous: readPrevious(annotations),
	}
}

// readPrevious parses PreviousAnnotation. It drops invalid names and ignores a list that is too
// long, because the release may have been stored without admission, and each entry costs a check of
// the Pod.
func readPrevious(annotations map[string]string) []string {
	text := annotations[PreviousAnnotation]
	entries := strings.Count(text, ",") + 1
	if text == "" || entries > maxPrevious {
		return nil
	}

	var list []string
	for _, name := range strings.Split(text, ",") {
		valid := name == NoneBefore || MalformedName(name) == ""
		if valid && !slices.Contains(list, name) {
			list = append(list, name)
		}
	}
	return list
}

// Annotations returns the release annotations that record d.
func (d *Derived) Annotations() map[string]string {
	annotations := map[string]string{}
	if d.Source != "" {
		annotations[SourceAnnotation] = string(d.Source)
	}
	if len(d.Previous) > 0 {
		annotations[PreviousAnnotation] = strings.Join(d.Previous, ",")
	}
	return annotations
}

// TopmostClass returns the topmost release of the chain that names a class, and that class. Child
// releases inherit it. The name is empty if the release's class is not known yet. The release is nil if none on
// the chain has a class.
func TopmostClass(resolved lineage.Resolved) (*lineage.Object, string) {
	for _, release := range slices.Backward(resolved.Releases()) {
		if derived := OfRelease(release); derived.Class != "" || derived.Awaited() {
			return release, derived.Class
		}
	}
	return nil, ""
}
