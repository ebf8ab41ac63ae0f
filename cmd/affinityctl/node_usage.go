package main

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// nodeUsage is what a node has for Pods, and what those on it request that have not finished.
type nodeUsage struct {
	Allocatable map[string]string `json:"allocatable"` // pods among them
	Requested   map[string]string `json:"requested"`   // the same of these; pods is their number

	amounts, asked placement.Amounts
}

// requested is what the Pods of each node request.
type requested map[string]placement.Amounts

// see adds a Pod.
func (r requested) see(kind schema.GroupKind, object client.Object) {
	pod, ok := object.(*corev1.Pod)
	if kind != state.Pod || !ok || pod.Spec.NodeName == "" || pod.Status.Phase == corev1.PodSucceeded || pod.Status.Phase == corev1.PodFailed {
		return
	}
	sum := r[pod.Spec.NodeName]
	if sum == nil {
		sum = placement.Amounts{}
		r[pod.Spec.NodeName] = sum
	}
	sum[corev1.ResourcePods]++
	for name, amount := range placement.Takes(pod) {
		sum[name] += amount
	}
}

// tell gives the nodes of a State their usage.
func (r requested) tell(s *state.State, nodes []nodeItem) {
	for i, node := range state.Objects[*corev1.Node](s, state.Node) {
		u := &nodeUsage{Allocatable: map[string]string{}, Requested: map[string]string{}, amounts: placement.Allocatable(node), asked: r[node.Name]}
		u.amounts[corev1.ResourcePods] = node.Status.Allocatable.Pods().Value()
		for name, amount := range u.amounts {
			has, asked := placement.Quantity(name, amount), placement.Quantity(name, u.asked[name])
			u.Allocatable[string(name)], u.Requested[string(name)] = has.String(), asked.String()
		}
		nodes[i].Usage = u
	}
}

// share is how much of a resource is requested, 1 for all; 0 of one that the node has not.
func (u *nodeUsage) share(name string) float64 {
	resource := corev1.ResourceName(name)
	if u.amounts[resource] == 0 {
		return 0
	}
	return float64(u.asked[resource]) / float64(u.amounts[resource])
}

func usageHeader() []string { return []string{"PODS", "CPU", "MEMORY"} }

// cells are those of usageHeader.
func (u *nodeUsage) cells() []string {
	var cells []string
	for _, name := range []corev1.ResourceName{corev1.ResourcePods, corev1.ResourceCPU, corev1.ResourceMemory} {
		cells = append(cells, fmt.Sprintf("%s/%s", u.Requested[string(name)], u.Allocatable[string(name)]))
	}
	return cells
}

// Choose is Filter for the web UI.
func (l *nodeList) Choose(flag func(name string) string) (output.Report, error) {
	return l.Filter(nodeFilter{Class: flag("class"), Taint: flag("taint"), Selector: flag("selector"), SortBy: flag("sort-by")})
}

// nodeFilter selects and orders nodes. An empty field matches all.
type nodeFilter struct {
	Class    string
	Taint    string // key[=value][:Effect]
	Selector string // a label selector
	SortBy   string // "name" (the default), or a resource to list the fullest nodes first
}

// Filter returns a report with the matching nodes. It does not modify l.
func (l *nodeList) Filter(f nodeFilter) (*nodeList, error) {
	selector, err := apilabels.Parse(f.Selector)
	if err != nil {
		return nil, fmt.Errorf("--selector %q: %w", f.Selector, err)
	}
	class, taint, by := f.Class, f.Taint, cmp.Or(f.SortBy, "name")
	chosen := &nodeList{Nodes: make([]nodeItem, 0, len(l.Nodes)), Notes: l.Notes}
	for _, n := range l.Nodes {
		tainted := taint == "" || slices.ContainsFunc(n.Taints, func(t string) bool { return isTaint(t, taint) })
		if tainted && (class == "" || slices.Contains(n.Classes, class)) && selector.Matches(apilabels.Set(n.Labels)) {
			chosen.Nodes = append(chosen.Nodes, n)
		}
	}
	if err := chosen.sort(by); err != nil {
		return nil, err
	}
	return chosen, nil
}

// isTaint says whether a taint, key[=value]:Effect, is the one that was asked for with or
// without its value and its effect.
func isTaint(taint, asked string) bool {
	key, effect, _ := strings.Cut(taint, ":")
	askedKey, askedEffect, _ := strings.Cut(asked, ":")
	return (key == askedKey || strings.HasPrefix(key, askedKey+"=")) && (askedEffect == "" || askedEffect == effect)
}

// sort orders by name, or by how much of a resource is requested, the fullest first.
func (l *nodeList) sort(by string) error {
	if by == "name" || len(l.Nodes) == 0 {
		return nil // as they were read
	}
	if l.Nodes[0].Usage == nil {
		return fmt.Errorf("--sort-by %s goes with --requests, and with Pods that can be read", by)
	}
	if !slices.ContainsFunc(l.Nodes, func(n nodeItem) bool { return n.Usage.Allocatable[by] != "" }) {
		return fmt.Errorf("--sort-by %s: no node has such a resource", by)
	}
	slices.SortStableFunc(l.Nodes, func(a, b nodeItem) int { return cmp.Compare(b.Usage.share(by), a.Usage.share(by)) })
	return nil
}
