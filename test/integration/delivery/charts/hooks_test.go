package charts_test

import (
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// wantLabels returns the derived labels expected on a Pod of the release. An unmanaged Pod has none
// of them.
func wantLabels(class string) map[string]string {
	labels := application()
	labels[policy.ClassLabel] = class
	return labels
}

// derivedLabels returns the derived labels that a Pod has.
func derivedLabels(pod *corev1.Pod) map[string]string {
	labels := map[string]string{}
	for key := range wantLabels("") {
		if value, ok := pod.Labels[key]; ok {
			labels[key] = value
		}
	}
	return labels
}

func TestHooks_UseClassOfRelease(t *testing.T) {
	t.Parallel()
	r := release{chart: "web", namespace: "hooks", in: "dc1"}
	r.deploy(t)
	r.awaitReady(t, "True", "Helm install succeeded")
	for prefix, want := range map[string]int{"app-prepare-": 1, "app-check-": 1, "app-": 5} {
		pods := r.pods(t, prefix)
		if len(pods) != want {
			t.Errorf("%d Pods are called %s*, want %d", len(pods), prefix, want)
		}
		for i := range pods {
			if diff := cmp.Diff(wantLabels("dc1"), derivedLabels(&pods[i])); diff != "" || pods[i].Spec.NodeName != "dc1" {
				t.Errorf("Pod %s runs on node %s with labels (-want +got):\n%s", pods[i].Name, pods[i].Spec.NodeName, diff)
			}
		}
	}
}

func TestHooks_ViolationFailsInstall(t *testing.T) {
	t.Parallel()
	r := release{chart: "web", namespace: "bad-hooks", timeout: shortTimeout}
	r.deploy(t)
	const refusal = `Pod bad-hooks/app-prepare-\* .*class "dc1"`
	r.awaitMatchingEvent(t, "FailedCreate", "Job", refusal)
	r.awaitMatchingEvent(t, "ContractBroken", "HelmRelease", refusal)
	r.awaitReady(t, "False", "failed pre-install")
	if pods := r.pods(t, ""); len(pods) > 0 {
		t.Errorf("%d Pods were admitted", len(pods))
	}
}

// docs/guides/charts.md#hooks has this limit. helm-controller labels hooks only in 1.5.0 to 1.5.3
// and from 1.6, and not if postRenderStrategy is nohooks. A Job without owners or labels cannot be
// traced to a release.
func TestHooks_UnlabelledAreNotGoverned(t *testing.T) {
	t.Parallel()
	r := release{chart: "web", namespace: "old-flux", hooks: "nohooks"}
	r.deploy(t)
	r.awaitEvent(t, "ContractBroken", "HelmRelease", "affinity.cozystack.io/delivery=pod on HelmRelease app; the upgrade may restart Pods")
	hooks := r.pods(t, "app-prepare-")
	if len(hooks) != 1 {
		t.Fatalf("%d Pods of the hook were admitted, want 1", len(hooks))
	}
	if diff := cmp.Diff(map[string]string{}, derivedLabels(&hooks[0])); diff != "" {
		t.Errorf("the hook Pod has the labels of a release (-want +got):\n%s", diff)
	}
	if pods := r.pods(t, ""); len(pods) != 1 {
		t.Errorf("%d Pods were admitted, want only the hook Pod", len(pods))
	}
}
