package workload

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file lists the scheduling fields that a patch can set in the objects of a kind, when the patch is
// written without seeing those objects. For an operator's kind, the paths come from its roles in the Table.
// A Role describes one group of the operator's Pods.

// Fields holds the absolute paths of the scheduling fields of a kind. A path is empty if the kind
// has no such field.
type Fields struct {
	Kind                                    schema.GroupKind
	NodeSelector, NodeAffinity, Tolerations string
}

// Settable returns, sorted by kind, the fields that a patch can set without inspecting the object.
// It covers Pods, the built-in workloads, and every role that is neither optional nor in a list.
func (t *Table) Settable() []Fields {
	found := []Fields{fieldsOfPodSpec(schema.GroupKind{Kind: "Pod"}, "spec")}
	for kind, path := range templatePaths {
		found = append(found, fieldsOfPodSpec(kind, path+".spec"))
	}
	for _, kind := range slices.SortedFunc(maps.Keys(t.entries), compareKinds) {
		for _, role := range t.entries[kind].Roles {
			if fields, ok := role.settable(); ok {
				fields.Kind = kind
				found = append(found, fields)
			}
		}
	}
	slices.SortStableFunc(found, func(a, b Fields) int { return compareKinds(a.Kind, b.Kind) })
	return found
}

// Condition is a test of one field of an object.
type Condition struct {
	Path    string // starts with "spec."
	Present bool   // whether the field must be present or absent
}

// ConditionalFields are scheduling fields that a patch may set only in some objects of a kind.
type ConditionalFields struct {
	Fields
	If Condition
}

// SettableIf returns the fields that Settable leaves out because they depend on one other field.
func SettableIf() []ConditionalFields {
	pool := fieldsOfPodSpec(schema.GroupKind{Group: "kafka.strimzi.io", Kind: "KafkaNodePool"}, "spec.template.pod")
	pool.NodeSelector = "" // Strimzi has no such field
	return []ConditionalFields{
		// A Rollout with a workloadRef must not have a template.
		{fieldsOfPodSpec(schema.GroupKind{Group: "argoproj.io", Kind: "Rollout"}, "spec.template.spec"), Condition{Path: "spec.workloadRef", Present: false}},
		// Giving a pool a Pod template would replace the one that it inherits from its Kafka.
		{pool, Condition{Path: "spec.template.pod", Present: true}},
	}
}

// RequiredList returns the path of a list that the kind's schema requires once the fields from
// Settable are set, or "". An empty list is enough.
func RequiredList(kind schema.GroupKind) string {
	if kind == (schema.GroupKind{Group: "postgresql.cnpg.io", Kind: "Pooler"}) {
		return "spec.template.spec.containers"
	}
	return ""
}

func compareKinds(a, b schema.GroupKind) int {
	return cmp.Or(cmp.Compare(a.Group, b.Group), cmp.Compare(a.Kind, b.Kind))
}

func fieldsOfPodSpec(kind schema.GroupKind, path string) Fields {
	return Fields{kind, path + "." + nodeSelector, path + "." + nodeAffinity, path + "." + tolerations}
}

// settable returns the role's fields if they have the same path in every object of the kind.
func (r *Role) settable() (Fields, bool) {
	// A role has Pods only if the object has the path r.At. Only "spec" always counts as present. Any other path
	// is treated as an optional section or a list entry, which an object may lack.
	hasCondition := r.Enabled != "" || len(r.Unless) > 0 // other fields can turn the role's Pods on or off
	podsAlwaysExist := r.At == specPath && !hasCondition
	hasNoSchedulingFields := r.Bare != ""
	if !podsAlwaysExist || hasNoSchedulingFields {
		return Fields{}, false
	}

	// Of several possible paths, a patch sets the last. The earlier ones are optional overrides of it.
	pod := location{path: r.At}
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

	// A node selector that is not beside the tolerations is inside a Pod spec override, as in a RabbitmqCluster.
	// Leave it out, because a patch that created the override would lack its other required fields.
	if parentPath(fields.NodeSelector) != parentPath(fields.Tolerations) {
		fields.NodeSelector = ""
	}

	// A list, a wildcard or a path from the root cannot be used in a patch as it is.
	allPaths := fields.NodeSelector + fields.NodeAffinity + fields.Tolerations
	arePlainPaths := !strings.ContainsAny(allPaths, "[*/")
	return fields, arePlainPaths
}

// parentPath returns the path without its last segment, or "" if it has only one.
func parentPath(path string) string { return path[:max(0, strings.LastIndex(path, "."))] }
