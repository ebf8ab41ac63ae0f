package nodes

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apilabels "k8s.io/apimachinery/pkg/labels"
)

// This file filters and sorts the node list of "affinityctl nodes".

// utilization returns the requested fraction of a resource, or 0 if the node does not have it.
func (u *Usage) utilization(name string) float64 {
	resource := corev1.ResourceName(name)
	if u.allocatable[resource] == 0 {
		return 0
	}
	return float64(u.requested[resource]) / float64(u.allocatable[resource])
}

// Filter selects and orders nodes. An empty field matches all.
type Filter struct {
	Class    string
	Taint    string // key[=value][:Effect]
	Selector string // a label selector
	SortBy   string // "name" (the default), or a resource to list the fullest nodes first
}

// Filter returns a report with the matching nodes. It does not modify r.
func (r *Report) Filter(f Filter) (*Report, error) {
	selector, err := apilabels.Parse(f.Selector)
	if err != nil {
		return nil, fmt.Errorf("--selector %q: %w", f.Selector, err)
	}

	chosen := &Report{Nodes: make([]Node, 0, len(r.Nodes)), Notes: r.Notes}
	for _, n := range r.Nodes {
		hasTaint := f.Taint == "" || slices.ContainsFunc(n.Taints, func(t string) bool { return taintMatches(t, f.Taint) })
		hasClass := f.Class == "" || slices.Contains(n.Classes, f.Class)
		if hasTaint && hasClass && selector.Matches(apilabels.Set(n.Labels)) {
			chosen.Nodes = append(chosen.Nodes, n)
		}
	}

	if err := chosen.sort(cmp.Or(f.SortBy, "name")); err != nil {
		return nil, err
	}
	return chosen, nil
}

// taintMatches reports whether a taint matches a filter of the form key[=value][:Effect].
func taintMatches(taint, filter string) bool {
	pair, effect, _ := strings.Cut(taint, ":") // pair is key or key=value
	wantPair, wantEffect, _ := strings.Cut(filter, ":")
	matchesPair := pair == wantPair || strings.HasPrefix(pair, wantPair+"=") // a key alone matches any value
	matchesEffect := wantEffect == "" || wantEffect == effect
	return matchesPair && matchesEffect
}

// sort orders the nodes by name, or by the utilization of a resource in descending order.
func (r *Report) sort(by string) error {
	if by == "name" || len(r.Nodes) == 0 {
		return nil // already sorted by name
	}
	if r.Nodes[0].Usage == nil { // either every node has a Usage, or none has
		return fmt.Errorf("--sort-by %s requires --requests and Pods to read", by)
	}
	if !slices.ContainsFunc(r.Nodes, func(n Node) bool { return n.Usage.Allocatable[by] != "" }) {
		return fmt.Errorf("--sort-by %s: no node has this resource", by)
	}
	slices.SortStableFunc(r.Nodes, func(a, b Node) int { return cmp.Compare(b.Usage.utilization(by), a.Usage.utilization(by)) })
	return nil
}
