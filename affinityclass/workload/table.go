package workload

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file finds the scheduling fields in an operator's custom resource, so that its Pods can be checked
// before the operator creates them. A Table has an Entry for each kind, and an Entry has a Role for each group
// of Pods, such as the servers and the exporter of a database. Table.Find follows the paths of each role, and
// assembles a small Pod template from the values. operators.go has the default entries.

// Entry describes the Pods that an operator creates for one kind of custom resource. An entry
// without roles declares that the kind creates no Pods.
type Entry struct {
	Group string `json:"group"`
	Kind  string `json:"kind"`
	Roles []Role `json:"roles,omitempty"`
	// Shown is true if the roles were inferred from a CRD schema. An object that matches none of
	// them may still create Pods.
	Shown bool `json:"-"`
}

// Role describes where one group of an operator's Pods gets its scheduling fields.
//
// A path is a list of field names joined by dots. "[]" after a name selects every list element,
// and "*" selects every field of an object. A path that starts with "/" is relative to the root
// of the resource. Where several paths are given, the first that exists is used.
type Role struct {
	// At is the path of the object whose presence means that these Pods exist. The path "spec"
	// always counts as present.
	At string `json:"at"`
	// Enabled is an optional path, relative to At, that must be true for the Pods to exist.
	// Several such paths are separated by commas.
	Enabled string `json:"enabled,omitempty"`
	// Unless lists paths relative to At. If any of them is present, the Pods do not exist.
	Unless []string `json:"unless,omitempty"`
	// Pod is the path, relative to At, of the object that holds the fields below. It defaults to At.
	Pod []string `json:"pod,omitempty"`
	// NodeSelector and NodeAffinity are the paths, relative to Pod, of the values that the
	// operator copies to its Pods. No path means that the operator has no such setting.
	NodeSelector []string `json:"nodeSelector,omitempty"`
	NodeAffinity []string `json:"nodeAffinity,omitempty"`
	// Tolerations is the path of the tolerations, relative to Pod. It is used only to deliver a
	// class; tolerations are not validated.
	Tolerations []string `json:"tolerations,omitempty"`
	// Bare is for Pods that accept neither a node selector nor a node affinity. It is the path,
	// relative to At, that messages tell the user to set so that another role applies.
	Bare string `json:"bare,omitempty"`
}

// Table maps kinds of custom resources to their entries. It is immutable.
type Table struct {
	entries map[schema.GroupKind]Entry
}

// With returns a copy of the table with the entries added, replacing any of the same kind.
func (t *Table) With(entries ...Entry) *Table {
	more := &Table{entries: maps.Clone(t.entries)}
	for _, entry := range entries {
		more.entries[schema.GroupKind{Group: entry.Group, Kind: entry.Kind}] = entry
	}
	return more
}

// Kinds returns the kinds in the table that create Pods, sorted.
func (t *Table) Kinds() []schema.GroupKind {
	var kinds []schema.GroupKind
	for kind, entry := range t.entries {
		if len(entry.Roles) > 0 {
			kinds = append(kinds, kind)
		}
	}
	slices.SortFunc(kinds, func(a, b schema.GroupKind) int { return cmp.Compare(a.String(), b.String()) })
	return kinds
}

// Has reports whether the kind is in the table.
func (t *Table) Has(kind schema.GroupKind) bool {
	_, ok := t.entries[kind]
	return ok
}

// Described reports whether the kind has a complete entry, rather than one inferred from a schema.
func (t *Table) Described(kind schema.GroupKind) bool { return t.Has(kind) && !t.entries[kind].Shown }

// Bare reports whether an object of the kind may create Pods even if it matches no role. That is
// the case when the roles were inferred from a schema.
// It is unrelated to the field Role.Bare.
func (t *Table) Bare(kind schema.GroupKind) bool {
	entry := t.entries[kind]
	return entry.Shown && len(entry.Roles) > 0
}

// Fragments is a Pod template assembled from the scheduling fields of one role of a custom resource.
type Fragments struct {
	Template
	// NodeSelector and NodeAffinity are the paths of those fields in the resource. A path is
	// empty if the resource has no such field.
	NodeSelector, NodeAffinity string
}

// Find returns one template for each group of Pods that the object creates, or false if the kind
// is not in the table. If a value on a path has the wrong type, the error is a *PathError.
//
// For example, a role has the At "spec.pools[]" and the NodeSelector "placement". For an object
// with two pools, Find returns two templates. The nodeSelector of the first is the value of
// spec.pools[0].placement.
func (t *Table) Find(kind schema.GroupKind, object []byte) ([]Fragments, bool, error) {
	entry, ok := t.entries[kind]
	if !ok {
		return nil, false, nil
	}

	var found []Fragments
	for _, role := range entry.Roles {
		pods, err := role.find(object)
		if err != nil {
			err.Kind = kind
			return nil, true, err
		}
		found = append(found, pods...)
	}
	addClassAnnotations(found, object)
	return found, true, nil
}

// specPath always counts as present, because an operator applies defaults to an empty spec.
const specPath = "spec"

// maxRoleBytes limits the total size of one role's templates.
const maxRoleBytes = 1 << 20

