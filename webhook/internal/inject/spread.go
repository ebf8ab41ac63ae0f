package inject

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/webhook/internal/gather"
)

// relaxSpread turns an injected DoNotSchedule constraint into ScheduleAnyway if the Pod's bound volumes
// limit its domains, or if its claims cannot be read. The Pod must run where its data is.
func relaxSpread(d *gather.Description, injection *affinityclass.Injection, classes []*affinityclass.Class) {
	isHard := func(c corev1.TopologySpreadConstraint) bool { return c.WhenUnsatisfiable == corev1.DoNotSchedule }
	if injection == nil || d.Lookups.Volumes == nil || !slices.ContainsFunc(injection.TopologySpread, isHard) {
		return
	}
	volumes, err := d.Lookups.Volumes()
	var nodes []*corev1.Node
	if len(volumes) > 0 && d.Caches.Nodes != nil {
		for _, node := range d.Caches.Nodes() {
			if !slices.ContainsFunc(classes, func(class *affinityclass.Class) bool { return !class.Has(node) }) {
				nodes = append(nodes, node)
			}
		}
	}
	for i := range injection.TopologySpread {
		c := &injection.TopologySpread[i]
		if isHard(*c) && (err != nil || volume.LimitsSpread(volumes, c, nodes)) {
			c.WhenUnsatisfiable, c.MinDomains = corev1.ScheduleAnyway, nil // minDomains is valid only with DoNotSchedule
		}
	}
}
