package diagnose

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/volume"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
)

// This file finds the zone in which a new node would let a Pod reach its volumes.

// MissingZone returns a label such as topology.kubernetes.io/zone=b, if the volumes of a fact are in that zone, and its
// limit has no node there. It returns "" if the limit or the Pod rules out the zone, or if a volume is local to a node.
func (d *Diagnosis) MissingZone(f *Fact) string {
	failure, cause := f.Restart.Failure, f.Cause
	if cause == nil && failure != nil { // the fact does not blame the class
		cause = failure.Cause
	}
	if cause == nil || cause.Kind != restart.CauseVolume {
		return ""
	}

	key, zones := d.commonZones(f.Item.Object.Namespace, claimsOf(f))
	hasNodeThere := slices.ContainsFunc(d.Cluster.Nodes(), func(node *corev1.Node) bool {
		return f.Limit.Has(node) && slices.Contains(zones, node.Labels[key])
	})
	if hasNodeThere {
		return ""
	}

	for _, zone := range zones {
		// Without nodes, Conflict compares only the selectors.
		inZone := []corev1.NodeSelectorTerm{d.selectZone(key, zone)}
		affinity := &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: inZone}}
		_, isOutsideLimit := f.Limit.Conflict("", &corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{NodeAffinity: affinity}}, nil)
		podAllows := failure == nil || isSatisfiable(failure.Pod.Spec.NodeSelector, intersectTerms(requiredTerms(failure.Pod), inZone)...)
		if !isOutsideLimit && podAllows {
			return key + "=" + zone
		}
	}
	return ""
}

// DriverBehindZone returns the CSI driver of a bound volume of a fact, if the absence of that driver explains a result of
// MissingZone. The kubelet sets a driver's own zone label only when the driver registers, so a new node would lack the
// label too. That is so if the nodes of the limit in that zone lack the driver or, if it has none there, all its nodes.
func (d *Diagnosis) DriverBehindZone(f *Fact, label string) string {
	_, zone, _ := strings.Cut(label, "=")
	nodes := slices.DeleteFunc(slices.Clone(d.Cluster.Nodes()), func(node *corev1.Node) bool { return !f.Limit.Has(node) })
	isElsewhere := func(node *corev1.Node) bool { return node.Labels[corev1.LabelTopologyZone] != zone }
	if inZone := slices.DeleteFunc(slices.Clone(nodes), isElsewhere); len(inZone) > 0 {
		nodes = inZone
	}

	for _, claim := range claimsOf(f) {
		bound, _ := d.Lookups.BoundVolume(f.Item.Object.Namespace, claim) // checkVolumes reports the error
		if bound == nil || bound.Spec.CSI == nil {
			continue
		}
		driver := []string{bound.Spec.CSI.Driver}
		isKnownToLack := func(node *corev1.Node) bool { return d.driverMissingOn(node.Name, driver) != "" }
		mayHave := func(node *corev1.Node) bool {
			return volumes.MissingDriver(d.Cluster.State.Placement().NewOverlay(0).Storage.Node(node.Name), driver) == ""
		}
		if slices.ContainsFunc(nodes, isKnownToLack) && !slices.ContainsFunc(nodes, mayHave) {
			return bound.Spec.CSI.Driver
		}
	}
	return ""
}

// claimsOf returns the claims of the Pod that a fact is about.
func claimsOf(f *Fact) (claims []string) {
	if failure := f.Restart.Failure; failure != nil {
		claims = inventory.ClaimsOf(&failure.Pod.Spec)
	}
	if f.Volume != nil {
		claims = append(claims, f.Volume.Claim)
	}
	return claims
}

// commonZones returns the zones in which the bound volumes of all claims can be mounted, and the label of those zones. It
// returns none if no volume is tied to zones, or if one is tied to something else.
func (d *Diagnosis) commonZones(namespace string, claims []string) (key string, common []string) {
	for _, claim := range claims {
		bound, _ := d.Lookups.BoundVolume(namespace, claim) // checkVolumes reports the error
		if bound == nil || !volume.IsPinned(bound) {
			continue
		}

		ownKey, zones := volumes.Zones(bound)
		if key != "" {
			zones = slices.DeleteFunc(zones, func(zone string) bool { return !slices.Contains(common, zone) })
		}
		if len(zones) == 0 {
			return "", nil
		}
		key, common = ownKey, zones
	}
	return key, common
}

// selectZone selects the nodes of a zone by all its labels. A CSI driver may use a label of its own, while a class uses
// the standard one, or the region.
func (d *Diagnosis) selectZone(key, zone string) (term corev1.NodeSelectorTerm) {
	labels := map[string]string{key: zone}
	if strings.HasSuffix(key, "zone") { // most drivers use the names of the standard label
		labels[corev1.LabelTopologyZone] = zone
	}

	nodes := d.Cluster.Nodes()
	if at := slices.IndexFunc(nodes, func(node *corev1.Node) bool { return node.Labels[key] == zone }); at >= 0 {
		labels = nodes[at].Labels
	}

	// A volume that only needs a region says nothing about the zones in it.
	isOfSameArea := func(other string) bool {
		return volumes.IsZoneLabel(other) && (!strings.HasSuffix(key, "region") || strings.HasSuffix(other, "region"))
	}
	for other, value := range labels {
		if isOfSameArea(other) {
			term.MatchExpressions = append(term.MatchExpressions, corev1.NodeSelectorRequirement{Key: other, Operator: corev1.NodeSelectorOpIn, Values: []string{value}})
		}
	}
	return term
}
