package charts_test

import (
	"cmp"
	"fmt"
	"regexp"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

// release describes a HelmRelease named app, with class dc1, in its own namespace.
type release struct {
	chart     string
	namespace string
	in        string // zone set in the values; none if empty
	hooks     string // spec.postRenderStrategy; Flux's default when empty
	timeout   string // spec.timeout; long enough for a busy machine if empty

	annotations map[string]string // annotations of the HelmRelease
	values      map[string]any
	valuesFrom  string // ConfigMap for valuesFrom; none if empty
}

// shortTimeout is for an action that is meant to time out. helm-controller checks readiness every five seconds.
const (
	shortTimeout     = "20s"
	withShortTimeout = `,"spec":{"timeout":"` + shortTimeout + `"}`
)

// deploy creates a governed namespace and the release in it.
func (r release) deploy(t *testing.T) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), r.namespace, withoutInjection()); err != nil {
		t.Fatal(err)
	}
	if err := world.Client.Create(t.Context(), r.object()); err != nil {
		t.Fatal(err)
	}
}

func (r release) object() *unstructured.Unstructured {
	spec := map[string]any{
		"interval": "5m", "timeout": cmp.Or(r.timeout, "90s"),
		"chart": map[string]any{"spec": map[string]any{
			"chart": r.folder(), "sourceRef": map[string]any{"kind": "HelmRepository", "name": "examples"},
		}},
	}
	if r.values != nil {
		spec["values"] = r.values
	}
	if r.valuesFrom != "" {
		spec["valuesFrom"] = []any{map[string]any{"kind": "ConfigMap", "name": r.valuesFrom}}
	}
	if r.in != "" {
		spec["values"] = map[string]any{"_scheduling": map[string]any{"nodeSelector": map[string]any{zone: r.in}}}
	}
	if r.hooks != "" {
		spec["postRenderStrategy"] = r.hooks
	}
	object := objects.Release(r.namespace, "app", spec)
	labels := application()
	labels[policy.ClassLabel] = "dc1"
	object.SetLabels(labels)
	return object
}

// folder returns the chart's directory. A name without a slash is one of the example charts.
func (r release) folder() string {
	if strings.Contains(r.chart, "/") {
		return r.chart
	}
	return charts.Examples + "/" + r.chart
}

func application() map[string]string {
	return map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io",
		lineage.LabelApplicationKind:  "Bucket",
		lineage.LabelApplicationName:  "app",
	}
}

// patch applies a merge patch to the release.
func (r release) patch(t *testing.T, patch string) {
	t.Helper()
	if err := world.Client.Patch(t.Context(), r.object(), client.RawPatch(types.MergePatchType, []byte(patch))); err != nil {
		t.Fatal(err)
	}
}

// awaitReady waits until the release's Ready condition has the status and its message contains text.
func (r release) awaitReady(t *testing.T, status, text string) {
	t.Helper()
	harness.Eventually(t, func() error {
		object := r.object()
		if err := world.Client.Get(t.Context(), client.ObjectKeyFromObject(object), object); err != nil {
			return err
		}
		conditions, _, err := unstructured.NestedSlice(object.Object, "status", "conditions")
		for _, entry := range conditions {
			condition, _ := entry.(map[string]any)
			if condition["type"] == "Ready" && condition["status"] == status && strings.Contains(fmt.Sprint(condition["message"]), text) {
				return nil
			}
		}
		return fmt.Errorf("want Ready=%s with %q, got %v (%v)", status, text, conditions, err)
	})
}

// pods returns the Pods in the namespace whose names have the prefix.
func (r release) pods(t *testing.T, prefix string) []corev1.Pod {
	t.Helper()
	var all corev1.PodList
	if err := world.Client.List(t.Context(), &all, client.InNamespace(r.namespace)); err != nil {
		t.Fatal(err)
	}
	var found []corev1.Pod
	for _, pod := range all.Items {
		if strings.HasPrefix(pod.Name, prefix) {
			found = append(found, pod)
		}
	}
	return found
}

// awaitEvent waits for an Event with the reason, on an object of the kind, whose message ends with
// end.
func (r release) awaitEvent(t *testing.T, reason, kind, end string) {
	t.Helper()
	r.awaitMatchingEvent(t, reason, kind, regexp.QuoteMeta(end)+"$")
}

// awaitMatchingEvent is like awaitEvent for a message that matches a regular expression.
func (r release) awaitMatchingEvent(t *testing.T, reason, kind, pattern string) {
	t.Helper()
	wanted := regexp.MustCompile(pattern)
	harness.Eventually(t, func() error {
		var events corev1.EventList
		if err := world.Client.List(t.Context(), &events, client.InNamespace(r.namespace)); err != nil {
			return err
		}
		var said []string
		for _, event := range events.Items {
			if event.Reason == reason && event.InvolvedObject.Kind == kind {
				said = append(said, event.Message)
				if wanted.MatchString(event.Message) {
					return nil
				}
			}
		}
		return fmt.Errorf("no Event %s on a %s matches\n%s\namong\n%s", reason, kind, pattern, strings.Join(said, "\n"))
	})
}
