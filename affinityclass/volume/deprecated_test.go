package volume_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/volume"
)

func TestLimitsSpread(t *testing.T) {
	const zone, region, host = corev1.LabelTopologyZone, corev1.LabelTopologyRegion, corev1.LabelHostname
	var nodes []*corev1.Node
	for _, name := range []string{"a1", "a2", "b1"} {
		nodes = append(nodes, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{region: "eu", zone: name[:1], "csi/zone": name[:1], host: name}}})
	}
	in := func(key string, values ...string) *corev1.PersistentVolume {
		return &corev1.PersistentVolume{Spec: corev1.PersistentVolumeSpec{NodeAffinity: &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{
			NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: "In", Values: values}}}},
		}}}}
	}
	type volumes = []*corev1.PersistentVolume
	for name, tt := range map[string]struct {
		volumes    volumes
		key        string
		minDomains *int32
		nodes      []*corev1.Node
		want       bool
	}{
		"reachable from anywhere":       {volumes{{}}, zone, nil, nil, false},
		"zonal":                         {volumes{in(zone, "a")}, zone, nil, nodes, true},
		"zone label":                    {volumes{{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{zone: "a"}}}}, zone, nil, nodes, true},
		"the driver's own zone key":     {volumes{in("csi/zone", "a")}, zone, nil, nodes, true},
		"local":                         {volumes{in(host, "a1")}, zone, nil, nodes, true},
		"zonal, with spread over hosts": {volumes{in(zone, "a")}, host, nil, nodes, true},
		"regional":                      {volumes{in(region, "eu")}, zone, nil, nodes, false},
		"a replica in each zone":        {volumes{in(host, "a1", "b1")}, zone, nil, nodes, false},
		"fewer zones than minDomains":   {volumes{in(host, "a1", "b1")}, zone, new(int32(3)), nodes, true},
		"one of two is zonal":           {volumes{in(region, "eu"), in(zone, "b")}, zone, nil, nodes, true},
		"other zones have no nodes yet": {volumes{in(zone, "a")}, zone, nil, nodes[:2], true},
		"no nodes":                      {volumes{in(zone, "a")}, zone, nil, nil, true},
	} {
		if got := volume.LimitsSpread(tt.volumes, &corev1.TopologySpreadConstraint{TopologyKey: tt.key, MinDomains: tt.minDomains}, tt.nodes); got != tt.want {
			t.Errorf("%s: got %t, want %t", name, got, tt.want)
		}
	}
}
