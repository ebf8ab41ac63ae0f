package tasks_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The steps follow one cluster from before the install to an outage, so each needs the ones before.
func TestTasks(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := user{cp.Kubeconfig(), t.TempDir()}
	admin.waitForStatus(t, 1, "server Problem NotInstalled", "kubernetes OK", "cert-manager Warning", "permissions OK")

	installed := install(t, cp)
	admin.waitForStatus(t, 0, "webhook OK", "certificate OK", "classes OK")

	t.Run("an admin restricts a namespace to a class", func(t *testing.T) { restrictNamespace(t, cp, admin) })
	t.Run("a tenant fixes a Deployment without Pods", func(t *testing.T) { fixDeployment(t, installed, admin) })

	t.Run("status uses the server's settings", func(t *testing.T) {
		// The server gets a platform label that the webhook configurations lack.
		options := platform.Options{Values: []string{platform.LabelledOnly}, Flags: []string{"--platform-label=" + platformLabel, "--platform-mode=warn"}}
		objects.Must(t, installed.Upgrade(t.Context(), options))
		createNamespace(t, cp, "by-platform", map[string]string{platformLabel: "true"})
		admin.waitForStatus(t, 1, "webhook Problem WebhookNotCalled")
		admin.mustRun(t, "kubectl label namespace by-platform "+platformLabel+"-")
		admin.waitForStatus(t, 0, "webhook OK")
	})
	t.Run("status reports an outage", func(t *testing.T) {
		if err := cp.Kill(platform.Server); err != nil {
			t.Fatal(err)
		}
		admin.waitForStatus(t, 1, "webhook Problem WebhookUnreachable")
		admin.mustRun(t, "kubectl delete validatingwebhookconfiguration affinity-webhook-admission")
		admin.waitForStatus(t, 1, "webhook Problem WebhookNotConfigured")
	})
}

const platformLabel = "example.org/governed"

// install installs the webhook with the chart's defaults, and creates the classes dc1 and dc2 with one node each.
func install(t *testing.T, cp *controlplane.ControlPlane) *platform.Platform {
	t.Helper()
	installed, err := platform.Install(t.Context(), cp, platform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	var nodes []controlplane.NodeSpec
	for _, zone := range []string{"dc1", "dc2"} {
		labels := map[string]string{corev1.LabelTopologyZone: zone}
		class := objects.Class(zone, labels)
		if err := installed.Client.Create(t.Context(), class); err != nil {
			t.Fatal(err)
		}
		nodes = append(nodes, controlplane.NodeSpec{Name: zone, Labels: labels})
	}
	if err := cp.AddNodes(t.Context(), nodes); err != nil {
		t.Fatal(err)
	}
	return installed
}

func createNamespace(t *testing.T, cp *controlplane.ControlPlane, name string, labels map[string]string) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), name, labels); err != nil {
		t.Fatal(err)
	}
}

func restrictNamespace(t *testing.T, cp *controlplane.ControlPlane, admin user) {
	createNamespace(t, cp, "shop", nil)
	admin.mustRun(t, "kubectl cordon dc1")
	admin.mustRun(t, "kubectl -n shop create deployment web --image=none")
	waitForNodes(t, admin, "shop", "dc2")
	admin.mustRun(t, "kubectl uncordon dc1")

	task := admin.startTask(t)
	task.do(t, "affinityctl classes", 0)
	task.do(t, "kubectl annotate namespace shop affinity.cozystack.io/allowed-classes=dc1 affinity.cozystack.io/default-class=dc1", 0)
	admin.waitForStatus(t, 0, "namespaces Warning NotEnforced") // standard mode is no security boundary
	task.do(t, "affinityctl adopt shop --inject --apply", 0)
	task.do(t, "kubectl rollout restart deployment web -n shop", 0)
	waitForNodes(t, admin, "shop", "dc1")
	if out := strings.Join(strings.Fields(task.do(t, "affinityctl status", 0)), " "); !strings.Contains(out, "shop deny dc1 dc1 yes") {
		t.Errorf("status does not show the namespace's policy")
	}

	const elsewhere = `kubectl -n shop run elsewhere --image=none --dry-run=server --overrides={"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"dc2"}}}`
	harness.Eventually(t, func() error {
		if out, code := admin.run(t, elsewhere); code == 0 || !strings.Contains(out, "denied the request") {
			return fmt.Errorf("a Pod for another zone is not denied: %s", out)
		}
		return nil
	})
	admin.mustRun(t, "kubectl -n shop create deployment plain --image=none --replicas=3")
	waitForNodes(t, admin, "shop", "dc1 dc1 dc1 dc1")
}

func fixDeployment(t *testing.T, installed *platform.Platform, admin user) {
	createNamespace(t, installed.ControlPlane, "team", map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "true"})
	admin.mustRun(t, "kubectl annotate namespace team "+policy.AllowedClassesAnnotation+"=dc1")
	admin.mustRun(t, "kubectl -n team create rolebinding tenant --clusterrole=edit --user=tenant")
	kubeconfig, err := installed.Kubeconfig("tenant", "tenant", "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	tenant := user{kubeconfig, t.TempDir()}
	tenant.mustRun(t, "kubectl config set-context --current --namespace=team")
	waitForOutput(t, tenant, "kubectl get namespaceaffinity namespace -o jsonpath={.status.restricted}", "true")
	tenant.mustRun(t, "kubectl create deployment web --image=none --replicas=2")
	waitForOutput(t, tenant, "affinityctl denials -n team --no-headers", "Current Denied FenceBroken")
	if out := tenant.mustRun(t, "affinityctl classes -n team"); strings.Contains(out, "forbidden") || !strings.Contains(out, corev1.LabelTopologyZone+"=dc1") {
		t.Errorf("classes -n for a tenant:\n%s", out)
	}

	task := tenant.startTask(t)
	out := task.do(t, "affinityctl status", 1)
	for _, want := range []string{"Deployment team/web is missing 2 Pods", policy.ClassAnnotation, "dc1"} {
		if !strings.Contains(out, want) {
			t.Errorf("status does not say %q", want)
		}
	}
	if strings.Contains(out, "forbidden") || strings.Contains(out, "shop") {
		t.Error("status shows RBAC errors or another namespace")
	}
	task.do(t, "kubectl annotate deployment web affinity.cozystack.io/class=dc1", 0)
	waitForNodes(t, admin, "team", "dc1 dc1")
	task.do(t, "affinityctl status", 0)

	waitForOutput(t, tenant, "affinityctl denials -n team --no-headers", "Resolved Denied FenceBroken")
	tenant.waitForStatus(t, 0, "server NotChecked", "certificate OK", "webhook OK", "namespaces OK", "classes OK", "owners OK")
}

// waitForNodes waits until the Pods of a namespace are on exactly these nodes.
func waitForNodes(t *testing.T, u user, namespace, nodes string) {
	t.Helper()
	waitForOutput(t, u, "kubectl -n "+namespace+" get pods -o jsonpath=<{.items[*].spec.nodeName}>", "<"+nodes+">")
}

func waitForOutput(t *testing.T, u user, line, want string) {
	t.Helper()
	harness.Eventually(t, func() error {
		if out, code := u.run(t, line); code != 0 || !strings.Contains(strings.Join(strings.Fields(out), " "), want) {
			return fmt.Errorf("%s: exit code %d, no %q in:\n%s", line, code, want, out)
		}
		return nil
	})
}