// templateOverheadBytes is added to the size of each template, so that maxRoleBytes also limits their number.
// A tenant can fit 400,000 small templates into one object.
const templateOverheadBytes = 1 << 10

// find returns a template for each place in the object at which the role creates Pods.
func (r *Role) find(object []byte) ([]Fragments, *PathError) {
	root := location{value: object}
	places, err := root.findAll(r.At)
	if err != nil {
		return nil, err
	}
	if len(places) == 0 && r.At == specPath {
		places = []location{{path: specPath, value: []byte("{}")}}
	}

	var found []Fragments
	size := 0
	for _, at := range places {
		hasPods, err := r.createsPods(at)
		if err != nil {
			return nil, err
		}
		if !hasPods {
			continue
		}

		pod, err := r.fragments(root, at)
		if err != nil {
			return nil, err
		}
		size += templateOverheadBytes + len(pod.JSON)
		if size > maxRoleBytes {
			return nil, &PathError{Path: r.At, What: "has Pod templates that are too many or too large to evaluate"}
		}
		found = append(found, pod)
	}
	return found, nil
}

// createsPods reports whether the role's Enabled and Unless conditions hold at the location.
func (r *Role) createsPods(at location) (bool, *PathError) {
	for _, path := range r.Unless {
		others, err := at.findAll(path)
		if err != nil {
			return false, err
		}
		if len(others) > 0 {
			return false, nil
		}
	}
	for _, path := range r.enabledPaths() {
		flags, err := at.findAll(path)
		if err != nil {
			return false, err
		}
		isEnabled := len(flags) > 0 && string(flags[0].value) == "true"
		if !isEnabled {
			return false, nil
		}
	}
	return true, nil
}

// hasNodeConstraints reports whether the operator accepts a node selector or a node affinity for these Pods.
func (r *Role) hasNodeConstraints() bool { return len(r.NodeSelector)+len(r.NodeAffinity) > 0 }

func (r *Role) enabledPaths() []string {
	if r.Enabled == "" {
		return nil
	}
	return strings.Split(r.Enabled, ",")
}

// fragments assembles a Pod template from the role's scheduling fields at one location.
func (r *Role) fragments(root, at location) (Fragments, *PathError) {
	// The operator has no scheduling fields for these Pods, so the template is empty. All paths point
	// to Role.Bare, which is the field that messages tell the user to set.
	if !r.hasNodeConstraints() {
		path := at.child(r.Bare).path
		return Fragments{Template: Template{Path: path, JSON: []byte("{}")}, NodeSelector: path, NodeAffinity: path}, nil
	}

	pod := at
	if len(r.Pod) > 0 {
		found, err := at.firstPresent(root, r.Pod)
		if err != nil {
			return Fragments{}, err
		}
		pod = found
	}

	selector, err := pod.firstPresent(root, r.NodeSelector)
	if err != nil {
		return Fragments{}, err
	}
	affinity, err := pod.firstPresent(root, r.NodeAffinity)
	if err != nil {
		return Fragments{}, err
	}

	text := fmt.Appendf(nil, `{"spec":{"nodeSelector":%s,"affinity":{"nodeAffinity":%s}}}`, selector.text(), affinity.text())
	return Fragments{Template: Template{Path: pod.path, JSON: text}, NodeSelector: selector.path, NodeAffinity: affinity.path}, nil
}

// Validate checks an entry. The error starts with the path of the invalid field.
func (e *Entry) Validate() error {
	switch {
	case e.Kind == "":
		return fmt.Errorf("kind: a value is required")
	case e.Group == "" || !strings.Contains(e.Group, "."):
		return fmt.Errorf("group: %q is not the group of a custom resource", e.Group)
	}
	for i := range e.Roles {
		if err := e.Roles[i].validate(); err != nil {
			return fmt.Errorf("roles[%d].%w", i, err)
		}
	}
	return nil
}

func (r *Role) validate() error {
	if r.At == "" {
		return fmt.Errorf("at: a path is required; use the object whose presence means that Pods exist, such as spec")
	}
	if !r.hasNodeConstraints() && r.Bare == "" {
		return fmt.Errorf("nodeSelector: one of nodeSelector, nodeAffinity or bare is required")
	}

	fields := []struct {
		name  string
		paths []string
	}{
		{"at", []string{r.At}},
		{"enabled", r.enabledPaths()},
		{"unless", r.Unless},
		{"pod", r.Pod},
		{"nodeSelector", r.NodeSelector},
		{"nodeAffinity", r.NodeAffinity},
		{"tolerations", r.Tolerations},
		{"bare", optionalPath(r.Bare)},
	}
	for _, field := range fields {
		for _, path := range field.paths {
			if !isValidPath(path) {
				return fmt.Errorf("%s: %q is not a valid path (example: spec.pools[].template)", field.name, path)
			}
		}
	}
	return nil
}

func isValidPath(path string) bool {
	for step := range strings.SplitSeq(strings.TrimPrefix(path, "/"), ".") {
		name := strings.TrimSuffix(step, "[]")
		hasPartialWildcard := name != "*" && strings.Contains(name, "*")
		if name == "" || strings.ContainsAny(name, "[]/ ") || hasPartialWildcard {
			return false
		}
	}
	return true
}

func optionalPath(path string) []string {
	if path == "" {
		return nil
	}
	return []string{path}
}
