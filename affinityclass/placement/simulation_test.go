package placement_test

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// drainScenario is a small random cluster whose first node is being drained.
type drainScenario struct {
	*rand.Rand
	nodes   []*v1.Node
	pods    []*v1.Pod
	leaving []*v1.Pod
}

func (d *drainScenario) pick(values ...string) string { return values[d.IntN(len(values))] }

func (d *drainScenario) app() string { return d.pick("a", "b", "c") }

func (d *drainScenario) key() string { return d.pick(host, host, v1.LabelTopologyZone, "rack") }

func (d *drainScenario) build() {
	for i := range 3 + d.IntN(5) {
		n := node("n"+strconv.Itoa(i), zone("z"+strconv.Itoa(d.IntN(3))), allocatable(v1.ResourceCPU, d.pick("2", "4", "8")), allocatable(v1.ResourcePods, d.pick("4", "9")))
		if d.IntN(4) > 0 {
			label("rack", d.pick("1", "2"))(n)
		}
		if d.IntN(5) == 0 {
			taint("dedicated", "gpu", v1.TaintEffectNoSchedule)(n)
		}
		d.nodes = append(d.nodes, n)
	}
	for i := range 4 + d.IntN(14) {
		p := d.pod("p"+strconv.Itoa(i), on(d.nodes[d.IntN(len(d.nodes))].Name))
		d.pods = append(d.pods, p)
		if p.Spec.NodeName == "n0" && d.IntN(5) > 0 {
			d.leaving = append(d.leaving, p)
		}
	}
}

func (d *drainScenario) pod(name string, change ...func(*v1.Pod)) *v1.Pod {
	p := pod(name, app(d.app()), asks(v1.ResourceCPU, d.pick("100m", "500m", "1", "2")))
	for _, f := range []func(*v1.Pod){
		apart(d.app(), d.key()), near(d.app(), d.key()), spreads(d.app(), d.key(), int32(1+d.IntN(2)), func(c *v1.TopologySpreadConstraint) {
			if d.IntN(3) == 0 {
				c.NodeTaintsPolicy = new(v1.NodeInclusionPolicyHonor)
			}
			if d.IntN(4) == 0 {
				c.MinDomains = new(int32(2))
			}
		}),
		hostPort(int32(80 + d.IntN(2))), func(p *v1.Pod) { p.Spec.Priority = new(int32(d.IntN(3))) },
		toleration(v1.Toleration{Operator: v1.TolerationOpExists}), asks("example.com/gpu", "1"),
		withTags(d.pick("web", "batch")), binary(d.pick(withWeb, withoutBatch)),
	} {
		if d.IntN(5) == 0 {
			f(p)
		}
	}
	for _, f := range change {
		f(p)
	}
	return p
}

// before returns the cluster with all its Pods, and after returns it once drained.
func (d *drainScenario) before() *placement.Snapshot {
	s := placement.NewSnapshot()
	for _, n := range d.nodes {
		s.SetNode(n)
	}
	for _, p := range d.pods {
		s.SetPod(p)
	}
	return s
}

func (d *drainScenario) after() *placement.Snapshot {
	s := d.before()
	drained := d.nodes[0].DeepCopy()
	cordoned(drained)
	taint(v1.TaintNodeUnschedulable, "", v1.TaintEffectNoSchedule)(drained)
	s.SetNode(drained)
	for _, key := range d.keys() {
		s.RemovePod(key)
	}
	return s
}

func (d *drainScenario) keys() []types.NamespacedName {
	var keys []types.NamespacedName
	for _, p := range d.leaving {
		keys = append(keys, types.NamespacedName{Namespace: p.Namespace, Name: p.Name})
	}
	return keys
}

// requests returns the requests that replace the evicted Pods.
func (d *drainScenario) requests(t *testing.T) []*placement.Request {
	var all []*placement.Request
	for _, p := range d.leaving {
		p = p.DeepCopy()
		p.Spec.NodeName = ""
		all = append(all, request(t, p))
	}
	return all
}

func (d *drainScenario) others() []string {
	var names []string
	for _, n := range d.nodes[1:] {
		names = append(names, n.Name)
	}
	return names
}

func forEachDrainScenario(t *testing.T, visit func(*drainScenario)) {
	t.Helper()
	source := rand.New(rand.NewPCG(draws.Seed(t), 0))
	for i := range draws.Sample(100, 1000) {
		d := &drainScenario{Rand: source}
		d.build()
		if visit(d); t.Failed() {
			t.Fatalf("in cluster %d", i)
		}
	}
}

