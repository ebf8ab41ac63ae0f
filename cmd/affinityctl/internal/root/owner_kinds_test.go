package root_test

import (
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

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
		for _, command := range []string{"why rollout/a", "audit", "adopt shop", "releases"} {
			code, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"))...)
			if (code == 0) != passes || command != "releases" && strings.Contains(out, "extraOwnerKinds") == passes {
				t.Errorf("%s, the server reads %s: exit code %d: %s%s", command, group, code, out, errs)
			}
		}
	}
}
