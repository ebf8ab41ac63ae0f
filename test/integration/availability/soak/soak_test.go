// Package soak_test runs the default installation under a stream of Pods and real controllers, and breaks its two
// replicas and the API server in an order that the seed chooses.
//
// The test fails in these cases:
//
//   - A Pod is admitted that the server would deny, or that can be scheduled outside its class. The test sends no Pod
//     that an outage lets through, such as one with a system-critical priority.
//   - The server denies a valid Pod. A fault may cause only an error that asks for a retry.
//   - A valid workload lacks Pods two minutes after a fault, although the test does not make its controller retry.
//   - A replica that has lost the API server stays ready, keeps giving verdicts, or returns with its old policy.
//   - A fault does not affect every kind of request that it should.
//   - A replica exits, or leaks memory or goroutines.
package soak_test

import (
	"math/rand/v2"
	"os"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const (
	// roundsBeforeLeakCheck is the number of rounds in which a fault can kill either replica. After them, one replica
	// keeps running, because a leak shows only in an old process.
	roundsBeforeLeakCheck = 3
	// minLeakSamples is the least number of faults that this replica goes through, even if the run then takes longer.
	minLeakSamples = 18
)

// soak is the state of one run.
type soak struct {
	*cluster
	t         *testing.T
	random    *rand.Rand
	results   *results
	stream    *stream
	workloads *workloads
	// survivor is the replica that no fault kills. It is nil until the leak check starts.
	survivor *replica
	// minDuration is how long the current fault lasts at least.
	minDuration time.Duration
	// round is the number of the current round, from 0.
	round int
	// values are the chart values that were applied last.
	values []string
}

// TestSoak runs rounds of faults. Each round has every fault once. There is one round, and then more until the
// duration in AFFINITYCLASS_SOAK has passed.
func TestSoak(t *testing.T) {
	var duration time.Duration
	if text := os.Getenv("AFFINITYCLASS_SOAK"); text != "" {
		var err error
		if duration, err = time.ParseDuration(text); err != nil {
			t.Fatalf("read AFFINITYCLASS_SOAK: %v", err)
		}
	}
	s := startSoak(t)

	var samples []usage
	began := time.Now()
	isOver := func() bool {
		lacksSamples := s.survivor != nil && len(samples) < minLeakSamples
		return s.round > 0 && time.Since(began) >= duration && !lacksSamples
	}
	for ; !isOver(); s.round++ {
		if s.round == roundsBeforeLeakCheck {
			s.survivor = s.drawReplica()
		}
		for _, i := range s.random.Perm(len(faults)) {
			if isOver() {
				break
			}
			s.minDuration = s.drawDuration()
			s.run(faults[i])
			if s.survivor != nil {
				samples = append(samples, s.measureIdle(s.survivor))
			}
		}
		objects.Must(t, s.Issue(time.Time{}))
	}

	s.stream.checkDenials(t)
	if s.survivor == nil {
		t.Logf("no leak check, because the run ended within %d rounds; a longer AFFINITYCLASS_SOAK includes it", roundsBeforeLeakCheck)
		return
	}
	checkNoLeak(t, samples)
}

// startSoak starts the cluster and the load, and returns once every request gets the result of a healthy server.
func startSoak(t *testing.T) *soak {
	t.Helper()
	seed := draws.Seed(t)
	s := &soak{t: t, cluster: startCluster(t, seed), random: rand.New(rand.NewPCG(seed, 0)), results: newResults()}
	t.Cleanup(func() { s.results.report(t) })
	waitUntilOutageRejectsPods(t, s.cluster)

	s.workloads = &workloads{cluster: s.cluster, results: s.results}
	s.workloads.addGeneration(t)
	requests := createRequests(t, s.cluster, s.workloads.newestNamespace)
	s.stream = startStream(t, s.cluster, requests, s.results)
	startPolicyChanges(t, s.cluster)
	s.waitForRecovery()
	return s
}

// drawDuration returns the least duration of a fault. A long fault outlasts the leader's lease, and makes the
// controllers back off. The first round has none, so that it fits in the core tests.
func (s *soak) drawDuration() time.Duration {
	if s.round > 0 && s.random.IntN(4) == 0 {
		return time.Duration(20+s.random.IntN(11)) * time.Second
	}
	return time.Duration(s.random.IntN(4)) * time.Second
}

// run causes a fault, and waits until the cluster has recovered from it.
func (s *soak) run(f fault) {
	began := time.Now()
	s.results.beginFault(f.name)
	f.cause(s)

	ended := time.Now()
	s.waitForRecovery()
	s.results.endFault(time.Since(ended))
	s.t.Logf("%s: lasted %.1fs, recovered in %.1fs", f.name, ended.Sub(began).Seconds(), time.Since(ended).Seconds())
}

// waitForRecovery waits until the server and the valid workloads are healthy, and then checks the stored Pods.
func (s *soak) waitForRecovery() {
	for _, r := range s.replicas {
		r.waitUntilReady(s.t)
	}
	s.stream.waitUntilHealthy(s.t)
	s.workloads.waitUntilComplete(s.t)

	s.stream.deletePods(s.t)
	s.workloads.deleteOldGenerations(s.t)
}
