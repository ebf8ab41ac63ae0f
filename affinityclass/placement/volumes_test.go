package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// volume returns a PersistentVolume that is accessible from one zone.
func volume(name, zone string, change ...func(*v1.PersistentVolume)) *v1.PersistentVolume {
	pv := &v1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: name}, Status: v1.PersistentVolumeStatus{Phase: v1.VolumeAvailable}}
	pv.Spec.StorageClassName, pv.Spec.Capacity = "local", v1.ResourceList{v1.ResourceStorage: resource.MustParse("10Gi")}
	pv.Spec.AccessModes = []v1.PersistentVolumeAccessMode{v1.ReadWriteOnce}
	pv.Spec.NodeAffinity = &v1.VolumeNodeAffinity{Required: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{{
		MatchExpressions: []v1.NodeSelectorRequirement{{Key: v1.LabelTopologyZone, Operator: v1.NodeSelectorOpIn, Values: []string{zone}}},
	}}}}
	for _, c := range change {
		c(pv)
	}
	return pv
}

// claim returns a claim in namespace shop, bound to the named volume or unbound if the name is
// empty.
func claim(name, to, class string, change ...func(*v1.PersistentVolumeClaim)) *v1.PersistentVolumeClaim {
	c := &v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}, Status: v1.PersistentVolumeClaimStatus{Phase: v1.ClaimPending}}
	c.Spec.StorageClassName, c.Spec.VolumeName = &class, to
	c.Spec.AccessModes = []v1.PersistentVolumeAccessMode{v1.ReadWriteOnce}
	c.Spec.Resources.Requests = v1.ResourceList{v1.ResourceStorage: resource.MustParse("5Gi")}
	if to != "" {
		c.Status.Phase = v1.ClaimBound
	}
	for _, f := range change {
		f(c)
	}
	return c
}

func storageClass(name, provisioner string, change ...func(*storagev1.StorageClass)) *storagev1.StorageClass {
	c := &storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: provisioner,
		VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)}
	for _, f := range change {
		f(c)
	}
	return c
}

func mounts(claim string) func(*v1.Pod) {
	return func(p *v1.Pod) {
		p.Spec.Volumes = append(p.Spec.Volumes, v1.Volume{Name: claim, VolumeSource: v1.VolumeSource{
			PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: claim}}})
	}
}

// zones returns a snapshot with one node in each of two zones, plus the given objects.
func zones(objects ...any) *placement.Snapshot {
	return cluster(append([]any{node("a", zone("z1")), node("b", zone("z2"))}, objects...)...)
}

func TestVolumes_BoundVolumeRestrictsNodes(t *testing.T) {
	p := ask(t, zones(volume("pv-1", "z1"), claim("data", "pv-1", "local")), pod("db", mounts("data")))
	if p.Verdict != placement.Fits || !slices.Equal(names(p), []string{"a"}) {
		t.Errorf("%s on %v, unread %v", p.Verdict, names(p), p.Unread)
	}
	want := []string{"1 node(s): volume pv-1 of claim shop/data is only at topology.kubernetes.io/zone In z1"}
	if diff := cmp.Diff(want, p.Reasons()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	for _, stage := range p.Stages {
		for _, drop := range stage.Dropped {
			r := drop.Reason
			got := fmt.Sprint(r.Stage, " ", r.TopologyKey, " ", r.Term)
			if got != "volume_binding topology.kubernetes.io/zone topology.kubernetes.io/zone In z1" {
				t.Errorf("the fields are %s", got)
			}
		}
	}
}

func TestVolumes_UnloadedKindGivesMayFit(t *testing.T) {
	csi := func(pv *v1.PersistentVolume) {
		pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: "ebs", VolumeHandle: "1"}
	}
	for _, tt := range []struct {
		name   string
		there  []any
		unread string
	}{
		{"no claim", nil, "PersistentVolumeClaim"},
		{"a claim without its volume", []any{claim("data", "pv-1", "local")}, "PersistentVolume"},
		{"a claim without its class", []any{claim("data", "", "local")}, "StorageClass"},
		{"an attachable volume", []any{claim("data", "pv-1", "local"), volume("pv-1", "z1", csi)}, "CSINode"},
		{"a class that does not provision volumes", []any{claim("data", "", "local"), storageClass("local", "kubernetes.io/no-provisioner")}, "PersistentVolume"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := ask(t, zones(tt.there...), pod("db", mounts("data")))
			if p.Verdict != placement.MayFit || !slices.Contains(p.Unread, tt.unread) {
				t.Errorf("%s, unread %v", p.Verdict, p.Unread)
			}
		})
	}
}

