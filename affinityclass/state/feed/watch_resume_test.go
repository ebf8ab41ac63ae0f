package feed

import (
	"context"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// namespaceServer streams empty lists of Namespaces. Like an API server, it accepts a watch from any
// resourceVersion.
type namespaceServer struct {
	client.WithWatch
	down atomic.Bool

	mu       sync.Mutex
	watch    *watch.FakeWatcher
	deadline time.Time
}

func (*namespaceServer) RESTMapper() meta.RESTMapper { return mapper() }

func (s *namespaceServer) Watch(_ context.Context, _ client.ObjectList, options ...client.ListOption) (watch.Interface, error) {
	if s.down.Load() {
		return nil, syscall.ECONNREFUSED
	}
	asked := (&client.ListOptions{}).ApplyOptions(options).Raw
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watch = watch.NewFakeWithChanSize(1, false)
	s.deadline = time.Now().Add(time.Duration(*asked.TimeoutSeconds) * time.Second)
	if asked.SendInitialEvents != nil && asked.ResourceVersion == "" {
		end := metav1.ObjectMeta{ResourceVersion: "1", Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}}
		s.watch.Action(watch.Bookmark, &corev1.Namespace{ObjectMeta: end})
	}
	return s.watch, nil
}

func (s *namespaceServer) currentWatch() (*watch.FakeWatcher, time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.watch, s.deadline
}

func TestWatch_ResumesOnlyAfterItsTimeout(t *testing.T) {
	for _, tt := range []struct {
		name    string
		early   time.Duration // how long before its timeout the watch ends
		silence time.Duration // how long before its end the last bookmark arrives
		outage  time.Duration // how long the API server is down afterwards
		resumes bool
	}{
		{name: "the watch times out", silence: 2 * time.Second, resumes: true},
		{name: "the connection is lost", early: time.Minute, silence: time.Second},
		{name: "the connection hangs until the timeout", silence: 45 * time.Second},
		{name: "the API server stops at the timeout", silence: 2 * time.Second, outage: time.Second},
		{name: "a long outage", early: time.Minute, silence: time.Second, outage: time.Hour},
	} {
		t.Run(tt.name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var relisted atomic.Bool
				server := &namespaceServer{}
				w := newPlacementWatch(server)
				w.Relisted = func() { relisted.Store(true) }
				store := w.kinds[state.Namespace]
				go store.run(t.Context(), logr.Discard())
				synctest.Wait()

				first, deadline := server.currentWatch()
				time.Sleep(time.Until(deadline) - tt.early - tt.silence)
				first.Action(watch.Bookmark, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{ResourceVersion: "4000"}})
				lastEvent := time.Now()
				time.Sleep(tt.silence)
				server.down.Store(tt.outage > 0)
				first.Stop()
				time.Sleep(tt.outage)
				synctest.Wait()
				if relisted.Load() {
					t.Error("Relisted was called before a second list")
				}
				if got := store.hasVersion("2"); got != tt.resumes {
					t.Errorf("the cache counts as current: %t, want %t", got, tt.resumes)
				}

				server.down.Store(false)
				time.Sleep(15 * time.Second)
				if next, _ := server.currentWatch(); next == first {
					t.Fatal("no new watch was opened")
				}
				if relisted.Load() == tt.resumes {
					t.Errorf("listed again: %t, want %t", relisted.Load(), !tt.resumes)
				}
				if tt.resumes && store.lastContact.Load() != lastEvent.UnixNano() {
					t.Error("opening a watch has reset its age")
				}
			})
		})
	}
}
