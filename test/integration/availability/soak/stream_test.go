package soak_test

import (
	"context"
	"fmt"
	"sync"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	sendInterval = 100 * time.Millisecond
	// requestTimeout is longer than the timeouts of all webhook calls for a Pod together.
	requestTimeout = 30 * time.Second
	// maxInFlight keeps the stream from overloading a starved machine, and still covers a replica that hangs.
	maxInFlight = 50
)

// stream sends its requests in turn until the test ends. It does not wait for a response before the next request.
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
	tasks.Go(func() {
		slots := make(chan struct{}, maxInFlight)
		ticker := time.NewTicker(sendInterval)
		defer ticker.Stop()
		for n := 0; t.Context().Err() == nil; n++ {
			<-ticker.C
			slots <- struct{}{}
			s.pause.RLock()
			tasks.Go(func() {
				defer s.pause.RUnlock()
				s.send(context.WithoutCancel(t.Context()), requests[n%len(requests)])
				<-slots
			})
		}
	})
	return s
}

func (s *stream) send(ctx context.Context, r request) {
	ctx, cancel := context.WithTimeout(ctx, requestTimeout)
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

// waitForEach waits until each request has had the wanted outcome once more.
func (s *stream) waitForEach(t *testing.T, wanted func(request) outcome) {
	t.Helper()
	before := map[string]int{}
	for _, r := range s.requests {
		before[r.name] = s.results.count(r.name, wanted(r))
	}
	harness.Eventually(t, func() error {
		for _, r := range s.requests {
			if s.results.count(r.name, wanted(r)) == before[r.name] {
				return fmt.Errorf("the request %s was not %s; its last error: %v", r.name, wanted(r), s.results.lastError(r.name))
			}
		}
		return nil
	})
}

// waitUntilHealthy waits until each valid request is admitted, and the server denies each other one.
func (s *stream) waitUntilHealthy(t *testing.T) {
	t.Helper()
	s.waitForEach(t, func(r request) outcome {
		if r.isValid() {
			return admitted
		}
		return denied
	})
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
