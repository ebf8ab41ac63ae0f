package feed

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// pagingReader is a fake client that lists nodes and Pods in pages, and counts the calls.
type pagingReader struct {
	client.Reader
	nodes []*corev1.Node
	pods  []*corev1.Pod
	size  int           // items per page
	takes time.Duration // latency of a call, at least a millisecond
	err   error

	nodeLists, podLists atomic.Int32
	version             atomic.Value // the current resourceVersion
}

func (r *pagingReader) List(_ context.Context, list client.ObjectList, options ...client.ListOption) error {
	asked := (&client.ListOptions{}).ApplyOptions(options)
	if list, ok := list.(*metav1.PartialObjectMetadataList); ok {
		list.ResourceVersion, _ = r.version.Load().(string)
		return r.err
	}
	time.Sleep(max(r.takes, time.Millisecond))
	from := len(asked.Continue)
	switch list := list.(type) {
	case *corev1.NodeList:
		r.nodeLists.Add(1)
		for _, n := range r.nodes[from:min(from+r.size, len(r.nodes))] {
			list.Items = append(list.Items, *n.DeepCopy())
		}
		list.Continue = continueToken(from+r.size, len(r.nodes))
	case *corev1.PodList:
		r.podLists.Add(1)
		for _, p := range r.pods[from:min(from+r.size, len(r.pods))] {
			if p.Namespace == asked.Namespace {
				list.Items = append(list.Items, *p.DeepCopy())
			}
		}
		list.Continue = continueToken(from+r.size, len(r.pods))
	}
	return r.err
}

// continueToken encodes an offset as the length of the token. It returns "" at the end of the list.
func continueToken(from, of int) string {
	if from >= of {
		return ""
	}
	return strings.Repeat("x", from)
}

func TestPlacesLive_ReturnsTaggedPodsOfNamespace(t *testing.T) {
	elsewhere := pod("w4", "n1", "web")
	elsewhere.Namespace = "other"
	r := &pagingReader{size: 2, nodes: []*corev1.Node{node("n1"), node("n2"), node("n3")}, pods: []*corev1.Pod{
		pod("plain", "n1"), pod("w1", "n1", "web"), pod("w2", "n2", "web", "db"), pod("w3", "", "web"),
		withPhase(corev1.PodFailed, pod("gone", "n1", "web")), elsewhere, pod("other", "n1", "batch"),
	}}
	snapshot, err := NewPlaces(nil, nil, r).Live(t.Context(), "shop")
	if err != nil {
		t.Fatal(err)
	}
	if got := len(snapshot.NodeNames()); got != 3 {
		t.Errorf("%d nodes, want all three of two pages", got)
	}
	if got := snapshot.Pods(); got != 3 {
		t.Errorf("%d Pods, want the three of the namespace that are scheduled and tagged", got)
	}
}

func TestPlacesLive_ConcurrentCallsShareLists(t *testing.T) {
	r := &pagingReader{size: 500, nodes: []*corev1.Node{node("n1")}, pods: []*corev1.Pod{pod("w1", "n1", "web")}}
	i := NewPlaces(nil, nil, r)
	var wait sync.WaitGroup
	for n := range 200 {
		wait.Go(func() {
			snapshot, err := i.Live(t.Context(), fmt.Sprintf("shop-%d", n%4))
			if err != nil || len(snapshot.NodeNames()) != 1 {
				t.Errorf("got %v", err)
			}
		})
	}
	wait.Wait()
	// In each of the four namespaces the first caller lists at once, and the others share the next
	// list.
	if nodes, pods := r.nodeLists.Load(), r.podLists.Load(); nodes > 8 || pods > 12 {
		t.Errorf("200 reviews made %d lists of nodes and %d of Pods", nodes, pods)
	}
}

// Constant retries of denied Pods put a bounded load on the API server, and every caller still gets
// a result.
func TestPlacesLive_ListsAtMostAQuarterOfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		const takes, lasts = 200 * time.Millisecond, 10 * time.Second
		r := &pagingReader{size: 500, takes: takes, nodes: []*corev1.Node{node("n1")}}
		i := NewPlaces(nil, nil, r)
		var wait sync.WaitGroup
		for range int(lasts / (10 * time.Millisecond)) {
			wait.Go(func() {
				ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second) // the deadline of a review
				defer cancel()
				if _, err := i.Live(ctx, "shop"); err != nil {
					t.Errorf("got %v", err)
				}
			})
			time.Sleep(10 * time.Millisecond)
		}
		wait.Wait()
		most := int32(lasts/(liveListBackoffFactor*takes)) + 3
		if nodes, pods := r.nodeLists.Load(), r.podLists.Load(); nodes > most || pods > most || nodes < most/2 {
			t.Errorf("%d lists of nodes and %d of Pods in %s, want at most %d", nodes, pods, lasts, most)
		}
	})
}

