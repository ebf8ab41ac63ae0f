package e2e_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// denial is the webhook's response to a rejected Pod creation.
type denial struct {
	Code    int32
	Reason  metav1.StatusReason
	Causes  []metav1.CauseType // without the causes that name the class, release, lineage and other fixes
	Message string             // without the API server's prefix
}

const deniedBy = `admission webhook "validate-pod.affinity.cozystack.io" denied the request: `

// tryCreate creates the Pod as a dry run. It returns the denial and true, or false if the Pod is
// admitted.
func tryCreate(t *testing.T, pod *corev1.Pod) (denial, bool) {
	t.Helper()
	err := env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
	if err == nil {
		return denial{}, false
	}
	var answer apierrors.APIStatus
	if !errors.As(err, &answer) {
		t.Fatalf("create Pod %s: %v", pod.Name, err)
	}
	return parseDenial(t, answer.Status()), true
}

func parseDenial(t *testing.T, status metav1.Status) denial {
	t.Helper()
	message, ours := strings.CutPrefix(status.Message, deniedBy)
	if !ours || status.Details == nil {
		t.Fatalf("not an answer of the webhook: %+v", status)
	}
	if status.Details.RetryAfterSeconds != 0 {
		t.Errorf("the response has a retry delay of %d s", status.Details.RetryAfterSeconds)
	}
	grounds := []metav1.CauseType{verdict.CauseOfClass, verdict.CauseOfRelease, verdict.CauseOfLineage, "AlternativeFix"}
	r := denial{Code: status.Code, Reason: status.Reason, Message: message}
	for _, cause := range status.Details.Causes {
		if cause.Message == "" {
			t.Errorf("cause %s has no message", cause.Type)
		}
		if !slices.Contains(grounds, cause.Type) {
			r.Causes = append(r.Causes, cause.Type)
		}
	}
	return r
}

func expectDenied(t *testing.T, pod *corev1.Pod, want denial) {
	t.Helper()
	got, ok := tryCreate(t, pod)
	if !ok {
		t.Fatalf("Pod %s was admitted, want %+v", pod.Name, want)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("Pod %s, (-want +got):\n%s", pod.Name, diff)
	}
	output, line := kubectlDryRunStderr(t, pod), fmt.Sprintf(`Error from server (%s): error when creating "STDIN": %s%s`, want.Reason, deniedBy, want.Message)
	if output != line+"\n" {
		t.Errorf("kubectl says\n%swanted\n%s", output, line)
	}
}

// expectViolations checks the code of the Pod's denial and the fields of its violations.
func expectViolations(t *testing.T, pod *corev1.Pod, code int32, fields ...string) {
	t.Helper()
	err := env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
	denied, ok := errors.AsType[*apierrors.StatusError](err)
	if !ok || parseDenial(t, denied.ErrStatus).Code != code {
		t.Fatalf("got %v, want a denial with code %d", err, code)
	}
	var got []string
	for _, cause := range denied.ErrStatus.Details.Causes {
		if cause.Type == verdict.CauseViolation {
			got = append(got, cause.Field)
		}
	}
	if !slices.Equal(got, fields) {
		t.Errorf("got violations of %q, want %q", got, fields)
	}
}

const zoneField = "spec.nodeSelector[" + zone + "]"

// lacksZone and deliverToPods return the problem and the fix of a release's Pod without a node selector.
// They are for tests that follow one message through kubectl, Events and logs.
func lacksZone(class string) string {
	return fmt.Sprintf("it lacks nodeSelector %s=dc1 of class %q", zone, class)
}

func deliverToPods(release string) string {
	return fmt.Sprintf("as an admin, set the annotation affinity.cozystack.io/delivery=pod on HelmRelease %s; the upgrade may restart Pods", release)
}

// editDaemonSet is the fix for a DaemonSet.
const editDaemonSet = "set the class's selector in spec.template.spec.nodeSelector, through its Helm chart; " +
	"or, as an admin, if it must run on every node, create an AffinityExemption for its namespace"

// kubectlDryRunStderr creates the Pod with kubectl as a dry run and returns kubectl's standard
// error.
func kubectlDryRunStderr(t *testing.T, pod *corev1.Pod) string {
	t.Helper()
	_, output, _ := kubectl(t, toManifest(t, pod.DeepCopy()), "create", "--dry-run=server", "-f", "-")
	return output
}

// awaitAdmitted waits until the Pod is admitted. A recent change may take a moment to reach the
// server.
func awaitAdmitted(t *testing.T, pod *corev1.Pod) {
	t.Helper()
	harness.Eventually(t, func() error { return env.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll) })
}

// awaitDenial waits until the Pod is denied with the code and the cause. It can be called during cleanup.
func awaitDenial(t testing.TB, pod *corev1.Pod, code int32, cause metav1.CauseType) {
	t.Helper()
	ctx := context.WithoutCancel(t.Context())
	harness.Eventually(t, func() error {
		err := env.Client.Create(ctx, pod.DeepCopy(), client.DryRunAll)
		denied, ok := errors.AsType[*apierrors.StatusError](err)
		if !ok || denied.ErrStatus.Code != code || !apierrors.HasStatusCause(err, cause) {
			return fmt.Errorf("creating the Pod returned %v, want code %d and the cause %s", err, code, cause)
		}
		return nil
	})
}
