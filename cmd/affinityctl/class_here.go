package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// classHere is what a class is to one namespace.
type classHere struct {
	Allowed string            `json:"allowed"` // yes, no, or unknown
	Default bool              `json:"default"`
	Free    map[string]string `json:"free,omitempty"` // cpu and memory on its nodes that take Pods; absent where not known
}

// unknown is what stands for an answer that could not be had.
const unknown = "unknown"

// fromCluster reads a cluster for classes: all of it, or with -n what bears on a namespace.
// Without the classes there is no answer; what else the user may not read is noted.
func (s *sight) fromCluster(ctx context.Context, src *source, forNamespace bool, options state.Options) (*state.State, error) {
	cluster, err := src.connect()
	if err != nil {
		return nil, err
	}
	kinds := []schema.GroupKind{state.AffinityClass, state.Node}
	if forNamespace {
		s.here = cluster.namespace
		options.Whole, options.Extent, options.Tentative = append(options.Whole, state.Pod), state.TagsOnly, true
		kinds = append(kinds, state.Pod)
		if err := cluster.hasNamespace(ctx); err != nil {
			return nil, err
		}
	}
	read := state.New(options)
	err = cluster.List(ctx, read, "", kinds...)
	if err == nil {
		err = cluster.tenancy(ctx, read, s.here)
	}
	if err != nil {
		return nil, unread(err)
	}
	unserved(read, state.AffinityClass)
	for _, kind := range []schema.GroupKind{state.AffinityClass, state.Node, state.Pod, state.Namespace, state.HelmRelease, state.Tenant} {
		missing := read.Unread(s.here, kind)
		switch {
		case missing == nil:
			continue
		case kind == state.AffinityClass || !apierrors.IsForbidden(missing):
			return nil, unread(missing)
		}
		s.unseen(missing.Kind, "not known, since you may not read it: "+missing.Error())
	}
	if differs := stricterIn(read, ""); differs != nil {
		s.unseen(state.Tenant, differs.Error())
	}
	return read, nil
}

// inNamespace says what each class is to a namespace.
func inNamespace(read *state.State, namespace string, found []classItem) {
	tenancy := read.Policy().Tenancy(namespace)
	closed := read.Unread(namespace, state.Namespace, read.Options().Tenants.Kind().GroupKind()) != nil
	for i := range found {
		c := &found[i]
		c.Here = &classHere{Allowed: unknown, Default: !closed && tenancy.Default == c.Name, Free: free(read, c.Nodes)}
		switch {
		case closed:
		case tenancy.Allows(c.Name):
			c.Here.Allowed = "yes"
		default:
			c.Here.Allowed = "no"
		}
	}
}

// free is what is left on nodes that take Pods; nil where nodes or Pods were not read.
func free(read *state.State, nodes []string) map[string]string {
	if read.Unread("", state.Node, state.Pod) != nil {
		return nil
	}
	left := placement.Amounts{corev1.ResourceCPU: 0, corev1.ResourceMemory: 0}
	on := map[string]bool{}
	for _, name := range nodes {
		on[name] = true
	}
	add := func(amounts placement.Amounts, sign int64) {
		for name := range left {
			left[name] += sign * amounts[name]
		}
	}
	for _, node := range state.Objects[*corev1.Node](read, state.Node) {
		on[node.Name] = on[node.Name] && !node.Spec.Unschedulable
		if on[node.Name] {
			add(placement.Allocatable(node), 1)
		}
	}
	for _, pod := range state.Objects[*corev1.Pod](read, state.Pod) {
		if on[pod.Spec.NodeName] {
			add(placement.InUse(pod), -1)
		}
	}
	text := map[string]string{}
	for name, quantity := range left.List() {
		text[string(name)] = quantity.String()
	}
	return text
}

// hereText is the list for people who deploy into a namespace.
func (l *classList) hereText(width int) string {
	rows := make([]output.Row, 0, len(l.Classes))
	for _, c := range l.Classes {
		allowed, room := c.Here.Allowed, unknown
		if c.Here.Default {
			allowed += ", default"
		}
		if c.Here.Free != nil {
			room = fmt.Sprintf("cpu %s, memory %s", c.Here.Free["cpu"], c.Here.Free["memory"])
		}
		used := cmp.Or(strings.Join(short(c.Releases, l.seen.here), ","), "-")
		rows = append(rows, output.Row{Note: c.Invalid, Cells: []string{
			c.Name, allowed, l.seen.of(state.HelmRelease, used), room, cmp.Or(c.Description, c.selector(), "-")}})
	}
	return output.Table(width, []string{"NAME", "ALLOWED", "USED BY", "FREE", "DESCRIPTION"}, rows) + output.Notes(l.Notes, width)
}

// short leaves out the namespace that all are of.
func short(names []string, namespace string) []string {
	var all []string
	for _, name := range names {
		all = append(all, strings.TrimPrefix(name, namespace+"/"))
	}
	return all
}