// An overlay with a drained node must behave like a snapshot without the evicted Pods.
func TestDrain_MatchesSnapshotAfterDrain(t *testing.T) {
	if testing.Short() {
		t.Skip("compares many random clusters, which is slow under the race detector")
	}
	forEachDrainScenario(t, func(d *drainScenario) {
		drained := d.before().Drain("n0", d.keys())
		after, only := d.after(), placement.Options{Nodes: d.others()}
		want := placement.Rank(after, d.requests(t), only)
		got := drained.Rank(d.requests(t), placement.Options{})
		for _, p := range want {
			p.Forced = false
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("rank (-after +drained):\n%s", diff)
		}
	})
}

// Together must agree with Rank restricted to each single node.
func TestTogether_MatchesRankPerNode(t *testing.T) {
	if testing.Short() {
		t.Skip("compares many random clusters, which is slow under the race detector")
	}
	refused, accepted := map[string]int{}, 0
	forEachDrainScenario(t, func(d *drainScenario) {
		requests, after := d.requests(t), d.after()
		for _, lodging := range d.before().Drain("n0", d.keys()).Together(requests, d.others()) {
			want, got := map[int]string{}, map[int]string{}
			for _, p := range placement.Rank(after, requests, placement.Options{Nodes: []string{lodging.Node}, Retry: true}) {
				if p.Winner == "" {
					want[p.Index] = dropped(p)
				}
			}
			for _, r := range lodging.Refused {
				got[r.Request] = reasonWithoutBlocker(r.Reason)
				refused[r.Reason.Stage]++
			}
			accepted += len(requests) - len(got)
			if diff := cmp.Diff(want, got); diff != "" {
				t.Errorf("%s (-rank +together):\n%s", lodging.Node, diff)
			}
		}
	})
	t.Logf("%d accepted, refused %v", accepted, refused)
	for _, stage := range []string{"taints", "resources", "host_ports", "topology_spread", "pod_affinity", "pod_anti_affinity", "affinity_constraints"} {
		if refused[stage] < draws.Sample(1, 30) {
			t.Errorf("%s refused %d times: the generated cases are too simple", stage, refused[stage])
		}
	}
}

func dropped(p *placement.Preview) string {
	last := p.Stages[len(p.Stages)-1]
	return reasonWithoutBlocker(last.Dropped[0].Reason)
}

// reasonWithoutBlocker formats a reason without the blocking Pod, which may be any of several.
func reasonWithoutBlocker(reason *placement.Reason) string {
	if reason.Stage == placement.StageAntiAffinity {
		return reason.Stage
	}
	return reason.Stage + ": " + reason.Summary()
}

// In every placement order, each Pod must get a node that Possible listed.
func TestPossible_OmitsNoNode(t *testing.T) {
	empty := 0
	forEachDrainScenario(t, func(d *drainScenario) {
		drained := d.before().Drain("n0", d.keys())
		requests := d.requests(t)
		d.Shuffle(len(requests), func(i, j int) { requests[i], requests[j] = requests[j].WithPriority(0), requests[i].WithPriority(0) })
		for i, p := range drained.Rank(requests, placement.Options{}) {
			others := slices.Delete(slices.Clone(requests), i, i+1)
			possible := drained.Possible(requests[i], others)
			for _, c := range p.Candidates {
				if !slices.Contains(possible, c.Node) {
					t.Errorf("%s could go to %s, but Possible returned %v", p.Object.Name, c.Node, possible)
				}
			}
			if len(possible) == 0 {
				empty++
			}
		}
	})
	if empty < draws.Sample(1, 10) {
		t.Errorf("%d Pods without any node: the generated cases are too simple", empty)
	}
}

func TestDrain_RetriesPodThatWaitsForAnother(t *testing.T) {
	for cpu, want := range map[string]string{"1": "b", "3": ""} {
		d := cluster(node("a"), node("b", allocatable(v1.ResourceCPU, "4"))).Drain("a", nil)
		pair := []*placement.Request{
			request(t, pod("api", app("api"), near("redis", host), asks(v1.ResourceCPU, cpu))),
			request(t, pod("redis", app("redis"), asks(v1.ResourceCPU, cpu))),
		}

		ranked := d.Rank(pair, placement.Options{Retry: true})
		refused := d.Together(pair, []string{"b"})[0].Refused
		if ranked[0].Winner != want || ranked[1].Winner != "b" || (len(refused) == 0) != (want == "b") {
			t.Errorf("%s CPUs each: got the nodes %q and %q, and the refusals %v", cpu, ranked[0].Winner, ranked[1].Winner, refused)
		}
	}
}

func TestDrain_ReleasesQuota(t *testing.T) {
	quota := &v1.ResourceQuota{}
	quota.Namespace, quota.Name = "shop", "pods"
	quota.Status.Hard = v1.ResourceList{v1.ResourcePods: resource.MustParse("2")}
	quota.Status.Used = v1.ResourceList{v1.ResourcePods: resource.MustParse("2")}
	moving := pod("db", on("a"))
	s := cluster(node("a"), node("b"), moving, pod("web", on("b")), quota)
	again := moving.DeepCopy()
	again.Spec.NodeName = ""
	d := s.Drain("a", []types.NamespacedName{{Namespace: "shop", Name: "db"}})
	if got := d.Rank([]*placement.Request{request(t, again)}, placement.Options{})[0]; got.Winner != "b" {
		t.Errorf("a Pod that takes the place of one that left is refused: %s", got.Aggregate())
	}
}

