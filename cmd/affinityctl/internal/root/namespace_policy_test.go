package root_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// acme is a tenant namespace whose users may not read Tenants or AffinityExemptions.
const acme = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"tenant-acme","labels":{"affinity.cozystack.io/enforce":"deny","affinity.cozystack.io/tenant":"true"}}}
---
{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc1"},"spec":{"nodeSelector":{"zone":"dc1"}}}
---
{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"dc2"},"spec":{"nodeSelector":{"zone":"dc2"}}}
---
{"apiVersion":"v1","kind":"Pod","metadata":{"name":"good","namespace":"tenant-acme","uid":"p1"},"spec":{"nodeName":"n1","nodeSelector":{"zone":"dc1"},"containers":[{"name":"c","image":"c"}]},"status":{"phase":"Running"}}
---
{"apiVersion":"v1","kind":"Pod","metadata":{"name":"disk","namespace":"tenant-acme","uid":"p2","labels":{"app":"importer"}},"spec":{"nodeName":"n1","containers":[{"name":"c","image":"c"}]},"status":{"phase":"Running"}}
`

const acmeNamespaceAffinity = `{"apiVersion":"cozystack.io/v1alpha1","kind":"NamespaceAffinity","metadata":{"name":"namespace","namespace":"tenant-acme"},"status":{"mode":"deny","tenant":true,
"restricted":true,"allowedClasses":["dc1"],"defaultClass":"dc1","exemptions":[{"name":"importer","spec":{"usernames":["system:serviceaccount:cdi:cdi-sa"],"podSelector":{"matchLabels":{"app":"importer"}},"reason":"disks"}}],
"placements":[{"pod":"good","uid":"p1","at":"2026-12-01T10:00:00Z","node":"n1","outcome":"Honoured"}]}}`

func TestNamespaceAffinity_ServesNamespaceUsers(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	for _, tt := range []struct {
		command                string
		unpublished, published int // exit statuses without and with the NamespaceAffinity
		says                   string
	}{
		{"classes -n tenant-acme", 1, 0, "dc1 yes, default unknown 0 0 zone=dc1"},
		{"classes -n tenant-acme", 1, 0, "dc2 no unknown 0 0 zone=dc2"},
		{"why pod/good", 4, 0, "placed: on n1 at 2026-12-01T10:00:00Z, binary affinity Honoured"},
		{"why pod/disk", 4, 4, "admitted only if system:serviceaccount:cdi:cdi-sa creates it (AffinityExemption importer)"},
		{"audit --fail-on denied,unknown", 1, 0, "2 Pods: 2 allowed"},
		{"placements good", 4, 0, "tenant-acme/good n1 Honoured - -"},
	} {
		t.Run(tt.command, func(t *testing.T) {
			for published, code := range map[bool]int{false: tt.unpublished, true: tt.published} {
				cluster := clitest.Serve(t, clitest.WebManifest)
				for _, object := range strings.Split(acme, "---\n") {
					cluster.Add(t, []byte(object))
				}
				if published {
					cluster.Add(t, []byte(acmeNamespaceAffinity))
				}
				cluster.Forbid("tenants", "affinityexemptions", "nodes", "configmaps")
				got, out, errs := clitest.Invoke(t, "", append(strings.Fields(tt.command), "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme"))...)
				if got != code || strings.Contains(strings.Join(strings.Fields(out), " "), tt.says) != published {
					t.Errorf("published %v: exit code %d, want %d and %q:\n%s%s", published, got, code, tt.says, out, errs)
				}
			}
		})
	}
}

// serveNamespaceAffinities starts a cluster where Tenants and AffinityExemptions are forbidden, and
// returns its kubeconfig. Each namespace has a NamespaceAffinity with the given status fields, and
// is a tenant's only by its name.
func serveNamespaceAffinities(t *testing.T, status map[string]string) string {
	t.Helper()
	cluster := clitest.Serve(t, clitest.WebManifest)
	for _, object := range strings.Split(acme, "---\n")[1:3] {
		cluster.Add(t, []byte(object))
	}
	for namespace, published := range status {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q,"labels":{"affinity.cozystack.io/enforce":"deny"}}}`, namespace))
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"cozystack.io/v1alpha1","kind":"NamespaceAffinity","metadata":{"name":"namespace","namespace":%q},
"status":{"mode":"deny","tenant":true,"restricted":true,%s}}`, namespace, published))
	}
	cluster.Forbid("tenants", "affinityexemptions", "nodes")
	return cluster.Kubeconfig(t, "default")
}

func TestNamespaceAffinity_KeepsAllowedNodes(t *testing.T) {
	t.Parallel()
	const dc1 = `"allowedClasses":["dc1"]`
	for _, tt := range []struct {
		name       string
		status     map[string]string
		pods, says string
	}{
		{"a child does not replace its parent", map[string]string{"tenant-a": dc1, "tenant-a-b": dc1},
			clitest.PodInZone("tenant-a", "dc1") + clitest.PodInZone("tenant-a-b", "dc1") + clitest.PodInZone("tenant-a", "dc2"), "FenceBroken"},
		{"a missing Tenant", map[string]string{"tenant-a-b": `"closed":true`}, clitest.PodInZone("tenant-a-b", "dc1"), "does not exist"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.pods, "why", "-f", "-", "--kubeconfig", serveNamespaceAffinities(t, tt.status))
			if code != 1 || !strings.Contains(strings.Join(strings.Fields(out), " "), tt.says) {
				t.Errorf("exit code %d, want 1 and %q:\n%s%s", code, tt.says, out, errs)
			}
		})
	}
}

// Without this check, a user who omits one of the server's flags would see no denials, and adopt
// would weaken the mode.
func TestServerRules_StricterServerIsReported(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	const tenants = `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"name":"acme","namespace":"tenant-root"}}`
	ofAll := []string{"audit -A", "audit -A --placed", "workloads", "export vap -A", "impact -f " + clitest.WriteFile(t, strings.Split(acme, "---\n")[1])}
	for _, tt := range []struct {
		label, forbidden string
		commands         []string
		code             int
		says             string
	}{
		{"example.org/governed", "", []string{"why pod/disk", "audit", "adopt tenant-acme --apply"}, 4, "--platform-label"},
		{"affinity.cozystack.io/enforce", "", []string{"why pod/disk", "audit"}, 4, "--tenant-source"},
		{"example.org/governed", "", ofAll, 1, "--platform-label"},
		{"affinity.cozystack.io/enforce", "", append(ofAll, "tenants", "classes dc1"), 1, "--tenant-source"},
		{"example.org/governed", "tenants", []string{"why pod/disk"}, 1, "FenceBroken"},
	} {
		cluster := clitest.Serve(t, clitest.WebManifest)
		for _, object := range append(strings.Split(strings.Replace(acme, "affinity.cozystack.io/enforce", tt.label, 1), "---\n"), tenants, acmeNamespaceAffinity) {
			cluster.Add(t, []byte(object))
		}
		cluster.Forbid(tt.forbidden)
		for _, command := range tt.commands {
			code, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme"))...)
			if code != tt.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), tt.says) {
				t.Errorf("%s, %+v: exit code %d:\n%s%s", command, tt, code, out, errs)
			}
		}
	}
}

func TestServerRules_ReportsOnlyRelevantMismatch(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	const closed = `{apiVersion: v1, kind: Namespace, metadata: {name: tenant-lost, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/tenant: "true"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: NamespaceAffinity, metadata: {name: namespace, namespace: tenant-lost}, status: {mode: deny, restricted: true, closed: true}}
---
{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: other, namespace: tenant-root}}
`
	const stricter = `---
{apiVersion: v1, kind: Namespace, metadata: {name: other}}
---
{apiVersion: cozystack.io/v1alpha1, kind: NamespaceAffinity, metadata: {name: namespace, namespace: other}, status: {mode: deny}}
`
	of, dump := " --kubeconfig="+apiserver.New(t, closed+stricter).Kubeconfig(t, ""), " --snapshot="+clitest.WriteFile(t, closed+stricter)
	withoutNamespaces := apiserver.New(t, closed+stricter)
	withoutNamespaces.Forbid("namespaces")
	for command, asks := range map[string]bool{
		"tenants --kubeconfig=" + withoutNamespaces.Kubeconfig(t, ""): false, "tenants" + of: true, "export vap -n tenant-lost" + of: false, "releases -n tenant-lost" + dump: false,
		"export vap -n other" + of: true, "workloads" + dump: true,
	} {
		if _, out, errs := clitest.Invoke(t, "", strings.Fields(command)...); strings.Contains(out+errs, "--tenant-source") != asks {
			t.Errorf("%s: %s%s", command, out, errs)
		}
	}
}

func TestServerRules_HintNamesFlagOfDefaultInstallation(t *testing.T) {
	t.Parallel()
	clitest.AssumeLabelledOnly(t)
	snapshot := clitest.TwoZones("", "", clitest.StatefulSet("", "", "", "n1"),
		clitest.Object("cozystack.io/v1alpha1", "NamespaceAffinity", "namespace", "", "status: {mode: warn}"))
	args := []string{"impact", "--snapshot", "-", "-f", clitest.WriteFile(t, clitest.Class("dc3", "nodeSelector: {zone: dc3}"))}

	clitest.ExpectJSON(t, snapshot, 1, `any(.notes[]; contains("--platform-all"))`, args...)
	clitest.ExpectJSON(t, snapshot, 0, `.notes | length == 0`, append(args, "--platform-all=warn")...)
}
