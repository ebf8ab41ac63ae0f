package placement_test

import (
	"slices"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// At each node, and for each volume of a Pod, the selectors of claims and of room are read anew.
func TestALimitBoundsTheSearchForVolumes(t *testing.T) {
	const many, enough = 1000, 5000
	long := &metav1.LabelSelector{}
	for i := range many {
		long.MatchExpressions = append(long.MatchExpressions, metav1.LabelSelectorRequirement{Key: strconv.Itoa(i), Operator: metav1.LabelSelectorOpDoesNotExist})
	}
	room := &storagev1.CSIStorageCapacity{StorageClassName: "tracked", NodeTopology: long, Capacity: volume("", "").Spec.Capacity.Storage()}
	s := zones(storageClass("late", "any"), storageClass("tracked", "tracks"), room,
		&storagev1.CSIDriver{ObjectMeta: metav1.ObjectMeta{Name: "tracks"}, Spec: storagev1.CSIDriverSpec{StorageCapacity: new(true)}},
		claim("plain", "", "late"), claim("roomy", "", "tracked"),
		claim("choosy", "", "late", func(c *v1.PersistentVolumeClaim) { c.Spec.Selector = long }))
	for _, tt := range []struct {
		claim string
		times int
		cut   bool
	}{{"plain", 1, false}, {"plain", many / 2, true}, {"choosy", 1, true}, {"roomy", 1, true}} {
		p := pod("db")
		for range tt.times {
			mounts(tt.claim)(p)
		}
		if got := s.Preview(request(t, p), placement.Options{Limit: enough}); got.Cut != tt.cut {
			t.Errorf("%d times %s: cut short is %t", tt.times, tt.claim, got.Cut)
		}
	}
}

func TestALimitBoundsTheMonitorsThatAreCompared(t *testing.T) {
	monitored := func(by string) func(*v1.Pod) {
		return func(p *v1.Pod) {
			p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{RBD: &v1.RBDVolumeSource{CephMonitors: slices.Repeat([]string{by}, 1000)}}}}
		}
	}
	s := zones(pod("there", on("a"), monitored("one")))
	if !s.Preview(request(t, pod("db", monitored("another"))), placement.Options{Limit: 5000}).Cut {
		t.Error("a million comparisons cost no more than one")
	}
}
