package main

import (
	"errors"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// said is what a verb says of namespace shop of testdata/world/running.yaml, with more objects.
func said(t *testing.T, verb string, more ...string) (int, string) {
	t.Helper()
	cluster := served(t, "testdata/world/running.yaml")
	for _, object := range more {
		cluster.Add(t, []byte(object))
	}
	args := []string{verb, "--kubeconfig", cluster.Kubeconfig(t, "shop")}
	if verb == "adopt" {
		args = append(args, "shop")
	}
	code, out, errs := invoke(t, "", args...)
	if errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	return code, strings.Join(strings.Fields(out), " ")
}

func exempting(name, spec string) string {
	return `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityExemption","metadata":{"name":"` + name + `"},"spec":{"reason":"ours",` + spec + `}}`
}

const (
	governedShop = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"shop","labels":{"affinity.cozystack.io/enforce":"audit"}}}`
	ofAgents     = `"usernames":["system:serviceaccount:kube-system:daemon-set-controller"],"ownerKind":{"group":"apps","kind":"DaemonSet"}`
	ofDatabases  = `"usernames":["system:serviceaccount:cnpg:manager"],"ownerKind":{"group":"postgresql.cnpg.io","kind":"Cluster"}`
)

func TestAdoptForetellsAndAwaitsWhatBecomesOfRunningReleases(t *testing.T) {
	const (
		mended = `{"apiVersion":"postgresql.cnpg.io/v1","kind":"Cluster","metadata":{"name":"ledger","namespace":"shop","uid":"c-ledger","labels":{"helm.toolkit.fluxcd.io/name":"web"}},
		"spec":{"instances":1,"affinity":{"nodeSelector":{"topology.kubernetes.io/zone":"dc1"}}}}`
		upgraded = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"web","namespace":"shop","uid":"hr-web","generation":2,
		"labels":{"apps.cozystack.io/affinity-class":"dc1"},"annotations":{"affinity.cozystack.io/class-source":"explicit"}},
		"spec":{"valuesFrom":[{"kind":"ConfigMap","name":"common"}]},"status":{"observedGeneration":1,"conditions":[{"type":"Ready","status":"True"}]}}`
	)
	for _, tt := range []struct {
		name string
		more []string
		code int
		want []string
	}{
		{"a class that stands in a ConfigMap", nil, 0, []string{
			"HelmRelease shop/web (class dc1, mode none): 2 of 2 Pods", "Not given its class: its namespace is not governed", "Next: kubectl label namespace shop",
			"system:serviceaccount:kube-system:daemon-set-controller (DaemonSet.apps): agent-x", "the account of its operator (Cluster.postgresql.cnpg.io): ledger-1",
		}},
		{"what its operator would make now", []string{mended}, 0, []string{
			"shop/web (class dc1, mode none): 1 of 2 Pods", "1 Pods are of before their workload was changed, and what takes their place keeps its class",
		}},
		{"it is derived", []string{governedShop}, 1, []string{"is in mode audit. Releases are being given their class, or are upgraded with it; ask again when they are ready: web"}},
		{"its chart is upgraded", []string{governedShop, upgraded}, 1, []string{"ask again when they are ready: web"}},
		{"its upgrade has failed, and its Pods pass as those of before", []string{governedShop, strings.NewReplacer(`"observedGeneration":1`, `"observedGeneration":2`, `"True"`, `"False"`,
			`"explicit"`, `"explicit","affinity.cozystack.io/previous-class":"-"`).Replace(upgraded)}, 1, []string{"ask again when they are ready: web"}},
		{"all that breaks its class is exempt", []string{governedShop, strings.Replace(upgraded, `"observedGeneration":1`, `"observedGeneration":2`, 1), exempting("agents", ofAgents), exempting("databases", ofDatabases)}, 0, []string{
			"2 allowed, 0 denied, 0 warned, 0 not governed, 0 unknown", "1 Pods are outside their class or tenant and are let through, if whom it names creates them, by AffinityExemption agents: ours", "enforce=warn",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out := said(t, "adopt", tt.more...)
			for _, want := range tt.want {
				if code != tt.code || !strings.Contains(out, want) {
					t.Errorf("exit code %d, want %d and %q in\n%s", code, tt.code, want, out)
				}
			}
		})
	}
}

