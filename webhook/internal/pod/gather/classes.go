package gather

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
)

// This file determines which classes apply to a Pod. Mutation and validation use the same result.

// Where a class comes from, as the injection record stores it.
const (
	FromRelease    = "release"
	FromAnnotation = "annotation"
	FromDefault    = "default"
)

// Classes lists the classes of a Pod by name.
type Classes struct {
	Names []string // distinct; those of releases come first
	// Former holds, for a class, the previous classes that satisfy it while a change is rolled out. It
	// applies to that class only, and not to the fence or to reserved nodes.
	Former  map[string][]string
	Origins map[string]string // FromRelease, FromAnnotation or FromDefault
	Sources map[string]string // where a class is named, for messages; not set for a release's class
	// Awaited is set if the Pod belongs to a release whose class is not known yet.
	Awaited bool
}

// Resolution is what a Pod's namespace and classes mean under one policy.
type Resolution struct {
	// Tenancy holds the fence. It depends only on the namespace and the policy.
	Tenancy *policy.Tenancy
	// Reserved are the exclusive classes whose nodes the namespace may not use.
	Reserved []*affinityclass.Class
	// Injects is set if injection is on for the Pod.
	Injects bool
	// Optional is set if the Pod names no class, and has a default that it need not satisfy. Classes and
	// Compiled then list that default only if the Pod does satisfy it.
	Optional *OptionalDefault
	// Compiled are the classes that the Pod is checked against.
	Compiled []*affinityclass.Class
	// Forbidden are the annotated or default classes that the namespace may not use. They are neither
	// injected nor checked, and need not exist.
	Forbidden []string
	// Unusable is the first class that is malformed, missing or invalid, or nil.
	Unusable *UnusableClass
}

// UnusableClass is a class that no Pod can be checked against.
type UnusableClass struct {
	Name      string
	Malformed bool  // Name is not a valid name
	Err       error // from policy.Snapshot.Class
}

// with returns the classes with one more.
func (c Classes) with(name, origin, source string) Classes {
	name = lineage.ClassName(name)
	if slices.Contains(c.Names, name) {
		return c
	}
	c.Names, c.Origins = append(slices.Clip(c.Names), name), decoded.WithEntry(c.Origins, name, origin)
	if source != "" {
		c.Sources = decoded.WithEntry(c.Sources, name, source)
	}
	return c
}

// requestedClasses returns the classes that need no policy: those of the Pod's releases, and the one in
// the annotation of the Pod or else of its top-level owner. An annotation is only a request: the fence
// decides where the Pod may run.
func requestedClasses(d *Description) Classes {
	c := releaseClasses(d.Owners.Branches)
	if d.Settings.Class != "" && d.Owners.Outcome == nil {
		c = c.with(d.Settings.Class, FromRelease, "")
	}
	isBarePod := d.Template == nil && len(d.Pod.Metadata.OwnerReferences) == 0
	switch {
	case d.AnnotatedClass() != "":
		return c.with(d.AnnotatedClass(), FromAnnotation, "annotation "+policy.ClassAnnotation+" of the Pod")
	case isBarePod && d.Record != nil:
		return c.withRecorded(d.Record)
	}
	for _, owner := range d.Owners.TopLevel {
		if name := owner.Annotations[policy.ClassAnnotation]; name != "" {
			c = c.with(name, FromAnnotation, fmt.Sprintf("annotation %s of %s %s", policy.ClassAnnotation, owner.Kind, owner.Name))
		}
	}
	return c
}

// releaseClasses returns the classes of the releases that an owner walk reached.
func releaseClasses(reached []lineage.Resolved) (c Classes) {
	for _, branch := range reached {
		top, name := lookup.TopmostClass(branch)
		if name == "" {
			c.Awaited = c.Awaited || top != nil
			continue
		}
		c = c.with(name, FromRelease, "")
		for _, release := range branch.Releases() {
			for _, previous := range previousClasses(release, name) {
				if c.Former == nil {
					c.Former = map[string][]string{}
				}
				if !slices.Contains(c.Former[name], previous) { // each entry costs a subset check
					c.Former[name] = append(c.Former[name], previous)
				}
			}
		}
	}
	return c
}

// previousClasses returns the classes that a release's workloads may still use although its
// application now has the given class. A parent release becomes ready before its children follow.
func previousClasses(release *lineage.Object, class string) (previous []string) {
	derived := policy.ReadDerived(release.Labels, release.Annotations)
	inherits := derived.Source == policy.Parent
	namesClass := derived.Source != "" && policy.OfRelease(release).Class == class
	labelIsOutdated := derived.Class != class && policy.MalformedName(derived.Class) == ""
	if (inherits || namesClass) && labelIsOutdated {
		previous = append(previous, derived.Class)
	}
	if !release.Release.Settled() {
		previous = append(previous, derived.Previous...)
	}
	return previous
}

// maxRecordedClasses limits the classes that a Pod can request through its record.
const maxRecordedClasses = 8

// withRecorded adds the classes that were named for the Pod of which this Pod is a copy. The copy has
// lost the owner that named them. A recorded default is not a request, and a release that the copy
// still belongs to replaces the recorded one. A record of the first format has no sources, so its
// classes count as named: moving such a Pod silently would be worse than denying it.
func (c Classes) withRecorded(record *affinityclass.Injection) Classes {
	names, inRelease := record.Classes, len(c.Names) > 0
	if record.Sources != nil {
		names = slices.Sorted(maps.Keys(record.Sources))
	}
	for _, name := range names[:min(len(names), maxRecordedClasses)] {
		origin := record.Sources[name]
		isRequest := origin == FromAnnotation || origin != FromDefault && !inRelease
		if isRequest && policy.MalformedName(name) == "" {
			c = c.with(name, FromAnnotation, "annotation "+affinityclass.InjectedAnnotation+" of the Pod")
		}
	}
	return c
}

