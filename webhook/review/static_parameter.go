package review

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// StaticParameter returns a namespace's entry in the ConfigMap of the static admission policy. An
// entry has up to three fields, separated by semicolons:
//
//  1. The selectors, as in Static.Selectors.
//  2. The taint keys that its Pods must not tolerate, as in ReservedTaintKeys, separated by commas.
//  3. The Namespace annotations from which the entry was computed: the default class, and then a
//     slash and the allowed classes if they are set. Namespaces can change while the server is
//     down, and the fail-static policy then ignores the entry.
//
// They are one entry so that a partial update cannot keep one field without the others. policies
// must not be newer than the selectors.
func StaticParameter(policies *policy.Snapshot, namespace, selectors string) string {
	settings, _ := policies.Namespace(namespace)
	annotations := settings.DefaultClass
	if settings.Restricted {
		annotations += "/" + settings.AllowedClasses
	}

	entry := selectors + ";" + strings.Join(ReservedTaintKeys(policies, namespace), ",")
	if annotations == "" {
		return strings.TrimSuffix(entry, ";")
	}
	return entry + ";" + annotations
}

// ReservedTaintKeys returns the sorted taint keys of the exclusive classes that a namespace is not
// entitled to.
func ReservedTaintKeys(policies *policy.Snapshot, namespace string) []string {
	var keys []string
	tenancy := policies.Tenancy(namespace)
	for _, class := range policies.Exclusive() {
		if tenancy.Entitles(class.Name()) {
			continue
		}
		for _, taint := range class.ExclusiveTaints() {
			keys = append(keys, taint.Key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
