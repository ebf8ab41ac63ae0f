package maintenance_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/maintenance"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// randomQuestion returns the rolling maintenance of most nodes of a small, crowded cluster. Its Pods have anti-affinity, a
// quota, and claims that bind wherever a Pod first lands. Some are pending.
func randomQuestion(rng *rand.Rand) *maintenance.Question {
	var s testCluster
	var names []string
	for i := range 7 {
		names = append(names, fmt.Sprint("n", i))
		s.node(names[i], func(n *v1.Node) { n.Labels[v1.LabelTopologyZone] = fmt.Sprint("z", i%2) })
	}

	var claims []string
	for i := range 8 + rng.IntN(10) {
		name, app, node := fmt.Sprintf("p%02d", i), fmt.Sprint("app", rng.IntN(4)), names[i%len(names)]
		if rng.IntN(8) == 0 {
			node = ""
		}
		s.pod(name, app, node, strconv.Itoa(1+rng.IntN(2)), func(p *v1.Pod) {
			switch rng.IntN(6) {
			case 0:
				term := v1.PodAffinityTerm{TopologyKey: v1.LabelHostname, LabelSelector: &metav1.LabelSelector{MatchLabels: p.Labels}}
				p.Spec.Affinity = &v1.Affinity{PodAntiAffinity: &v1.PodAntiAffinity{RequiredDuringSchedulingIgnoredDuringExecution: []v1.PodAffinityTerm{term}}}
			case 1:
				claims = append(claims, name)
				p.Spec.Volumes = []v1.Volume{{Name: "data", VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: name}}}}
			}
		})
	}

	q := s.ask(names[:5+rng.IntN(2)]...)
	q.Rolling, q.Parallel = true, 1+rng.IntN(2)
	pods := v1.ResourceList{v1.ResourcePods: *resource.NewQuantity(int64(len(s.pods)), resource.DecimalSI)}
	q.Snapshot.Set(&v1.ResourceQuota{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "full"}, Status: v1.ResourceQuotaStatus{Hard: pods, Used: pods}})
	q.Snapshot.Set(&storagev1.StorageClass{ObjectMeta: metav1.ObjectMeta{Name: "zonal"}, Provisioner: "disk", VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer)})
	for _, name := range names {
		drivers := []storagev1.CSINodeDriver{{Name: "disk", TopologyKeys: []string{v1.LabelTopologyZone}}}
		q.Snapshot.Set(&storagev1.CSINode{ObjectMeta: metav1.ObjectMeta{Name: name}, Spec: storagev1.CSINodeSpec{Drivers: drivers}})
	}
	for _, name := range claims {
		claim := &v1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: name}}
		claim.Spec.StorageClassName, claim.Status.Phase = new("zonal"), v1.ClaimPending
		q.Snapshot.Set(claim)
	}
	return q
}

// forEachStep calls visit with each step of a plan, and a new overlay in which its closed nodes are cordoned.
func forEachStep(q *maintenance.Question, p *maintenance.Plan, visit func(maintenance.Step, *placement.Overlay)) {
	cordoned := sets.New[string]()
	for _, step := range p.Steps {
		o := q.Snapshot.Overlay()
		for node := range cordoned.Insert(step.Cordon...) {
			o.Drain(node, nil)
		}
		visit(step, o)
		cordoned.Delete(step.Nodes...)
	}
}