func TestAnAuditKnowsWhomAnExemptionIsFor(t *testing.T) {
	for _, tt := range []struct{ name, exemption, want string }{
		{"the controller of such Pods", ofAgents, "1 allowed, 1 denied, 0 warned, 0 not governed, 0 unknown"},
		{"all accounts of its namespace", `"usernames":["system:serviceaccount:kube-system:*"]`, "1 allowed, 0 denied, 0 warned, 0 not governed, 1 unknown"},
		{"another controller", `"usernames":["system:serviceaccount:kube-system:job-controller"],"podSelector":{"matchLabels":{"a":"b"}}`, "0 allowed, 2 denied"},
		{"an operator, of its own Pods", ofDatabases, "1 allowed, 1 denied, 0 warned, 0 not governed, 0 unknown"},
		{"somebody, of any Pods", `"usernames":["jane"]`, "0 allowed, 1 denied, 0 warned, 0 not governed, 1 unknown"},
	} {
		if _, out := said(t, "audit", exempting("one", tt.exemption)); !strings.Contains(out, tt.want) {
			t.Errorf("%s: want %q in\n%s", tt.name, tt.want, out)
		}
	}
}

func TestAnAuditSeesEveryWorkloadWithoutItsPodsAndNoOther(t *testing.T) {
	const of = `"metadata":{"name":"alone","namespace":"shop","uid":"u","labels":{"helm.toolkit.fluxcd.io/name":"web"}},"spec":{"replicas":1,"template":{"spec":{"containers":[{"name":"c","image":"c"}]}}}}`
	for _, kind := range []string{`"apiVersion":"apps/v1","kind":"ReplicaSet"`, `"apiVersion":"v1","kind":"ReplicationController"`} {
		if _, out := said(t, "audit", "{"+kind+","+of); !strings.Contains(out, "alone lacks 1 Pods") || strings.Contains(out, "shrinking") {
			t.Errorf("%s:\n%s", kind, out)
		}
	}
}

func TestWhetherAReleaseNamesAClassMayNotBeKnown(t *testing.T) {
	cluster := served(t, "testdata/world/running.yaml")
	cluster.Forbid("configmaps")
	code, out, _ := invoke(t, "", "audit", "--fail-on", "unknown", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	if code != 1 || !strings.Contains(out, "note: whether each release names a class could not be told: HelmRelease shop/web: ") {
		t.Errorf("exit code %d:\n%s", code, out)
	}
}

func TestWhyOfAModeFindsTheClassThatNoWebhookHasGivenYet(t *testing.T) {
	const unread = "whether each release names a class"
	for forbidden, want := range map[string]string{"": "dc1", "configmaps": unread, "helmreleases": unread} {
		cluster := served(t, "testdata/world/running.yaml")
		cluster.Forbid(forbidden)
		code, out, errs := invoke(t, "", "why", "pod/ledger-1", "--mode", "deny", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		if code == 0 || !strings.Contains(out, want) {
			t.Errorf("without %q: exit code %d, want %q: %s%s", forbidden, code, want, out, errs)
		}
	}
}

func TestWhyOfAModeDoesNotForgetThatTenantsAreUnread(t *testing.T) {
	cluster := apiserver.New(t, "{apiVersion: v1, kind: Namespace, metadata: {name: tenant-x}}")
	cluster.Refuse(func(path string) *apierrors.StatusError {
		if !strings.Contains(path, "tenant-root/helmreleases") {
			return nil
		}
		return apierrors.NewForbidden(schema.GroupResource{Resource: "helmreleases"}, "", errors.New("no"))
	})
	code, out, errs := invoke(t, podIn("tenant-x", "dc1"), "why", "-f", "-", "--mode", "deny", "--tenant-source", "helmreleases", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != exitCluster || !strings.Contains(out, "Unknown") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
