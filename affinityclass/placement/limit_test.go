package placement_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Every list that a Pod can make long must cost at least one step per visit.
func TestLimit_CountsEveryLargeField(t *testing.T) {
	if testing.Short() {
		t.Skip("previews Pods with 1,000 constraints, which is slow under the race detector")
	}
	const nodes, many = 100, 1000
	s := largeCluster(nodes)
	term := func() v1.PodAffinityTerm {
		return v1.PodAffinityTerm{LabelSelector: matching("app-3"), TopologyKey: v1.LabelHostname, NamespaceSelector: &metav1.LabelSelector{}}
	}
	tests := []struct {
		name string
		add  func(p *v1.Pod, i int)
	}{
		{"preferred terms", func(p *v1.Pod, i int) {
			a := affinity(p)
			if a.PodAffinity == nil {
				a.PodAffinity = &v1.PodAffinity{}
			}
			to := &a.PodAffinity.PreferredDuringSchedulingIgnoredDuringExecution
			*to = append(*to, v1.WeightedPodAffinityTerm{Weight: 1, PodAffinityTerm: term()})
		}},
		{"required terms", func(p *v1.Pod, _ int) { near("app-3", v1.LabelHostname)(p) }},
		{"required anti-affinity terms", func(p *v1.Pod, _ int) { apart("app-3", v1.LabelHostname)(p) }},
		{"topology keys", func(p *v1.Pod, i int) { near("app-3", "key-"+strconv.Itoa(i))(p) }},
		{"spread constraints", func(p *v1.Pod, i int) { spreads("app-3", "key-"+strconv.Itoa(i%9), 5)(p) }},
		{"soft spread constraints", func(p *v1.Pod, _ int) {
			spreads("app-3", v1.LabelHostname, 5, func(c *v1.TopologySpreadConstraint) { c.WhenUnsatisfiable = v1.ScheduleAnyway })(p)
		}},
		{"tolerations", func(p *v1.Pod, i int) { toleration(v1.Toleration{Key: strconv.Itoa(i)})(p) }},
		{"selected labels", func(p *v1.Pod, i int) { selects("key-"+strconv.Itoa(i), "x")(p) }},
		{"host ports", func(p *v1.Pod, i int) { hostPort(int32(1 + i))(p) }},
		{"resources", func(p *v1.Pod, i int) { asks(v1.ResourceName("example.com/r"+strconv.Itoa(i)), "1")(p) }},
		{"preferred nodes", func(p *v1.Pod, i int) {
			a := affinity(p)
			if a.NodeAffinity == nil {
				a.NodeAffinity = &v1.NodeAffinity{}
			}
			to := &a.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution
			*to = append(*to, v1.PreferredSchedulingTerm{Weight: 1, Preference: v1.NodeSelectorTerm{
				MatchExpressions: []v1.NodeSelectorRequirement{{Key: strconv.Itoa(i), Operator: v1.NodeSelectorOpDoesNotExist}}}})
		}},
		{"selector expressions", func(p *v1.Pod, i int) {
			if i == 0 {
				near("app-3", v1.LabelHostname)(p)
			}
			of := affinity(p).PodAffinity.RequiredDuringSchedulingIgnoredDuringExecution[0].LabelSelector
			of.MatchExpressions = append(of.MatchExpressions, metav1.LabelSelectorRequirement{Key: strconv.Itoa(i), Operator: metav1.LabelSelectorOpDoesNotExist})
		}},
	}
	const enough = 100 * nodes
	plain := pod("newcomer", in("team-3"), app("app-3"))
	if p := s.Preview(request(t, plain), placement.Options{Limit: enough}); p.Cut {
		t.Fatal("a plain Pod is cut short")
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := pod("newcomer", in("team-3"), app("app-3"))
			for i := range many {
				tt.add(p, i)
			}
			r := request(t, p)
			got := s.Preview(r, placement.Options{Limit: enough})
			want := &placement.Preview{
				Object: got.Object, Profile: placement.KubeScheduler, Informative: true,
				Total: nodes, Unmodelled: got.Unmodelled, Cut: true,
			}
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%d of them cost no more than a plain Pod (-want +got):\n%s", many, diff)
			}
			if diff := cmp.Diff(s.Preview(r, placement.Options{}), s.Preview(r, placement.Options{Limit: 1 << 40}), cmp.AllowUnexported(placement.Reason{})); diff != "" {
				t.Errorf("a limit that is not reached changes the result (-without +with):\n%s", diff)
			}
		})
	}
}

