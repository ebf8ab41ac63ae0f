package soak_test

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// fault is one way to break the cluster. cause returns after it has ended the fault.
type fault struct {
	name  string
	cause func(*soak)
}

var faults = []fault{
	{"a replica dies", (*soak).killReplica},
	{"a replica hangs", (*soak).pauseReplica},
	{"a replica fails the mutating calls", func(s *soak) { s.failCalls(mutating) }},
	{"a replica fails the validating calls", func(s *soak) { s.failCalls(validating) }},
	{"a replica loses the API server", (*soak).cutOffReplica},
	{"both replicas are down", (*soak).causeOutage},
	{"a chart value changes while both replicas are down", (*soak).changeValueDuringOutage},
	{"the API server restarts", (*soak).restartBesideReplicas},
	{"the API server restarts while both replicas are down", (*soak).restartDuringOutage},
}

func (s *soak) drawReplica() *replica { return s.replicas[s.random.IntN(len(s.replicas))] }

func (s *soak) otherReplica(r *replica) *replica { return s.replicas[1-slices.Index(s.replicas, r)] }

func (s *soak) killReplica() {
	victim := s.drawReplica()
	if victim == s.survivor {
		victim = s.otherReplica(victim)
	}

	objects.Must(s.t, s.ControlPlane.Kill(victim.name))
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)
	objects.Must(s.t, s.ControlPlane.Restart(s.t.Context(), victim.name))
}

func (s *soak) pauseReplica() {
	victim := s.drawReplica()

	objects.Must(s.t, s.ControlPlane.Pause(victim.name))
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)
	objects.Must(s.t, s.ControlPlane.Resume(victim.name))
}

func (s *soak) failCalls(calls callSet) {
	victim := s.drawReplica()

	s.service.drop(victim, calls)
	s.workloads.addGeneration(s.t)
	s.holdFault(calls)
	s.service.restore(victim)
}

// cutOffReplica shows that a replica which cannot reach the API server acts like a dead one, although the API server can
// still call it.
func (s *soak) cutOffReplica() {
	victim := s.drawReplica()
	healthy := s.otherReplica(victim)
	defer s.service.unpin()

	// Until the replica is unready, it answers from its caches, which lack the new workloads.
	reconnect := s.disconnect(victim)
	s.workloads.addGeneration(s.t)
	victim.waitUntilUnready(s.t)

	// The restriction is added only now, because the replica may miss a change until it is unready.
	s.service.pin(healthy)
	s.setChangingPool(s.t, dc1)
	s.waitForDC2Pods(s.t, denied)

	// Every call to the replica fails.
	s.service.pin(victim)
	s.waitForDC2Pods(s.t, waitsForServer, admitted, denied)
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)

	// A real Service sends the new connections to the ready replica, which is enough for all workloads.
	s.service.pin(healthy)
	s.workloads.waitUntilComplete(s.t)

	// The first verdict of the replica follows the restriction, and the replica sees later changes too.
	s.service.pin(victim)
	reconnect()
	s.waitForDC2Pods(s.t, denied, admitted)
	s.setChangingPool(s.t, dc2)
	s.waitForDC2Pods(s.t, admitted)
}

// disconnect refuses or holds the connections of a replica to the API server. The first round always refuses them, so
// that it fits in the core tests: a replica notices a held connection only when an HTTP/2 ping times out.
func (s *soak) disconnect(r *replica) (reconnect func()) {
	if s.round > 0 && s.random.IntN(2) == 0 {
		s.t.Logf("holding the connections of %s", r.name)
		r.relay.pause.Lock()
		return r.relay.pause.Unlock
	}
	s.t.Logf("refusing the connections of %s", r.name)
	r.relay.refuse()
	return func() { r.relay.listen(s.t) }
}

func (s *soak) causeOutage() {
	s.stopReplicas()
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)
	s.startReplicas()
}

