package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"
)

// utilization is how much of a resource is requested, 1 for all; 0 of one that the node has not.
func (u *Usage) utilization(name string) float64 {
	resource := corev1.ResourceName(name)
	if u.amounts[resource] == 0 {
		return 0
	}
	return float64(u.asked[resource]) / float64(u.amounts[resource])
}

// Filter selects and orders nodes. An empty field matches all.
type Filter struct {
	Class    string
	Taint    string // key[=value][:Effect]
	Selector string // a label selector
	SortBy   string // "name" (the default), or a resource to list the fullest nodes first
}

// Filter returns a report with the matching nodes. It does not modify l.
func (l *Report) Filter(f Filter) (*Report, error) {
	selector, err := apilabels.Parse(f.Selector)
	if err != nil {
		return nil, fmt.Errorf("--selector %q: %w", f.Selector, err)
	}
	class, taint, by := f.Class, f.Taint, cmp.Or(f.SortBy, "name")
	chosen := &Report{Nodes: make([]Node, 0, len(l.Nodes)), Notes: l.Notes}
	for _, n := range l.Nodes {
		tainted := taint == "" || slices.ContainsFunc(n.Taints, func(t string) bool { return taintMatches(t, taint) })
		if tainted && (class == "" || slices.Contains(n.Classes, class)) && selector.Matches(apilabels.Set(n.Labels)) {
			chosen.Nodes = append(chosen.Nodes, n)
		}
	}
	if err := chosen.sort(by); err != nil {
		return nil, err
	}
	return chosen, nil
}

// taintMatches says whether a taint, key[=value]:Effect, is the one that was asked for with or
// without its value and its effect.
func taintMatches(taint, asked string) bool {
	key, effect, _ := strings.Cut(taint, ":")
	askedKey, askedEffect, _ := strings.Cut(asked, ":")
	return (key == askedKey || strings.HasPrefix(key, askedKey+"=")) && (askedEffect == "" || askedEffect == effect)
}

// sort orders by name, or by how much of a resource is requested, the fullest first.
func (l *Report) sort(by string) error {
	if by == "name" || len(l.Nodes) == 0 {
		return nil // as they were read
	}
	if l.Nodes[0].Usage == nil {
		return fmt.Errorf("--sort-by %s requires --requests and Pods to read", by)
	}
	if !slices.ContainsFunc(l.Nodes, func(n Node) bool { return n.Usage.Allocatable[by] != "" }) {
		return fmt.Errorf("--sort-by %s: no node has this resource", by)
	}
	slices.SortStableFunc(l.Nodes, func(a, b Node) int { return cmp.Compare(b.Usage.utilization(by), a.Usage.utilization(by)) })
	return nil
}
