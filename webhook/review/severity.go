package review

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Rank is how an object stands to the policy, for who compares two verdicts on it.
type Rank int

// The ranks, from the best.
const (
	Clean Rank = iota
	OnlyRecorded
	WarnedOf
	Refused
	Untold
)

// RankOf is the rank of a verdict with its message.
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

// Outside says of nodes whether a Pod of the verdict runs there outside all that its tenant may use,
// or outside its class. The latter nobody can say of a release that changes its class.
func (v *Verdict) Outside(policies *policy.Snapshot, namespace string) func(*corev1.Node) bool {
	classless := v.Reason == OwnerForbidden || v.Reason == OwnerUnreadable || v.Reason == ClassAwaited // the fence needs none
	tenancy := policies.Tenancy(namespace)
	if v.Kind == Unknown && (!classless || tenancy.Missing) {
		return func(*corev1.Node) bool { return false }
	}
	var allowed, own []*affinityclass.Class
	if tenancy.Restricted {
		allowed = existing(policies, tenancy.Allowed)
	}
	if v.Reason != ClassChanging {
		own = existing(policies, v.Facts.Classes)
	}
	return func(node *corev1.Node) bool {
		has := func(class *affinityclass.Class) bool { return class.Has(node) }
		lacks := func(class *affinityclass.Class) bool { return !class.Has(node) }
		return node != nil && (tenancy.Restricted && !slices.ContainsFunc(allowed, has) || slices.ContainsFunc(own, lacks))
	}
}

// existing are the classes of names that there are.
func existing(policies *policy.Snapshot, names []string) (found []*affinityclass.Class) {
	for _, name := range names {
		if class, err := policies.Class(name); err == nil {
			found = append(found, class)
		}
	}
	return found
}
