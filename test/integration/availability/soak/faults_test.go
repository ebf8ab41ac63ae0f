package soak_test

import (
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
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
	{"both replicas are down", (*soak).causeOutage},
	{"the API server restarts", (*soak).restartBesideReplicas},
	{"the API server restarts while both replicas are down", (*soak).restartDuringOutage},
}

func (s *soak) drawReplica() *replica { return s.replicas[s.random.IntN(len(s.replicas))] }

func (s *soak) killReplica() {
	victim := s.drawReplica()
	if victim == s.survivor {
		victim = s.replicas[1-slices.Index(s.replicas, victim)]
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

func (s *soak) causeOutage() {
	s.stopReplicas()
	s.workloads.addGeneration(s.t)
	s.holdFault(everyCall)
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
	s.service.resetFailures()
	harness.Eventually(s.t, func() error { return s.checkRequestsFailed(everyCall) })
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
	elapsed := time.After(minDowntime)
	s.stream.waitForEach(s.t, func(request) []outcome { return []outcome{failed} })
	<-elapsed

	objects.Must(s.t, s.ControlPlane.Kill(controlplane.ControllerManager))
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
