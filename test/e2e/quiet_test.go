package e2e_test

import (
	"testing"
	"time"

	admissionv1 "k8s.io/api/admission/v1"
)

// quietTraffic holds the review requests of a well-behaved namespace, by expected result.
type quietTraffic struct{ allowed, denied [][]byte }

// newQuietTraffic spreads the requests over several workloads, so that denials rarely wait for the
// per-object read rate limit.
func newQuietTraffic(t testing.TB, ns string) quietTraffic {
	t.Helper()
	var r quietTraffic
	for _, name := range []string{"a", "b", "c", "d", "e", "f", "g", "h"} {
		w := deploy(t, release{ns, name, "dc1"})
		set := w.replicaSet(0)
		create(t, set)
		pod := podOf(ns, name, replicaSetOwner(set))
		r.denied = append(r.denied, reviewOf(t, pod))
		pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
		r.allowed = append(r.allowed, reviewOf(t, pod))
	}
	return r
}

// measure sends the reviews sequentially, checks each response, and returns the latencies.
func (r quietTraffic) measure(t testing.TB) map[string][]time.Duration {
	t.Helper()
	const rounds = 25 // each round has 8 allowed and 8 denied reviews
	times := map[string][]time.Duration{}
	for range rounds {
		for i := range r.allowed {
			answer, took := timeReview(t, r.allowed[i])
			if !answer.Allowed || answer.AuditAnnotations["reason"] != "ContractKept" {
				t.Errorf("a valid Pod: %+v", answer)
			}
			times["allowed"] = append(times["allowed"], took)
			answer, took = timeReview(t, r.denied[i])
			if err := checkViolationDenial(answer, nil); err != nil {
				t.Error(err)
			}
			times["denied"] = append(times["denied"], took)
		}
	}
	return times
}

func timeReview(t testing.TB, body []byte) (*admissionv1.AdmissionResponse, time.Duration) {
	t.Helper()
	start := time.Now()
	answer := post(t, env.URL+"/validate-pod", body)
	return answer, time.Since(start)
}