// changeValueDuringOutage adds a namespace to excludedNamespaces, or removes it again. It applies the chart in Helm's
// order, and sends every request after each step. The stream does not use that namespace, so all its Pods must wait.
func (s *soak) changeValueDuringOutage() {
	if len(s.values) == 0 {
		s.values = []string{"excludedNamespaces={registry}"}
	} else {
		s.values = nil
	}
	render := func(templates string) []*unstructured.Unstructured {
		rendered, err := platform.Rendered(s.t.Context(), s.values, templates)
		objects.Must(s.t, err)
		return rendered
	}
	roles, webhooks, policies := render("rbac/*"), render("webhook/*"), render("policy/*")

	s.stopReplicas()
	objects.Must(s.t, s.Apply(s.t.Context(), roles...))
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)

	objects.Must(s.t, s.Point(s.t.Context(), s.service.URL, webhooks...))
	s.waitUntilRequestsFail()
	objects.Must(s.t, s.Apply(s.t.Context(), policies...))
	s.waitUntilRequestsFail()
	s.startReplicas()
}

func (s *soak) restartBesideReplicas() {
	s.workloads.addGeneration(s.t)
	s.restartAPIServer(s.minDuration)
}

// restartDuringOutage shows whether the admission policy holds from the first request of an API server.
func (s *soak) restartDuringOutage() {
	s.stopReplicas()
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)

	s.restartAPIServer(0)
	s.waitUntilRequestsFail()
	s.startReplicas()
}

// stopReplicas kills both replicas, except that it only disconnects the survivor from the Service.
func (s *soak) stopReplicas() {
	for _, r := range s.replicas {
		if r == s.survivor {
			s.service.drop(r, everyCall)
		} else {
			objects.Must(s.t, s.ControlPlane.Kill(r.name))
		}
	}
}

func (s *soak) startReplicas() {
	for _, r := range s.replicas {
		if r == s.survivor {
			s.service.restore(r)
		} else {
			objects.Must(s.t, s.ControlPlane.Restart(s.t.Context(), r.name))
		}
	}
}

// restartAPIServer kills the API server, and starts it once each request has failed and minDowntime has passed.
//
// The controller manager restarts too, as it does in a cluster when it loses its lease. Otherwise its watches could miss
// a Pod that the test deletes, and a ReplicaSet would wait five minutes for that Pod, whatever the server does.
func (s *soak) restartAPIServer(minDowntime time.Duration) {
	objects.Must(s.t, s.ControlPlane.Kill(controlplane.APIServer))
	// A relay would accept each connection and close it, which client-go handles differently from a refused one.
	for _, r := range s.replicas {
		r.relay.refuse()
	}
	elapsed := time.After(minDowntime)
	s.stream.waitForEach(s.t, func(request) []outcome { return []outcome{failed} })
	<-elapsed

	objects.Must(s.t, s.ControlPlane.Kill(controlplane.ControllerManager))
	for _, r := range s.replicas {
		r.relay.listen(s.t)
	}
	objects.Must(s.t, s.ControlPlane.Restart(s.t.Context(), controlplane.APIServer))
	objects.Must(s.t, s.ControlPlane.Restart(s.t.Context(), controlplane.ControllerManager))
}

// holdFault returns once the drawn duration has passed, and one of these calls has failed for each request of the
// stream and for a controller. A run therefore cannot pass because its requests missed the faults.
func (s *soak) holdFault(calls callSet) {
	elapsed := time.After(s.minDuration)
	s.service.resetFailures()
	harness.Eventually(s.t, func() error {
		if err := s.checkRequestsFailed(calls); err != nil {
			return err
		}
		if !slices.ContainsFunc(workloadSpecs, func(w workloadSpec) bool { return s.service.hasFailed(w.name, calls) }) {
			return errors.New("the fault has not affected the Pod of a controller")
		}
		return nil
	})
	<-elapsed
}

// waitUntilRequestsFail waits until a call has failed once more for each request of the stream.
func (s *soak) waitUntilRequestsFail() {
	s.service.resetFailures()
	harness.Eventually(s.t, func() error { return s.checkRequestsFailed(everyCall) })
}

// checkRequestsFailed returns an error unless one of these calls has failed for each request that causes them.
func (s *soak) checkRequestsFailed(calls callSet) error {
	var missed []string
	for _, r := range s.stream.requests {
		isExposed := r.calls()&calls != 0
		if isExposed && !s.service.hasFailed(r.name, calls) {
			missed = append(missed, r.name)
		}
	}
	if len(missed) > 0 {
		return fmt.Errorf("the fault has not affected the requests %q", missed)
	}
	return nil
}
