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
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/harness"
)

// streamingClient is an API server that streams its lists: each watch begins with what there
// is, and goes on with what is sent.
type streamingClient struct {
	client.WithWatch
	mu     sync.Mutex
	nodes  []*corev1.Node
	pods   []*corev1.Pod
	asked  []string // field selectors of watches of Pods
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

// mapper serves every kind of the table.
func mapper() meta.RESTMapper {
	m := meta.NewDefaultRESTMapper(nil)
	for _, kind := range state.Kinds(state.Options{}) {
		m.Add(kind.GroupVersionKind, meta.RESTScopeNamespace)
	}
	return m
}

// newPlacementWatch follows nodes, Pods that bear tags, and namespaces.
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

func TestTheInventoryIsReadyAfterItsFirstListsAndThenFollows(t *testing.T) {
	s := &streamingClient{nodes: []*corev1.Node{node("n1")}, pods: []*corev1.Pod{pod("plain", "n1"), pod("w1", "n1", "web")}}
	i := newPlacementWatch(s)
	places := NewPlaces(i.state, i, nil)
	if places.Read(func(*placement.Snapshot) { t.Error("a snapshot is shown that was never filled") }) || i.HasSynced(Placed()...) {
		t.Error("the inventory is ready before it has begun")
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
		t.Errorf("%d Pods, want the one that bears a tag", pods())
	}
	s.podWatch().Add(pod("w2", "n1", "web"))
	harness.Holds(t, "a new Pod is told of", func() bool { return pods() == 2 })
	s.podWatch().Delete(pod("w1", "n1", "web"))
	harness.Holds(t, "a Pod goes", func() bool { return pods() == 1 })

	cancel()
	if err := <-ended; err != nil {
		t.Errorf("Start ended with %v", err)
	}
	if want := "spec.nodeName!=,status.phase!=Failed,status.phase!=Succeeded"; s.asked[0] != want {
		t.Errorf("Pods are asked for by %q, want %q: those that wait or are done are not sent", s.asked[0], want)
	}
}

// setLastContact makes a fixture that heard of every kind so long ago.
func setLastContact(w *Watch, long time.Duration) {
	for _, f := range w.kinds {
		f.lastContact.Store(time.Now().Add(-long).UnixNano())
	}
}

func TestTheAgeIsOfTheKindSilentTheLongest(t *testing.T) {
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
		t.Errorf("nodes were heard of and Pods not, and it is %v old", age)
	}
	f.pods.UpdateResourceVersion("8")
	f.kinds[state.Namespace].UpdateResourceVersion("9")
	if age := f.Age(); age > time.Minute {
		t.Errorf("all were heard of, and it is %v old", age)
	}
}

func TestAWatchKeepsTheInventoryYoung(t *testing.T) {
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
	harness.Holds(t, "a bookmark makes it young", func() bool { return i.Age() < time.Minute })
	cancel()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

// forbiddenClient refuses every list and watch.
type forbiddenClient struct{ client.WithWatch }

func (forbiddenClient) RESTMapper() meta.RESTMapper { return mapper() }

func (forbiddenClient) List(context.Context, client.ObjectList, ...client.ListOption) error {
	return errors.New("forbidden")
}

func (forbiddenClient) Watch(context.Context, client.ObjectList, ...client.ListOption) (watch.Interface, error) {
	return nil, errors.New("forbidden")
}

func TestWhatIsRefusedKeepsNothingYoung(t *testing.T) {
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

// failingWatchClient begins every watch and ends it at once, and lists nothing: so it is where an object
// cannot be read.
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

func TestAListThatBeginsAndNeverEndsKeepsNothingYoung(t *testing.T) {
	e := failingWatchClient{listed: make(chan struct{})}
	i := newPlacementWatch(e)
	setLastContact(i, time.Hour)
	go i.kinds[state.Namespace].run(t.Context(), logr.Discard())
	<-e.listed // after it was tried as a stream
	if heard := time.Since(time.Unix(0, i.kinds[state.Namespace].lastContact.Load())); heard < time.Hour {
		t.Errorf("nothing could be read, and it was heard of %v ago", heard)
	}
}

// noKindsClient is an API server that serves no kind.
type noKindsClient struct{ client.WithWatch }

func (noKindsClient) RESTMapper() meta.RESTMapper { return meta.NewDefaultRESTMapper(nil) }

func TestAKindIsAbsentOnceAnAPIServerThatIsUpSaysSo(t *testing.T) {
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
