package feed

import (
	"context"
	"errors"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	"github.com/go-logr/logr/funcr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// streamingClient is a fake client with streamed lists: each watch starts with the existing
// objects, and continues with the events that the test sends.
type streamingClient struct {
	client.WithWatch
	mu     sync.Mutex
	nodes  []*corev1.Node
	pods   []*corev1.Pod
	asked  []string // the field selectors of the Pod watches
	during *watch.FakeWatcher
}

func (s *streamingClient) Watch(_ context.Context, kind client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	asked := (&client.ListOptions{}).ApplyOptions(options)
	s.mu.Lock()
	defer s.mu.Unlock()
	w := watch.NewFakeWithChanSize(100, false)
	end := metav1.ObjectMeta{ResourceVersion: "1", Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}}
	switch kind.(type) {
	case *corev1.PodList:
	default:
		w.Action(watch.Bookmark, &corev1.Namespace{ObjectMeta: end})
		return w, nil
	case *corev1.NodeList:
		for _, n := range s.nodes {
			w.Add(n.DeepCopy())
		}
		w.Action(watch.Bookmark, &corev1.Node{ObjectMeta: end})
		return w, nil
	}
	for _, p := range s.pods {
		w.Add(p.DeepCopy())
	}
	w.Action(watch.Bookmark, &corev1.Pod{ObjectMeta: end})
	s.asked = append(s.asked, asked.FieldSelector.String())
	s.during = w
	return w, nil
}

func (s *streamingClient) RESTMapper() meta.RESTMapper { return mapper() }

// mapper returns a RESTMapper for all registered kinds.
func mapper() meta.RESTMapper {
	m := meta.NewDefaultRESTMapper(nil)
	for _, kind := range state.Kinds(state.Options{}) {
		m.Add(kind.GroupVersionKind, meta.RESTScopeNamespace)
	}
	return m
}

// newPlacementWatch returns a Watch of nodes, tagged Pods and namespaces.
func newPlacementWatch(watcher client.WithWatch) *Watch {
	w := NewWatch(watcher, state.New(state.Options{Extent: state.TagsOnly}), logr.Discard())
	maps.DeleteFunc(w.kinds, func(kind schema.GroupKind, _ *watchStore) bool { return !slices.Contains(Placed(), kind) })
	return w
}

func (s *streamingClient) podWatch() *watch.FakeWatcher {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.during
}

func TestWatch_SyncsThenAppliesEvents(t *testing.T) {
	s := &streamingClient{nodes: []*corev1.Node{node("n1")}, pods: []*corev1.Pod{pod("plain", "n1"), pod("w1", "n1", "web")}}
	i := newPlacementWatch(s)
	places := NewPlaces(i.state, i, nil)
	if places.Read(func(*placement.Snapshot) { t.Error("Read called f before the watches synced") }) || i.HasSynced(Placed()...) {
		t.Error("the watch is synced before it started")
	}
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- i.Start(ctx) }()
	pods := func() (count int) {
		places.Read(func(s *placement.Snapshot) { count = s.Pods() })
		return count
	}
	harness.Holds(t, "the first lists are read", func() bool { return i.HasSynced(Placed()...) })
	if pods() != 1 {
		t.Errorf("%d Pods, want only the tagged Pod", pods())
	}
	s.podWatch().Add(pod("w2", "n1", "web"))
	harness.Holds(t, "the new Pod is cached", func() bool { return pods() == 2 })
	s.podWatch().Delete(pod("w1", "n1", "web"))
	harness.Holds(t, "the deleted Pod is gone", func() bool { return pods() == 1 })

	cancel()
	if err := <-ended; err != nil {
		t.Errorf("Start ended with %v", err)
	}
	if want := "spec.nodeName!=,status.phase!=Failed,status.phase!=Succeeded"; s.asked[0] != want {
		t.Errorf("Pods are asked for by %q, want %q: pending and finished Pods must be excluded", s.asked[0], want)
	}
}

// setLastContact backdates the last contact of every kind.
func setLastContact(w *Watch, long time.Duration) {
	for _, f := range w.kinds {
		f.lastContact.Store(time.Now().Add(-long).UnixNano())
	}
}

func TestWatch_AgeIsThatOfStalestKind(t *testing.T) {
	f := newFixture(state.TagsOnly)
	if f.Age() != 0 {
		t.Errorf("before anything is read it is %v old", f.Age())
	}
	setLastContact(f.Watch, time.Hour)
	if age := f.Age(); age < time.Hour || age > time.Hour+time.Minute {
		t.Errorf("after an hour's silence it is %v old", age)
	}
	f.nodes.UpdateResourceVersion("7") // a bookmark
	if age := f.Age(); age < time.Hour {
		t.Errorf("only nodes had an event, but the age is %v", age)
	}
	f.pods.UpdateResourceVersion("8")
	f.kinds[state.Namespace].UpdateResourceVersion("9")
	if age := f.Age(); age > time.Minute {
		t.Errorf("all kinds had an event, but the age is %v", age)
	}
}

