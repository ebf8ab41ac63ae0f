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
	"github.com/cozystack/affinityclass/test/harness"
	"github.com/cozystack/affinityclass/test/harness/draws"
	"github.com/cozystack/affinityclass/test/platform"
)

// Twenty releases run that name a class, half of which do not fit it, and nobody touches
// one: what affinityctl adopt foretells of each is what happens.
func TestANamespaceIsAdoptedAsForetold(t *testing.T) {
	s := deployed(t, "adopted")
	after, code := s.adopt(t, "--apply")
	if code != 1 || after.Mode != policy.Audit || after.Next != "" || after.Audit.Summary.Underived != 0 {
		t.Errorf("exit code %d: in mode %q, next %q, %d releases without their class", code, after.Mode, after.Next, after.Audit.Summary.Underived)
	}
	s.isAsForetold(t)
}

// outage is how long the server is away: five minutes in the recorded run.
func outage() time.Duration {
	if draws.Long() {
		return 5 * time.Minute
	}
	return 10 * time.Second
}

// The glass was broken and the server is gone when the releases come and the namespace is
// labelled.
func TestANamespaceIsAdoptedAfterAnOutage(t *testing.T) {
	if _, said, err := kubectl(t, "", "delete", "validatingwebhookconfiguration,mutatingwebhookconfiguration", "affinity-webhook"); err != nil {
		t.Fatal(err, said)
	}
	must(t, cp.Kill(platform.Server))
	s := deployed(t, "adopted-late")
	setMode(t, s.space, string(policy.Audit))
	time.Sleep(outage())
	must(t, cp.Restart(t.Context(), platform.Server))
	must(t, world.Webhooks(t.Context(), world.URL))
	s.isDerived(t, "since the webhooks are back")
	s.isAsForetold(t)
}

// The elected replica is killed when it has had some of the releases derived; the webhooks
// lead to the other one.
func TestANamespaceIsAdoptedWhileTheElectedReplicaIsReplaced(t *testing.T) {
	other := *world
	process, err := other.Process("other", platform.Options{})
	must(t, err)
	must(t, cp.Run(t.Context(), process))
	must(t, world.Webhooks(t.Context(), other.URL))
	s := deployed(t, "adopted-amid")
	setMode(t, s.space, string(policy.Audit))
	harness.Eventually(t, func() error {
		if s.derived(t) == 0 {
			return fmt.Errorf("no release is derived yet")
		}
		return nil
	})
	must(t, cp.Kill(platform.Server))
	t.Logf("%d of %d releases were derived when the elected replica was killed", s.derived(t), len(s.parts))
	s.isDerived(t, "since it was killed")
	must(t, cp.Restart(t.Context(), platform.Server))
	must(t, world.Webhooks(t.Context(), world.URL))
	must(t, cp.Terminate("other"))
	s.isAsForetold(t)
}

// derived is how many releases have been given their class.
func (s *adopting) derived(t *testing.T) (count int) {
	t.Helper()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(release{}.object().GroupVersionKind())
	must(t, world.Client.List(t.Context(), list, client.InNamespace(s.space)))
	for i := range list.Items {
		if list.Items[i].GetLabels()[policy.ClassLabel] == "dc1" {
			count++
		}
	}
	return count
}

func (s *adopting) isDerived(t *testing.T, since string) {
	t.Helper()
	start := time.Now()
	for s.derived(t) < len(s.parts) && time.Since(start) < time.Minute {
		time.Sleep(100 * time.Millisecond)
	}
	t.Logf("%d of %d releases are derived %.1f s %s", s.derived(t), len(s.parts), time.Since(start).Seconds(), since)
	if s.derived(t) < len(s.parts) {
		t.Errorf("a minute %s not every release is derived", since)
	}
}

// isAsForetold has the namespace deny, and every Pod made anew.
func (s *adopting) isAsForetold(t *testing.T) {
	t.Helper()
	log, probe := openAudit(t), part{s.space, "Pod", "app-09", false}.object()
	probe.SetName("probe")
	setMode(t, s.space, string(policy.Deny))
	harness.Eventually(t, func() error { // the API server has heeded the mode
		if world.Client.Create(t.Context(), probe, client.DryRunAll) == nil {
			return fmt.Errorf("a Pod that leaves its class is let in")
		}
		return nil
	})
	s.recreate(t)
	harness.Eventually(t, func() error {
		return s.allRun(t, func(p part) bool { return !slices.Contains(s.refused, p.name) })
	})
	for _, pod := range s.pods(t) {
		if !strings.HasPrefix(pod.Spec.NodeName, "dc1-") {
			t.Errorf("Pod %s was created after the label and runs on %q", pod.Name, pod.Spec.NodeName)
		}
	}
	denied := []string{}
	for _, notes := range log.reviewed(t, s.space) {
		if release := strings.TrimPrefix(notes["release"], s.space+"/"); notes["verdict"] == "Denied" && !slices.Contains(denied, release) {
			denied = append(denied, release)
		}
	}
	slices.Sort(denied)
	if diff := cmp.Diff(s.refused, denied); diff != "" {
		t.Errorf("releases whose Pods were refused (-foretold +refused):\n%s", diff)
	}
}

// A class that stands in a ConfigMap alone is foretold, and derived before anything is refused.
func TestAClassInAConfigMapIsAdopted(t *testing.T) {
	s := &adopting{space: namespace(t, "adopted-noted", nil), parts: make([]part, 1)}
	r := release{s.space, "web", ""}.object()
	r.Object["spec"].(map[string]any)["valuesFrom"] = []any{map[string]any{"kind": "ConfigMap", "name": "common"}}
	common := &corev1.ConfigMap{Data: map[string]string{"values.yaml": "affinityClass: dc1"}}
	common.Namespace, common.Name = s.space, "common"
	create(t, common, r)
	if foretold, code := s.adopt(t); code != 0 || foretold.Audit.Summary.Underived != 1 {
		t.Errorf("exit code %d, %d releases to be given their class", code, foretold.Audit.Summary.Underived)
	}
	if denies, code := s.adopt(t, "--apply"); code != 0 || denies.Mode != policy.Deny || s.derived(t) != 1 {
		t.Errorf("exit code %d in mode %q, %d releases derived", code, denies.Mode, s.derived(t))
	}
}
