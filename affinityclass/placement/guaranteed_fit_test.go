package placement_test

import (
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// If Assured is true, the Pod must fit after any number of the others were placed in any order on
// any nodes.
func TestAssured_HoldsForEveryOrder(t *testing.T) {
	assured, unsure := 0, 0
	forEachDrainScenario(t, func(d *drainScenario) {
		s, requests := d.before(), d.requests(t)
		for i, r := range requests {
			others := slices.Delete(slices.Clone(requests), i, i+1)
			if !s.Drain("n0", d.keys()).Assured(r, others) {
				unsure++
				continue
			}
			assured++
			for range 5 {
				o := s.Drain("n0", d.keys())
				d.Shuffle(len(others), func(i, j int) { others[i], others[j] = others[j], others[i] })
				for _, other := range others[:d.IntN(len(others)+1)] {
					if free := o.Preview(other, placement.Options{}).Candidates; len(free) > 0 {
						o.Place(other, free[d.IntN(len(free))].Node)
					}
				}
				if p := o.Preview(r, placement.Options{}); len(p.Candidates) == 0 {
					t.Errorf("%s was assured of a node and has none: %s", r.Object.Name, p.Aggregate())
				}
			}
		}
	})
	t.Logf("%d assured, %d unsure", assured, unsure)
	if min(assured, unsure) < draws.Sample(30, 300) {
		t.Errorf("%d assured, %d unsure: the generated cases are too simple", assured, unsure)
	}
}

func TestAssured_ComparesVolumes(t *testing.T) {
	disk := func(pv *v1.PersistentVolume) {
		pv.Spec.StorageClassName = "disk"
		pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: "disk", VolumeHandle: pv.Name}
	}
	mode := func(mode v1.PersistentVolumeAccessMode) func(*v1.PersistentVolumeClaim) {
		return func(c *v1.PersistentVolumeClaim) { c.Spec.AccessModes[0] = mode }
	}
	storage := []any{
		storageClass("local", "kubernetes.io/no-provisioner"), storageClass("dynamic", "disk"), volume("free", "z1"),
		claim("local1", "", "local"), claim("local2", "", "local"), claim("new1", "", "dynamic"), claim("new2", "", "dynamic"),
		volume("many", "z1", disk), claim("many", "many", "disk", mode(v1.ReadWriteMany)),
		volume("single", "z1", disk), claim("single", "single", "disk", mode(v1.ReadWriteOncePod)),
	}
	for _, name := range []string{"a", "b", "c", "d", "e"} {
		storage = append(storage, volume(name, "z1", disk), claim(name, name, "disk"))
	}

	for name, test := range map[string]struct {
		attachLimits []int32  // one for each node
		claims       []string // one for each Pod, starting with the request
		want         bool
	}{
		"separate volumes":              {[]int32{2}, []string{"a", "b"}, true},
		"the last attachment":           {[]int32{1}, []string{"a", "b"}, false},
		"the others can fill one node":  {[]int32{2, 2}, []string{"a", "b", "c", "d"}, true},
		"the others can fill all nodes": {[]int32{2, 2}, []string{"a", "b", "c", "d", "e"}, false},
		"a ReadWriteMany claim":         {[]int32{9}, []string{"many", "many"}, true},
		"a ReadWriteOncePod claim":      {[]int32{9}, []string{"single", "single"}, false},
		"the last local volume":         {[]int32{9}, []string{"local1", "local2"}, false},
		"a local and a bound volume":    {[]int32{9}, []string{"local1", "a"}, true},
		"provisioned volumes":           {[]int32{9}, []string{"new1", "new2"}, true},
	} {
		objects := slices.Clone(storage)
		for i, limit := range test.attachLimits {
			csiNode := &storagev1.CSINode{}
			csiNode.Name = nodeName(i)
			csiNode.Spec.Drivers = []storagev1.CSINodeDriver{{Name: "disk", Allocatable: &storagev1.VolumeNodeResources{Count: &limit}}}
			objects = append(objects, node(csiNode.Name, zone("z1")), csiNode)
		}
		var requests []*placement.Request
		for i, claim := range test.claims {
			requests = append(requests, request(t, pod(fmt.Sprint("db-", i), mounts(claim))))
		}

		if got := cluster(objects...).Overlay().Assured(requests[0], requests[1:]); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestAssured_ZoneSpreadNeedsRoomInEveryZone(t *testing.T) {
	for name, test := range map[string]struct {
		second     *v1.Node
		minDomains int32
		want       bool
	}{
		"both zones have room":  {node("b", zone("z2")), 2, true},
		"a zone is cordoned":    {node("b", zone("z2"), cordoned), 1, false},
		"a zone can fill up":    {node("b", zone("z2"), allocatable(v1.ResourceCPU, "1")), 1, false},
		"fewer than minDomains": {node("b", zone("z2")), 3, false},
	} {
		spread := spreads("web", v1.LabelTopologyZone, 1, func(c *v1.TopologySpreadConstraint) { c.MinDomains = &test.minDomains })
		var requests []*placement.Request
		for i := range 4 {
			requests = append(requests, request(t, pod(fmt.Sprint("web-", i), app("web"), asks(v1.ResourceCPU, "1"), spread)))
		}

		if got := cluster(node("a", zone("z1")), test.second).Overlay().Assured(requests[0], requests[1:]); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
