package review

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Rank orders verdicts by severity, so that two verdicts on one object can be compared.
type Rank int

// The ranks, from least to most severe.
const (
	Clean Rank = iota
	OnlyRecorded
	WarnedOf
	Refused
	Untold
)

// RankOf returns the rank of a verdict with the given kind and message.
func RankOf(kind Kind, message string) Rank {
	switch {
	case kind == Unknown:
		return Untold
	case kind == Denied:
		return Refused
	case kind == Warned:
		return WarnedOf
	case message != "":
		return OnlyRecorded
	}
	return Clean
}

// Outside returns a function that reports whether a node is outside the Pod's class or its tenant's
// fence. During a class change, only the fence is checked.
func (v *Verdict) Outside(policies *policy.Snapshot, namespace string) func(*corev1.Node) bool {
	classless := v.Reason == OwnerForbidden || v.Reason == OwnerUnreadable || v.Reason == ClassAwaited // the fence can be checked without a class
	tenancy := policies.Tenancy(namespace)
	if v.Kind == Unknown && (!classless || tenancy.Missing) {
		return func(*corev1.Node) bool { return false }
	}
	var allowed, own []*affinityclass.Class
	if tenancy.Restricted {
		allowed = existingClasses(policies, tenancy.Allowed)
	}
	if v.Reason != ClassChanging {
		own = existingClasses(policies, v.Facts.Classes)
	}
	return func(node *corev1.Node) bool {
		has := func(class *affinityclass.Class) bool { return class.Has(node) }
		lacks := func(class *affinityclass.Class) bool { return !class.Has(node) }
		return node != nil && (tenancy.Restricted && !slices.ContainsFunc(allowed, has) || slices.ContainsFunc(own, lacks))
	}
}

// existingClasses returns the named classes that exist.
func existingClasses(policies *policy.Snapshot, names []string) (found []*affinityclass.Class) {
	for _, name := range names {
		if class, err := policies.Class(name); err == nil {
			found = append(found, class)
		}
	}
	return found
}
