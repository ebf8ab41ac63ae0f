package e2e_test

import (
	"context"
	"fmt"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// The test points the APIService of the AffinityClass group to a backend that does not exist.
//
// It needs a control plane of its own, because the group stays missing from discovery for minutes
// after the APIService is restored.
func TestDenial_UnavailableClassIsRetryable(t *testing.T) {
	useOwnCluster(t, platform.Options{})

	ns := governed(t, "codes-away")
	pod := deploy(t, release{ns, "web", "dc1"}).pod()
	serve := func(ctx context.Context, managed, by string) {
		service := newObject("apiregistration.k8s.io/v1", "APIService", "", "v1alpha1.cozystack.io")
		patch := fmt.Appendf(nil, `{"metadata":{"labels":{"kube-aggregator.kubernetes.io/automanaged":%s}},"spec":{"insecureSkipTLSVerify":%t,"service":%s}}`,
			managed, by != "null", by)
		if err := env.Client.Patch(ctx, service, client.RawPatch("application/merge-patch+json", patch)); err != nil {
			t.Fatal(err)
		}
	}
	serve(t.Context(), "null", `{"namespace":"default","name":"nowhere","port":443}`)
	t.Cleanup(func() {
		serve(context.WithoutCancel(t.Context()), `"true"`, "null")
		awaitDenial(t, pod, 403, verdict.CauseViolation)
	})
	awaitDenial(t, pod, 503, verdict.CauseClass)
	expectDenied(t, pod, denial{503, metav1.StatusReasonServiceUnavailable, []metav1.CauseType{verdict.CauseClass},
		"Pod codes-away/web (Bucket web): its AffinityClass or Tenant could not be read now; try again"})
}
