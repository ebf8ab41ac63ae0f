package files

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/kubernetes/scheme"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage/typo"
)

// This file recognizes a misspelled kind or API group, which would make an object silently disappear.

// maxKindEdits is the most edits by which a misspelled kind or group differs from the right one.
const maxKindEdits = 2

// knownKinds holds the kinds of Kubernetes and those that a State reads, sorted.
var knownKinds = sync.OnceValue(func() []schema.GroupKind {
	kinds := []schema.GroupKind{state.Tenant, state.HelmRelease}
	for _, kind := range state.Kinds(state.Options{}) {
		kinds = append(kinds, kind.GroupKind())
	}
	for kind := range scheme.Scheme.AllKnownTypes() {
		kinds = append(kinds, kind.GroupKind())
	}
	slices.SortFunc(kinds, func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) })
	return slices.Compact(kinds)
})

// checkKindSpelling returns an error if a kind is unknown but very close to a known one. Any other
// unknown kind is a custom resource, or is newer than this program.
func checkKindSpelling(kind schema.GroupKind) error {
	if slices.Contains(knownKinds(), kind) {
		return nil
	}

	// The group may be right, and the kind misspelled.
	var sameGroup []string
	for _, known := range knownKinds() {
		if known.Group == kind.Group {
			sameGroup = append(sameGroup, known.Kind)
		}
	}
	if near := typo.Closest(kind.Kind, sameGroup, maxKindEdits); near != "" {
		return fmt.Errorf("unknown kind %q: did you mean %q?", kind.Kind, near)
	}

	// The kind may be right, and the group wrong. This is checked only for the kinds that state.Lookup knows.
	for _, known := range knownKinds() {
		entry := state.Lookup(known)
		if entry == nil || !strings.EqualFold(known.Kind, kind.Kind) {
			continue
		}
		if isMistakenGroup(kind.Group, known) {
			return fmt.Errorf("API group %q has no kind %s: did you mean apiVersion %s?", kind.Group, kind.Kind, entry.GroupVersion())
		}
	}
	return nil
}

// isMistakenGroup reports whether an object in group, with the name of a known kind, was meant to be of that
// kind. Operators reuse names such as Node and Tenant in their own groups, so the name alone is not enough.
func isMistakenGroup(group string, known schema.GroupKind) bool {
	switch {
	case !strings.Contains(group, "."): // the group of a custom resource always has a dot
		return true
	case known == state.AffinityClass || known == state.AffinityExemption: // these names mean nothing else in any group
		return true
	case known == state.Tenant && group == state.AffinityClass.Group: // the two Cozystack groups were mixed up
		return true
	default:
		return typo.Closest(group, []string{known.Group}, maxKindEdits) != ""
	}
}
