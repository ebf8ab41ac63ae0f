package e2e_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// adoptedKinds are the workload kinds that the adoption tests cycle through.
var adoptedKinds = []string{"Deployment", "StatefulSet", "DaemonSet", "ReplicaSet", "Pod"}

// adoptedWorkload is the workload of a release that names class dc1. fits reports whether its Pods
// satisfy the class.
type adoptedWorkload struct {
	ns, kind, name string
	fits           bool
}

func (p adoptedWorkload) object() *unstructured.Unstructured {
	spec := map[string]any{"containers": []any{map[string]any{"name": "c", "image": "i"}}}
	if p.fits {
		spec["nodeSelector"] = map[string]any{zone: "dc1"}
	}
	object := &unstructured.Unstructured{Object: map[string]any{"apiVersion": "apps/v1", "kind": p.kind, "spec": spec}}
	labels := map[string]any{"part": p.name}
	template := map[string]any{"metadata": map[string]any{"labels": labels}, "spec": spec}
	switch p.kind {
	case "Pod":
		object.SetAPIVersion("v1")
	default:
		object.Object["spec"] = map[string]any{"selector": map[string]any{"matchLabels": labels}, "template": template}
		if p.kind == "StatefulSet" {
			object.Object["spec"].(map[string]any)["serviceName"] = p.name
		}
	}
	object.SetNamespace(p.ns)
	object.SetName(p.name)
	object.SetLabels(map[string]string{"helm.toolkit.fluxcd.io/name": p.name, "helm.toolkit.fluxcd.io/namespace": p.ns, "part": p.name})
	return object
}

// adoptionFixture is a namespace with running workloads that is about to be governed. denied lists
// the releases whose Pods affinityctl adopt predicted would be denied.
type adoptionFixture struct {
	ns        string
	workloads []adoptedWorkload
	denied    []string
}

// newAdoptionFixture runs twenty releases in an ungoverned namespace, half of which violate their
// class, and checks what affinityctl adopt predicts for them.
func newAdoptionFixture(t *testing.T, ns string) *adoptionFixture {
	t.Helper()
	s := &adoptionFixture{ns: createNamespace(t, ns, nil)}
	leave := []string{}
	for i := range 20 {
		p := adoptedWorkload{ns, adoptedKinds[i%len(adoptedKinds)], fmt.Sprintf("app-%02d", i), i%2 == 0}
		r := release{ns, p.name, ""}.object()
		objects.Must(t, unstructured.SetNestedField(r.Object, "dc1", "spec", "values", "affinityClass"))
		create(t, r, p.object())
		t.Cleanup(func() { remove(t, p.object()) }) // A denied workload would keep retrying during the other tests.
		s.workloads = append(s.workloads, p)
		if !p.fits {
			leave = append(leave, p.name)
		}
	}
	harness.Eventually(t, func() error { return s.checkScheduled(t, func(adoptedWorkload) bool { return true }) })
	predicted, code := s.adopt(t)
	if code != 0 || predicted.Next != policy.Audit || predicted.Audit.Summary.Underived != len(s.workloads) {
		t.Errorf("exit code %d, next %q, %d releases are not derived yet", code, predicted.Next, predicted.Audit.Summary.Underived)
	}
	if diff := cmp.Diff(leave, predicted.deniedReleases(ns)); diff != "" {
		t.Fatalf("releases predicted to be denied (-want +got):\n%s", diff)
	}
	s.denied = leave
	return s
}

// adoptReport is the JSON output of affinityctl adopt.
type adoptReport struct {
	Mode, Next policy.Mode
	Audit      struct {
		Summary  struct{ Underived int }
		Releases []struct {
			Release  string
			Findings []struct{ Verdict string }
		}
	}
}

// deniedReleases returns the releases whose Pods would be denied.
func (a *adoptReport) deniedReleases(ns string) []string {
	names := []string{}
	for _, r := range a.Audit.Releases {
		if len(r.Findings) > 0 && r.Findings[0].Verdict == "Denied" {
			names = append(names, strings.TrimPrefix(r.Release, ns+"/"))
		}
	}
	return names
}

func (s *adoptionFixture) adopt(t *testing.T, flags ...string) (*adoptReport, int) {
	t.Helper()
	out, errOut, code := affinityctl(t, cp.Kubeconfig(), append([]string{"adopt", s.ns, "-o", "json"}, flags...)...)
	found := &adoptReport{}
	if err := json.Unmarshal([]byte(out), found); err != nil {
		t.Fatalf("affinityctl adopt exited with status %d: %v\n%s%s", code, err, out, errOut)
	}
	return found, code
}

func (s *adoptionFixture) pods(t *testing.T) []corev1.Pod {
	t.Helper()
	list := &corev1.PodList{}
	objects.Must(t, env.Client.List(t.Context(), list, client.InNamespace(s.ns)))
	return list.Items
}

// checkScheduled returns an error unless exactly the wanted workloads have a Pod on a node.
func (s *adoptionFixture) checkScheduled(t *testing.T, wanted func(adoptedWorkload) bool) error {
	placed := map[string]bool{}
	for _, pod := range s.pods(t) {
		if pod.Spec.NodeName != "" && pod.DeletionTimestamp == nil {
			placed[pod.Labels["part"]] = true
		}
	}
	for _, p := range s.workloads {
		// A denied DaemonSet may still get its Pods on the nodes of its class.
		if placed[p.name] != wanted(p) && (wanted(p) || p.kind != "DaemonSet") {
			return fmt.Errorf("%s %s: has a Pod: %v", p.kind, p.name, placed[p.name])
		}
	}
	return nil
}

// recreatePods deletes every Pod. Controllers replace theirs, and the test recreates the bare Pods.
func (s *adoptionFixture) recreatePods(t *testing.T) {
	t.Helper()
	objects.Must(t, env.Client.DeleteAllOf(t.Context(), &corev1.Pod{}, client.InNamespace(s.ns), client.GracePeriodSeconds(0)))
	for _, p := range s.workloads {
		if p.kind != "Pod" {
			continue
		}
		harness.Eventually(t, func() error {
			if err := env.Client.Create(t.Context(), p.object()); p.fits {
				return err // the previous Pod may still exist
			}
			return nil
		})
	}
}
