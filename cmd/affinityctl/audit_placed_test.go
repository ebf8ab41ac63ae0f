package main

import (
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// moved has nodes that were changed since something was placed on them.
const moved = `
apiVersion: v1
kind: Namespace
metadata: {name: shop}
---
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {zone: b}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {zone: a}}
spec: {taints: [{key: broken, effect: NoExecute}, {key: full, effect: NoSchedule}]}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec: {nodeSelector: {zone: a}}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}
---
apiVersion: v1
kind: Pod
metadata:
  name: web-1
  namespace: shop
  labels: {helm.toolkit.fluxcd.io/name: web, apps.cozystack.io/application.kind: App, apps.cozystack.io/application.name: web}
spec: {nodeName: n1, nodeSelector: {zone: a}, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: free, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: free-1, uid: "1", controller: true}]}
spec: {nodeName: n2, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: good, namespace: shop}
spec: {nodeName: n2, tolerations: [{key: broken, operator: Exists}], containers: [{name: a}]}
---
apiVersion: kairon.zyvor.dev/v1alpha1
kind: Machine
metadata: {name: vm, namespace: shop}
spec: {nodeName: n1, placement: {architecture: arm64}}
---
apiVersion: kairon.zyvor.dev/v1alpha1
kind: Machine
metadata: {name: waits, namespace: shop}
spec: {placement: {nodeSelector: {zone: c}}}
`

func TestAuditListsWhoCouldNotEnterItsNode(t *testing.T) {
	cluster := apiserver.New(t, moved).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		args []string
		code int
		file string
	}{{nil, 1, "audit-placed.txt"}, {[]string{"-A", "-o", "json", "--fail-on", "none"}, 0, "audit-placed.json"}} {
		code, out, errs := invoke(t, "", append([]string{"audit", "--placed", "--kubeconfig", cluster}, tt.args...)...)
		if code != tt.code || errs != "" {
			t.Errorf("%v: exit code %d, stderr %q", tt.args, code, errs)
		}
		golden(t, tt.file, out)
	}
}

func TestWhySaysOfAMachineWhereItIs(t *testing.T) {
	cluster := apiserver.New(t, moved).Kubeconfig(t, "shop")
	for name, want := range map[string]string{"vm": "why-machine.txt", "waits": "why-machine-waits.txt"} {
		code, out, errs := invoke(t, "", "why", "machine/"+name, "--kubeconfig", cluster)
		if code != 1 || errs != "" { // it is not judged
			t.Errorf("%s: exit code %d, stderr %q", name, code, errs)
		}
		golden(t, want, out)
	}
}
