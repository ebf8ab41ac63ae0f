package clitest

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// This file builds small clusters with two zones and the namespace "shop", for the tests of the
// commands that diagnose running workloads.

// Namespace labels for TwoZones.
const (
	Denying   = "affinity.cozystack.io/enforce: deny"
	Injecting = Denying + ", affinity.cozystack.io/inject: 'true'"

	// DenyingWithoutInjection opts out of the injection that the default installation turns on.
	DenyingWithoutInjection = Denying + ", affinity.cozystack.io/inject: 'false'"
)

// TwoZones returns the nodes n1 and n2, the classes dc1 and dc2 that select them, the namespace shop
// with the given labels and annotations, and the objects.
func TwoZones(labels, annotations string, objects ...string) string {
	all := []string{fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {%s}, annotations: {%s}}}", labels, annotations)}
	for _, n := range []string{"1", "2"} {
		all = append(all, "{apiVersion: v1, kind: Node, metadata: {name: n"+n+", labels: {zone: dc"+n+"}}}", Class("dc"+n, "nodeSelector: {zone: dc"+n+"}"))
	}
	return strings.Join(append(all, objects...), "\n---\n")
}

// Class returns an AffinityClass with the given spec fields.
func Class(name, spec string) string {
	return fmt.Sprintf("{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: {%s}}", name, spec)
}

// InRelease is the metadata of an object that the release app deployed.
const InRelease = "labels: {helm.toolkit.fluxcd.io/name: app}"

// Ready is the status of a release that is ready at its current generation.
const Ready = "observedGeneration: 2, conditions: [{type: Ready, status: 'True'}]"

// Release returns the release app after admission has derived its class. previous is the class that it had before,
// and may be empty.
func Release(class, previous, status string) string {
	return fmt.Sprintf(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: app, namespace: shop, uid: app, generation: 2,
  labels: {apps.cozystack.io/affinity-class: %[1]s},
  annotations: {affinity.cozystack.io/class: %[1]s, affinity.cozystack.io/class-source: explicit, affinity.cozystack.io/previous-class: %[2]q}},
  spec: {chart: {spec: {chart: app}}}, status: {%[3]s}}`, class, previous, status)
}

// OwnedBy returns the metadata of an object with a controller. The UID of every object is its name.
func OwnedBy(apiVersion, kind, name string) string {
	return fmt.Sprintf("ownerReferences: [{apiVersion: %s, kind: %s, name: %s, uid: %[3]s, controller: true}]", apiVersion, kind, name)
}

// Object returns an object in the namespace shop, with more metadata fields and top-level fields.
func Object(apiVersion, kind, name, metadata, fields string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: %s, namespace: shop, uid: %[3]s, %s}, %s}", apiVersion, kind, name, metadata, fields)
}

// StatefulSet returns the StatefulSet db, with more metadata fields, and its Pod db-0 on a node. templateSpec and
// podSpec are the spec fields of its template and of its Pod.
func StatefulSet(metadata, templateSpec, podSpec, node string) string {
	return Object("apps/v1", "StatefulSet", "db", metadata, "spec: {replicas: 1, template: {spec: {"+templateSpec+"}}}, status: {replicas: 1}") + "\n---\n" +
		Object("v1", "Pod", "db-0", OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: '"+node+"', "+podSpec+"}")
}

// MountsData is the Pod spec field that mounts the claim of VolumeIn.
const MountsData = "volumes: [{name: data, persistentVolumeClaim: {claimName: data-db-0}}]"

// VolumeIn returns the claim data-db-0, bound to the volume pv-1 in a zone.
func VolumeIn(zone string) string {
	return Object("v1", "PersistentVolumeClaim", "data-db-0", "", "spec: {volumeName: pv-1}") + `
---
{apiVersion: v1, kind: PersistentVolume, metadata: {name: pv-1},
  spec: {nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [` + zone + `]}]}]}}}}`
}

// ServeWithStorage starts a stand-in API server that has the documents. It also serves claims, volumes and Argo Rollouts.
func ServeWithStorage(t *testing.T, documents string) *apiserver.Server {
	t.Helper()
	cluster := apiserver.New(t, "")
	for _, kind := range []chains.Kind{
		{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolumeClaim"}, Resource: "persistentvolumeclaims"},
		{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolume"}, Resource: "persistentvolumes", ClusterScoped: true},
		{GroupVersionKind: schema.GroupVersionKind{Group: "argoproj.io", Version: "v1alpha1", Kind: "Rollout"}, Resource: "rollouts"},
	} {
		if _, served := chains.Kinds()[kind.Kind]; !served {
			cluster.Serve(kind)
		}
	}
	found, err := manifest.Read("the cluster of the test", strings.NewReader(documents))
	if err != nil {
		t.Fatal(err)
	}
	for i := range found {
		cluster.Add(t, found[i].JSON)
	}
	return cluster
}

// InvokeJSON runs affinityctl with -o json, decodes its output and returns its exit code.
func InvokeJSON(t *testing.T, stdin string, into any, args ...string) int {
	t.Helper()
	code, out, errs := Invoke(t, stdin, append(args, "-o", "json")...)
	if err := json.Unmarshal([]byte(out), into); err != nil {
		t.Fatalf("affinityctl %v: exit code %d, %v: %s%s", args, code, err, out, errs)
	}
	return code
}
