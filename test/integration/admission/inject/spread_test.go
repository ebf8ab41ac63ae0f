package inject_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// createRegionClass creates a class for the nodes of the region eu, with more fields in its spec.
func createRegionClass(t *testing.T, name, fields string) {
	t.Helper()
	apply(t, "default", fmt.Sprintf(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s},
		spec: {nodeSelector: {%s: eu}, %s}}`, name, corev1.LabelTopologyRegion, fields))
}

const spreadOverZones = "topologySpread: [{topologyKey: " + zone + "}]"

// awaitRollout waits until a workload is ready, and returns the Pods of its namespace by name.
func awaitRollout(t *testing.T, namespace, workload string) []corev1.Pod {
	t.Helper()
	mustRun(t, "", "kubectl", "rollout", "status", workload, "-n", namespace, "--timeout=3m")
	var pods corev1.PodList
	if err := installed.Client.List(t.Context(), &pods, client.InNamespace(namespace)); err != nil {
		t.Fatal(err)
	}
	return pods.Items
}

func TestSpread_DoesNotStrandBoundVolumes(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "stateful", spreadOverZones)
	namespace := govern(t, "stateful", true, policy.DefaultClassAnnotation+"=stateful")
	for i := range 3 { // all volumes are in one zone
		apply(t, namespace, fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: stateful-%[1]d}, spec: {
			capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data}, claimRef: {namespace: stateful, name: data-db-%[1]d},
			nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: %[2]s, operator: In, values: [%[3]s]}]}]}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: data-db-%[1]d},
			spec: {volumeName: stateful-%[1]d, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`, i, zone, "z1"))
	}
	mustRun(t, "", "kubectl", "wait", "pvc", "--all", "-n", namespace, "--for=jsonpath={.status.phase}=Bound", "--timeout=2m")
	const set = `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {replicas: 3, selector: {matchLabels: {app: db}},
		template: {metadata: {labels: {app: db}}, spec: {containers: [{name: main, image: app}]}},
		volumeClaimTemplates: [{metadata: {name: data}, spec: {accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}}`

	mustRun(t, set, "affinityctl", "preview", "-n", namespace, "-f", "-") // exits with status 1 if a Pod fits nowhere
	if out := mustRun(t, set, "kubectl", "apply", "--dry-run=server", "-n", namespace, "-f", "-"); !strings.Contains(out, "3 of 3 Pods would find a node") {
		t.Errorf("the server's preview is: %s", out)
	}
	apply(t, namespace, set)
	var got []corev1.UnsatisfiableConstraintAction
	for _, pod := range awaitRollout(t, namespace, "statefulset/db") {
		got = append(got, pod.Spec.TopologySpreadConstraints[0].WhenUnsatisfiable)
	}
	if want := []corev1.UnsatisfiableConstraintAction{corev1.ScheduleAnyway, corev1.ScheduleAnyway, corev1.ScheduleAnyway}; !slices.Equal(got, want) {
		t.Errorf("the Pods have %v, want %v", got, want)
	}
}

func TestSpread_KeepsReplicasOnSeparateHosts(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "hosts", spreadOverZones)
	namespace := govern(t, "hosts", true)
	// Every Pod is in z1 and slightly prefers one of its four nodes.
	apply(t, namespace, deployment("web", "hosts", 8, "10m")+"      nodeSelector: {"+zone+`: z1}
      affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [
        {weight: 100, preference: {matchExpressions: [{key: `+zone+`, operator: Exists}]}},
        {weight: 5, preference: {matchFields: [{key: metadata.name, operator: In, values: [eu-0]}]}}]}}
`)
	used := map[string]int{}
	for _, pod := range awaitRollout(t, namespace, "deployment/web") {
		used[pod.Spec.NodeName]++
	}
	if len(used) != 4 {
		t.Errorf("the Pods by node are %v, want all four nodes in use", used)
	}
}

func TestSpread_SharedLabelJoinsDeployments(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "shards", spreadOverZones+", preferredNodeSelectorTerms: [{weight: 100, preference: {matchExpressions: [{key: "+zone+", operator: In, values: [z1]}]}}]")
	namespace := govern(t, "shards", true)
	for _, name := range []string{"a", "b", "c"} {
		apply(t, namespace, strings.Replace(deployment(name, "shards", 1, "10m"), "{labels: {", "{labels: {"+affinityclass.WorkloadLabel+": shards, ", 1))
	}
	awaitPlacement(t, namespace, nil, zone, map[string]int{"z1": 1, "z2": 1, "z3": 1})
}

func TestSpread_PodCanBeCopied(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "copied", spreadOverZones)
	namespace := govern(t, "copy-spread", true, policy.DefaultClassAnnotation+"=copied")
	apply(t, namespace, deployment("web", "copied", 1, "10m"))
	original := awaitRollout(t, namespace, "deployment/web")[0]
	if len(original.Spec.TopologySpreadConstraints) == 0 {
		t.Fatal("the Pod is not spread")
	}
	mustRun(t, "", "kubectl", "debug", original.Name, "-n", namespace, "--copy-to=copy", "--keep-labels", "--image=debug", "--profile=general")
}

func TestSpread_MinDomainsWaitsForAnotherZone(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "four-zones", "topologySpread: [{topologyKey: "+zone+", minDomains: 4}]")
	namespace := govern(t, "min-domains", true)
	web := deployment("web", "four-zones", 4, "10m")
	if out := mustRun(t, web, "kubectl", "apply", "--dry-run=server", "-n", namespace, "-f", "-"); !strings.Contains(out, "3 of 4 Pods would find a node") {
		t.Errorf("the server's preview is: %s", out)
	}
	apply(t, namespace, web)
	harness.Eventually(t, func() error {
		if out := mustRun(t, "", "kubectl", "get", "pods", "-n", namespace, "-o", "jsonpath={..message}"); !strings.Contains(out, "topology spread") {
			return fmt.Errorf("no Pod waits because of spread: %s", out)
		}
		return nil
	})
	awaitPlacement(t, namespace, nil, zone, map[string]int{"z1": 1, "z2": 1, "z3": 1, "": 1})

	applyAsPreviewed(t, namespace, "one-zone", deployment("one-zone", "four-zones", 2, "10m")+"      nodeSelector: {"+zone+": z1}\n", zone, map[string]int{"z1": 2})

	const soft = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: soft},
		spec: {nodeSelector: {a: b}, topologySpread: [{topologyKey: a, minDomains: 2, whenUnsatisfiable: ScheduleAnyway}]}}`
	if out, err := run(t, soft, "kubectl", "create", "-f", "-"); err == nil || !strings.Contains(out, "spec.topologySpread[0].minDomains:") {
		t.Errorf("minDomains with ScheduleAnyway: got %v: %s", err, out)
	}
}