func TestVolumes_FixForMissingObject(t *testing.T) {
	s := zones(claim("old", "", "gone"))
	s.SetRead(placement.StorageClasses, true)
	for name, want := range map[string]string{"data": "create claim shop/data", "old": "create StorageClass gone"} {
		p := s.Preview(request(t, pod("db", mounts(name))), placement.Options{Explain: true})
		if p.Verdict != placement.Unsatisfiable || p.Matrix[0].Fix != want {
			t.Errorf("%s: %s, fix %q", name, p.Verdict, p.Matrix[0].Fix)
		}
	}
}

// Each Pod of a StatefulSet has its own claim, and a volume taken by one is unavailable to the
// next.
func TestVolumes_TakenByEarlierPod(t *testing.T) {
	const set = `{"apiVersion":"apps/v1","kind":"StatefulSet","metadata":{"namespace":"shop","name":"db"},"spec":{"replicas":3,
		"volumeClaimTemplates":[{"metadata":{"name":"data"},"spec":{"accessModes":["ReadWriteOnce"],"resources":{"requests":{"storage":"1Gi"}}}}],
		"template":{"metadata":{"labels":{"app":"db"}},"spec":{"containers":[{"name":"c"}]}}}}`
	requests, _, err := placement.FromObject([]byte(set), placement.Copies{})
	if err != nil {
		t.Fatal(err)
	}
	local := storageClass("local", "kubernetes.io/no-provisioner", func(c *storagev1.StorageClass) {
		c.Annotations = map[string]string{"storageclass.kubernetes.io/is-default-class": "true"}
	})
	s := zones(local, volume("pv-1", "z1"), volume("pv-2", "z2"), claim("other", "pv-9", "local"))
	var got []string
	for _, p := range placement.Rank(s, requests, placement.Options{}) {
		got = append(got, fmt.Sprint(p.Verdict, " ", len(p.Candidates)))
	}
	if diff := cmp.Diff([]string{"Fits 2", "Fits 1", "Unsatisfiable 0"}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestVolumes_ReadWriteOncePodNamesUser(t *testing.T) {
	alone := func(c *v1.PersistentVolumeClaim) {
		c.Spec.AccessModes = []v1.PersistentVolumeAccessMode{v1.ReadWriteOncePod}
	}
	s := zones(volume("pv-1", "z1"), claim("data", "pv-1", "local", alone), pod("old", on("a"), mounts("data")))
	p := s.Preview(request(t, pod("db", mounts("data"))), placement.Options{Explain: true})
	if p.Verdict != placement.Unsatisfiable || !strings.Contains(p.Aggregate(), "ReadWriteOncePod") || p.Matrix[0].Fix != "move shop/old away" {
		t.Errorf("%s: %s; fix %q", p.Verdict, p.Aggregate(), p.Matrix[0].Fix)
	}
	left := s.Drain("b", []types.NamespacedName{{Namespace: "shop", Name: "old"}})
	if p := left.Preview(request(t, pod("db", mounts("data"))), placement.Options{}); p.Winner != "a" {
		t.Errorf("once it left: %s", p.Aggregate())
	}
}

// Two evicted Pods may each fit on a node alone, but not together.
func TestVolumes_SharedByEvictedPods(t *testing.T) {
	s := zones(storageClass("local", "kubernetes.io/no-provisioner"), volume("pv-2", "z2"), claim("one", "", "local"), claim("two", "", "local"))
	requests := []*placement.Request{request(t, pod("one", mounts("one"))), request(t, pod("two", mounts("two")))}
	found := s.Drain("a", nil).Together(requests, []string{"b"})
	if len(found) != 1 || len(found[0].Refused) != 1 || found[0].Refused[0].Request != 1 {
		t.Errorf("got %+v", found)
	}
}

// An evicted Pod's volume stays where it is.
func TestVolumes_EvictedPodFollowsVolume(t *testing.T) {
	s := zones(node("c", zone("z1")), volume("pv-1", "z1"), claim("data", "pv-1", "local"), pod("db", on("a"), mounts("data")))
	leaving := s.Drain("a", []types.NamespacedName{{Namespace: "shop", Name: "db"}})
	p := leaving.Preview(request(t, pod("db", mounts("data"))), placement.Options{})
	if !slices.Equal(names(p), []string{"c"}) {
		t.Errorf("it could go to %v", names(p))
	}
}

func TestVolumes_AttachLimitIsNoCapacity(t *testing.T) {
	csi := func(pv *v1.PersistentVolume) {
		pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: "ebs", VolumeHandle: pv.Name}
	}
	full := &storagev1.CSINode{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Spec: storagev1.CSINodeSpec{Drivers: []storagev1.CSINodeDriver{
		{Name: "ebs", Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(1))}}}}}
	s := zones(full, volume("pv-1", "z1", csi), volume("pv-2", "z1", csi), claim("data", "pv-1", "local"), claim("more", "pv-2", "local"),
		pod("old", on("a"), mounts("data")))
	p := ask(t, s, pod("db", mounts("more")))
	if p.Verdict != placement.NoCapacity || p.Shortfall == nil || p.Shortfall.Short() != "1 volumes of ebs" {
		t.Errorf("%s, %+v: %s", p.Verdict, p.Shortfall, p.Aggregate())
	}
}