// A review whose deadline comes before the next list gets an error by that deadline.
func TestPlacesLive_RespectsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		r := &pagingReader{size: 500, takes: 2 * time.Second, nodes: []*corev1.Node{node("n1")}}
		i := NewPlaces(nil, nil, r)
		if _, err := i.Live(t.Context(), "shop"); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		began := time.Now()
		if _, err := i.Live(ctx, "shop"); !errors.Is(err, context.DeadlineExceeded) || time.Since(began) > 3*time.Second {
			t.Errorf("after %s: %v", time.Since(began), err)
		}
		synctest.Wait()
		time.Sleep(time.Minute)
	})
}

// With 5,000 nodes a list takes 0.6 s, and reviews cannot wait for the rate limit. A watch that has
// caught up with the API server then replaces the list.
func TestPlacesReadSince_UsesCaughtUpWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(state.TagsOnly)
		r := &pagingReader{size: 500, takes: 2 * time.Second, nodes: []*corev1.Node{node("n1")}}
		r.version.Store("70")
		i := NewPlaces(f.state, f.Watch, r)
		for kind, objects := range map[*watchStore][]any{f.nodes: anyOf(node("n1")), f.pods: anyOf(pod("w1", "n1", "web")), f.kinds[state.Namespace]: nil} {
			if err := kind.Replace(objects, "60"); err != nil {
				t.Fatal(err)
			}
		}
		read := func() (pods int, ok bool) {
			ok = i.ReadSince(t.Context(), "shop", func(s *placement.Snapshot) { pods = s.Pods() })
			return pods, ok
		}
		if _, ok := read(); ok {
			t.Error("ReadSince used the watch before any list was slow")
		}
		if _, err := i.Live(t.Context(), "shop"); err != nil {
			t.Fatal(err)
		}
		f.pods.UpdateResourceVersion("80")
		if _, ok := read(); ok {
			t.Error("ReadSince used a node watch that is behind")
		}
		time.AfterFunc(100*time.Millisecond, func() {
			if err := f.pods.Add(pod("w2", "n1", "web")); err != nil {
				t.Error(err)
			}
			f.nodes.UpdateResourceVersion("71")
		})
		began := time.Now()
		if pods, ok := read(); !ok || pods != 2 || time.Since(began) > time.Second {
			t.Errorf("%v after %s with %d Pods, want both Pods", ok, time.Since(began), pods)
		}
		r.version.Store("100") // a new list may be older than the current version
		if err := f.nodes.Replace(anyOf(node("n1")), "65"); err != nil {
			t.Fatal(err)
		}
		if _, ok := read(); ok {
			t.Error("ReadSince used a list that is older than the call")
		}
		time.Sleep(time.Minute)
	})
}

func TestPlacesLive_IsNeverOlderThanTheCall(t *testing.T) {
	r := &pagingReader{size: 500, nodes: []*corev1.Node{node("n1")}}
	i := NewPlaces(nil, nil, r)
	if _, err := i.Live(t.Context(), "shop"); err != nil {
		t.Fatal(err)
	}
	r.pods = append(r.pods, pod("w1", "n1", "web"))
	snapshot, err := i.Live(t.Context(), "shop")
	if err != nil || snapshot.Pods() != 1 {
		t.Errorf("%d Pods, %v: the Pod existed before the call", snapshot.Pods(), err)
	}
}

func TestPlacesLive_DoesNotCacheErrors(t *testing.T) {
	r := &pagingReader{size: 500, err: errors.New("etcd is unavailable")}
	i := NewPlaces(nil, nil, r)
	if _, err := i.Live(t.Context(), "shop"); err == nil || !strings.Contains(err.Error(), "list pods: etcd is unavailable") {
		t.Errorf("got %v", err)
	}
	r.err = nil
	if _, err := i.Live(t.Context(), "shop"); err != nil {
		t.Errorf("got %v after the API server is back", err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := i.Live(ctx, "shop"); !errors.Is(err, context.Canceled) {
		t.Errorf("got %v, want context.Canceled", err)
	}
}

// Updates wait for all readers, and later readers wait for the updates.
func TestPlacesReadFor_LimitsTenantToHalfTheTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := newFixture(state.TagsOnly)
		for _, kind := range Placed() {
			if err := f.kinds[kind].Replace(nil, "1"); err != nil {
				t.Fatal(err)
			}
		}
		const costly = 100 * time.Millisecond
		places := NewPlaces(f.state, f.Watch, nil)
		ctx, end := context.WithTimeout(t.Context(), 29*costly)
		defer end()
		var all sync.WaitGroup
		var reads atomic.Int32
		for i := range 100 {
			all.Go(func() {
				places.ReadFor(ctx.Done(), fmt.Sprint("tenant-loud-", i), func(*placement.Snapshot) { reads.Add(1); time.Sleep(costly) })
			})
		}
		synctest.Wait()
		began := time.Now()
		for range 100 {
			if !places.ReadFor(ctx.Done(), "tenant-quiet", func(*placement.Snapshot) {}) || time.Since(began) > 0 {
				t.Fatalf("another waited for %s", time.Since(began))
			}
		}
		if all.Wait(); reads.Load() != 15 {
			t.Errorf("%d reads of %s in %s", reads.Load(), costly, time.Since(began))
		}
		time.Sleep(costly) // let the last pause end
	})
}
