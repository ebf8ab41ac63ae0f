package advice_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// kruiseDaemonSets is a stand-in for the CRD of OpenKruise. The test creates the Pods as its controller would.
const kruiseDaemonSets = `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: daemonsets.apps.kruise.io},
  spec: {group: apps.kruise.io, names: {kind: DaemonSet, plural: daemonsets}, scope: Namespaced,
    versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}}`

func TestPerNodeController_DenialIsReportedOnItsOwner(t *testing.T) {
	n := newNamespace(t, "kruise")
	n.configure("inject=true")
	n.run(admin, applyCommand+" && kubectl wait --for=condition=Established crd/daemonsets.apps.kruise.io", kruiseDaemonSets)
	n.run(admin, applyCommand, strings.Replace(daemonSet(names("gpu")), "apps/v1", "apps.kruise.io/v1alpha1", 1))
	uid, err := shell(t.Context(), admin, n.name, "kubectl get -n $NS daemonsets.apps.kruise.io app -o jsonpath={.metadata.uid}", "")
	objects.Must(n.t, err)
	createPod := func(node string) error {
		owner := fmt.Sprintf("ownerReferences: [{apiVersion: apps.kruise.io/v1alpha1, kind: DaemonSet, name: app, uid: %q, controller: true}]", uid)
		pinned := strings.Replace(requires("metadata.name", node), "matchExpressions", "matchFields", 1)
		_, err := shell(t.Context(), admin, n.name, applyCommand, pod(owner, pinned))
		return err
	}
	harness.Eventually(t, func() error {
		if err := createPod("dc1"); err == nil || !strings.Contains(err.Error(), "spec.template.spec.nodeSelector") {
			return fmt.Errorf("a Pod for a node outside the class: got %w, want a denial that names the template", err)
		}
		return nil
	})
	harness.Eventually(t, func() error {
		out, err := shell(t.Context(), admin, n.name, "affinityctl denials -n $NS", "")
		if !strings.Contains(string(out), "app") || strings.Contains(string(out), "Resolved") {
			return fmt.Errorf("denials does not list it as open: %s (%w)", out, err)
		}
		return nil
	})

	ofApp := func() (found []finding) {
		all, err := n.status()
		objects.Must(n.t, err)
		for _, f := range all {
			if f.Workload.Name == "app" {
				found = append(found, f)
			}
		}
		return found
	}
	found := ofApp()
	if len(found) == 0 || len(found[0].Fixes) == 0 || !strings.HasSuffix(found[0].Fixes[0].Text, "in spec.template.spec.nodeSelector and tolerate gpu") {
		t.Fatalf("status must advise the selector and tolerations for the template; got %+v", found)
	}
	const patch = `{"spec":{"template":{"spec":{"nodeSelector":{"pool":"gpu"},"tolerations":[{"key":"gpu","operator":"Exists"}]}}}}`
	n.run(admin, "kubectl patch -n $NS daemonsets.apps.kruise.io app --type=merge -p '"+patch+"'", "")
	objects.Must(n.t, createPod("gpu"))
	if found := ofApp(); len(found) > 0 {
		t.Errorf("status still reports %+v", found)
	}
}
