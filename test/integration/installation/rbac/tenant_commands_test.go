package rbac_test

import (
	"bytes"
	"errors"
	"os/exec"
	"regexp"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/tools/clientcmd"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// hidden is part of the name of every object of the other tenant.
const hidden = "hidden"

const files = "../../../../cmd/affinityctl/testdata/examples/"

// commandCase is an affinityctl command line with its exit code and a substring of its output.
// viewerOutput, if set, replaces output for a user who has only the view role.
type commandCase struct {
	args                 string
	code                 int
	output, viewerOutput string
}

// A command names the permission that the tenant lacks.
const (
	noRelease = `cannot get resource "helmreleases"`
	noNode    = `cannot list resource "nodes"`
	broken    = "topology.kubernetes.io/zone=dc1"
)

var commandCases = []commandCase{
	{"why pod/web-0", 4, broken, noRelease},
	{"why rs/web", 4, broken, noRelease}, // the exemptions, which may cover its Pods, cannot be read
	{"why hr/web", 4, broken, noRelease},
	{"why -f " + files + "pod.yaml", 4, `cannot get resource "tenants"`, ""},
	{"lineage pod/web-0", 0, "Resolved: HelmRelease tenant-shop/web", noRelease},
	{"audit", 1, broken, noRelease},
	{"audit -A", 4, "cannot list resource", ""},
	{"adopt tenant-shop", 1, broken, noRelease},
	{"impact -f " + files + "classes.yaml -n tenant-shop", 1, broken, noRelease},
	{"impact -f " + files + "classes.yaml", 4, "cannot list resource", ""},
	{"classes -A", 1, noNode, ""},
	{"classes -n tenant-shop", 1, "WORKLOADS", ""},
	{"classes dc1 -n tenant-shop", 1, "1 (tenant-shop/web)", "Releases:    unknown"},
	{"binary find", 1, `cannot list resource "clusters"`, ""},
	{"binary find -A", 4, `cannot list resource "pods"`, ""},
	{"binary convert {\"cache\":100}", 0, "prefer_with_tag", ""},
	{"preview -f " + files + "pod.yaml", 4, noNode, ""},
	{"nodes", 4, noNode, ""},
	{"drain n1", 4, noNode, ""},
	{"depends pod/web-0", 4, noNode, ""},
	{"placements", 4, `cannot list resource "configmaps"`, ""},
	{"denials -A", 4, `cannot list resource "events"`, ""},
	{"workloads -A", 4, `cannot list resource "tenants"`, ""},
	{"workloads -A", 4, "select your namespace with -n", ""},
	{"tenants", 4, `cannot list resource "tenants"`, ""},
	{"status", 1, "namespace tenant-shop was read", ""},
	{"maintain n1", 4, noNode, ""},
	{"export vap", 4, `cannot list resource "tenants"`, ""},
	{"ui --snapshot none.yaml", 2, "none.yaml", ""}, // test/integration/admission/envtest tests the UI itself
	{"check -f " + files + "deployment.yaml --classes " + files + "classes --class dc1", 0, "The check passes: 1 object is allowed", ""},
	{"deliver --chart ../../../../charts/examples/web", 0, "annotations", ""},
	{"replay " + files + "reviews.jsonl", 0, "Nothing changes in 1 recorded review", ""},
	{"version", 0, "affinityctl", ""},
}

// casesWithNamespaceAffinity are commands that depend on Tenants and exemptions, which a tenant
// cannot read. They succeed once the namespace has a NamespaceAffinity.
var casesWithNamespaceAffinity = []commandCase{
	{"why pod/web-0", 1, broken, ""},
	{"why -f " + files + "pod.yaml", 1, "FenceBroken", ""},
	{"classes", 0, "yes, default", ""},
	{"status", 1, broken, ""},
	{"placements", 0, "Honoured", ""},
}

// Every command either works for a tenant or names what it may not read. None reports success for
// data that it could not read, and none reveals another tenant's objects.
func TestCommands_WithTenantPermissions(t *testing.T) {
	t.Parallel()
	for _, verb := range regexp.MustCompile(`(?m)^affinityctl (.*?) [\[(|A-Z-].*flags\]$`).FindAllStringSubmatch(readFile(t, "docs/reference/cli.md"), -1) {
		if !slices.ContainsFunc(commandCases, func(a commandCase) bool { return strings.HasPrefix(a.args+" ", verb[1]+" ") }) {
			t.Errorf("affinityctl %s has no test case", verb[1])
		}
	}
	cp := controlplane.ForTest(t, controlplane.Options{
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
	})
	world, err := platform.Prepare(t.Context(), cp, platform.Options{})
	if err != nil {
		t.Fatal(err)
	}
	createTwoTenants(t, world)
	kubeconfigs := map[string]string{}
	for _, role := range []string{"view", "edit", "admin"} {
		kubeconfigs[role] = kubeconfigWithRole(t, world, role)
		for _, a := range commandCases {
			want, code := a.output, a.code
			if role == "view" && a.viewerOutput != "" {
				want = a.viewerOutput
			}
			out, got := runCommand(t, kubeconfigs[role], a.args)
			if !strings.Contains(out, want) || got != code && (want != a.viewerOutput || got == 0) || strings.Contains(out, hidden) {
				t.Errorf("%s: %s: exit code %d, want %d and %q:\n%s", role, a.args, got, code, want, out)
			}
		}
	}
	told := &v1alpha1.NamespaceAffinity{ObjectMeta: metav1.ObjectMeta{Namespace: shop, Name: v1alpha1.NamespaceAffinityName}}
	told.Status = v1alpha1.NamespaceAffinityStatus{Mode: "deny", Tenant: true, Restricted: true, AllowedClasses: []string{"dc1", "dc2"}, DefaultClass: "dc1",
		Placements: []v1alpha1.NamespacePlacement{{Pod: "web-0", UID: "u", At: "2026-12-01T10:00:00Z", Node: "n1", Outcome: "Honoured"}}}
	if err := world.Client.Create(t.Context(), told); err != nil {
		t.Fatal(err)
	}
	for command, want := range map[string]string{"workloads": "web", "classes": "yes, default", "denials": "No ", "tenants": "dc2"} {
		out, code := runCommand(t, kubeconfigs["edit"], command)
		fellBack := strings.Contains(out, "Showing only namespace "+shop) && strings.Contains(out, want)
		if !fellBack || code > 1 || command == "workloads" && code != 0 || strings.Contains(out, hidden) {
			t.Errorf("%s: exit code %d, want %q from the namespace of the context:\n%s", command, code, want, out)
		}
	}
	kubeconfig, err := world.Kubeconfig("edit", "edit", "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	for _, a := range casesWithNamespaceAffinity {
		if out, code := runCommand(t, kubeconfig, a.args+" --namespace "+shop); !strings.Contains(out, a.output) || code != a.code {
			t.Errorf("%s: exit code %d, want %d and %q:\n%s", a.args, code, a.code, a.output, out)
		}
	}
}

// createTwoTenants creates two tenants, each with a Pod on the same node that violates its class.
func createTwoTenants(t *testing.T, world *platform.Platform) {
	t.Helper()
	for _, space := range []string{tenantv1.Root, shop, "tenant-" + hidden} {
		labels := map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "false", policy.TenantLabel: "true"}
		if err := world.ControlPlane.CreateNamespace(t.Context(), space, labels); err != nil {
			t.Fatal(err)
		}
	}
	theirs := tenant(t)
	theirs.SetName(hidden)
	made := []client.Object{class("dc1"), class("dc2"), tenant(t), theirs, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "n1"}}}
	for space, name := range map[string]string{shop: "web", "tenant-" + hidden: hidden} {
		r, set := release(), replicaSet(name, nil)
		r.SetName(name)
		set.Labels = map[string]string{lineage.LabelFluxName: name, lineage.LabelFluxNamespace: space, "tag.affinity.cozystack.io/" + name: "true"}
		pod := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Name: name + "-0", Labels: set.Labels}, Spec: set.Spec.Template.Spec}
		pod.Spec.NodeName = "n1"
		for _, object := range []client.Object{r, set, pod} {
			object.SetNamespace(space)
			made = append(made, object)
		}
	}
	for _, object := range made {
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatalf("create %T %s: %v", object, object.GetName(), err)
		}
	}
}

