package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// These tests adopt an ungoverned namespace, which the default installation does not have.

// Twenty running releases name a class, and half of them violate it. Without any edit to a release,
// admission must do what affinityctl adopt predicted.
func TestAdopt_AdoptedNamespaceMatchesPrediction(t *testing.T) {
	useOwnCluster(t, labelledOnly)
	s := newAdoptionFixture(t, "adopted")
	after, code := s.adopt(t, "--apply")
	if code != 1 || after.Mode != policy.Audit || after.Next != "" || after.Audit.Summary.Underived != 0 {
		t.Errorf("exit code %d: in mode %q, next %q, %d releases without their class", code, after.Mode, after.Next, after.Audit.Summary.Underived)
	}
	s.checkPrediction(t)
}

// outageDuration returns how long the server stays down.
func outageDuration() time.Duration {
	if draws.Long() {
		return 5 * time.Minute
	}
	return 10 * time.Second
}

// The releases are created and the namespace is labelled while the webhook configurations are
// deleted and the server is down.
func TestAdopt_AdoptedAfterOutage(t *testing.T) {
	useOwnCluster(t, labelledOnly)
	if _, output, err := kubectl(t, "", "delete", "validatingwebhookconfiguration,mutatingwebhookconfiguration", "affinity-webhook-admission"); err != nil {
		t.Fatal(err, output)
	}
	objects.Must(t, cp.Kill(platform.Server))
	s := newAdoptionFixture(t, "adopted-late")
	setMode(t, s.ns, string(policy.Audit))
	time.Sleep(outageDuration())
	objects.Must(t, cp.Restart(t.Context(), platform.Server))
	objects.Must(t, env.Webhooks(t.Context(), env.URL))
	s.awaitDerived(t, "after the webhooks were restored")
	s.checkPrediction(t)
}

// The leader is killed after it has started to derive the releases. The webhook configurations point
// to the other replica.
func TestAdopt_AdoptedDuringLeaderFailover(t *testing.T) {
	useOwnCluster(t, labelledOnly)
	other := *env
	process, err := other.Process(t.Context(), "other", labelledOnly)
	objects.Must(t, err)
	objects.Must(t, cp.Run(t.Context(), process))
	objects.Must(t, env.Webhooks(t.Context(), other.URL))
	s := newAdoptionFixture(t, "adopted-amid")
	setMode(t, s.ns, string(policy.Audit))
	harness.Eventually(t, func() error {
		if s.countDerived(t) == 0 {
			return fmt.Errorf("no release is derived yet")
		}
		return nil
	})
	objects.Must(t, cp.Kill(platform.Server))
	t.Logf("%d of %d releases were derived when the leader was killed", s.countDerived(t), len(s.workloads))
	s.awaitDerived(t, "after the leader was killed")
	objects.Must(t, cp.Restart(t.Context(), platform.Server))
	objects.Must(t, env.Webhooks(t.Context(), env.URL))
	objects.Must(t, cp.Terminate("other"))
	s.checkPrediction(t)
}

// countDerived returns the number of releases that have their class label.
func (s *adoptionFixture) countDerived(t *testing.T) (count int) {
	t.Helper()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(release{}.object().GroupVersionKind())
	objects.Must(t, env.Client.List(t.Context(), list, client.InNamespace(s.ns)))
	for i := range list.Items {
		if list.Items[i].GetLabels()[policy.ClassLabel] == "dc1" {
			count++
		}
	}
	return count
}

func (s *adoptionFixture) awaitDerived(t *testing.T, since string) {
	t.Helper()
	start := time.Now()
	for s.countDerived(t) < len(s.workloads) && time.Since(start) < time.Minute {
		time.Sleep(100 * time.Millisecond)
	}
	t.Logf("%d of %d releases are derived %.1f s %s", s.countDerived(t), len(s.workloads), time.Since(start).Seconds(), since)
	if s.countDerived(t) < len(s.workloads) {
		t.Errorf("a minute %s not every release is derived", since)
	}
}

// checkPrediction switches the namespace to deny, recreates every Pod, and checks that exactly the
// predicted releases are denied.
func (s *adoptionFixture) checkPrediction(t *testing.T) {
	t.Helper()
	log, probe := openAuditLog(t), adoptedWorkload{s.ns, "Pod", "app-09", false}.object()
	probe.SetName("probe")
	setMode(t, s.ns, string(policy.Deny))
	harness.Eventually(t, func() error { // wait until the API server applies the new mode
		if env.Client.Create(t.Context(), probe, client.DryRunAll) == nil {
			return fmt.Errorf("a Pod that violates its class is admitted")
		}
		return nil
	})
	s.recreatePods(t)
	harness.Eventually(t, func() error {
		return s.checkScheduled(t, func(p adoptedWorkload) bool { return !slices.Contains(s.denied, p.name) })
	})
	var pods []corev1.Pod
	harness.Holds(t, "every Pod has a node", func() bool { // a denied DaemonSet gets its Pods in the class late
		pods = s.pods(t)
		return !slices.ContainsFunc(pods, func(pod corev1.Pod) bool { return pod.Spec.NodeName == "" })
	})
	for _, pod := range pods {
		if !strings.HasPrefix(pod.Spec.NodeName, "dc1-") {
			t.Errorf("Pod %s was created after the label and runs on %q", pod.Name, pod.Spec.NodeName)
		}
	}
	denied := []string{}
	harness.Eventually(t, func() error { // a controller may not have tried to replace its Pod yet
		for _, notes := range log.podCreations(t, s.ns) {
			if release := strings.TrimPrefix(notes["release"], s.ns+"/"); notes["verdict"] == "Denied" && !slices.Contains(denied, release) {
				denied = append(denied, release)
			}
		}
		slices.Sort(denied)
		if diff := cmp.Diff(s.denied, denied); diff != "" {
			return fmt.Errorf("releases whose Pods were denied (-predicted +denied):\n%s", diff)
		}
		return nil
	})
}

// A class that is named only in a valuesFrom ConfigMap appears in the plan, and is derived before
// the namespace switches to deny.
func TestAdopt_AdoptedWithClassFromConfigMap(t *testing.T) {
	useOwnCluster(t, labelledOnly)
	s := &adoptionFixture{ns: createNamespace(t, "adopted-noted", nil), workloads: make([]adoptedWorkload, 1)}
	r := release{s.ns, "web", ""}.object()
	r.Object["spec"].(map[string]any)["valuesFrom"] = []any{map[string]any{"kind": "ConfigMap", "name": "common"}}
	common := &corev1.ConfigMap{Data: map[string]string{"values.yaml": "affinityClass: dc1"}}
	common.Namespace, common.Name = s.ns, "common"
	create(t, common, r)
	if predicted, code := s.adopt(t); code != 0 || predicted.Audit.Summary.Underived != 1 {
		t.Errorf("exit code %d, %d releases are not derived yet", code, predicted.Audit.Summary.Underived)
	}
	if denies, code := s.adopt(t, "--apply"); code != 0 || denies.Mode != policy.Deny || s.countDerived(t) != 1 {
		t.Errorf("exit code %d in mode %q, %d releases derived", code, denies.Mode, s.countDerived(t))
	}
}
