package main

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// far is a release with a Pod that keeps its class, and a part that deploys into another namespace
// one that does not, and that another requires.
const far = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: a, kubernetes.io/hostname: n1}}, status: {allocatable: {pods: "9"}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: far, labels: {affinity.cozystack.io/enforce: deny}}}
---
{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: good, namespace: shop, uid: g, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {nodeName: n1, nodeSelector: {zone: a}}}
---
{apiVersion: v1, kind: Pod, spec: {nodeName: n1},
  metadata: {name: cache, namespace: far, uid: c, labels: {helm.toolkit.fluxcd.io/name: part, helm.toolkit.fluxcd.io/namespace: shop, tag.affinity.cozystack.io/cache: ""}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: user, namespace: far, uid: u, annotations: {affinity.cozystack.io/binary: '{"require_with_tag":["cache"]}'}}, spec: {nodeName: n1}}
---
`

func TestWhatRunsForAReleaseIsFoundWhereverItsPartsDeploy(t *testing.T) {
	const part = `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part, namespace: shop, labels: {helm.toolkit.fluxcd.io/name: web}}, spec: {targetNamespace: far}}`
	cluster := apiserver.New(t, far+part)
	for verb, want := range map[string]string{"why": "Pod far/cache: Denied", "depends": "far/user"} {
		if code, out, errs := invoke(t, "", verb, "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 1 || !strings.Contains(out, want) {
			t.Errorf("%s: exit code %d: %s%s", verb, code, out, errs)
		}
	}
	cluster.ForbidLists("helmreleases")
	for _, verb := range []string{"why", "depends"} {
		if code, out, errs := invoke(t, "", verb, "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 4 {
			t.Errorf("%s, of parts that cannot be listed: exit code %d: %s%s", verb, code, out, errs)
		}
	}
}

func TestWhyOfAReleaseIsNotGoodByAPartOfIt(t *testing.T) {
	const operated = `{apiVersion: v1, kind: Pod, metadata: {name: vm, namespace: shop, ownerReferences: [{apiVersion: acme.cert-manager.io/v1, kind: Challenge, name: c, uid: c, controller: true}]}}`
	for forbidden, want := range map[string]int{"nodes": 0, "cronjobs": 4, "challenges": 4} {
		cluster := apiserver.New(t, far+operated)
		cluster.Forbid(forbidden)
		code, out, errs := invoke(t, "", "why", "helmrelease/web", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		if code != want || !strings.Contains(out, "Pod shop/good: Allowed") || strings.Contains(out, "not looked at") != (want == 4) {
			t.Errorf("without %s: exit code %d: %s%s", forbidden, code, out, errs)
		}
	}
}
