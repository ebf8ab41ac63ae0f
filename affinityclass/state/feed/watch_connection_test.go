package feed

import (
	"context"
	"sync/atomic"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/watch"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// emptyCluster streams empty lists of Namespaces and classes.
type emptyCluster struct {
	client.WithWatch
	down, classesDown atomic.Bool
	watches           chan *watch.FakeWatcher // the open ones
}

func (*emptyCluster) RESTMapper() meta.RESTMapper { return mapper() }

func (c *emptyCluster) Watch(_ context.Context, list client.ObjectList, _ ...client.ListOption) (watch.Interface, error) {
	end := metav1.ObjectMeta{ResourceVersion: "1", Annotations: map[string]string{metav1.InitialEventsAnnotationKey: "true"}}
	var bookmark runtime.Object = &corev1.Namespace{ObjectMeta: end}
	_, isClasses := list.(*v1alpha1.AffinityClassList)
	if isClasses {
		bookmark = &v1alpha1.AffinityClass{ObjectMeta: end}
	}
	if c.down.Load() || isClasses && c.classesDown.Load() {
		return nil, syscall.ECONNREFUSED
	}

	w := watch.NewFakeWithChanSize(1, false)
	w.Action(watch.Bookmark, bookmark)
	c.watches <- w
	return w, nil
}

func (c *emptyCluster) endWatches() {
	for len(c.watches) > 0 {
		(<-c.watches).Stop()
	}
}

func TestWatch_ReportsALostConnectionAndCatchesUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		cluster := &emptyCluster{watches: make(chan *watch.FakeWatcher, 10)}
		w := NewWatch(cluster, state.New(state.Options{Extent: state.TagsOnly}), logr.Discard())
		expect := func(when string, after time.Duration, want bool) time.Time {
			t.Helper()
			time.Sleep(after)
			synctest.Wait()
			since, got := w.DisconnectedSince()
			if got != want {
				t.Errorf("%s, it is disconnected: %t, want %t", when, got, want)
			}
			return since
		}

		cluster.down.Store(true)
		go w.kinds[state.Namespace].run(t.Context(), logr.Discard())
		go w.kinds[state.AffinityClass].run(t.Context(), logr.Discard())
		expect("before the first list", time.Minute, false)
		cluster.down.Store(false)
		expect("in an idle cluster", 4*time.Minute, false)

		// The backoff is random, so repeat the outage.
		for range 10 {
			cluster.down.Store(true)
			cluster.endWatches()
			began := time.Now()
			if since := expect("in an outage", 2*time.Minute, true); since.Sub(began) > time.Second {
				t.Errorf("it is disconnected since %s after the outage began", since.Sub(began))
			}

			cluster.down.Store(false)
			expect("a second after the outage", time.Second+connectionPollInterval, false)
			if !w.kinds[state.AffinityClass].hasVersion("1") {
				t.Error("the classes are still outdated")
			}
			time.Sleep(time.Minute)
		}

		cluster.classesDown.Store(true)
		cluster.endWatches()
		expect("while the classes catch up", maxCatchUpTime-time.Second, true)
		expect("while only the classes fail", 3*time.Second, false)

		// A reflector does not stop during its backoff.
		cluster.classesDown.Store(false)
		time.Sleep(time.Minute)
	})
}
