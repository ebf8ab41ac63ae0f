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

// applyRandomEvents has some nodes and Pods come, change and go.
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

// describePlacement tells what a State of these options has placed that is filled from a Mirror.
func describePlacement(t *testing.T, m *ObjectCache, options state.Options) (told []string) {
	t.Helper()
	s := state.New(options)
	if err := (Cluster{Mirror: m}).List(t.Context(), s, "", state.Node, state.Pod); err != nil {
		t.Fatal(err)
	}
	nodes := s.Placement().NodeNames()
	for r := range s.Placement().Residents(nodes) {
		told = append(told, fmt.Sprint(r))
	}
	slices.Sort(told)
	return append(told, fmt.Sprint(nodes, s.Placement().Pods(), s.Held(state.Pod)))
}

func TestALoanHasWhatThereWasWhenItWasTaken(t *testing.T) {
	m, random := newWatchedCache(), rand.New(rand.NewPCG(1, 2))
	var loans [2]SnapshotLease // which are returned in any order
	var wanted [2][]string
	for round := range 500 {
		applyRandomEvents(t, m, random)
		n := random.IntN(2)
		now := describePlacement(t, m, state.Options{})
		if loans[n].Take(m) {
			wanted[n] = now
			continue
		}
		if diff := cmp.Diff(wanted[n], describePlacement(t, loans[n].Mirror, state.Options{Placed: loans[n].Placed})); diff != "" {
			t.Fatalf("round %d: placed anew (-) and lent (+):\n%s", round, diff)
		}
		loans[n].Return()
	}
}

func TestALoanCostsWhatHasChanged(t *testing.T) {
	m, random, loan := newWatchedCache(), rand.New(rand.NewPCG(1, 2)), SnapshotLease{}
	for range 20 {
		applyRandomEvents(t, m, random)
	}
	loan.Take(m)
	placed, changes := loan.Placed, loan.Placed.Generation()
	loan.Return()
	loan.Take(m)
	describePlacement(t, loan.Mirror, state.Options{Placed: loan.Placed})
	if loan.Placed != placed || placed.Generation() != changes || placed.Pods() == 0 {
		t.Errorf("%d Pods; the same placement: %t, after %d and %d changes", placed.Pods(), loan.Placed == placed, changes, placed.Generation())
	}
}

func TestNothingIsLentOfAKindThatIsNotFollowed(t *testing.T) {
	m := newWatchedCache()
	delete(m.lists, state.Pod)
	if loan := new(SnapshotLease); loan.Take(m) || loan.Take(nil) {
		t.Error("it is lent")
	}
}

func TestWhatOneAddsToALoanIsNotLentOn(t *testing.T) {
	m, loan := newWatchedCache(), SnapshotLease{}
	loan.Take(m)
	loan.Placed.Expect(&corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Name: "data"}})
	loan.Placed.SetRead(placement.PersistentVolumes, true)
	loan.Placed.SetNamespace(&corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "a"}})
	if err := loan.Placed.SetMachine([]byte(`{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"a","name":"m"},"spec":{"nodeName":"n"}}`)); err != nil {
		t.Fatal(err)
	}
	loan.Return()
	loan.Take(m)
	free := func(at cmp.Path) bool { return at.Last().String() == ".generation" || at.Last().String() == ".nodes" } // of which slots stay
	if diff := cmp.Diff(placement.NewSnapshot(), loan.Placed, cmp.Exporter(func(reflect.Type) bool { return true }), cmp.FilterPath(free, cmp.Ignore())); diff != "" {
		t.Errorf("a new one (-) and the one that is lent (+):\n%s", diff)
	}
}