// Evicted usage is released only once, so a lowered quota admits only some of the Pods.
func TestDrain_ReleasesQuotaOnce(t *testing.T) {
	quota := &v1.ResourceQuota{}
	quota.Namespace, quota.Name = "shop", "pods"
	quota.Status.Hard = v1.ResourceList{v1.ResourcePods: resource.MustParse("1")}
	quota.Status.Used = v1.ResourceList{v1.ResourcePods: resource.MustParse("2")}
	s := cluster(node("a"), node("b"), pod("db", on("a")), pod("web", on("a")), quota)
	d := s.Drain("a", []types.NamespacedName{{Namespace: "shop", Name: "db"}, {Namespace: "shop", Name: "web"}})
	got := d.Rank([]*placement.Request{request(t, pod("db")), request(t, pod("web"))}, placement.Options{})
	if got[0].Winner != "b" || got[1].Winner != "" {
		t.Errorf("a quota of one Pod takes %q and %q", got[0].Winner, got[1].Winner)
	}
}

// Evicting a Pod from another node frees its resources and ports and removes its terms.
func TestDrain_EvictsPodOfAnotherNode(t *testing.T) {
	there := pod("there", on("b"), asks(v1.ResourceCPU, "3"), hostPort(80), apart("web", host))
	s := cluster(node("a"), node("b", allocatable(v1.ResourceCPU, "4")), pod("web", app("web"), on("a")), there)
	again := request(t, pod("web", app("web"), asks(v1.ResourceCPU, "3"), hostPort(80)))
	web := types.NamespacedName{Namespace: "shop", Name: "web"}
	for _, tt := range []struct {
		gone    []types.NamespacedName
		refused int
	}{{[]types.NamespacedName{web}, 1}, {[]types.NamespacedName{web, {Namespace: "shop", Name: "there"}}, 0}} {
		d := s.Drain("a", tt.gone)
		lodging := d.Together([]*placement.Request{again}, []string{"b"})[0]
		ranked, possible := d.Rank([]*placement.Request{again}, placement.Options{})[0], d.Possible(again, nil)
		if len(lodging.Refused) != tt.refused || (ranked.Winner == "b") != (tt.refused == 0) || len(possible) != 1-tt.refused {
			t.Errorf("without %v: together %+v, ranked %q, possible %v", tt.gone, lodging.Refused, ranked.Winner, possible)
		}
	}
}

func TestDrain_DrainedNodeIsNoCandidate(t *testing.T) {
	s := cluster(node("a"))
	r := request(t, pod("db", toleration(v1.Toleration{Operator: v1.TolerationOpExists})))
	d := s.Drain("a", nil)
	if p := d.Preview(r, placement.Options{}); len(p.Candidates) > 0 {
		t.Errorf("got %v", names(p))
	}
	if got := d.Together([]*placement.Request{r}, []string{"a", "nowhere"}); len(got) > 0 {
		t.Errorf("got %v", got)
	}
}

// A Pod placed by Rank must affect the next request exactly as a Pod in the snapshot would.
func TestRank_MatchesSnapshotWithPlacedPods(t *testing.T) {
	for _, first := range probePods() {
		for _, second := range probePods() {
			second.Name += "-too"
			requests := []*placement.Request{request(t, first), request(t, second)}
			previews := placement.Rank(cluster(smallCluster()...), requests, placement.Options{})
			if previews[0].Winner == "" {
				continue
			}
			bound := first.DeepCopy()
			bound.Spec.NodeName = previews[0].Winner
			want := ask(t, cluster(append(smallCluster(), bound)...), second)
			want.Index = 1
			if diff := cmp.Diff(want, previews[1], cmp.AllowUnexported(placement.Reason{})); diff != "" {
				t.Errorf("%s after %s (-snapshot +rank):\n%s", second.Name, first.Name, diff)
			}
		}
	}
}

// Callers may modify their objects after passing them in.
func TestSnapshot_CopiesInput(t *testing.T) {
	n, p := node("a", label("disk", "ssd")), pod("web", selects("disk", "ssd"))
	s := cluster(n)
	r := request(t, p)
	n.Labels["disk"], p.Spec.NodeSelector["disk"] = "hdd", "tape"
	n.Status.Allocatable[v1.ResourcePods] = resource.MustParse("0")
	if got := s.Preview(r, placement.Options{}); got.Winner != "a" {
		t.Errorf("got %s", got.Aggregate())
	}
}

