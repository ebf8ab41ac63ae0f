package cmd_test

import (
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// The objects stand in for what Kueue leaves behind after it admits a JobSet.
func TestStatusAndWhy_NameTheKueueFlavor(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct{ zone, forbidden, want string }{
		"outside the class":       {zone: "dc2", want: "flavor in-dc2 of queue zones"},
		"Workloads are forbidden": {zone: "dc2", forbidden: "workloads", want: "a flavor of queue zones, which may be outside"},
		"inside the class":        {zone: "dc1"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := apiserver.New(t, "")
			for resource, kind := range map[string]schema.GroupVersionKind{
				"jobsets":                         {Group: "jobset.x-k8s.io", Version: "v1alpha2", Kind: "JobSet"},
				"workloads":                       {Group: "kueue.x-k8s.io", Version: "v1beta2", Kind: "Workload"},
				"validatingwebhookconfigurations": {Group: "admissionregistration.k8s.io", Version: "v1", Kind: "ValidatingWebhookConfiguration"},
			} {
				cluster.Serve(chains.Kind{GroupVersionKind: kind, Resource: resource, ClusterScoped: strings.HasPrefix(resource, "validating")})
			}
			owned := clitest.OwnedBy("jobset.x-k8s.io/v1alpha2", "JobSet", "train")
			clitest.AddAll(t, cluster, clitest.TwoZones("affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: 'true'", "affinity.cozystack.io/default-class: dc1",
				clitest.Object("jobset.x-k8s.io/v1alpha2", "JobSet", "train", "labels: {kueue.x-k8s.io/queue-name: zones}", "spec: {}"),
				clitest.Object("batch/v1", "Job", "train-0", owned, "spec: {parallelism: 1, template: {metadata: {labels: {kueue.x-k8s.io/local-queue-name: zones}}, spec: {nodeSelector: {zone: "+tt.zone+"}, containers: [{name: a}]}}}"),
				clitest.Object("kueue.x-k8s.io/v1beta2", "Workload", "jobset-train", owned, "status: {admission: {podSetAssignments: [{flavors: {cpu: in-"+tt.zone+"}}]}}")))
			if tt.forbidden != "" {
				cluster.Forbid(tt.forbidden)
			}
			for _, command := range []string{"status", "why job/train-0", "why jobsets/train"} {
				_, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "-o", "json", "--kubeconfig", cluster.Kubeconfig(t, "shop"))...)
				if !strings.Contains(out, "train-0") && tt.want != "" || strings.Contains(out, "KueueFlavor") != (tt.want != "") || !strings.Contains(out, tt.want) || out == "" {
					t.Errorf("%s: want %q, got:\n%s%s", command, tt.want, out, errs)
				}
			}
		})
	}
}