// A Pod must run on a node that can access its allocated devices.
func TestDevices_AllocatedRestrictNodes(t *testing.T) {
	gpu := func(p *v1.Pod) {
		p.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "gpu", ResourceClaimName: new("gpu")}}
	}
	claim := &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "gpu"}}
	s := zones()
	s.Set(claim)
	if p := ask(t, s, pod("train", gpu)); p.Verdict != placement.MayFit || len(p.Candidates) != 2 {
		t.Errorf("without devices: %s on %v", p.Verdict, names(p))
	}
	claim.Status.Allocation = &resourcev1.AllocationResult{NodeSelector: volume("", "z2").Spec.NodeAffinity.Required}
	s.Set(claim)
	if p := ask(t, s, pod("train", gpu)); p.Verdict != placement.Fits || !slices.Equal(names(p), []string{"b"}) {
		t.Errorf("with devices in z2: %s on %v: %v", p.Verdict, names(p), p.Unmodelled)
	}
}

// withGPUClaim gives a Pod its own GPU claim from a template.
func withGPUClaim(p *v1.Pod) {
	p.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "gpu", ResourceClaimTemplateName: new("gpu")}}
}

// gpu returns a claim template, one GPU on the node, and their DeviceClass.
func gpu(node string) []any {
	template := &resourcev1.ResourceClaimTemplate{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "gpu"}}
	template.Spec.Spec.Devices.Requests = []resourcev1.DeviceRequest{{Name: "one", Exactly: &resourcev1.ExactDeviceRequest{DeviceClassName: "gpu"}}}
	slice := &resourcev1.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: node}, Spec: resourcev1.ResourceSliceSpec{Driver: "gpu.example.com",
		Pool: resourcev1.ResourcePool{Name: node, ResourceSliceCount: 1}, NodeName: &node, Devices: []resourcev1.Device{{Name: "gpu-0"}}}}
	return []any{template, slice, &resourcev1.DeviceClass{ObjectMeta: metav1.ObjectMeta{Name: "gpu"}}}
}

func TestDevices_AllocatedOnce(t *testing.T) {
	s := zones(gpu("b")[:2]...)
	for _, kind := range []placement.ObjectKind{placement.ResourceClaims, placement.DeviceClasses, placement.DeviceTaintRules} {
		s.SetRead(kind, true)
	}
	if p, want := ask(t, s, pod("train", withGPUClaim)), "2 node(s): claim shop/train-gpu cannot be allocated: request one: could not retrieve device class gpu: not found"; p.Aggregate() != want {
		t.Errorf("%s: got %s, want %s", p.Verdict, p.Aggregate(), want)
	}
	s = zones(gpu("b")...)
	for _, kind := range []placement.ObjectKind{placement.ResourceClaims, placement.DeviceTaintRules} {
		s.SetRead(kind, true)
	}
	both := placement.Rank(s, []*placement.Request{request(t, pod("first", withGPUClaim)), request(t, pod("second", withGPUClaim))}, placement.Options{})
	if both[0].Verdict != placement.Fits || both[0].Winner != "b" {
		t.Errorf("the first: %s on %v: %s", both[0].Verdict, names(both[0]), both[0].Aggregate())
	}
	if want := "2 node(s): claim shop/second-gpu needs more devices than are free"; both[1].Verdict != placement.NoCapacity || both[1].Aggregate() != want {
		t.Errorf("the second: %s: got %s, want %s", both[1].Verdict, both[1].Aggregate(), want)
	}
}