func TestWatch_BookmarkResetsAge(t *testing.T) {
	s := &streamingClient{nodes: []*corev1.Node{node("n1")}, pods: []*corev1.Pod{pod("w1", "n1", "web")}}
	i := newPlacementWatch(s)
	ctx, cancel := context.WithCancel(t.Context())
	ended := make(chan error)
	go func() { ended <- i.Start(ctx) }()
	harness.Holds(t, "the first lists are read", func() bool { return i.HasSynced(Placed()...) && s.podWatch() != nil })
	pods := i.kinds[state.Pod]
	pods.lastContact.Store(time.Now().Add(-time.Hour).UnixNano())
	if i.Age() < time.Hour {
		t.Fatalf("it is %v old", i.Age())
	}
	s.podWatch().Action(watch.Bookmark, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "9"}})
	harness.Holds(t, "a bookmark resets the age", func() bool { return i.Age() < time.Minute })
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// forbiddenClient fails every list and watch.
type forbiddenClient struct{ client.WithWatch }

func (forbiddenClient) RESTMapper() meta.RESTMapper { return mapper() }

func (forbiddenClient) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return errors.New("forbidden")
}

func (forbiddenClient) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	return nil, errors.New("forbidden")
}

func TestWatch_ForbiddenRequestsDoNotResetAge(t *testing.T) {
	i := newPlacementWatch(forbiddenClient{})
	setLastContact(i, time.Hour)
	ctx, cancel := context.WithTimeout(t.Context(), 300*time.Millisecond)
	defer cancel()
	if err := i.Start(ctx); err != nil {
		t.Error(err)
	}
	if i.Age() < time.Hour {
		t.Errorf("nothing could be read, and it is %v old", i.Age())
	}
}

// failingWatchClient fails every watch right after it starts, and fails every list, as happens when
// an object cannot be decoded.
type failingWatchClient struct {
	forbiddenClient
	listed chan struct{}
}

func (e failingWatchClient) List(ctx context.Context, _ client.ObjectList, _ ...client.ListOption) error {
	select {
	case e.listed <- struct{}{}:
	case <-ctx.Done():
	}
	return errors.New("unreadable")
}

func (failingWatchClient) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	w := watch.NewFakeWithChanSize(1, false)
	w.Error(&metav1.Status{Status: metav1.StatusFailure, Code: 500, Message: "unreadable"})
	return w, nil
}

func TestWatch_IncompleteListDoesNotResetAge(t *testing.T) {
	e := failingWatchClient{listed: make(chan struct{})}
	i := newPlacementWatch(e)
	setLastContact(i, time.Hour)
	go i.kinds[state.Namespace].run(t.Context(), logr.Discard())
	<-e.listed // the fallback after the streamed list failed
	if heard := time.Since(time.Unix(0, i.kinds[state.Namespace].lastContact.Load())); heard < time.Hour {
		t.Errorf("nothing could be read, but the last contact was %v ago", heard)
	}
}

// noKindsClient is a fake client of a cluster that serves no kinds.
type noKindsClient struct{ client.WithWatch }

func (noKindsClient) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

func TestWatch_KindIsAbsentOnlyOnceAPIServerIsReady(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var up atomic.Bool
		w := NewWatch(noKindsClient{}, state.New(state.Options{}), logr.Discard())
		w.Ready = func(context.Context) error {
			if up.Load() {
				return nil
			}
			return errors.New("it is coming up")
		}
		go w.kinds[state.Tenant].run(t.Context(), logr.Discard())
		for i, step := range []struct{ up, absent bool }{{false, false}, {true, true}, {false, true}} {
			up.Store(step.up)
			time.Sleep(retryInterval + retryInterval/4)
			if got := w.HasSynced(state.Tenant); got != step.absent {
				t.Errorf("step %d: the API server is up: %t, and there are no Tenants: %t", i, step.up, got)
			}
		}
	})
}

// unreachableClient is a noKindsClient whose discovery fails while down is set.
type unreachableClient struct {
	noKindsClient
	down *atomic.Bool
}

func (c unreachableClient) RESTMapper() meta.RESTMapper {
	if c.down.Load() {
		return unreachableMapper{}
	}
	return c.noKindsClient.RESTMapper()
}

type unreachableMapper struct{ meta.RESTMapper }

func (unreachableMapper) RESTMapping(schema.GroupKind, ...string) (*meta.RESTMapping, error) {
	return nil, errors.New("connection refused")
}

func TestWatch_AbsentKindStaysSyncedWhileAPIServerIsDown(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var down atomic.Bool
		w := NewWatch(unreachableClient{down: &down}, state.New(state.Options{}), logr.Discard())
		go w.kinds[state.HelmRelease].run(t.Context(), logr.Discard())
		synctest.Wait()
		down.Store(true)
		time.Sleep(2 * maxAbsentInterval)
		if !w.HasSynced(state.HelmRelease) {
			t.Error("a failed discovery made an absent kind unsynced")
		}
	})
}

// countingClient is a noKindsClient that counts the lookups of kinds.
type countingClient struct {
	noKindsClient
	lookups *atomic.Int32
}

func (c countingClient) RESTMapper() meta.RESTMapper {
	c.lookups.Add(1)
	return c.noKindsClient.RESTMapper()
}

func TestWatch_AbsentKindIsLoggedOnceAndRarelyChecked(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var lookups, lines atomic.Int32
		log := funcr.New(func(string, string) { lines.Add(1) }, funcr.Options{})
		w := NewWatch(countingClient{lookups: &lookups}, state.New(state.Options{}), log)
		go w.kinds[state.HelmRelease].run(t.Context(), log)
		time.Sleep(time.Hour)
		if lines.Load() != 1 || lookups.Load() < 60 || lookups.Load() > 70 {
			t.Errorf("%d log lines and %d lookups in an hour", lines.Load(), lookups.Load())
		}
	})
}
