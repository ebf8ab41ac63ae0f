package charts_test

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// Flux labels only the Cluster. Neither the Pods nor the Job's template name a release.
func TestOperator_PodsUseClassOfRelease(t *testing.T) {
	t.Parallel()
	r := release{chart: "db", namespace: "database", in: "dc1"}
	r.deploy(t)
	for prefix, owner := range map[string]string{"app-1-initdb-": "Job", "app-2": "Cluster", "app-3": "Cluster"} {
		harness.Eventually(t, func() error { return r.checkPodRuns(t, prefix, owner) })
	}
	// The next Pod is evaluated against the release's new class and is denied.
	r.patch(t, `{"metadata":{"labels":{"apps.cozystack.io/affinity-class":"dc2"}},"spec":{"values":{"instances":4}}}`)
	const refusal = `Pod database/app-4 .*class "dc2".* Cluster app`
	r.awaitMatchingEvent(t, "FailedCreate", "Cluster", refusal)
	r.awaitMatchingEvent(t, "ContractBroken", "HelmRelease", refusal)
	r.awaitMatchingEvent(t, "ContractBroken", "Cluster", refusal)
}

func TestOperator_ViolatingJobIsDenied(t *testing.T) {
	t.Parallel()
	r := release{chart: "db", namespace: "bad-database", in: "dc2"}
	r.deploy(t)
	const refusal = `Pod bad-database/app-1-initdb-\* .*class "dc1".* Cluster app`
	r.awaitMatchingEvent(t, "FailedCreate", "Job", refusal)
	r.awaitMatchingEvent(t, "ContractBroken", "HelmRelease", refusal)
	if pods := r.pods(t, ""); len(pods) > 0 {
		t.Errorf("%d Pods were admitted", len(pods))
	}
	r.patch(t, `{"spec":{"values":{"_scheduling":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}}}`)
	harness.Eventually(t, func() error { return r.checkPodRuns(t, "app-3", "Cluster") })
}

// checkPodRuns returns nil if exactly one Pod has the prefix, and it has the given owner and the
// derived labels and runs in dc1.
func (r release) checkPodRuns(t *testing.T, prefix, owner string) error {
	t.Helper()
	pods := r.pods(t, prefix)
	if len(pods) != 1 || pods[0].Spec.NodeName == "" {
		return fmt.Errorf("%d Pods are called %s*, want one, with a node", len(pods), prefix)
	}
	pod := &pods[0]
	controller := metav1.GetControllerOf(pod)
	if controller == nil || controller.Kind != owner || pod.Labels[lineage.LabelFluxName] != "" {
		t.Errorf("Pod %s is controlled by %v, want a %s, and labels %v", pod.Name, controller, owner, pod.Labels)
	}
	if diff := cmp.Diff(wantLabels("dc1"), derivedLabels(pod)); diff != "" || pod.Spec.NodeName != "dc1" {
		t.Errorf("Pod %s runs on node %s with labels (-want +got):\n%s", pod.Name, pod.Spec.NodeName, diff)
	}
	return nil
}
