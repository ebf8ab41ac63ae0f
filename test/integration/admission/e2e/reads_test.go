package e2e_test

import (
	"errors"
	"fmt"
	"maps"
	"net/http"
	"strings"
	"sync"
	"testing"

	admissionv1 "k8s.io/api/admission/v1"
)

const podCount = 500

// The server's API calls are counted in the audit log. Each Pod causes two reviews: one mutating and
// one validating.
func TestReads_AdmittedPodsReadEachOwnerOnce(t *testing.T) {
	ns := governed(t, "crowd")
	w := deploy(t, release{ns, "crowd", "dc1"}).inZone("dc1").unscheduled()
	log := openAuditLog(t)
	deployment := w.deployment(podCount)
	create(t, deployment)
	awaitPods(t, ns, w.name, podCount)

	reads := readsInNamespace(log.reads(t), ns)
	t.Logf("%d Pods cost %d reads: %v", podCount, total(reads), reads)
	for kind, most := range map[string]int{"replicasets": 1, "deployments": 1 + refreshesSince(log.opened)} {
		if got := readsOf(reads, kind); got < 1 || got > most {
			t.Errorf("%d reads of %s, want between 1 and %d", got, kind, most)
		}
	}
	// The watch may deliver the release just after the first Pod arrives.
	if got := readsOf(reads, "helmreleases"); got > 2 {
		t.Errorf("%d reads of the release, want none, or two at most", got)
	}

	warm := openAuditLog(t)
	scale(t, w, podCount+100)
	awaitPods(t, ns, w.name, podCount+100)
	if calls := reviewReads(warm.reads(t), ns); total(calls) != readsOf(calls, "deployments") || total(calls) > 1+refreshesSince(warm.opened) {
		t.Errorf("100 more Pods, with a warm cache, caused calls to the API server: %v", calls)
	}
	allowed := 0
	for _, notes := range warm.podCreations(t, ns) {
		if notes["verdict"] == "Allowed" {
			allowed++
		}
	}
	t.Logf("%d more Pods were evaluated with %d calls to the API server", allowed, total(reviewReads(warm.reads(t), ns)))
	if allowed < 100 {
		t.Errorf("%d of 100 more Pods are known to have been allowed", allowed)
	}
	remove(t, deployment)
	awaitPods(t, ns, w.name, 0) // otherwise their deletion would slow down later tests
}

// reviewReads returns the reads in a namespace, except those that the leader makes to maintain the
// NamespaceAffinity.
func reviewReads(reads map[string]int, ns string) map[string]int {
	found := readsInNamespace(reads, ns)
	maps.DeleteFunc(found, func(path string, _ int) bool { return strings.Contains(path, "/namespaceaffinities") })
	return found
}

func readsOf(reads map[string]int, kind string) int {
	sum := 0
	for path, count := range reads {
		if strings.Contains(path+"/", "/"+kind+"/") { // a get or a list
			sum += count
		}
	}
	return sum
}

func scale(t *testing.T, w workload, replicas int32) {
	t.Helper()
	_, errOut, err := kubectl(t, "", "scale", "deployment", w.name, "-n", w.release.namespace, fmt.Sprintf("--replicas=%d", replicas))
	if err != nil {
		t.Fatalf("scale %s: %v\n%s", w.name, err, errOut)
	}
}

// A denial requires live reads. Concurrent denials share them.
func TestReads_ConcurrentDenialsShareLiveReads(t *testing.T) {
	ns := governed(t, "denied")
	w := deploy(t, release{ns, "web", "dc1"})
	create(t, w.deployment(0))
	pod := podOf(ns, "web", replicaSetOwner(replicaSetOf(t, w)))
	body := reviewOf(t, pod)
	if err := checkViolationDenial(sendReview(env.URL+"/validate-pod", body)); err != nil { // warm the cache
		t.Fatal(err)
	}
	log := openAuditLog(t)
	live := sumMetric(t, "affinity_lineage_live_reads_total")

	var all sync.WaitGroup
	answers := make(chan error, podCount)
	for range podCount {
		all.Go(func() { answers <- checkViolationDenial(sendReview(env.URL+"/validate-pod", body)) })
	}
	all.Wait()
	close(answers)
	slow := 0
	for err := range answers {
		switch {
		case errors.Is(err, errUnknown):
			slow++
		case err != nil:
			t.Fatal(err)
		}
	}
	t.Logf("%d of %d reviews reached their deadline", slow, podCount)
	if slow > podCount/2 { // too few reviews finished for the counts to be meaningful
		t.Errorf("%d of %d reviews reached their deadline", slow, podCount)
	}
	reads := log.reads(t)
	for _, kind := range []string{"replicasets", "deployments", "helmreleases", "affinityclasses"} {
		got := readsOf(reads, kind)
		t.Logf("%d denials at once cost %d reads of %s", podCount, got, kind)
		if got < 1 || got > 40 {
			t.Errorf("%d reads of %s, want at least one and at most 40", got, kind)
		}
	}
	counted := sumMetric(t, "affinity_lineage_live_reads_total") - live
	// The metric may include reads for other namespaces.
	if told := total(reviewReads(reads, ns)); int(counted) < told || int(counted) > total(reads) {
		t.Errorf("the metric counts %v live reads, the audit log %d there and %d in all", counted, told, total(reads))
	}
}

var errUnknown = errors.New("the review could not determine a verdict")

// checkViolationDenial returns an error unless the response is a ContractBroken denial.
func checkViolationDenial(answer *admissionv1.AdmissionResponse, err error) error {
	switch {
	case err != nil:
		return err
	case answer.Allowed:
		return fmt.Errorf("a Pod that breaks its contract was admitted: %v", answer.AuditAnnotations)
	case answer.Result.Code == http.StatusServiceUnavailable:
		return fmt.Errorf("%w: %s", errUnknown, answer.Result.Message)
	case answer.Result.Code != http.StatusForbidden || answer.AuditAnnotations["reason"] != "ContractBroken":
		return fmt.Errorf("denied for another reason: %+v", answer.Result)
	}
	return nil
}
