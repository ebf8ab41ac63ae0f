package feed

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

func newWatchedCache() *ObjectCache {
	return &ObjectCache{lists: map[schema.GroupKind][]*CachedObject{state.Node: nil, state.Pod: nil}}
}

// applyRandomEvents adds, changes and deletes some nodes and Pods.
func applyRandomEvents(t *testing.T, m *ObjectCache, random *rand.Rand) {
	t.Helper()
	for range random.IntN(8) {
		text := fmt.Sprintf(`{"apiVersion":"v1","kind":"Node","metadata":{"name":"n%d"},"status":{"allocatable":{"cpu":"%d","pods":"9"}}}`, random.IntN(5), random.IntN(9))
		if random.IntN(4) > 0 {
			text = fmt.Sprintf(`{"apiVersion":"v1","kind":"Pod","metadata":{"namespace":"%s","name":"p%d"},"status":{"phase":"%s"},
				"spec":{"nodeName":"n%d","containers":[{"resources":{"requests":{"cpu":"%d"}}}]}}`,
				[]string{"a", "a-b"}[random.IntN(2)], random.IntN(6), []string{"Running", "Running", "Failed"}[random.IntN(3)], random.IntN(5), random.IntN(4))
		}
		read, err := manifest.Read("an event", strings.NewReader(text))
		if err == nil {
			err = m.applyEvent(&read[0], random.IntN(4) == 0)
		}
		if err != nil {
			t.Fatal(err)
		}
	}
}

// describePlacement fills a State from a cache and describes its placement snapshot.
func describePlacement(t *testing.T, m *ObjectCache, options state.Options) (notified []string) {
	t.Helper()
	s := state.New(options)
	if err := (Cluster{Mirror: m}).List(t.Context(), s, "", state.Node, state.Pod); err != nil {
		t.Fatal(err)
	}
	nodes := s.Placement().NodeNames()
	for r := range s.Placement().Residents(nodes) {
		notified = append(notified, fmt.Sprint(r))
	}
	slices.Sort(notified)
	return append(notified, fmt.Sprint(nodes, s.Placement().Pods(), s.Count(state.Pod)))
}

func TestSnapshotLease_ReflectsCacheWhenTaken(t *testing.T) {
	m, random := newWatchedCache(), rand.New(rand.NewPCG(1, 2))
	var leases [2]SnapshotLease // returned in any order
	var wanted [2][]string
	for round := range 500 {
		applyRandomEvents(t, m, random)
		n := random.IntN(2)
		now := describePlacement(t, m, state.Options{})
		if leases[n].Take(m) {
			wanted[n] = now
			continue
		}
		if diff := cmp.Diff(wanted[n], describePlacement(t, leases[n].Mirror, state.Options{Placed: leases[n].Placed})); diff != "" {
			t.Fatalf("round %d: rebuilt (-) and leased (+):\n%s", round, diff)
		}
		leases[n].Return()
	}
}

func TestSnapshotLease_ReusesUnchangedSnapshot(t *testing.T) {
	m, random, lease := newWatchedCache(), rand.New(rand.NewPCG(1, 2)), SnapshotLease{}
	for range 20 {
		applyRandomEvents(t, m, random)
	}
	lease.Take(m)
	placed, changes := lease.Placed, lease.Placed.Generation()
	lease.Return()
	lease.Take(m)
	describePlacement(t, lease.Mirror, state.Options{Placed: lease.Placed})
	if lease.Placed != placed || placed.Generation() != changes || placed.Pods() == 0 {
		t.Errorf("%d Pods; the same placement: %t, after %d and %d changes", placed.Pods(), lease.Placed == placed, changes, placed.Generation())
	}
}

func TestSnapshotLease_NeedsNodesAndPods(t *testing.T) {
	m := newWatchedCache()
	delete(m.lists, state.Pod)
	if lease := new(SnapshotLease); lease.Take(m) || lease.Take(nil) {
		t.Error("Take succeeded")
	}
}

func TestSnapshotLease_ReturnDropsAddedObjects(t *testing.T) {
	m, lease := newWatchedCache(), SnapshotLease{}
	lease.Take(m)
	lease.Placed.Expect(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "data"}})
	lease.Placed.SetRead(placement.PersistentVolumes, true)
	lease.Placed.SetNamespace(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "a"}})
	if err := lease.Placed.SetMachine([]byte(`{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"a","name":"m"},"spec":{"nodeName":"n"}}`)); err != nil {
		t.Fatal(err)
	}
	lease.Return()
	lease.Take(m)
	free := func(at cmp.Path) bool {
		return at.Last().String() == ".generation" || at.Last().String() == ".nodeIndex"
	} // the index keeps its emptied slots
	if diff := cmp.Diff(placement.NewSnapshot(), lease.Placed, cmp.Exporter(func(reflect.Type) bool { return true }), cmp.FilterPath(free, cmp.Ignore())); diff != "" {
		t.Errorf("new (-) and leased (+) snapshot:\n%s", diff)
	}
}
