package placement_test

import (
	"encoding/json"
	"math/rand/v2"
	"strconv"
	"sync"
	"testing"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// smallCluster returns the objects of a small cluster in which many filters drop nodes.
func smallCluster() []any {
	var all []any
	for i := range 30 {
		n := node("n"+strconv.Itoa(i), zone("z"+strconv.Itoa(i%4)))
		if i%5 == 0 {
			taint("dedicated", strconv.Itoa(i%2), v1.TaintEffectNoSchedule)(n)
		}
		all = append(all, n)
	}
	for i := range 200 {
		p := pod("p"+strconv.Itoa(i), app("app-"+strconv.Itoa(i%7)), on("n"+strconv.Itoa(i*11%30)), asks("cpu", strconv.Itoa(i%9)+"00m"))
		if i%6 == 0 {
			apart("app-"+strconv.Itoa(i%5), host)(p)
		}
		if i%8 == 0 {
			hostPort(int32(8000 + i%3))(p)
		}
		if i%4 == 1 {
			withTags("t" + strconv.Itoa(i%3))(p)
		}
		all = append(all, p)
	}
	return all
}

func probePods() []*v1.Pod {
	return []*v1.Pod{
		pod("s0", asks("cpu", "1")),
		pod("s1", app("app-1"), apart("app-2", host), hostPort(8000)),
		pod("s2", app("app-2"), spreads("app-2", zoned, 1), near("app-3", zoned)),
		pod("s3", app("app-3"), apart("app-3", zoned)),
		pod("s4", withTags("t0"), binary(`{"prefer_with_tag":["t0"],"prefer_without_tag":["t1"],"require_without_tag":["t2"]}`), translated),
		pod("s5", withTags("t2"), binary(`{"require_with_tag":["t0"]}`), translated),
	}
}

// previewsAsText returns the previews of the probe Pods as text.
func previewsAsText(t *testing.T, s *placement.Snapshot) string {
	t.Helper()
	var text []byte
	for _, explain := range []bool{false, true} {
		for _, p := range probePods() {
			preview := s.Preview(request(t, p), placement.Options{Explain: explain})
			line, err := json.Marshal(preview)
			if err != nil {
				t.Fatal(err)
			}
			text = append(append(text, line...), preview.Aggregate()...)
		}
	}
	return string(text)
}

func TestSnapshot_InsertionOrderIrrelevant(t *testing.T) {
	objects := smallCluster()
	want := previewsAsText(t, cluster(objects...))
	for seed := range int64(20) {
		random := rand.New(rand.NewPCG(uint64(seed), 0))
		random.Shuffle(len(objects), func(i, j int) { objects[i], objects[j] = objects[j], objects[i] })
		if got := previewsAsText(t, cluster(objects...)); got != want {
			t.Fatalf("seed %d: another order, another answer:\n%s\n%s", seed, want, got)
		}
	}
}

// Results depend only on the snapshot's final state, not on the events that led to it.
func TestSnapshot_EventHistoryIrrelevant(t *testing.T) {
	if testing.Short() {
		t.Skip("replays many random event sequences, which is slow under the race detector")
	}
	objects := smallCluster()
	want := previewsAsText(t, cluster(objects...))
	for seed := range draws.Size[uint64](5, 100) {
		random := rand.New(rand.NewPCG(seed, 0))
		s := cluster()
		for range 2000 {
			applyRandomEvent(s, random, objects)
		}
		for _, o := range objects {
			set(s, o)
		}
		if got := previewsAsText(t, s); got != want {
			t.Fatalf("seed %d: the past shows:\n%s\n%s", seed, want, got)
		}
	}
}

// applyRandomEvent randomly adds, removes or temporarily modifies an object.
func applyRandomEvent(s *placement.Snapshot, random *rand.Rand, objects []any) {
	o := objects[random.IntN(len(objects))]
	switch {
	case random.IntN(3) == 0:
		remove(s, o)
	case random.IntN(2) == 0:
		set(s, o)
	default:
		if p, ok := o.(*v1.Pod); ok {
			other := p.DeepCopy()
			on("n" + strconv.Itoa(random.IntN(35)))(other)
			app("app-" + strconv.Itoa(random.IntN(9)))(other)
			withTags("t" + strconv.Itoa(random.IntN(3)))(other)
			hostPort(8000)(other)
			apart("app-1", zoned)(other)
			s.SetPod(other)
		} else {
			s.SetNode(node(o.(*v1.Node).Name, zone("z"+strconv.Itoa(random.IntN(6))), allocatable("example.com/gpu", "2")))
		}
	}
}

func set(s *placement.Snapshot, o any) {
	switch o := o.(type) {
	case *v1.Node:
		s.SetNode(o)
	case *v1.Pod:
		s.SetPod(o)
	}
}

func remove(s *placement.Snapshot, o any) {
	switch o := o.(type) {
	case *v1.Node:
		s.RemoveNode(o.Name)
	case *v1.Pod:
		s.RemovePod(types.NamespacedName{Namespace: o.Namespace, Name: o.Name})
	}
}

// Concurrent previews of one snapshot must pass the race detector.
func TestPreview_Concurrent(t *testing.T) {
	s := cluster(smallCluster()...)
	want := previewsAsText(t, s)
	var together sync.WaitGroup
	for range 4 {
		together.Go(func() {
			if got := previewsAsText(t, s); got != want {
				t.Error("another answer beside others")
			}
		})
	}
	together.Wait()
}

// A tie always resolves the same way for one Pod, and differently for different Pods.
func TestPreview_TiesBrokenByPodName(t *testing.T) {
	s := cluster(node("a"), node("b"), node("c"))
	won := map[string]bool{}
	for i := range 20 {
		p := ask(t, s, pod("web-"+strconv.Itoa(i)))
		if again := ask(t, s, pod("web-"+strconv.Itoa(i))); again.Winner != p.Winner {
			t.Errorf("web-%d first won %s, then %s", i, p.Winner, again.Winner)
		}
		if len(p.Tie()) != 3 || p.Tie()[0] != "a" || p.Tie()[2] != "c" {
			t.Errorf("got the tie %v", p.Tie())
		}
		won[p.Winner] = true
	}
	if len(won) != 3 {
		t.Errorf("only %v ever won", won)
	}
}

// During a surge rollout a DaemonSet has two Pods on a node.
func TestPreview_ReplacedDaemonPodIndependentOfOrder(t *testing.T) {
	next := requests(t, workload("apps/v1", "DaemonSet", `"template":{"spec":{"containers":[{"name":"main","ports":[{"containerPort":9100,"hostPort":9100}]}]}}`), "a")[0]
	owned := func(p *v1.Pod) {
		p.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "DaemonSet", Name: "web", Controller: new(true)}}
	}
	stays, leaves := pod("web-y", on("a"), hostPort(9100), owned), pod("web-x", on("a"), owned)
	leaves.DeletionTimestamp = &metav1.Time{}
	for _, order := range [][]any{{node("a"), stays, leaves}, {node("a"), leaves, stays}} {
		s := cluster(order...)
		for _, when := range []string{"beside the other", "once the other has gone"} {
			if p := s.Preview(next, placement.Options{}); p.Verdict != placement.Fits {
				t.Errorf("%s: %s", when, p.Aggregate())
			}
			remove(s, leaves)
		}
	}
}

func TestPreview_ClaimHolderIndependentOfNodeOrder(t *testing.T) {
	alone := func(c *v1.PersistentVolumeClaim) {
		c.Spec.AccessModes = []v1.PersistentVolumeAccessMode{v1.ReadWriteOncePod}
	}
	for _, nodes := range [][2]string{{"a", "b"}, {"b", "a"}} {
		s := zones(volume("pv-1", "z1"), claim("data", "pv-1", "local", alone), pod("one", on(nodes[0]), mounts("data")), pod("two", on(nodes[1]), mounts("data")))
		if p := s.Preview(request(t, pod("db", mounts("data"))), placement.Options{Explain: true}); p.Matrix[0].Fix != "move shop/one away" {
			t.Errorf("on %q: %s", nodes, p.Matrix[0].Fix)
		}
	}
}
