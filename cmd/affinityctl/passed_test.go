package main

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

func TestPodsThatAreNotLookedAtDoNotPassBesideOneThatIs(t *testing.T) {
	const good = "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: a}]}}\n---\n"
	kubeconfig := apiserver.New(t, lonelyNode+"{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}}}").Kubeconfig(t, "shop")
	for _, tt := range []struct {
		beside       string
		why, preview int
	}{
		{"{apiVersion: v1, kind: Service, metadata: {name: b}}", 0, 0},
		{"{apiVersion: apps/v1, kind: Deploymnet, metadata: {name: b}}", 4, 1},
		{"{apiVersion: example.org/v1, kind: Cache, metadata: {name: b}, spec: {nodeSelector: {a: b}}}", 4, 1},
		{"{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: b}}", 4, 1},
		{"{apiVersion: postgresql.cnpg.io/v1, kind: Cluster, metadata: {name: b}, spec: {instances: 1}}", 0, 1},
	} {
		for verb, want := range map[string]int{"why": tt.why, "preview": tt.preview} {
			code, out, errs := invoke(t, good+tt.beside, verb, "-f", "-", "--kubeconfig", kubeconfig)
			if code != want || strings.Contains(out, "not looked at") != (want != 0) {
				t.Errorf("%s of %s: exit code %d: %s%s", verb, tt.beside, code, out, errs)
			}
		}
	}
}

// What is in a file is asked about as if it were created now, whatever uid it names.
func TestWhyMindsTheNodeNameOfAFile(t *testing.T) {
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: a, uid: u}, spec: {nodeName: node-b, nodeSelector: {topology.kubernetes.io/zone: dc1}}}"
	if code, out, errs := invoke(t, pod, "why", "-f", "-", "--kubeconfig", served(t, shop).Kubeconfig(t, "tenant-acme")); code != 1 || !strings.Contains(out, "spec.nodeName") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
