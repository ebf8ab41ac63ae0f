package review

import (
	"fmt"
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// This file decides which classes apply to a Pod. Mutation and validation use the same result.

// Where a class comes from, as the injection record stores it.
const (
	fromRelease    = "release"
	fromAnnotation = "annotation"
	fromDefault    = "default"
)

// podClasses lists the classes of a Pod by name. It is not modified after it is built.
type podClasses struct {
	classes []string            // distinct; those of releases come first
	former  map[string][]string // previous classes that are still accepted, by current class
	origins map[string]string   // fromRelease, fromAnnotation or fromDefault
	sources map[string]string   // where a class is named, for messages; not set for a release's class
}

// with returns the classes with one more.
func (c podClasses) with(name, origin, source string) podClasses {
	if name = lineage.ClassName(name); slices.Contains(c.classes, name) {
		return c
	}
	c.classes, c.origins = append(slices.Clip(c.classes), name), withEntry(c.origins, name, origin)
	if source != "" {
		c.sources = withEntry(c.sources, name, source)
	}
	return c
}

func withEntry[V any](all map[string]V, key string, value V) map[string]V {
	result := make(map[string]V, len(all)+1)
	maps.Copy(result, all)
	result[key] = value
	return result
}

// resolution is what a Pod's classes mean under one policy.
type resolution struct {
	podClasses
	tenancy *policy.Tenancy
	injects bool // injection is on for the Pod
	// compiled are the classes that the Pod is checked against.
	compiled []*affinityclass.Class
	// forbidden are the annotated or default classes that the namespace may not use. They are neither
	// injected nor checked, and need not exist.
	forbidden []string
	// unusable is the first class that is malformed, or that has the error classErr.
	unusable classRef
	classErr error
}

// readRequestedClasses collects the classes that need no policy: those of the Pod's releases, and the
// one in the annotation of the Pod or else of its top-level owner. An annotation is only a request:
// the fence decides where the Pod may run.
func (p *podReview) readRequestedClasses() {
	names, former := classNames(p.outcome)
	if p.options.Class != "" && p.outcome == nil {
		names = []string{p.options.Class}
	}
	c := podClasses{former: former}
	for _, name := range names {
		c = c.with(name, fromRelease, "")
	}
	switch meta := &p.request.Pod.Metadata; {
	case meta.Annotations[policy.ClassAnnotation] != "":
		c = c.with(meta.Annotations[policy.ClassAnnotation], fromAnnotation, "annotation "+policy.ClassAnnotation+" of the Pod")
	case p.record != nil && p.request.Template == nil && len(meta.OwnerReferences) == 0:
		c = c.withRecorded(p.record)
	default:
		for _, owner := range p.topLevelOwners() {
			if name := owner.Annotations[policy.ClassAnnotation]; name != "" {
				c = c.with(name, fromAnnotation, fmt.Sprintf("annotation %s of %s %s", policy.ClassAnnotation, owner.Kind, owner.Name))
			}
		}
	}
	p.requested, p.resolution = c, resolution{podClasses: c}
}

// maxRecordedClasses limits the classes that a Pod can request through its record.
const maxRecordedClasses = 8

// withRecorded adds the classes that were named for the Pod of which this Pod is a copy. The copy has
// lost the owner that named them. A recorded default is not a request, and a release that the copy
// still belongs to replaces the recorded one. A record of the first format has no sources, so its
// classes count as named: moving such a Pod silently would be worse than denying it.
func (c podClasses) withRecorded(record *affinityclass.Injection) podClasses {
	names, inRelease := record.Classes, len(c.classes) > 0
	if record.Sources != nil {
		names = slices.Sorted(maps.Keys(record.Sources))
	}
	for _, name := range names[:min(len(names), maxRecordedClasses)] {
		origin := record.Sources[name]
		if origin != fromDefault && (origin == fromAnnotation || !inRelease) && policy.MalformedName(name) == "" {
			c = c.with(name, fromAnnotation, "annotation "+affinityclass.InjectedAnnotation+" of the Pod")
		}
	}
	return c
}

// resolve adds the default class to the requested ones, and looks all of them up in the policy.
func (p *podReview) resolve(policies *policy.Snapshot) {
	r := resolution{podClasses: p.requested, tenancy: &policy.Tenancy{}, injects: p.injectionIsOn(policies)}
	if p.options.Class == "" {
		r.tenancy = policies.Tenancy(p.request.Namespace)
	}
	fallback, source := p.defaultClass(policies, r.injects)
	if len(r.classes) == 0 && !p.awaited() && fallback != "" {
		r.podClasses = r.with(fallback, fromDefault, source)
	}
	if r.injects {
		r.former = p.withClassesAtMutation(r.podClasses, fallback)
	}
	p.resolution = r // mayUse reads the tenancy
	for _, name := range r.classes {
		class, err := policies.Class(name)
		ref := classRef{class: name, source: r.sources[name], why: policy.MalformedName(name)}
		switch {
		case !ref.malformed() && ref.source != "" && (!r.tenancy.Allows(name) || err == nil && !p.mayUse(class)):
			r.forbidden = append(r.forbidden, name)
		case !ref.malformed() && err == nil:
			r.compiled = append(r.compiled, class)
		case r.unusable.class == "":
			r.unusable, r.classErr = ref, err
		}
	}
	p.resolution = r
}

// defaultClass returns the class of a Pod that names none, and where it is set. A Tenant's default
// applies only to Pods of no release, and only where it is injected: releases take it when they are
// created.
func (p *podReview) defaultClass(policies *policy.Snapshot, injects bool) (name, source string) {
	switch tenancy := policies.Tenancy(p.request.Namespace); {
	case tenancy.DefaultByNamespace:
		return tenancy.Default, "annotation " + policy.DefaultClassAnnotation + " of the namespace"
	case len(branches(p.outcome)) == 0 && injects:
		return tenancy.Default, "the Tenant's default"
	}
	return "", ""
}

// withClassesAtMutation returns the previous classes of a new Pod, with those that the mutating webhook
// recorded. An owner's annotation or a default may have changed since, or the replica that mutated the
// Pod had an older cache. Forging the record gains nothing, because the Pod's author could have named
// the same class in an annotation.
func (p *podReview) withClassesAtMutation(c podClasses, fallback string) map[string][]string {
	req := p.request
	if p.record == nil || p.record.Sources == nil || !req.mutated || req.Pod.Metadata.Annotations[policy.ClassAnnotation] != "" {
		return c.former
	}
	var before []string
	for name, origin := range p.record.Sources {
		if origin != fromRelease && policy.MalformedName(name) == "" && len(before) < maxRecordedClasses {
			before = append(before, name)
		}
	}
	switch {
	case len(before) > 0:
		slices.Sort(before)
	case fallback == "" || c.origins[c.first()] == fromRelease:
		before = []string{policy.NoneBefore}
	default:
		before = []string{fallback}
	}
	former := c.former
	for name, origin := range c.origins {
		if origin != fromRelease && p.record.Sources[name] == "" {
			former = withEntry(former, name, before)
		}
	}
	return former
}

func (c podClasses) first() string {
	if len(c.classes) == 0 {
		return ""
	}
	return c.classes[0]
}

// mayUse reports whether the Pod's namespace may use a class. No other class is injected, because its
// tolerations could take the Pod to reserved nodes.
func (p *podReview) mayUse(class *affinityclass.Class) bool {
	return p.options.Class != "" || p.tenancy.Allows(class.Name()) && (len(class.ExclusiveTaints()) == 0 || p.tenancy.Entitles(class.Name()))
}

// permittedNames returns the classes without the forbidden ones. Those need not exist, so they must
// not become the metric label of an admitted Pod.
func (p *podReview) permittedNames() []string {
	if len(p.forbidden) == 0 {
		return p.classes
	}
	return slices.DeleteFunc(slices.Clone(p.classes), func(name string) bool { return slices.Contains(p.forbidden, name) })
}
