package filter

import (
	"slices"
	"strings"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
)

// volumeZone implements kube-scheduler's VolumeZone filter. If a volume has a zone or region label,
// the node must be in that zone or region. These labels predate volume node affinity. A node
// without any such label passes.
// Source: VolumeZone.Filter of its plugin volumezone, v1.37.2.
type volumeZone struct{ zones []*accessRule }

// stableZoneLabels maps the beta zone and region labels to their stable successors.
var stableZoneLabels = map[string]string{
	v1.LabelFailureDomainBetaZone:   v1.LabelTopologyZone,
	v1.LabelFailureDomainBetaRegion: v1.LabelTopologyRegion,
}

// zoneLabels returns the zone and region labels, finest first.
func zoneLabels() []string {
	return []string{v1.LabelFailureDomainBetaZone, v1.LabelTopologyZone, v1.LabelFailureDomainBetaRegion, v1.LabelTopologyRegion}
}

func (f *volumeZone) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	for i := range c.Pod.Volumes {
		v := &c.Pod.Volumes[i]
		claim := c.Claim(v)
		// VolumeBinding reports a missing claim. kube-scheduler's VolumeZone ignores ephemeral volumes.
		if claim == nil || v.Ephemeral {
			continue
		}
		pv := c.Storage.Volume(claim.Spec.VolumeName)
		if pv == nil {
			continue
		}

		for _, key := range zoneLabels() {
			// The label of a regional disk lists several zones, as in "a__b". A missing or malformed label splits into
			// a list that has an empty name.
			zones := strings.Split(pv.Labels[key], "__")
			isValid := !slices.Contains(zones, "")
			if isValid {
				f.zones = append(f.zones, newAccessRule(describeVolume(claim, pv.Name)+" is", zoneSelector(key, zones)))
			}
		}
	}
	return len(f.zones) > 0
}

// zoneSelector selects nodes whose label is in zones. For a beta label, it falls back to the stable
// label on nodes that lack the beta one.
func zoneSelector(key string, zones []string) *v1.NodeSelector {
	in := func(key string) v1.NodeSelectorRequirement {
		return v1.NodeSelectorRequirement{Key: key, Operator: v1.NodeSelectorOpIn, Values: zones}
	}
	terms := []v1.NodeSelectorTerm{{MatchExpressions: []v1.NodeSelectorRequirement{in(key)}}}

	if stable, isBeta := stableZoneLabels[key]; isBeta {
		lacks := v1.NodeSelectorRequirement{Key: key, Operator: v1.NodeSelectorOpDoesNotExist}
		terms = append(terms, v1.NodeSelectorTerm{MatchExpressions: []v1.NodeSelectorRequirement{lacks, in(stable)}})
	}
	return &v1.NodeSelector{NodeSelectorTerms: terms}
}

func (f *volumeZone) Filter(n *cluster.NodeInfo) *Reason {
	nodeHasLabel := func(key string) bool {
		_, ok := n.Node.Labels[key]
		return ok
	}
	if !slices.ContainsFunc(zoneLabels(), nodeHasLabel) {
		return nil
	}
	return checkAccess(f.zones, n.Node)
}
