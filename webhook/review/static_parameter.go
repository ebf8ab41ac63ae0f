package review

import (
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// StaticParameter returns a namespace's entry in the ConfigMap of the exported admission policy. An
// entry has up to two fields, separated by a semicolon:
//
//  1. The selectors, as in Static.Selectors.
//  2. The taint keys that its Pods must not tolerate, as in ReservedTaintKeys, separated by commas.
//
// They are one entry so that a partial update cannot keep one field without the other.
func StaticParameter(policies *policy.Snapshot, namespace, selectors string) string {
	entry := selectors + ";" + strings.Join(ReservedTaintKeys(policies, namespace), ",")
	return strings.TrimSuffix(entry, ";")
}

// ReservedTaintKeys returns the sorted taint keys of the exclusive classes that are not granted to a
// namespace.
func ReservedTaintKeys(policies *policy.Snapshot, namespace string) []string {
	var keys []string
	nsPolicy := policies.NamespacePolicy(namespace)
	for _, class := range policies.Exclusive() {
		if nsPolicy.Grants(class.Name()) {
			continue
		}
		for _, taint := range class.ExclusiveTaints() {
			keys = append(keys, taint.Key)
		}
	}
	slices.Sort(keys)
	return slices.Compact(keys)
}