// An overlay must behave like a snapshot with the same changes.
func TestOverlay_MatchesChangedSnapshot(t *testing.T) {
	if testing.Short() {
		t.Skip("compares many random clusters, which is slow under the race detector")
	}
	forEachDrainScenario(t, func(d *drainScenario) {
		added := node("new", zone("z0"), label("rack", "1"))
		there := d.pod("there")
		there.Annotations = nil // a stored Pod would have the translated terms instead
		changed, gone := d.before().Overlay(), d.nodes[1].Name
		changed.RemoveNode(gone)
		changed.SetNode(added, "n0")
		changed.Place(request(t, there), "new")

		after := d.before()
		after.RemoveNode(gone)
		for _, p := range d.pods {
			if p.Spec.NodeName == gone {
				after.RemovePod(types.NamespacedName{Namespace: p.Namespace, Name: p.Name})
			}
		}
		after.SetNode(added)
		there.Spec.NodeName = "new"
		after.SetPod(there)
		asked := []*placement.Request{request(t, d.pod("first")), request(t, d.pod("second"))}
		if diff := cmp.Diff(placement.Rank(after, asked, placement.Options{}), changed.Rank(asked, placement.Options{})); diff != "" {
			t.Errorf("(-snapshot +overlay):\n%s", diff)
		}
	})
}

// A new node copies the CSI drivers and devices of its model, with none in use.
func TestOverlay_SetNodeCopiesDriversAndDevices(t *testing.T) {
	csi := func(pv *v1.PersistentVolume) {
		pv.Spec.CSI = &v1.CSIPersistentVolumeSource{Driver: "ebs", VolumeHandle: pv.Name}
	}
	one := &storagev1.CSINode{ObjectMeta: metav1.ObjectMeta{Name: "old"}, Spec: storagev1.CSINodeSpec{Drivers: []storagev1.CSINodeDriver{
		{Name: "ebs", Allocatable: &storagev1.VolumeNodeResources{Count: new(int32(1))}}}}}
	s := cluster(append(gpu("old"), node("old", zone("z1")), one, volume("pv-1", "z1", csi), volume("pv-2", "z1", csi), volume("pv-3", "z1", csi),
		claim("a", "pv-1", "local"), claim("b", "pv-2", "local"), claim("c", "pv-3", "local"), pod("there", on("old"), mounts("a")))...)
	for _, kind := range []placement.ObjectKind{placement.ResourceClaims, placement.DeviceTaintRules} {
		s.SetRead(kind, true)
	}
	o := s.Overlay()
	o.SetNode(node("new", zone("z1")), "old")
	for _, tt := range []struct {
		name string
		pods []*v1.Pod
		want int // number of Pods that fit
	}{
		{"the new node copies the limit of one volume", []*v1.Pod{pod("x", mounts("b")), pod("y", mounts("c"))}, 1},
		{"the new node copies one GPU", []*v1.Pod{pod("x", withGPUClaim), pod("y", withGPUClaim), pod("z", withGPUClaim)}, 2},
	} {
		var requests []*placement.Request
		for _, p := range tt.pods {
			requests = append(requests, request(t, p))
		}
		got := 0
		for _, p := range o.Rank(requests, placement.Options{}) {
			if p.Winner != "" {
				got++
			}
		}
		if got != tt.want {
			t.Errorf("%s: %d of %d find a node, not %d", tt.name, got, len(requests), tt.want)
		}
	}
}

func TestOverlay_PlaceOnMissingNodeDoesNothing(t *testing.T) {
	o := cluster(node("a")).Overlay()
	o.Place(request(t, pod("old", asks(v1.ResourceCPU, "4"))), "missing")
	if p := o.Preview(request(t, pod("new", asks(v1.ResourceCPU, "4"))), placement.Options{}); p.Winner != "a" {
		t.Errorf("got winner %q, want a: %s", p.Winner, p.Aggregate())
	}
}

func TestRank_BriefOmitsOnlyDroppedNodes(t *testing.T) {
	forEachDrainScenario(t, func(d *drainScenario) {
		o, requests := d.before().Drain("n0", d.keys()), d.requests(t)
		brief := o.Rank(requests, placement.Options{Brief: true})
		for i, full := range o.Rank(requests, placement.Options{}) {
			got := brief[i]
			if got.Verdict != full.Verdict || !slices.Equal(names(got), names(full)) {
				t.Errorf("%s: got %s on %v, want %s on %v", got.Object.Name, got.Verdict, names(got), full.Verdict, names(full))
			}
			if full.Assumed() == "" && !slices.Equal(got.Reasons(), full.Reasons()) {
				t.Errorf("%s: got the reasons %q, want %q", got.Object.Name, got.Reasons(), full.Reasons())
			}
		}
	})
}