// resolveClasses completes a new description from its policy.
func resolveClasses(d *Description) {
	d.Injects = injectionIsOn(d, d.Policy)
	tenancy := d.Policy.Tenancy(d.Namespace)
	if d.Settings.Class == "" {
		d.Tenancy, d.Reserved = tenancy, reservedClasses(d.Policy, tenancy)
	} else {
		d.Tenancy = &policy.Tenancy{} // no allow-list is consulted
	}
	if d.Kind == TolerationChange {
		return // no class applies
	}

	rule := defaultRuleFor(d, tenancy)
	applyDefault(d, tenancy, rule)
	if d.Optional != nil {
		d.countOptionalDefault(&d.Pod)
		return
	}

	if d.Injects && d.Kind == MutatedPod {
		var fallback string
		if rule == requiredDefault {
			fallback = tenancy.Default
		}
		d.Classes.Former = withClassesAtMutation(d, fallback)
	}

	for _, name := range d.Classes.Names {
		class, err := d.Policy.Class(name)
		malformed := policy.MalformedName(name) != ""
		ofRelease := d.Classes.Origins[name] == FromRelease
		notPermitted := !d.Tenancy.Allows(name) || err == nil && !d.MayUse(class)
		switch {
		case !malformed && !ofRelease && notPermitted:
			d.Forbidden = append(d.Forbidden, name)
		case !malformed && err == nil:
			d.Compiled = append(d.Compiled, class)
		case d.Unusable == nil:
			d.Unusable = &UnusableClass{Name: name, Malformed: malformed, Err: err}
		}
	}
}

// injectionIsOn reports whether the Pod's namespace, or a release on its chain, asks for injection.
func injectionIsOn(d *Description, policies *policy.Snapshot) bool {
	namespace, _ := policies.Namespace(d.Namespace)
	if namespace.Inject || d.Settings.Inject {
		return true
	}
	for _, branch := range d.Owners.Branches {
		for _, release := range branch.Releases() {
			if lookup.DeliversToPods(d.Settings.Deliveries, release) {
				return true
			}
		}
	}
	return false
}

func reservedClasses(policies *policy.Snapshot, tenancy *policy.Tenancy) (reserved []*affinityclass.Class) {
	for _, class := range policies.Exclusive() {
		if !tenancy.Entitles(class.Name()) {
			reserved = append(reserved, class)
		}
	}
	return reserved
}

// withClassesAtMutation returns the previous classes of a new Pod, with those that the mutating webhook
// recorded. An owner's annotation or a default may have changed since, or the replica that mutated the
// Pod had an older cache. Forging the record gains nothing, because the Pod's author could have named
// the same class in an annotation. A release's class is never replaced.
func withClassesAtMutation(d *Description, fallback string) map[string][]string {
	c := &d.Classes
	if d.Record == nil || d.Record.Sources == nil || d.AnnotatedClass() != "" {
		return c.Former
	}
	var before []string
	for name, origin := range d.Record.Sources {
		if origin != FromRelease && policy.MalformedName(name) == "" {
			before = append(before, name)
		}
	}
	hasReleaseClass := len(c.Names) > 0 && c.Origins[c.Names[0]] == FromRelease
	switch {
	case len(before) > 0:
		slices.Sort(before)
		before = before[:min(len(before), maxRecordedClasses)]
	case fallback == "" || hasReleaseClass:
		before = []string{policy.NoneBefore}
	default:
		before = []string{fallback}
	}
	former := c.Former
	for name, origin := range c.Origins {
		if origin != FromRelease && d.Record.Sources[name] == "" {
			former = decoded.WithEntry(former, name, before)
		}
	}
	return former
}

// ClassMayBeOutdated reports whether a new Pod shows that its cached owner may have another class by now. A
// DaemonSet's Pod has the record of its template, and a ReplicaSet has a copy of its Deployment's annotations.
func (d *Description) ClassMayBeOutdated() bool {
	if d.Kind != UnmutatedPod || d.AnnotatedClass() != "" {
		return false
	}
	if d.IsDaemonSetPod() && d.Record != nil && d.Record.Sources != nil {
		return !maps.Equal(d.Record.Sources, d.Classes.Origins)
	}
	return slices.ContainsFunc(d.Owners.Workloads, func(owners []*lineage.Object) bool {
		isDeployment := len(owners) == 2 && owners[0].Kind == "ReplicaSet" && owners[1].Kind == "Deployment"
		return isDeployment && owners[0].Annotations[policy.ClassAnnotation] != owners[1].Annotations[policy.ClassAnnotation]
	})
}

// neededClasses returns every class that the verdict may depend on.
func neededClasses(d *Description) []string {
	needed := slices.Clone(d.Classes.Names)
	if d.Record != nil {
		needed = append(needed, d.Record.Classes...)
	}
	for _, former := range d.Classes.Former {
		for _, name := range former {
			if name != policy.NoneBefore && !slices.Contains(needed, name) {
				needed = append(needed, name)
			}
		}
	}
	return needed
}
