package feed

import (
	"github.com/cozystack/affinityclass/affinityclass/state"

	"errors"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/cache"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func TestWatchStore_AppliesEvents(t *testing.T) {
	tests := []struct {
		name   string
		reason string
		extent state.Extent
		events func(f fixture) []error
		want   string
	}{
		{"a Pod without tags is not kept for tags alone", "it costs nothing", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("plain", "n1")), f.pods.Add(pod("web", "n1", "web"))}
		}, "n1:1 n2:0 "},
		{"a Pod without tags is kept for previews", "it takes room", state.Previews, func(f fixture) []error {
			return []error{f.pods.Add(pod("plain", "n1")), f.pods.Add(pod("web", "n1", "web"))}
		}, "n1:2 n2:0 "},
		{"a Pod that loses its last tag goes", "binary affinity ignores it", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("web", "n1", "web")), f.pods.Update(pod("web", "n1"))}
		}, "n1:0 n2:0 "},
		{"a Pod that finishes goes", "it uses no resources", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("web", "n1", "web")), f.pods.Update(withPhase(corev1.PodSucceeded, pod("web", "n1", "web")))}
		}, "n1:0 n2:0 "},
		{"a Pod that waits is not kept", "it has no node", state.Previews, func(f fixture) []error {
			return []error{f.pods.Add(pod("web", "", "web"))}
		}, "n1:0 n2:0 "},
		{"a name used again stands for the later Pod", "a StatefulSet's Pod comes back elsewhere", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("db-0", "n1", "db")), f.pods.Add(withUID(pod("db-0", "n2", "db"), "later"))}
		}, "n1:0 n2:1 "},
		{"a late deletion keeps the newer Pod", "the uid is another's", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(withUID(pod("db-0", "n2", "db"), "later")), f.pods.Delete(pod("db-0", "n1", "db"))}
		}, "n1:0 n2:1 "},
		{"a deletion of which only the key was seen", "the watch was disconnected", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("db-0", "n1", "db")),
				f.pods.Delete(cache.DeletedFinalStateUnknown{Key: "shop/db-0", Obj: pod("db-0", "n1", "db")})}
		}, "n1:0 n2:0 "},
		{"a list without a Pod drops it", "its deletion was missed", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("a", "n1", "web")), f.pods.Add(pod("b", "n1", "web")), f.pods.Replace(anyOf(pod("b", "n1", "web")), "7")}
		}, "n1:1 n2:0 "},
		{"a list in which a Pod has lost its tags drops it", "the change was missed", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("a", "n1", "web")), f.pods.Replace(anyOf(pod("a", "n1")), "7")}
		}, "n1:0 n2:0 "},
		{"a list that contains a Pod twice", "a page may repeat what moved", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Replace(anyOf(pod("a", "n1", "web"), pod("a", "n1", "web")), "7")}
		}, "n1:1 n2:0 "},
		{"a deleted node is removed", "it is no candidate", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("a", "n1", "web")), f.nodes.Delete(node("n1"))}
		}, "n2:0 "},
		{"a node that comes back still has its Pods", "they were not evicted yet", state.TagsOnly, func(f fixture) []error {
			return []error{f.pods.Add(pod("a", "n1", "web")), f.nodes.Delete(node("n1")), f.nodes.Add(node("n1"))}
		}, "n1:1 n2:0 "},
		{"a node missing from a list is removed", "its deletion was missed", state.TagsOnly, func(f fixture) []error {
			return []error{f.nodes.Replace(anyOf(node("n2")), "7")}
		}, "n2:0 "},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			f := newFixture(tt.extent)
			if err := f.nodes.Replace(anyOf(node("n1"), node("n2")), "1"); err != nil {
				t.Fatal(err)
			}
			for _, err := range tt.events(f) {
				if err != nil {
					t.Error(err)
				}
			}
			if got := f.podsPerNode(t); got != tt.want {
				t.Errorf("%s: Pods by node %q, want %q", tt.reason, got, tt.want)
			}
		})
	}
}

// An update of fields that are stripped must not write to the snapshot, which would block readers.
func TestWatchStore_SkipsIrrelevantUpdates(t *testing.T) {
	tests := []struct {
		name   string
		extent state.Extent
		change func(*corev1.Pod, *corev1.Node)
		writes uint64 // the minimum; 0 means none
	}{
		{"a new version alone", state.Previews, func(p *corev1.Pod, n *corev1.Node) {}, 0},
		{"Pod readiness and a node heartbeat", state.Previews, func(p *corev1.Pod, n *corev1.Node) {
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodReady, Status: corev1.ConditionTrue}}
			n.Status.Conditions[0].LastHeartbeatTime = metav1.Now()
		}, 0},
		{"a Pod's resources, for tags alone", state.TagsOnly, func(p *corev1.Pod, _ *corev1.Node) { p.Spec.Containers[0].Resources.Requests = cpu("1") }, 0},
		{"a Pod's resources, for previews", state.Previews, func(p *corev1.Pod, _ *corev1.Node) { p.Spec.Containers[0].Resources.Requests = cpu("1") }, 1},
		{"a Pod's resize waits", state.Previews, func(p *corev1.Pod, _ *corev1.Node) {
			p.Status.Conditions = []corev1.PodCondition{{Type: corev1.PodResizePending, Reason: corev1.PodReasonInfeasible}}
		}, 1},
		{"a Pod gets another tag", state.TagsOnly, func(p *corev1.Pod, _ *corev1.Node) { p.Labels[binaryaffinity.TagPrefix+"db"] = "" }, 1},
		{"a Pod is recreated", state.TagsOnly, func(p *corev1.Pod, _ *corev1.Node) { p.UID = "later" }, 1},
		{"a node is not ready", state.TagsOnly, func(_ *corev1.Pod, n *corev1.Node) { n.Status.Conditions[0].Status = corev1.ConditionFalse }, 1},
		{"a node is tainted", state.TagsOnly, func(_ *corev1.Pod, n *corev1.Node) { n.Spec.Taints = []corev1.Taint{{Key: "gpu"}} }, 1},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			f := newFixture(tt.extent)
			tell := func(change func(*corev1.Pod, *corev1.Node), version string) {
				p, n := pod("web", "n1", "web"), node("n1")
				n.Status.Conditions = []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}
				change(p, n)
				p.ResourceVersion, n.ResourceVersion = version, version
				if err := errors.Join(f.pods.Update(p), f.nodes.Update(n)); err != nil {
					t.Fatal(err)
				}
			}
			tell(func(*corev1.Pod, *corev1.Node) {}, "1")
			before := f.state.Placement().Generation()
			tell(tt.change, "2")
			if got := f.state.Placement().Generation() - before; got < tt.writes || tt.writes == 0 && got > 0 {
				t.Errorf("it is written %d times", got)
			}
		})
	}
}

