package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// controllerCase is a workload kind whose Pods a built-in controller creates.
type controllerCase struct {
	kind         string // kind of the top-level owner
	podOwnerKind string // kind that creates the Pods and gets the FailedCreate Event
	pods         int
	start        func(*testing.T, workload)
}

func controllerCases() []controllerCase {
	return []controllerCase{
		{"Deployment", "ReplicaSet", 2, func(t *testing.T, w workload) { create(t, w.deployment(2)) }},
		{"StatefulSet", "StatefulSet", 2, func(t *testing.T, w workload) { create(t, w.statefulSet()) }},
		{"DaemonSet", "DaemonSet", 3, func(t *testing.T, w workload) { create(t, w.daemonSet()) }},
		{"Job", "Job", 1, func(t *testing.T, w workload) { create(t, w.job()) }},
		{"CronJob", "Job", 1, startFromCronJob},
	}
}

// startFromCronJob creates a CronJob and triggers it manually.
func startFromCronJob(t *testing.T, w workload) {
	t.Helper()
	create(t, w.cronJob("0 0 29 2 *"))
	_, errOut, err := kubectl(t, "", "create", "job", w.name+"-by-hand", "--from=cronjob/"+w.name, "-n", w.release.namespace)
	if err != nil {
		t.Fatalf("create a Job from CronJob %s: %v\n%s", w.name, err, errOut)
	}
}

func TestControllers_PodsAreLabelledAdmittedAndRun(t *testing.T) {
	shop := governed(t, "shop")
	log := openAuditLog(t)
	for _, c := range controllerCases() {
		t.Run(c.kind, func(t *testing.T) {
			w := deploy(t, release{shop, strings.ToLower(c.kind), "dc1"}).inZone("dc1")
			c.start(t, w)
			awaitPods(t, shop, w.name, c.pods)
			expectRunningInZone(t, w, "dc1")
			expectAuditedAsAllowed(t, log, w.release)
		})
	}
	expectOneReadPerOwner(t, log, shop)
}

// expectRunningInZone waits until the workload's Pods are running or have succeeded, then checks
// their nodes and derived labels.
func expectRunningInZone(t *testing.T, w workload, dc string) {
	t.Helper()
	var pods []corev1.Pod
	harness.Eventually(t, func() error {
		pods = podsOf(t, w.release.namespace, w.name)
		if len(pods) == 0 {
			return fmt.Errorf("no Pod of %s", w.name)
		}
		for _, pod := range pods {
			if pod.Status.Phase != corev1.PodRunning && pod.Status.Phase != corev1.PodSucceeded {
				return fmt.Errorf("Pod %s is %s", pod.Name, pod.Status.Phase)
			}
		}
		return nil
	})
	for _, pod := range pods {
		if diff := cmp.Diff(w.release.derivedLabels(), derivedLabelsOf(&pod)); diff != "" {
			t.Errorf("labels of Pod %s, (-want +got):\n%s", pod.Name, diff)
		}
		if !strings.HasPrefix(pod.Spec.NodeName, dc+"-") {
			t.Errorf("Pod %s runs on node %q, want one of %s", pod.Name, pod.Spec.NodeName, dc)
		}
	}
}

// derivedLabelsOf returns the Pod's class and application labels.
func derivedLabelsOf(pod client.Object) map[string]string {
	found := map[string]string{}
	for key, value := range pod.GetLabels() {
		if strings.HasPrefix(key, "apps.cozystack.io/") {
			found[key] = value
		}
	}
	return found
}

func expectAuditedAsAllowed(t *testing.T, log *auditLog, r release) {
	t.Helper()
	want := map[string]string{
		"verdict": "Allowed", "reason": "ContractKept", "class": r.class, "release": r.namespace + "/" + r.name,
	}
	for _, notes := range log.podCreations(t, r.namespace) {
		if cmp.Equal(want, notes) {
			return
		}
	}
	t.Errorf("no creation of a Pod has the audit annotations %v", want)
}

// expectOneReadPerOwner checks that all reviews in the namespace together read each owner once.
// HelmReleases are excluded, because every review reads one live until the watch delivers it.
func expectOneReadPerOwner(t *testing.T, log *auditLog, namespace string) {
	t.Helper()
	reads := readsInNamespace(log.reads(t), namespace)
	for path, count := range reads {
		most := 1 + refreshesSince(log.opened)
		if strings.Contains(path, "/cronjobs/") {
			most++ // it is read for the Job's template, and again because the Job is new
		}
		if count > most && !strings.Contains(path, "/helmreleases/") {
			t.Errorf("%d reads of %s, want at most %d", count, path, most)
		}
	}
	t.Logf("%d Pods, two reviews each, cost %d reads of %d owners and releases", len(log.podCreations(t, namespace)), total(reads), len(reads))
	if len(reads) == 0 {
		t.Error("no owner was read although the cache was cold")
	}
}