// kubeconfigWithRole binds a user to a built-in role in the namespace shop, waits until the chart's
// rules are aggregated into that role, and returns the user's kubeconfig.
func kubeconfigWithRole(t *testing.T, world *platform.Platform, role string) string {
	t.Helper()
	binding := &rbacv1.RoleBinding{ObjectMeta: metav1.ObjectMeta{Namespace: shop, Name: role},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: role}}}
	if err := world.Client.Create(t.Context(), binding); err != nil {
		t.Fatal(err)
	}
	harness.Eventually(t, func() error {
		built := &rbacv1.ClusterRole{}
		err := world.Client.Get(t.Context(), client.ObjectKey{Name: role}, built)
		if err == nil && !slices.ContainsFunc(built.Rules, func(r rbacv1.PolicyRule) bool { return slices.Contains(r.Resources, "tenants") }) {
			err = errors.New("ClusterRole " + role + " does not have the chart's rules yet")
		}
		return err
	})
	kubeconfig, err := world.Kubeconfig(role, role, "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	config, err := clientcmd.LoadFromFile(kubeconfig)
	if err == nil {
		config.Contexts[config.CurrentContext].Namespace = shop
		err = clientcmd.WriteToFile(*config, kubeconfig)
	}
	if err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

// runCommand runs affinityctl and returns its combined output and exit code.
func runCommand(t *testing.T, kubeconfig, args string) (string, int) {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	var said bytes.Buffer
	command := exec.CommandContext(t.Context(), path, strings.Split(args, " ")...)
	command.Stdout, command.Stderr, command.Env = &said, &said, controlplane.Env("HOME="+t.TempDir(), "KUBECONFIG="+kubeconfig)
	if err := command.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	return said.String(), command.ProcessState.ExitCode()
}
