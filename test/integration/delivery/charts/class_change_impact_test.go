package charts_test

import (
	"bytes"
	"errors"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// A Pod does not show whether its selector comes from the delivered class or from the chart's own values. The releases
// "follows" and "stays" thus have the same Pods in dc1, but only the first gets them to dc2, with or without injection.
func TestClassChange_AgreesWithImpact(t *testing.T) {
	t.Parallel()
	const moves, unknown, fails = "The change passes with warnings", "Could not determine", "The change fails the check"
	inDC1 := func() map[string]any { return map[string]any{"nodeSelector": map[string]any{zone: "dc1"}} }
	follows := func() release {
		return release{chart: small + "places", annotations: valuePaths("{web.nodeSelector: nodeSelector, worker.pod.nodeSelector: nodeSelector}")}
	}
	staysBehind := func(annotations map[string]string) release {
		return release{chart: small + "places", annotations: annotations, values: map[string]any{"worker": map[string]any{"pod": inDC1()}}}
	}
	onlyWeb := valuePaths("web.nodeSelector: nodeSelector")

	for _, tt := range []struct {
		name string
		release
		injects, isNamedInValues bool
		want                     string
		isDenied                 bool
	}{
		{name: "follows", release: follows(), want: unknown},
		{name: "follows-injected", release: follows(), injects: true, want: unknown},
		{name: "stays", release: staysBehind(onlyWeb), want: unknown, isDenied: true},
		{name: "stays-injected", release: staysBehind(onlyWeb), injects: true, want: unknown, isDenied: true},
		{name: "ignores", release: release{chart: small + "places", annotations: map[string]string{delivery.FormAnnotation: "scheduling"}}, injects: true, want: moves},
		{name: "pod", release: release{chart: small + "places", annotations: byPod}, injects: true, isNamedInValues: true, want: moves},
		{name: "pod-stays", release: staysBehind(byPod), injects: true, isNamedInValues: true, want: fails, isDenied: true},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			r := tt.release
			r.namespace = "impact-" + tt.name
			namespace := governedNamespace(r.namespace)
			namespace.Labels[policy.InjectLabel] = fmt.Sprint(tt.injects)
			classField := []string{"metadata", "annotations", policy.ClassAnnotation}
			if tt.isNamedInValues {
				classField = []string{"spec", "values", "affinityClass"}
			}

			object := r.withClassAnnotation("")
			objects.Must(t, unstructured.SetNestedField(object.Object, "dc1", classField...))
			create(t, namespace, object)
			r.awaitRunningIn(t, "dc1")
			r.awaitSettled(t) // the Pods can run before Flux has finished

			objects.Must(t, world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object))
			original := object.DeepCopy()
			objects.Must(t, unstructured.SetNestedField(object.Object, "dc2", classField...))
			if report := predictImpact(t, object); !strings.HasPrefix(report, tt.want) {
				t.Errorf("impact does not start with %q:\n%s", tt.want, report)
			}

			objects.Must(t, world.Client.Patch(t.Context(), object, client.MergeFrom(original)))
			r.awaitSettled(t)
			r.awaitDenialIn(t, "dc1") // the server no longer accepts the previous class
			r.deleteScheduledWorkers(t)
			if tt.isDenied {
				r.awaitMatchingEvent(t, "FailedCreate", "ReplicaSet", `app-worker-.*class "dc2"`)
				return
			}
			r.awaitRunningIn(t, "dc2")
			r.assertNoDenials(t)
		})
	}
}

// awaitSettled waits until Flux has deployed the current spec of the release.
func (r release) awaitSettled(t *testing.T) {
	t.Helper()
	harness.Eventually(t, func() error {
		object := r.object()
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		if state := lineage.ReadRelease(object.Object); !state.Settled() {
			return fmt.Errorf("the release is %+v", state)
		}
		return nil
	})
}

// predictImpact returns the report of affinityctl impact on an edited object.
func predictImpact(t *testing.T, object *unstructured.Unstructured) string {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	objects.Must(t, err)
	edited := object.DeepCopy()
	edited.SetManagedFields(nil)
	edited.SetResourceVersion("")
	text, err := edited.MarshalJSON()
	objects.Must(t, err)

	command := exec.CommandContext(t.Context(), path, "impact", "-f", "-", "-n", object.GetNamespace(), "--kubeconfig", cp.Kubeconfig())
	command.Env = controlplane.Env("HOME=" + t.TempDir())
	command.Stdin = bytes.NewReader(text)
	report, err := command.Output()
	if failure, ok := errors.AsType[*exec.ExitError](err); ok && failure.ExitCode() != 1 {
		t.Fatalf("affinityctl impact: %v\n%s", err, failure.Stderr)
	}
	return string(report)
}
