package e2e_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// withBinaryAffinity adds a tag and a binary affinity annotation to the Deployment's Pod template.
func withBinaryAffinity(d *appsv1.Deployment, tag, value string) *appsv1.Deployment {
	template := &d.Spec.Template
	template.Labels[binaryaffinity.TagPrefix+tag] = ""
	template.Annotations = map[string]string{binaryaffinity.Annotation: value}
	return d
}

// A requirement in a Deployment's template applies to its first Pods and to their replacements.
func TestBinaryAffinity_AppliesToReplacementPods(t *testing.T) {
	t.Parallel()
	ns := governed(t, "bin-replace")
	seed := deploy(t, release{ns, "seed", "dc1"}).inZone("dc1")
	tagged := seed.pod()
	tagged.Labels[binaryaffinity.TagPrefix+"web"], tagged.Spec.NodeName = "", "dc1-b"
	create(t, tagged)
	expectRunningInZone(t, seed, "dc1")

	w := deploy(t, release{ns, "client", "dc1"}).inZone("dc1")
	create(t, withBinaryAffinity(w.deployment(2), "client", `{"require_with_tag":["web"]}`))
	for range 2 {
		awaitPods(t, ns, w.name, 2)
		expectRunningInZone(t, w, "dc1")
		for _, pod := range podsOf(t, ns, w.name) {
			if pod.Spec.NodeName != "dc1-b" {
				t.Errorf("Pod %s is on %s, not on the node of the tagged Pod", pod.Name, pod.Spec.NodeName)
			}
			remove(t, &pod)
		}
		harness.Eventually(t, func() error { return checkNoneTerminating(t, w) })
	}
	remove(t, w.deployment(0), tagged)
}

// checkNoneTerminating returns an error while a Pod of the workload is being deleted.
func checkNoneTerminating(t *testing.T, w workload) error {
	t.Helper()
	for _, pod := range podsOf(t, w.release.namespace, w.name) {
		if pod.DeletionTimestamp != nil {
			return fmt.Errorf("Pod %s is still there", pod.Name)
		}
	}
	return nil
}

// A template with weights causes one Event on the release, regardless of the number of Pods and of
// scaling.
func TestBinaryWeights_OneEventPerTemplate(t *testing.T) {
	ns := governed(t, "bin-weights")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	d := withBinaryAffinity(w.deployment(2), "web", `{"web":-5}`)
	create(t, d)
	awaitPods(t, ns, w.name, 2)
	expectRunningInZone(t, w, "dc1")
	before := awaitWeightEvent(t, ns, 0)
	updateDeployment(t, d, func(d *appsv1.Deployment) { d.Spec.Replicas = new(int32(3)) })
	awaitPods(t, ns, w.name, 3)
	expectRunningInZone(t, w, "dc1")
	if now := countWeightEvents(t, ns); before > 1 || now != before {
		t.Errorf("got %d weight Events, and %d after scaling", before, now)
	}
	for range 2 {
		before = editUntilWeightEvent(t, d, before)
	}
	updateDeployment(t, d, func(d *appsv1.Deployment) {
		d.Spec.Template.Annotations[binaryaffinity.Annotation] = `{"prefer_without_tag":["web"]}`
	})
	awaitPods(t, ns, w.name, 3)
	expectRunningInZone(t, w, "dc1")
	if now := countWeightEvents(t, ns); now != before {
		t.Errorf("got %d more weight Events after the weights were removed", now-before)
	}
	remove(t, d)
}

// editUntilWeightEvent changes the template until the release gets one more Event, and returns the
// new count. It retries because the workload webhook fails open after one second, which a busy
// machine can exceed.
func editUntilWeightEvent(t *testing.T, d *appsv1.Deployment, before int32) int32 {
	t.Helper()
	for version := 1; ; version++ {
		updateDeployment(t, d, func(d *appsv1.Deployment) {
			d.Spec.Template.Annotations["example.org/version"] = fmt.Sprintf("%d.%d", before, version)
		})
		if now := awaitWeightEvent(t, d.Namespace, before); now > before+1 {
			t.Fatalf("got %d weight Events for one template", now-before)
		} else if now > before {
			return now
		}
		if version == 9 {
			t.Fatalf("got no weight Event for %d templates", version)
		}
	}
}

// awaitWeightEvent waits for the Event count to exceed before and returns it. It returns before
// after ten seconds, because there is no Event if the webhook call timed out.
func awaitWeightEvent(t *testing.T, ns string, before int32) int32 {
	t.Helper()
	for deadline := time.Now().Add(10 * time.Second); time.Now().Before(deadline); time.Sleep(50 * time.Millisecond) {
		if now := countWeightEvents(t, ns); now > before {
			return now
		}
	}
	return before
}

func updateDeployment(t *testing.T, d *appsv1.Deployment, mutate func(*appsv1.Deployment)) {
	t.Helper()
	harness.Eventually(t, func() error {
		if err := env.Client.Get(t.Context(), client.ObjectKeyFromObject(d), d); err != nil {
			return err
		}
		mutate(d)
		return env.Client.Update(t.Context(), d)
	})
}

// countWeightEvents counts the BinaryWeighted Events in a namespace and checks that each is a
// warning on a HelmRelease.
func countWeightEvents(t *testing.T, ns string) (times int32) {
	t.Helper()
	for _, event := range eventsIn(t, ns) {
		if event.Reason != "BinaryWeighted" {
			continue
		}
		times += event.Count
		if event.InvolvedObject.Kind != "HelmRelease" || event.Type != corev1.EventTypeWarning ||
			!strings.HasSuffix(event.Message, `write {"prefer_without_tag":["web"]}`) {
			t.Errorf("an Event on %s: %s %s", event.InvolvedObject.Kind, event.Type, event.Message)
		}
	}
	return times
}
