package e2e_test

import (
	"encoding/json"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/webhook/review"
)

// forgedLabels returns false values for the labels that the webhook derives.
func forgedLabels() map[string]string {
	return map[string]string{
		lineage.LabelApplicationGroup: "forged", lineage.LabelApplicationKind: "forged",
		lineage.LabelApplicationName: "forged", policy.ClassLabel: "dc2",
	}
}

func forgeLabels(pod *corev1.Pod) *corev1.Pod {
	if pod.Labels == nil {
		pod.Labels = map[string]string{}
	}
	for key, value := range forgedLabels() {
		pod.Labels[key] = value
	}
	return pod
}

func TestDerivedLabels_ForgedOnBarePodAreReplacedOrRemoved(t *testing.T) {
	t.Parallel()
	ns := governed(t, "forgery")
	classless := deploy(t, release{namespace: ns, name: "free"})
	for _, test := range []struct {
		name string
		pod  *corev1.Pod
		want map[string]string
	}{
		{"replaced by those of its release", deploy(t, release{ns, "web", "dc1"}).inZone("dc1").pod(), release{ns, "web", "dc1"}.derivedLabels()},
		{"without a class where the release has none", classless.pod(), classless.release.applicationLabels()},
		{"removed where no release is known", podOf(ns, "bare"), map[string]string{}},
	} {
		t.Run(test.name, func(t *testing.T) {
			pod := forgeLabels(test.pod)
			if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
				t.Fatal(err)
			}
			if diff := cmp.Diff(test.want, derivedLabelsOf(pod)); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}

// If a later webhook overwrites the derived labels, the API server invokes our webhook again, which
// restores them.
func TestDerivedLabels_RestoredAfterLaterWebhook(t *testing.T) {
	ns := governed(t, "meddled")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	called := startLabelForger(t, ns)
	harness.Eventually(t, func() error {
		pod := w.pod()
		if err := env.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			return err
		}
		if diff := cmp.Diff(w.release.derivedLabels(), derivedLabelsOf(pod)); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
		return called()
	})
}

func TestDerivedLabels_LineageLabelsDisabled(t *testing.T) {
	ns := governed(t, "ceded")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	second := *env
	process, err := second.Process(t.Context(), "affinity-webhook-ceding", platform.Options{Values: []string{"server.lineageLabels=false"}})
	if err != nil {
		t.Fatal(err)
	}
	if err := cp.Run(t.Context(), process); err != nil {
		t.Fatal(err)
	}
	want := []review.PatchOp{
		{Op: "add", Path: "/metadata/labels/apps.cozystack.io~1affinity-class", Value: "dc1"},
		{Op: "add", Path: "/metadata/annotations", Value: map[string]any{"affinity.cozystack.io/asked": "true"}},
	}
	answer := post(t, second.URL+"/mutate-pod", reviewOf(t, forgeLabels(w.pod())))
	var got []review.PatchOp
	if err := json.Unmarshal(answer.Patch, &got); err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if err := cp.Terminate("affinity-webhook-ceding"); err != nil {
		t.Error(err)
	}
}
