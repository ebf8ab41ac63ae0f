package feed_test

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

var nodesResource = feed.Resource{GroupVersionKind: state.Node.WithVersion("v1"), Resource: "nodes"}

const node = `{"apiVersion": "v1", "kind": "Node", "metadata": {"name": "a"}}`

func TestChanges_ReportsEventsAndFailures(t *testing.T) {
	cluster := apiserver.New(t, node)
	ctx, stop := context.WithCancel(t.Context())
	defer stop()
	notified, ended := make(chan error), make(chan struct{})
	go func() {
		defer close(ended)
		feed.Changes(ctx, cluster.Config(), nodesResource, func(err error) {
			select {
			case notified <- err:
			case <-ctx.Done():
			}
		})
	}()
	if err := <-notified; err != nil {
		t.Errorf("the initial call: %v", err)
	}
	harness.Holds(t, "the nodes are listed and watched", func() bool { return cluster.RequestCount("/api/v1/nodes") == 2 })
	cluster.Add(t, []byte(node))
	if err := <-notified; err != nil {
		t.Errorf("a change: %v", err)
	}
	cluster.Refuse(func(string) *apierrors.StatusError { return apierrors.NewServiceUnavailable("away") })
	cluster.CloseClientConnections()
	for err := range notified { // skip changes until the failure is reported
		if err != nil {
			break
		}
	}
	stop()
	<-ended
}

func TestObjectCache_ReportsForbiddenAndRetries(t *testing.T) {
	cluster, mirror := apiserver.New(t, node), &feed.ObjectCache{}
	var refusals atomic.Int32
	mirror.Listen(t.Context(), func(_ schema.GroupKind, err error) {
		if apierrors.IsForbidden(err) {
			refusals.Add(1)
		}
	})
	cluster.Refuse(func(string) *apierrors.StatusError {
		return apierrors.NewForbidden(corev1.Resource("nodes"), "", errors.New("coming up"))
	})
	mirror.Follow(t.Context(), cluster.Config(), nodesResource)
	if _, followed := mirror.List(state.Node, ""); followed || refusals.Load() == 0 {
		t.Errorf("followed: %v, after %d refusals", followed, refusals.Load())
	}
	cluster.Refuse(func(string) *apierrors.StatusError { return nil })
	harness.Holds(t, "the node is cached", func() bool { all, _ := mirror.List(state.Node, ""); return len(all) == 1 })
}

func TestObjectCache_ListenReturnsTimeOfLastChange(t *testing.T) {
	cluster, mirror := apiserver.New(t, node), &feed.ObjectCache{}
	mirror.Follow(t.Context(), cluster.Config(), nodesResource)
	before := time.Now()
	cluster.Add(t, []byte(strings.Replace(node, `"a"`, `"b"`, 1)))
	harness.Holds(t, "the node is cached", func() bool { all, _ := mirror.List(state.Node, ""); return len(all) == 2 })
	after := time.Now()
	if last := mirror.Listen(t.Context(), func(schema.GroupKind, error) {}); last.Before(before) || last.After(after) {
		t.Errorf("at %s, want from %s to %s", last, before, after)
	}
}

func TestObjectCache_ResumesAClosedWatchWithoutListing(t *testing.T) {
	cluster, cache := apiserver.New(t, node), &feed.ObjectCache{}
	var lists atomic.Int32
	cluster.Before(func(r *http.Request) {
		if !r.URL.Query().Has("watch") {
			lists.Add(1)
		}
	})
	cache.Follow(t.Context(), cluster.Config(), nodesResource)
	hasNodes := func(want int) func() bool {
		return func() bool { all, _ := cache.List(state.Node, ""); return len(all) == want }
	}
	cluster.Add(t, []byte(strings.Replace(node, `"a"`, `"b"`, 1)))
	harness.Holds(t, "the added node is cached", hasNodes(2))
	cluster.CloseClientConnections()
	cluster.Remove("/api/v1/nodes/a")
	harness.Holds(t, "the deleted node is gone", hasNodes(1))
	if got := lists.Load(); got != 1 {
		t.Errorf("got %d lists, want 1", got)
	}
}

// The list succeeds, so only the watch request can reveal the failure.
func TestChanges_ReportsAWatchThatCannotStart(t *testing.T) {
	forbidden := func(w http.ResponseWriter) { w.WriteHeader(http.StatusForbidden) }
	hangUp := func(http.ResponseWriter) { panic(http.ErrAbortHandler) }
	for name, fail := range map[string]func(http.ResponseWriter){"forbidden": forbidden, "connection closed": hangUp} {
		t.Run(name, func(t *testing.T) {
			cluster := apiserver.New(t, node)
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.URL.Query().Has("watch") {
					w.Header().Set("Content-Type", "text/plain")
					fail(w)
					return
				}
				cluster.ServeHTTP(w, r)
			}))
			defer server.Close()
			ctx, stop := context.WithTimeout(t.Context(), time.Minute)
			defer stop()
			var got error
			feed.Changes(ctx, &rest.Config{Host: server.URL}, nodesResource, func(err error) {
				if got = err; err != nil {
					stop()
				}
			})
			if got == nil || apierrors.IsForbidden(got) != (name == "forbidden") {
				t.Errorf("got error %v", got)
			}
		})
	}
}
