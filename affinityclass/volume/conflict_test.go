package volume_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/volume"
)

const zone, host = corev1.LabelTopologyZone, corev1.LabelHostname

func classOf(t *testing.T, key, value string) *affinityclass.Class {
	t.Helper()
	object := &v1alpha1.AffinityClass{}
	object.Name, object.Spec.NodeSelector = value, map[string]string{key: value}
	class, err := affinityclass.Compile(object)
	if err != nil {
		t.Fatal(err)
	}
	return class
}

func volumeIn(key string, values ...string) *corev1.PersistentVolume {
	pv := &corev1.PersistentVolume{}
	pv.Spec.NodeAffinity = &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: []corev1.NodeSelectorTerm{{
		MatchExpressions: []corev1.NodeSelectorRequirement{{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}},
	}}}}
	return pv
}

func TestCheck(t *testing.T) {
	labelled := func(key, value string) *corev1.PersistentVolume {
		return &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{key: value}}}
	}
	nodes := []*corev1.Node{
		{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{zone: "dc1", host: "a"}}},
		{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{zone: "dc2", host: "b", "pool": "gpu"}}},
	}
	dc1, gpu := classOf(t, zone, "dc1"), classOf(t, "pool", "gpu")
	type classes = []*affinityclass.Class
	for _, tt := range []struct {
		name     string
		volume   *corev1.PersistentVolume
		nodes    []*corev1.Node
		classes  classes
		location string // empty if there is no conflict
	}{
		{"no topology", &corev1.PersistentVolume{}, nodes, classes{dc1}, ""},
		{"no class", volumeIn(zone, "dc2"), nodes, nil, ""},
		{"same zone", volumeIn(zone, "dc1"), nodes, classes{dc1}, ""},
		{"other zone", volumeIn(zone, "dc2"), nodes, classes{dc1}, zone + "=dc2"},
		{"other zones, nodes unknown", volumeIn(zone, "dc2", "dc3"), nil, classes{dc1}, zone + " in (dc2,dc3)"},
		{"same zone, scaled to zero", volumeIn(zone, "dc1"), nodes[1:], classes{dc1}, ""},
		{"local volume outside", volumeIn(host, "b"), nodes, classes{dc1}, host + "=b"},
		{"local volume inside", volumeIn(host, "a"), nodes, classes{dc1}, ""},
		{"local volume of a removed node", volumeIn(host, "c"), nodes, classes{dc1}, ""},
		{"inside only one of two classes", volumeIn(host, "a"), nodes, classes{dc1, gpu}, host + "=a"},
		{"zone label", labelled(zone, "dc2"), nil, classes{dc1}, zone + "=dc2"},
		{"deprecated zone label", labelled(corev1.LabelFailureDomainBetaZone, "dc1"), nodes, classes{gpu}, zone + "=dc1"},
		{"regional disk", labelled(zone, "dc1__dc2"), nodes, classes{dc1}, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			tt.volume.Name = "pv-1"
			got, found := volume.Check("data", tt.volume, tt.nodes, tt.classes...)
			if found != (tt.location != "") || got.Location != tt.location || found && (got.Claim != "data" || got.Volume != "pv-1" || len(got.Classes) != len(tt.classes)) {
				t.Errorf("got %+v, %t; want location %q", got, found, tt.location)
			}
		})
	}
}
