package root_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// acme is the namespace of a tenant whose people may read neither Tenants nor exemptions.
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

const viewOfAcme = `{"apiVersion":"cozystack.io/v1alpha1","kind":"NamespaceAffinity","metadata":{"name":"namespace","namespace":"tenant-acme"},"status":{"mode":"deny","tenant":true,
"restricted":true,"allowedClasses":["dc1"],"defaultClass":"dc1","exemptions":[{"name":"importer","spec":{"usernames":["system:serviceaccount:cdi:cdi-sa"],"podSelector":{"matchLabels":{"app":"importer"}},"reason":"disks"}}],
"placements":[{"pod":"good","uid":"p1","at":"2026-12-01T10:00:00Z","node":"n1","outcome":"Honoured"}]}}`

func TestWhatTheServerTellsANamespaceAnswersItsPeople(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		verb         string
		untold, told int // exit codes
		says         string
	}{
		{"classes -n tenant-acme", 1, 1, "dc1 yes, default"}, // the nodes are not known
		{"classes -n tenant-acme", 1, 1, "dc2 no -"},
		{"why pod/good", 4, 0, "placed on n1 at 2026-12-01T10:00:00Z, binary affinity Honoured"},
		{"why pod/disk", 4, 4, "admitted only if system:serviceaccount:cdi:cdi-sa creates it (AffinityExemption importer)"},
		{"audit --fail-on denied,unknown", 1, 0, "2 allowed, 0 denied, 0 warned, 0 not governed, 0 unknown"},
		{"placements good", 4, 0, "tenant-acme/good n1 Honoured - -"},
	} {
		t.Run(tt.verb, func(t *testing.T) {
			for told, code := range map[bool]int{false: tt.untold, true: tt.told} {
				cluster := clitest.Serve(t, clitest.WebManifest)
				for _, object := range strings.Split(acme, "---\n") {
					cluster.Add(t, []byte(object))
				}
				if told {
					cluster.Add(t, []byte(viewOfAcme))
				}
				cluster.Forbid("tenants", "affinityexemptions", "nodes", "configmaps")
				got, out, errs := clitest.Invoke(t, "", append(strings.Fields(tt.verb), "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme"))...)
				if got != code || strings.Contains(strings.Join(strings.Fields(out), " "), tt.says) != told {
					t.Errorf("told %v: exit code %d, want %d and %q:\n%s%s", told, got, code, tt.says, out, errs)
				}
			}
		})
	}
}

// toldOf is a cluster whose user reads neither Tenants nor exemptions, with namespaces that are
// tenants' by their names alone, each told what holds there.
func toldOf(t *testing.T, status map[string]string) string {
	t.Helper()
	cluster := clitest.Serve(t, clitest.WebManifest)
	for _, object := range strings.Split(acme, "---\n")[1:3] {
		cluster.Add(t, []byte(object))
	}
	for namespace, told := range status {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":%q,"labels":{"affinity.cozystack.io/enforce":"deny"}}}`, namespace))
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"cozystack.io/v1alpha1","kind":"NamespaceAffinity","metadata":{"name":"namespace","namespace":%q},
"status":{"mode":"deny","tenant":true,"restricted":true,%s}}`, namespace, told))
	}
	cluster.Forbid("tenants", "affinityexemptions", "nodes")
	return cluster.Kubeconfig(t, "default")
}

func TestWhatANamespaceIsToldOpensNoFence(t *testing.T) {
	t.Parallel()
	const dc1 = `"allowedClasses":["dc1"]`
	for _, tt := range []struct {
		name       string
		status     map[string]string
		pods, says string
	}{
		{"of the one above", map[string]string{"tenant-a": dc1, "tenant-a-b": dc1},
			clitest.PodInZone("tenant-a", "dc1") + clitest.PodInZone("tenant-a-b", "dc1") + clitest.PodInZone("tenant-a", "dc2"), "may leave its tenant's"},
		{"of one whose Tenant is lost", map[string]string{"tenant-a-b": `"closed":true`}, clitest.PodInZone("tenant-a-b", "dc1"), "does not exist"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.pods, "why", "-f", "-", "--kubeconfig", toldOf(t, tt.status))
			if code != 1 || !strings.Contains(strings.Join(strings.Fields(out), " "), tt.says) {
				t.Errorf("exit code %d, want 1 and %q:\n%s%s", code, tt.says, out, errs)
			}
		})
	}
}

// Whoever forgets a flag of the server's would be told that nothing is refused there, and adopt would
// make the mode milder.
func TestNoNamespaceIsOpenThatTheServerHoldsByOtherRules(t *testing.T) {
	t.Parallel()
	const tenants = `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"name":"acme","namespace":"tenant-root"}}`
	ofAll := []string{"audit -A", "audit -A --placed", "releases", "export vap -A", "impact -f " + clitest.WriteFile(t, strings.Split(acme, "---\n")[1])}
	for _, tt := range []struct {
		label, forbidden string
		verbs            []string
		code             int
		says             string
	}{
		{"example.org/governed", "", []string{"why pod/disk", "audit", "adopt tenant-acme --apply"}, 4, "--platform-label"},
		{"affinity.cozystack.io/enforce", "", []string{"why pod/disk", "audit"}, 4, "--tenant-source"},
		{"example.org/governed", "", ofAll, 1, "--platform-label"},
		{"affinity.cozystack.io/enforce", "", append(ofAll, "tenants", "classes dc1"), 1, "--tenant-source"},
		{"example.org/governed", "tenants", []string{"why pod/disk"}, 1, "may leave its tenant's"},
	} {
		cluster := clitest.Serve(t, clitest.WebManifest)
		for _, object := range append(strings.Split(strings.Replace(acme, "affinity.cozystack.io/enforce", tt.label, 1), "---\n"), tenants, viewOfAcme) {
			cluster.Add(t, []byte(object))
		}
		cluster.Forbid(tt.forbidden)
		for _, verb := range tt.verbs {
			code, out, errs := clitest.Invoke(t, "", append(strings.Fields(verb), "--kubeconfig", cluster.Kubeconfig(t, "tenant-acme"))...)
			if code != tt.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), tt.says) {
				t.Errorf("%s, %+v: exit code %d:\n%s%s", verb, tt, code, out, errs)
			}
		}
	}
}

func TestNoFlagIsAskedForThatWouldChangeNothing(t *testing.T) {
	t.Parallel()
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
	for verb, asks := range map[string]bool{
		"tenants" + of: false, "export vap -n tenant-lost" + of: false, "releases -n tenant-lost" + dump: false,
		"export vap -n other" + of: true, "releases" + dump: true,
	} {
		if _, out, errs := clitest.Invoke(t, "", strings.Fields(verb)...); strings.Contains(out+errs, "--tenant-source") != asks {
			t.Errorf("%s: %s%s", verb, out, errs)
		}
	}
}
