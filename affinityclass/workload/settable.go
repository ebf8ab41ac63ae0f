package workload

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// Fields are where all Pods of an object take their constraints from: paths from its
// root, empty where the kind has no such field.
type Fields struct {
	Kind                                    schema.GroupKind
	NodeSelector, NodeAffinity, Tolerations string
}

// Settable are the fields of every kind that can be set in an object without a look at
// it, by kind: no role of it is optional, and none stands in a list.
func (t *Table) Settable() []Fields {
	found := []Fields{ofPodSpec(schema.GroupKind{Kind: "Pod"}, "spec")}
	for kind, path := range templatePaths {
		found = append(found, ofPodSpec(kind, path+".spec"))
	}
	for _, kind := range slices.SortedFunc(maps.Keys(t.entries), byKind) {
		for _, role := range t.entries[kind].Roles {
			if fields, ok := role.settable(); ok {
				fields.Kind = kind
				found = append(found, fields)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Fields) int { return byKind(a.Kind, b.Kind) })
	return found
}

func byKind(a, b schema.GroupKind) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
}

func ofPodSpec(kind schema.GroupKind, path string) Fields {
	return Fields{kind, path + "." + nodeSelector, path + "." + nodeAffinity, path + "." + tolerations}
}

// settable are the fields of a role that every object of the kind has.
func (r *Role) settable() (Fields, bool) {
	if r.At != alwaysThere || r.Enabled != "" || len(r.Unless) > 0 || r.Bare != "" {
		return Fields{}, false
	}
	pod := place{path: r.At}
	if len(r.Pod) > 0 {
		pod = pod.child(r.Pod[len(r.Pod)-1])
	}
	path := func(of []string) string {
		if len(of) == 0 {
			return ""
		}
		return pod.child(of[len(of)-1]).path
	}
	fields := Fields{NodeSelector: path(r.NodeSelector), NodeAffinity: path(r.NodeAffinity), Tolerations: path(r.Tolerations)}
	if above(fields.NodeSelector) != above(fields.Tolerations) {
		fields.NodeSelector = "" // it is inside of an override, which is a Pod spec that wants more
	}
	all := fields.NodeSelector + fields.NodeAffinity + fields.Tolerations
	return fields, !strings.ContainsAny(all, "[*/")
}

// above is the object that a path leads into.
func above(path string) string { return path[:max(0, strings.LastIndex(path, "."))] }