// The planner carries its state from step to step, takes moves back, and shares steps between its trials. The result
// must be that of making all earlier moves on the snapshot for each step.
func TestMake_StepsMatchReplay(t *testing.T) {
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))
	movedTwice := 0
	for round := range 300 {
		q := randomQuestion(rng)
		p := plan(t, q)
		movedTwice += p.Cost.Twice

		// The planner takes the Pods in the order of the nodes, and then by name.
		var order []types.NamespacedName
		for _, node := range q.Nodes {
			for _, pod := range node.Reschedulable() {
				order = append(order, types.NamespacedName{Namespace: pod.Namespace, Name: pod.Name})
			}
		}

		latest := map[types.NamespacedName]maintenance.Place{}
		forEachStep(q, p, func(step maintenance.Step, o *placement.Overlay) {
			var leaving []maintenance.Place
			var requests []*placement.Request
			for _, key := range order {
				earlier, hasMoved := latest[key]
				i := slices.IndexFunc(step.Places, func(place maintenance.Place) bool { return place.Object == key })
				if i >= 0 {
					leaving, requests = append(leaving, step.Places[i]), append(requests, step.Places[i].Request)
					latest[key] = step.Places[i]
				}

				if i >= 0 || hasMoved && earlier.Node == "" {
					o.Drain("", []types.NamespacedName{key})
				} else if hasMoved {
					o.Place(earlier.Request, earlier.Node)
				}
			}

			for _, preview := range o.Rank(requests, placement.Options{Retry: true, Preempt: true}) {
				if got := leaving[preview.Index]; got.Node != preview.Assumed() {
					t.Errorf("round %d: %s goes from %s to %q, and in the replay to %q", round, got.Object, got.From, got.Node, preview.Assumed())
				}
			}
		})
	}
	if movedTwice < 50 {
		t.Errorf("only %d Pods moved twice: the generated cases are too simple", movedTwice)
	}
}

// The planner tests a pending Pod on few nodes in each step. It must find the Pods that a test of all nodes finds.
func TestMake_FindsEveryCompetingPod(t *testing.T) {
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))
	competing, stuck := 0, 0
	for round := range 300 {
		q := randomQuestion(rng)
		for _, pending := range q.Waiting {
			pod := pending.Pod.DeepCopy()
			pod.Spec.Containers[0].Resources.Requests[v1.ResourceCPU] = resource.MustParse("3500m") // it needs an emptied node
			pod.Spec.NodeSelector = map[string]string{v1.LabelHostname: fmt.Sprint("n", rng.IntN(7))}
			large, err := placement.FromPod(pod)
			if err != nil {
				t.Fatal(err)
			}
			*pending = *large
		}
		p := plan(t, q)

		want, evicted := sets.New[*placement.Request](), map[types.NamespacedName]bool{}
		forEachStep(q, p, func(step maintenance.Step, o *placement.Overlay) {
			for _, place := range step.Places {
				evicted[place.Object] = true
			}
			o.Drain("", slices.Collect(maps.Keys(evicted)))
			for _, pending := range q.Waiting {
				if len(o.Possible(pending, nil)) > 0 {
					want.Insert(pending)
				}
			}
		})
		if p.Competing != want.Len() {
			t.Errorf("round %d: %d pending Pods compete, want %d", round, p.Competing, want.Len())
		}
		competing, stuck = competing+want.Len(), stuck+len(q.Waiting)-want.Len()
	}
	if min(competing, stuck) < 50 {
		t.Errorf("%d Pods compete and %d do not: the generated cases are too simple", competing, stuck)
	}
}

// Replaying the earlier moves, converting the other evicted Pods and compiling all budgets each allocate for every
// pair of Pods, which makes the count for one Pod grow with the size of the maintenance.
func TestMake_AllocationsPerPodDoNotGrow(t *testing.T) {
	const podsPerNode = 20
	perPod := func(drained int) float64 {
		var s testCluster
		var names []string
		for i := range 2 * drained {
			s.node(fmt.Sprintf("node-%03d", i))
		}
		for i := range drained {
			names = append(names, s.nodes[i].Name)
			for j := range podsPerNode {
				app := fmt.Sprint("app-", i, "-", j)
				s.pod(app, app, names[i], "100m")
				s.budget(app, 1)
			}
		}
		q := s.ask(names...)
		return testing.AllocsPerRun(1, func() { plan(t, q) }) / float64(drained*podsPerNode)
	}

	if small, large := perPod(5), perPod(40); large > 1.5*small {
		t.Errorf("a Pod takes %.0f allocations in a plan for 5 nodes, and %.0f in one for 40", small, large)
	}
}
