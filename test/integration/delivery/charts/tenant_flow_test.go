package charts_test

import (
	"cmp"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const tenantNamespace, platformSecret = "tenant-acme", "cozystack-values"

// The tenant chart creates a Tenant, its namespace and its Secret. Each application reads that Secret,
// and either names its class in its values or takes the tenant's default.
func TestExamples_FromTenantToScheduledPod(t *testing.T) {
	t.Parallel()
	installTenant(t)
	tenant := release{namespace: tenantNamespace}
	tenant.setInjection(t, false) // it would hide a class that was not delivered
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	examples, err := os.ReadDir(filepath.Join(root, charts.Examples))
	if err != nil {
		t.Fatal(err)
	}
	deploy := func(name, chart, class string) {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			create(t, tenantApplication(name, chart, class))
			if chart == "forgetful" {
				tenant.awaitMatchingEvent(t, "FailedCreate", "ReplicaSet", `lacks nodeSelector `+zone+`=dc2`)
				return
			}
			tenant.awaitScheduledIn(t, name+"-", cmp.Or(class, "dc1"))
		})
	}
	for _, example := range examples {
		deploy(example.Name(), example.Name(), "dc2")
	}
	deploy("defaulted", "stateful", "")

	t.Run("a class that the tenant may not use", func(t *testing.T) {
		class := objects.Class("not-for-acme", map[string]string{zone: "dc3"})
		create(t, class)
		err := world.Client.Create(t.Context(), tenantApplication("forbidden", "db", class.Name))
		if err == nil || !strings.Contains(err.Error(), "denied the request") || !strings.Contains(err.Error(), "dc2") {
			t.Errorf("got %v, want a denial that lists the allowed classes", err)
		}
	})

	t.Run("a chart whose schema rejects the values", func(t *testing.T) {
		t.Parallel()
		create(t, tenantApplication("app", small+"closed", "dc2"))
		tenant.awaitReady(t, "False", "additional properties")
		for _, command := range []string{"status", "why helmrelease/app"} {
			harness.Eventually(t, func() error { // while the controller retries, the release does not show its failure
				out := runInTenant(t, command)
				for _, want := range []string{"schema rejects affinityClass, _scheduling, _namespace", policy.ClassAnnotation + "=dc2", delivery.FormAnnotation + "=pod", "spec.valuesFrom"} {
					if !strings.Contains(out, want) {
						return fmt.Errorf("%s does not print %q:\n%s", command, want, out)
					}
				}
				return nil
			})
		}
		tenant.patch(t, fmt.Sprintf(`{"metadata":{"annotations":{%q:"dc2",%q:"pod"}},"spec":{"values":{"affinityClass":null},"valuesFrom":null}}`,
			policy.ClassAnnotation, delivery.FormAnnotation))
		tenant.awaitRunningIn(t, "dc2")
	})
}

// installTenant deploys the tenant chart, and waits until its default class applies. The parent's Secret
// has _cluster, as on Cozystack.
func installTenant(t *testing.T) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), tenantv1.Root, nil); client.IgnoreAlreadyExists(err) != nil {
		t.Fatal(err)
	}
	tenant := release{chart: "charts/tenant", namespace: tenantv1.Root, values: map[string]any{
		"tenant": map[string]any{"create": true}, "defaultAffinityClass": "dc1", "allowedAffinityClasses": []any{"dc1", "dc2"},
	}}.withClassAnnotation("")
	tenant.SetName(tenantNamespace)
	create(t, &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: platformSecret},
		StringData: map[string]string{"values.yaml": "_cluster: {root-host: example.org}"},
	}, tenant)
	harness.Eventually(t, func() error {
		probe := tenantApplication("probe", "db", "")
		if err := world.Client.Create(t.Context(), probe, client.DryRunAll); err != nil {
			return err
		}
		if class := probe.GetLabels()[policy.ClassLabel]; class != "dc1" {
			return fmt.Errorf("a new release gets class %q", class)
		}
		return nil
	})
}

// tenantApplication returns a HelmRelease that reads the tenant's Secret, and names a class unless that is "".
func tenantApplication(name, chart, class string) *unstructured.Unstructured {
	r := release{chart: chart, namespace: tenantNamespace}
	if class != "" {
		r.values = map[string]any{"affinityClass": class}
	}
	object := r.withClassAnnotation("")
	object.SetName(name)
	object.Object["spec"].(map[string]any)["valuesFrom"] = []any{map[string]any{"kind": "Secret", "name": platformSecret}}
	return object
}

// awaitScheduledIn waits until there are Pods with the prefix, and all have the class and are on its node.
func (r release) awaitScheduledIn(t *testing.T, prefix, class string) {
	t.Helper()
	harness.Eventually(t, func() error {
		pods := r.pods(t, prefix)
		if len(pods) == 0 {
			return fmt.Errorf("no Pod is called %s*", prefix)
		}
		for _, pod := range pods {
			if pod.Spec.NodeName != class || pod.Labels[policy.ClassLabel] != class {
				return fmt.Errorf("Pod %s has class %q and is on node %q", pod.Name, pod.Labels[policy.ClassLabel], pod.Spec.NodeName)
			}
		}
		return nil
	})
}

// runInTenant returns the output of an affinityctl command in the tenant's namespace, followed by its error.
func runInTenant(t *testing.T, args string) string {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), path, append(strings.Fields(args), "-n", tenantNamespace, "--kubeconfig", cp.Kubeconfig())...)
	command.Env = controlplane.Env("HOME=" + t.TempDir())
	out, err := command.CombinedOutput()
	return fmt.Sprint(string(out), err)
}