// With TagsOnly, an untagged Pod has neither an entry in the snapshot nor a fingerprint.
func TestWatchStore_DropsUntaggedPods(t *testing.T) {
	f := newFixture(state.TagsOnly)
	for i := range 10_000 {
		if err := f.pods.Add(pod(fmt.Sprintf("plain-%d", i), "n1")); err != nil {
			t.Fatal(err)
		}
	}
	if err := f.pods.Add(pod("web", "n1", "web")); err != nil {
		t.Fatal(err)
	}
	if len(f.pods.known) != 1 || f.state.Placement().Pods() != 1 {
		t.Errorf("%d names and %d Pods are kept, want only the tagged Pod", len(f.pods.known), f.state.Placement().Pods())
	}
}

func TestWatchStore_RejectsWrongKind(t *testing.T) {
	f := newFixture(state.TagsOnly)
	for _, err := range []error{f.pods.Add(node("n1")), f.pods.Delete(node("n1")), f.pods.Replace(anyOf(node("n1")), "1")} {
		if err == nil || !strings.Contains(err.Error(), "*v1.Node in the watch of kind Pod") {
			t.Errorf("got %v, want an error that names both kinds", err)
		}
	}
	if f.pods.hasSynced() {
		t.Error("the store is synced after a failed list")
	}
}

// podSet is the true set of Pods, some of whose events the watch misses.
type podSet map[string]*corev1.Pod

func (w podSet) list() []any {
	var all []any
	for _, p := range w {
		all = append(all, p.DeepCopy())
	}
	return all
}

// After a new list the snapshot matches that list, whichever events were missed.
func TestWatchStore_ReplaceRepairsMissedEvents(t *testing.T) {
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	for _, extent := range []state.Extent{state.TagsOnly, state.Previews} {
		f, there := newFixture(extent), podSet{}
		if err := f.nodes.Replace(anyOf(node("n0"), node("n1"), node("n2")), "1"); err != nil {
			t.Fatal(err)
		}
		for range 3000 {
			applyRandomChange(t, random, f, there)
			if random.IntN(100) > 0 {
				continue
			}
			fresh := newFixture(extent)
			if err := fresh.nodes.Replace(anyOf(node("n0"), node("n1"), node("n2")), "1"); err != nil {
				t.Fatal(err)
			}
			for _, f := range []fixture{f, fresh} {
				if err := f.pods.Replace(there.list(), "7"); err != nil {
					t.Fatal(err)
				}
			}
			if got, want := f.podsPerNode(t), fresh.podsPerNode(t); got != want {
				t.Fatalf("%s: Pods by node %q, want %q as listed", extent, got, want)
			}
		}
	}
}

// applyRandomChange changes one Pod, and delivers the event three times in four.
func applyRandomChange(t *testing.T, random *rand.Rand, f fixture, there podSet) {
	t.Helper()
	name := fmt.Sprintf("p%d", random.IntN(30))
	notified := random.IntN(4) > 0
	var err error
	if before, ok := there[name]; ok && random.IntN(2) == 0 {
		delete(there, name)
		if notified {
			err = f.pods.Delete(before.DeepCopy())
		}
	} else {
		tags := [][]string{nil, {"web"}, {"web", "db"}}[random.IntN(3)]
		p := pod(name, []string{"", "n0", "n1", "n2"}[random.IntN(4)], tags...)
		p = withUID(withPhase([]corev1.PodPhase{corev1.PodRunning, corev1.PodFailed}[random.IntN(2)], p), p.UID)
		there[name] = p
		if notified {
			err = f.pods.Update(p.DeepCopy())
		}
	}
	if err != nil {
		t.Fatal(err)
	}
}

// The time of binding is known only for Pods that are bound during the watch.
func TestWatchStore_CallsBoundOnceBeforeUpdate(t *testing.T) {
	f := newFixture(state.Previews)
	var notified []string
	f.pods.owner.Bound = func(pod *corev1.Pod) {
		notified = append(notified, fmt.Sprintf("%s beside %d with %d containers", pod.Name, f.state.Placement().Pods(), len(pod.Spec.Containers)))
	}
	err := errors.Join(
		f.pods.Replace(anyOf(pod("listed", "n1")), "1"),
		f.pods.Add(pod("waits", "")), f.pods.Add(pod("web", "n1")), f.pods.Update(pod("web", "n1")), f.pods.Add(withUID(pod("web", "n1"), "later")),
		f.pods.Replace(anyOf(pod("missed", "n1")), "9"),
	)
	if want := "web beside 1 with 1 containers,web beside 2 with 1 containers"; err != nil || strings.Join(notified, ",") != want {
		t.Errorf("Bound got %v, want %s; error %v", notified, want, err)
	}
}