func TestDevices_FreedByRollout(t *testing.T) {
	held := &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "train-old-a-gpu"}}
	held.Status.ReservedFor = []resourcev1.ResourceClaimConsumerReference{{Resource: "pods", Name: "train-old-a"}}
	held.Status.Allocation = &resourcev1.AllocationResult{Devices: resourcev1.DeviceAllocationResult{
		Results: []resourcev1.DeviceRequestAllocationResult{{Request: "one", Driver: "gpu.example.com", Pool: "b", Device: "gpu-0"}},
	}}
	old := pod("train-old-a", app("train"), on("b"), withGPUClaim)
	old.Labels["pod-template-hash"] = "old"
	s := zones(append(gpu("b"), held, old)...)
	s.SetRead(placement.DeviceTaintRules, true)

	const deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"shop","name":"train"},"spec":{
		"strategy":{"type":%q},"selector":{"matchLabels":{"app":"train"}},"template":{"metadata":{"labels":{"app":"train"}},
		"spec":{"containers":[{"name":"main"}],"resourceClaims":[{"name":"gpu","resourceClaimTemplateName":"gpu"}]}}}}`

	// Only Recreate deletes the old Pod, which holds the only GPU, before the new one runs.
	for strategy, want := range map[string]placement.Verdict{"Recreate": placement.Fits, "RollingUpdate": placement.NoCapacity} {
		requests, _, err := placement.FromObject(fmt.Appendf(nil, deployment, strategy), placement.Copies{Update: &placement.Update{}})
		if err != nil {
			t.Fatal(err)
		}
		if p := placement.Rank(s, requests, placement.Options{})[0]; p.Verdict != want {
			t.Errorf("%s: got %s, want %s: %s", strategy, p.Verdict, want, p.Aggregate())
		}
	}
}

// Bound claims do not affect the score. Unbound claims score by how much they would use of a
// matching volume, or of the capacity for new volumes.
func TestVolumes_Score(t *testing.T) {
	driver := &storagev1.CSIDriver{ObjectMeta: metav1.ObjectMeta{Name: "spacy"}, Spec: storagev1.CSIDriverSpec{StorageCapacity: new(true)}}
	room := func(zone, size string) *storagev1.CSIStorageCapacity {
		return &storagev1.CSIStorageCapacity{ObjectMeta: metav1.ObjectMeta{Name: zone}, StorageClassName: "made", Capacity: new(resource.MustParse(size)),
			NodeTopology: &metav1.LabelSelector{MatchLabels: map[string]string{v1.LabelTopologyZone: zone}}}
	}
	free := func(name, zone, size string) *v1.PersistentVolume {
		return volume(name, zone, func(pv *v1.PersistentVolume) { pv.Spec.Capacity[v1.ResourceStorage] = resource.MustParse(size) })
	}
	s := zones(driver, room("z1", "10Gi"), room("z2", "50Gi"), storageClass("made", "spacy"), storageClass("local", "kubernetes.io/no-provisioner"),
		volume("pv", "z1"), claim("bound", "pv", "local"), claim("new", "", "made"), claim("waits", "", "local"), free("small", "z1", "5Gi"), free("large", "z2", "20Gi"))
	s.SetRead(placement.CSINodes, true)
	for _, tt := range []struct {
		claim string
		want  map[string]int64
	}{{"bound", map[string]int64{}}, {"new", map[string]int64{"a": 50, "b": 90}}, {"waits", map[string]int64{"b": 75}}} {
		p, got := ask(t, s, pod("db", mounts(tt.claim))), map[string]int64{}
		for _, c := range p.Candidates {
			for _, term := range c.Terms {
				if term.Name == "VolumeBinding" {
					got[c.Node] = term.Value
				}
			}
		}
		if diff := cmp.Diff(tt.want, got); diff != "" || p.UnmodelledPoints != 0 || p.Verdict != placement.Fits {
			t.Errorf("%s: %s, %d points unknown (-want +got):\n%s", tt.claim, p.Verdict, p.UnmodelledPoints, diff)
		}
	}
	s.SetRead(placement.CSIStorageCapacities, false)
	if p := ask(t, s, pod("db", mounts("new"))); p.UnmodelledPoints != 100 {
		t.Errorf("with unread storage capacity: %d points unknown", p.UnmodelledPoints)
	}
}