// The previews stop at the limit, always at the same Pod.
func TestLimit_SharedByRequests(t *testing.T) {
	s := largeCluster(100)
	r := request(t, pod("newcomer", in("team-3"), app("app-3")))
	requests := []*placement.Request{r, r, r, r, r, r, r, r}
	whole := placement.Rank(s, requests, placement.Options{})
	cut := placement.Rank(s, requests, placement.Options{Limit: 12_000})
	last := len(cut) - 1
	if last < 1 || last >= len(whole) || !cut[last].Cut {
		t.Fatalf("%d previews of %d, of which the last is cut: %t", len(cut), len(whole), cut[last].Cut)
	}
	if diff := cmp.Diff(whole[:last], cut[:last], cmp.AllowUnexported(placement.Reason{})); diff != "" {
		t.Errorf("those before it (-without a limit +with one):\n%s", diff)
	}
	for range 5 {
		if again := placement.Rank(s, requests, placement.Options{Limit: 12_000}); len(again) != len(cut) {
			t.Errorf("now %d previews, before %d", len(again), len(cut))
		}
	}
}

// A neighbour's tags cost no steps, so they must not be scanned. If they are, this test times out.
func TestConstrain_DoesNotScanNeighbourTags(t *testing.T) {
	var tags []string
	for i := range 20_063 {
		tags = append(tags, strconv.Itoa(100_000+i))
	}
	s, bearer := cluster(node("a")), pod("bearer", withTags(tags[:20_000]...))
	for i := range 10 {
		bearer.Name, bearer.Spec.NodeName = strconv.Itoa(i), "a"
		s.SetPod(bearer.DeepCopy())
	}
	r := request(t, pod("newcomer", binary(`{"require_without_tag":["`+strings.Join(tags[19_999:], `","`)+`"]}`), translated))
	for range 10_000 {
		if !s.Constrain(r).Broken() {
			t.Fatal("the last tag is not seen")
		}
	}
}

// Kubernetes allows these fields to be this large, and each appears in every node's reason.
func TestLimit_CountsReasonText(t *testing.T) {
	const nodes, enough = 100, 300_000
	for length, cut := range map[int]bool{10: false, 250_000: true} {
		word := strings.Repeat("n", length)
		s := cluster(storageClass("late", "any"), claim("data", "", "late", func(c *v1.PersistentVolumeClaim) {
			c.Annotations = map[string]string{"volume.kubernetes.io/selected-node": word}
		}))
		for i := range nodes {
			s.SetNode(node(nodeName(i)))
			s.SetPod(pod(nodeName(i), on(nodeName(i)), hostPort(9100)))
		}
		for what, p := range map[string]*v1.Pod{
			"a selected node": pod("db", mounts("data")),
			"an address":      pod("db", hostPort(9100), func(p *v1.Pod) { p.Spec.Containers[0].Ports[0].HostIP = word }),
		} {
			if got := s.Preview(request(t, p), placement.Options{Limit: enough}); got.Cut != cut {
				t.Errorf("%s of %d bytes: cut short is %t", what, length, got.Cut)
			}
		}
	}
}

// The selectors of claims and storage capacities are parsed again for each node and volume.
func TestLimit_CountsVolumeSearch(t *testing.T) {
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

func TestLimit_CountsCephMonitors(t *testing.T) {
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
