package volumes

import (
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// IsZoneLabel reports whether a node label names a zone or a region. Each CSI driver may have a label of its own, so only
// the end of the key shows that.
func IsZoneLabel(key string) bool {
	return strings.HasSuffix(key, "zone") || strings.HasSuffix(key, "region")
}

// Zones returns the zones, or else the regions, in which any node can mount a volume, and their label. It returns none if
// the volume is not tied to zones, or is tied to something else too, such as one node.
func Zones(pv *corev1.PersistentVolume) (key string, zones []string) {
	if pv.Spec.Local != nil || pv.Spec.HostPath != nil {
		return "", nil
	}

	// Zone labels predate the node affinity of volumes. They separate several zones with two underscores.
	byKey := map[string][]string{}
	for _, label := range []string{corev1.LabelTopologyZone, corev1.LabelTopologyRegion} {
		if value := pv.Labels[label]; value != "" {
			byKey[label] = strings.Split(value, "__")
		}
	}

	if affinity := pv.Spec.NodeAffinity; affinity != nil && affinity.Required != nil {
		clear(byKey)
		for _, term := range affinity.Required.NodeSelectorTerms {
			for _, r := range slices.Concat(term.MatchExpressions, term.MatchFields) {
				if !IsZoneLabel(r.Key) || r.Operator != corev1.NodeSelectorOpIn {
					return "", nil
				}
				byKey[r.Key] = append(byKey[r.Key], r.Values...)
			}
		}
	}

	for _, suffix := range []string{"zone", "region"} {
		for _, key := range slices.Sorted(maps.Keys(byKey)) {
			if strings.HasSuffix(key, suffix) {
				return key, byKey[key]
			}
		}
	}
	return "", nil
}
