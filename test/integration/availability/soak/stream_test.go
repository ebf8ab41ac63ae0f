package soak_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	// sendInterval is the least pause between a response and the next request of the same kind.
	sendInterval = 1200 * time.Millisecond
	// requestTimeout is longer than the timeouts of all webhook calls for a Pod together.
	requestTimeout = 30 * time.Second
)

// stream repeats each request until the test ends. It has one of each kind in flight at most, so it slows down on a
// starved machine.
type stream struct {
	*cluster
	requests []request
	results  *results
	// pause is locked to stop the stream. Each request in flight holds it for reading.
	pause sync.RWMutex
}

func startStream(t *testing.T, c *cluster, requests []request, results *results) *stream {
	t.Helper()
	s := &stream{cluster: c, requests: requests, results: results}

	var tasks sync.WaitGroup
	t.Cleanup(tasks.Wait)
	for _, r := range requests {
		tasks.Go(func() {
			const jitter, isSliding = 0.5, true
			wait.JitterUntilWithContext(t.Context(), func(ctx context.Context) { s.send(ctx, r) }, sendInterval, jitter, isSliding)
		})
	}
	return s
}

func (s *stream) send(ctx context.Context, r request) {
	s.pause.RLock()
	defer s.pause.RUnlock()
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), requestTimeout)
	defer cancel()

	pod, err := r.send(ctx)
	s.results.addResponse(r.podCase, pod, err)
	if err != nil || r.isUpdate || !r.isValid() {
		return
	}

	// The replicas cache bound Pods, so only those can show a leak in that cache. If a fault makes these requests
	// fail, deletePods removes the Pod.
	binding := &corev1.Binding{Target: corev1.ObjectReference{Kind: "Node", Name: r.pools[0]}}
	_ = s.Client.SubResource("binding").Create(ctx, pod, binding)
	_ = s.Client.Delete(ctx, pod)
}

// waitForEach waits until each request has had one of the wanted outcomes once more.
func (s *stream) waitForEach(t *testing.T, wanted func(request) []outcome) {
	t.Helper()
	before := map[string]int{}
	for _, r := range s.requests {
		before[r.name] = s.results.count(r.podCase, wanted(r)...)
	}
	harness.Eventually(t, func() error {
		for _, r := range s.requests {
			if s.results.count(r.podCase, wanted(r)...) == before[r.name] {
				return fmt.Errorf("the request %s has had none of the outcomes %q; its last error: %v", r.name, wanted(r), s.results.lastError(r.name))
			}
		}
		return nil
	})
}

// waitUntilHealthy waits until each valid request is admitted, and the server answers each other one. The server
// confirms a denial with live reads, so it answers 503 instead while a starved API server is too slow for those.
func (s *stream) waitUntilHealthy(t *testing.T) {
	t.Helper()
	s.waitForEach(t, func(r request) []outcome {
		if r.isValid() {
			return []outcome{admitted}
		}
		return []outcome{denied, unavailable}
	})
}

// checkDenials fails if an invalid request was rejected only by faults, and never by a verdict.
func (s *stream) checkDenials(t *testing.T) {
	t.Helper()
	for _, r := range s.requests {
		if !r.isValid() && s.results.count(r.podCase, denied) == 0 {
			t.Errorf("the server never denied the request %s; its last error: %v", r.name, s.results.lastError(r.name))
		}
	}
}

// deletePods deletes the Pods that the stream has left. It checks them first, because a request whose response was
// lost may have stored its Pod.
func (s *stream) deletePods(t *testing.T) {
	t.Helper()
	cases := map[string]podCase{}
	for _, r := range s.requests {
		if !r.isUpdate {
			cases[r.name] = r.podCase
		}
	}

	var pods corev1.PodList
	harness.Eventually(t, func() error { return s.Client.List(t.Context(), &pods, client.HasLabels{caseLabel}) })
	for _, pod := range pods.Items {
		if pc, isFromStream := cases[pod.Labels[caseLabel]]; isFromStream {
			s.results.checkStored(pc, &pod)
			s.delete(t, &pod)
		}
	}
}
