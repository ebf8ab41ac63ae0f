package e2e_test

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/discovery"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestDenial_ForbiddenOwnerKindUntilGranted(t *testing.T) {
	ns := governedWithClass(t, "codes-kind")
	installCRD(t, "widgets.example.org", "Widget")
	widget := newObject("example.org/v1", "Widget", ns, "thing")
	create(t, widget)
	pod := podOf(ns, "part", owner("example.org/v1", "Widget", "thing", widget.GetUID()))
	expectDenied(t, pod, ownerDenial(403, "Pod codes-kind/part: its owner's kind Widget.example.org may not be read by the affinity webhook; "+
		"as an admin, add it to the chart value extraOwnerKinds (ClusterRole affinity-webhook-owner-kinds)"))
	file := filepath.Join(t.TempDir(), "pod.json")
	objects.Must(t, os.WriteFile(file, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"part",
"ownerReferences":[{"apiVersion":"example.org/v1","kind":"Widget","name":"thing","uid":%q}]}}`, widget.GetUID()), 0o600))
	predicted := func(want int) {
		t.Helper()
		if out, output, code := affinityctl(t, cp.Kubeconfig(), "why", "-f", file, "-n", ns); code != want {
			t.Errorf("affinityctl why exited with status %d, want %d: %s%s", code, want, out, output)
		}
	}
	predicted(4)

	role := &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "widgets-as-owners", Labels: map[string]string{"affinity.cozystack.io/owner-kinds": "true"}},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{"example.org"}, Resources: []string{"widgets"}, Verbs: []string{"get"}}},
	}
	create(t, role)
	t.Cleanup(func() { remove(t, role) })
	awaitAdmitted(t, pod)
	predicted(0)
}

func TestDenial_UnservedOwnerKind(t *testing.T) {
	ns := governedWithClass(t, "codes-none")
	pod := podOf(ns, "part", owner("nobody.example.org/v1", "Ghost", "thing", "u"))
	expectDenied(t, pod, ownerDenial(403, "Pod codes-none/part: its owner's kind Ghost.nobody.example.org is not served by this cluster; "+
		"remove the owner reference"))
}

// While an aggregated API is down, discovery cannot determine whether it serves the owner's kind.
func TestDenial_UnavailableOwnerIsRetryable(t *testing.T) {
	ns := governedWithClass(t, "codes-down")
	breakAPI(t)
	expectDenied(t, podOf(ns, "part", downOwner()), ownerDenial(503,
		"Pod codes-down/part: its owner, a Thing.down.example.org, could not be read now; try again"))
}

func downOwner() metav1.OwnerReference { return owner("down.example.org/v1", "Thing", "thing", "u") }

// breakAPI registers an aggregated API without a backend until the test ends.
func breakAPI(t testing.TB) {
	t.Helper()
	service := newObject("apiregistration.k8s.io/v1", "APIService", "", "v1.down.example.org")
	service.Object["spec"] = map[string]any{
		"group": "down.example.org", "version": "v1", "groupPriorityMinimum": int64(100), "versionPriority": int64(100),
		"insecureSkipTLSVerify": true, "service": map[string]any{"namespace": "default", "name": "nowhere"},
	}
	create(t, service)
	t.Cleanup(func() { remove(t, service) })
	harness.Eventually(t, func() error { return checkGroupServed(t, "down.example.org") })
}

// installCRD installs a schemaless CRD. name has the form "widgets.example.org".
func installCRD(t *testing.T, name, kind string) {
	t.Helper()
	plural, group, _ := strings.Cut(name, ".")
	crd := newObject("apiextensions.k8s.io/v1", "CustomResourceDefinition", "", name)
	crd.Object["spec"] = map[string]any{
		"group": group, "scope": "Namespaced", "names": map[string]any{"kind": kind, "plural": plural},
		"versions": []any{map[string]any{
			"name": "v1", "served": true, "storage": true,
			"schema": map[string]any{"openAPIV3Schema": map[string]any{"type": "object"}},
		}},
	}
	create(t, crd)
	harness.Eventually(t, func() error { return checkGroupServed(t, group) })
}

// checkGroupServed returns an error unless API discovery lists the group.
func checkGroupServed(t testing.TB, group string) error {
	t.Helper()
	config, err := cp.RESTConfig()
	if err != nil {
		t.Fatal(err)
	}
	client, err := discovery.NewDiscoveryClientForConfig(config)
	if err != nil {
		t.Fatal(err)
	}
	groups, _, failed, err := client.GroupsAndMaybeResources()
	if err != nil {
		return err
	}
	for _, each := range groups.Groups {
		if each.Name == group {
			return nil
		}
	}
	return fmt.Errorf("discovery does not list group %s (failed: %v)", group, failed)
}

func newObject(apiVersion, kind, namespace, name string) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	o.SetAPIVersion(apiVersion)
	o.SetKind(kind)
	o.SetNamespace(namespace)
	o.SetName(name)
	return o
}
