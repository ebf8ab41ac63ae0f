package e2e_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// namespaceAdmin returns a client for a user who has full access to one namespace and none to
// others.
func namespaceAdmin(t *testing.T, ns string) (client.Client, *warningRecorder) {
	t.Helper()
	name := "author-of-" + ns
	create(t, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: ns, Name: "author"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{Kind: rbacv1.UserKind, APIGroup: rbacv1.GroupName, Name: name}},
	})
	config, err := cp.ConfigFor(name, "system:authenticated")
	objects.Must(t, err)
	h := &warningRecorder{}
	config.WarningHandler = rest.WarningHandler(h)
	c, err := client.New(config, client.Options{Scheme: env.Client.Scheme()})
	objects.Must(t, err)
	return c, h
}

// previews calls do and returns the preview warnings that it received.
func (h *warningRecorder) previews(t *testing.T, do func() error) []string {
	t.Helper()
	h.mu.Lock()
	h.warnings = nil
	h.mu.Unlock()
	objects.Must(t, do())
	_, previews := h.split()
	return previews
}

func TestDryRunPreview_DetailDependsOnPermissions(t *testing.T) {
	s, other := newGovernedTestbed(t, "bin-rehearsal")
	other.runPods(t, testPod{name: "busy", on: s.a})
	s.runPods(t, testPod{name: "web", tags: "web", on: s.a})
	admin, adminWarnings := newRecordingClient(t, "jane")
	tenant, tenantWarnings := namespaceAdmin(t, s.namespace)
	trying := func(c client.Client, options ...client.CreateOption) func() error {
		return func() error {
			pod := s.pod(t, testPod{name: "tried", affinity: `{"prefer_with_tag":["web"]}`})
			err := c.Create(t.Context(), pod, options...)
			if err == nil && len(options) == 0 {
				remove(t, pod)
			}
			return err
		}
	}
	harness.Eventually(t, func() error {
		whole := adminWarnings.previews(t, trying(admin, client.DryRunAll))
		if len(whole) == 0 || !strings.HasPrefix(whole[0], "preview: 3 of ") || !strings.Contains(whole[0], "; "+s.a+" (neighbours +1, score ") {
			return fmt.Errorf("an administrator got the previews %q", whole)
		}
		return nil
	})
	counts := tenantWarnings.previews(t, trying(tenant, client.DryRunAll))
	if len(counts) != 1 || !strings.HasPrefix(counts[0], "preview: 3 of ") || !strings.HasSuffix(counts[0], " nodes") {
		t.Errorf("a tenant got the previews %q", counts)
	}
	for name, got := range map[string][]string{
		"an administrator": adminWarnings.previews(t, trying(admin)), "a tenant": tenantWarnings.previews(t, trying(tenant)),
	} {
		if len(got) > 0 {
			t.Errorf("a real request of %s got the previews %q", name, got)
		}
	}
}

func TestDryRunPreview_Workloads(t *testing.T) {
	ns := governed(t, "rehearsed-workloads")
	w := deploy(t, release{ns, "web", "dc1"}).inZone("dc1")
	admin, h := newRecordingClient(t, "jane")
	workloads := map[string]client.Object{
		"Deployment": w.deployment(2), "ReplicaSet": w.replicaSet(2), "StatefulSet": w.statefulSet(),
		"DaemonSet": w.daemonSet(), "Job": w.job(), "CronJob": w.cronJob("0 0 29 2 *"),
	}
	for kind, object := range workloads {
		harness.Eventually(t, func() error {
			got := h.previews(t, func() error {
				return admin.Create(t.Context(), object.DeepCopyObject().(client.Object), client.DryRunAll)
			})
			if !slices.ContainsFunc(got, func(text string) bool { return strings.HasPrefix(text, "preview: 3 of ") }) {
				return fmt.Errorf("%s: %q", kind, got)
			}
			return nil
		})
	}
	// Only the replica count changes. A real update gets no preview, but a dry run shows where the
	// Pods would go.
	d := w.deployment(1)
	create(t, d)
	scaled := func(options ...client.PatchOption) func() error {
		patch := client.RawPatch("application/merge-patch+json", []byte(`{"spec":{"replicas":3}}`))
		return func() error { return admin.Patch(t.Context(), d.DeepCopy(), patch, options...) }
	}
	harness.Eventually(t, func() error {
		if got := h.previews(t, scaled(client.DryRunAll)); len(got) == 0 || !strings.Contains(got[0], "3 of 3 Pods would find a node") {
			return fmt.Errorf("scaled in a dry run: %q", got)
		}
		return nil
	})
	if diff := cmp.Diff([]string(nil), h.previews(t, scaled())); diff != "" {
		t.Errorf("scaled without a dry run (-want +got):\n%s", diff)
	}
	remove(t, d)
}

// A preview must not reveal the tags of Pods in another namespace.
func TestDryRunPreview_HidesTagsOfOtherNamespaces(t *testing.T) {
	s, other := newGovernedTestbed(t, "bin-peek")
	tenant, h := namespaceAdmin(t, s.namespace)
	told := func(value string) []string {
		return h.previews(t, func() error {
			pod := podOf(s.namespace, "tried")
			pod.Annotations = map[string]string{"affinity.cozystack.io/binary": value}
			pod.Spec.NodeSelector = map[string]string{testbedLabel: s.name}
			return tenant.Create(t.Context(), pod, client.DryRunAll)
		})
	}
	values := []string{`{"prefer_with_tag":["secret"]}`, `{"require_without_tag":["secret"]}`}
	var before, after [][]string
	for _, value := range values {
		before = append(before, told(value))
	}
	for _, node := range []string{s.a, s.b} {
		other.runPods(t, testPod{name: "secret-" + node, tags: "secret", on: node})
	}
	for _, value := range values {
		after = append(after, told(value))
	}
	if diff := cmp.Diff(before, after); diff != "" {
		t.Errorf("(-without the tag +with it):\n%s", diff)
	}
	if len(before[0]) == 0 {
		t.Error("got no preview")
	}
	var pods corev1.PodList
	if err := tenant.List(t.Context(), &pods, client.InNamespace(other.namespace)); err == nil {
		t.Error("the user may list the other namespace: the test proves nothing")
	}
}
