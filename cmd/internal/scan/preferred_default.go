package scan

import (
	"fmt"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// PreferredDefault counts the Pods that would only prefer a default class if they were created now. They may run
// outside that class, so the counts never lead to a finding.
type PreferredDefault struct {
	Class   string `json:"class"`
	Pods    int    `json:"pods"`
	Outside int    `json:"outside"`           // those on a node outside the class
	Unknown int    `json:"unknown,omitempty"` // those on a node that was not read
}

// PreferredDefaultOf returns the default that some of the Pods or templates only prefer, or nil.
func PreferredDefaultOf(results []*ObjectResult) *PreferredDefault {
	var total *PreferredDefault
	for _, s := range results {
		total = total.plus(s.preferred)
	}
	return total
}

// String describes the counts, as in "3 Pods, 1 outside the class".
func (p *PreferredDefault) String() string {
	text := fmt.Sprintf("%d Pods", p.Pods)
	if p.Pods == 1 {
		text = "1 Pod"
	}
	if p.Outside > 0 {
		text += fmt.Sprintf(", %d outside the class", p.Outside)
	}
	if p.Unknown > 0 {
		text += fmt.Sprintf(", %d on nodes that were not read", p.Unknown)
	}
	return text
}

// plus returns the sum of two counts, of which either may be nil. A HelmRelease can span namespaces with different
// defaults, and only the first class is then counted.
func (p *PreferredDefault) plus(other *PreferredDefault) *PreferredDefault {
	if p == nil {
		return other
	}
	if other == nil || other.Class != p.Class {
		return p
	}
	return &PreferredDefault{Class: p.Class, Pods: p.Pods + other.Pods, Outside: p.Outside + other.Outside, Unknown: p.Unknown + other.Unknown}
}

// countPreferredDefault returns the counts for one Pod or template, or nil if it prefers no default.
func countPreferredDefault(c *inventory.Cluster, it *admit.Item) *PreferredDefault {
	injection := it.NextInjection()
	if !it.Governed || injection == nil || injection.PreferredClass == "" {
		return nil
	}

	counts := &PreferredDefault{Class: injection.PreferredClass}
	if !it.IsPod() {
		return counts
	}
	counts.Pods = 1
	if !it.IsScheduled() {
		return counts
	}

	class, err := c.State.Policy().Class(counts.Class)
	if node := c.Node(it.Node); node == nil || err != nil {
		counts.Unknown = 1
	} else if !class.Has(node) {
		counts.Outside = 1
	}
	return counts
}
