package root_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// namespaceWithClass is in deny mode and has a release with a class. An unreadable owner therefore
// matters there: it could lead to that release.
const namespaceWithClass = `{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}}`

// The server denies a Pod whose owner it may not read, even if the user of affinityctl may read it.
func TestOwnerKinds_PodWithForbiddenOwnerFails(t *testing.T) {
	t.Parallel()
	const world = namespaceWithClass + `
---
{apiVersion: acme.cert-manager.io/v1, kind: Challenge, metadata: {name: c, namespace: shop, uid: c}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop, ownerReferences: [{apiVersion: acme.cert-manager.io/v1, kind: Challenge, name: c, uid: c}]}}`
	const role = `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole","metadata":{"name":"a","labels":{"affinity.cozystack.io/owner-kinds":"true"}},
"rules":[{"apiGroups":["acme.cert-manager.io"],"resources":[%q],"verbs":["get"]}]}`
	for _, tt := range []struct {
		resource, forbidden string
		passes              bool
	}{{"challenges", "", true}, {"*", "", true}, {"orders", "", false}, {"orders", "clusterroles", true}} {
		cluster := apiserver.New(t, world)
		cluster.Serve(chains.Kind{GroupVersionKind: schema.FromAPIVersionAndKind("rbac.authorization.k8s.io/v1", "ClusterRole"), Resource: "clusterroles", ClusterScoped: true})
		cluster.Add(t, fmt.Appendf(nil, role, tt.resource))
		cluster.Forbid(tt.forbidden)
		for _, command := range []string{"why pod/a", "audit", "adopt shop"} {
			code, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"))...)
			if (code == 0) != tt.passes || strings.Contains(out, "extraOwnerKinds") == tt.passes {
				t.Errorf("%s, %+v: exit code %d: %s%s", command, tt, code, out, errs)
			}
		}
	}
}

// The server denies every Pod of such a resource, so the resource itself must be reported.
func TestOwnerKinds_ResourceOfForbiddenKindFails(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, namespaceWithClass)
	cluster.Serve(chains.Kind{GroupVersionKind: schema.FromAPIVersionAndKind("rbac.authorization.k8s.io/v1", "ClusterRole"), Resource: "clusterroles", ClusterScoped: true})
	cluster.Serve(chains.Kind{GroupVersionKind: schema.FromAPIVersionAndKind("argoproj.io/v1alpha1", "Rollout"), Resource: "rollouts"})
	cluster.Add(t, []byte(`{"apiVersion":"argoproj.io/v1alpha1","kind":"Rollout","metadata":{"name":"a","namespace":"shop","uid":"a"},"spec":{"template":{"spec":{}}}}`))
	for group, passes := range map[string]bool{"argoproj.io": true, "example.org": false} {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"rbac.authorization.k8s.io/v1","kind":"ClusterRole","metadata":{"name":"a","labels":{"affinity.cozystack.io/owner-kinds":"true"}},
"rules":[{"apiGroups":[%q],"resources":["*"],"verbs":["get"]}]}`, group))
		for _, command := range []string{"why rollout/a", "audit", "adopt shop", "workloads"} {
			code, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"))...)
			if (code == 0) != passes || command != "workloads" && strings.Contains(out, "extraOwnerKinds") == passes {
				t.Errorf("%s, the server reads %s: exit code %d: %s%s", command, group, code, out, errs)
			}
		}
	}
}

// The server ignores the class of the Ledger, so its Pod lacks the toleration of that class.
func TestOwnerKinds_FirstFixIsThePermission(t *testing.T) {
	t.Parallel()
	const world = `{apiVersion: v1, kind: Namespace, metadata: {name: shop, %s}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {pool: fast}}, spec: {taints: [{key: fast, effect: NoSchedule}]},
  status: {allocatable: {cpu: 4, memory: 4Gi, pods: 9}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: fast}, spec: {nodeSelector: {pool: fast}, tolerations: [{key: fast, operator: Exists}]}}
---
{apiVersion: example.org/v1, kind: Ledger, metadata: {name: books, namespace: shop, uid: l, annotations: {%s}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: books-0, namespace: shop, ownerReferences: [{apiVersion: example.org/v1, kind: Ledger, name: books, uid: l, controller: true}]},
  spec: {containers: [{name: c, image: i}], nodeSelector: {pool: fast}, %s}
`
	const (
		named   = "affinity.cozystack.io/class: fast"
		pending = `}, status: {phase: Pending, conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "1 node(s) had untolerated taint"}]}`
		running = `tolerations: [{key: fast, operator: Exists}], nodeName: n1}, status: {phase: Running}`
		entry   = `as an admin, add {group: example.org, resources: [ledgers]} to the chart value extraOwnerKinds`
	)
	for name, tt := range map[string]struct{ namespace, annotation, pod, want string }{
		"a Pending Pod":          {"", named, pending, entry + ", and decide whether to delete the Pending Pods"},
		"a running Pod":          {"", named, running, entry + `; new Pods then get the class "fast" of Ledger books, so check again`},
		"a restricted namespace": {"annotations: {affinity.cozystack.io/allowed-classes: fast}", named, pending, entry},
		"no class on the owner":  {"", "", pending, ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			published := clitest.DefaultInstallationSettings()
			published.Platform.AllMode = policy.Standard
			cluster := apiserver.New(t, clitest.SettingsConfigMap(t, published))
			cluster.Serve(chains.Kind{GroupVersionKind: schema.FromAPIVersionAndKind("example.org/v1", "Ledger"), Resource: "ledgers"})
			clitest.AddAll(t, cluster, fmt.Sprintf(world, tt.namespace, tt.annotation, tt.pod))

			for _, object := range []string{"pod/books-0", "ledger/books"} {
				_, out, errs := clitest.Invoke(t, "", "why", object, "--kubeconfig", cluster.Kubeconfig(t, "shop"))
				_, first, hasFix := strings.Cut(strings.Join(strings.Fields(out), " "), "fix: ")
				if !hasFix || !strings.HasPrefix(first, tt.want) || tt.want == "" && strings.Contains(out, "resources: [ledgers]") {
					t.Errorf("why %s: want the first fix %q:\n%s%s", object, tt.want, out, errs)
				}
				if tt.want != "" && (strings.Count(out, "extraOwnerKinds") != 1 || strings.Contains(out, "name it in")) {
					t.Errorf("why %s repeats the fix, or asks for the class again:\n%s", object, out)
				}
			}
		})
	}
}
