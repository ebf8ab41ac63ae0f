package parity_test

import (
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
)

// clusterDefaultScenario has Pods and workloads whose volumes or other fields may weaken the cluster's default.
func clusterDefaultScenario() *scenario {
	w := &scenario{name: "the cluster's default"}
	w.kinds = []chains.Kind{
		{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolumeClaim"}, Resource: "persistentvolumeclaims"},
		{GroupVersionKind: schema.GroupVersionKind{Version: "v1", Kind: "PersistentVolume"}, Resource: "persistentvolumes", ClusterScoped: true},
		{GroupVersionKind: schema.GroupVersionKind{Group: "storage.k8s.io", Version: "v1", Kind: "StorageClass"}, Resource: "storageclasses", ClusterScoped: true},
	}

	general := class("general", `{nodeSelector: {pool: general}}`)
	w.objects = []object{annotate(general, policy.IsDefaultClassAnnotation, "true"), namespace("shop", "")}
	w.objects = append(w.objects, parseYAML(
		`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: late, annotations: {storageclass.kubernetes.io/is-default-class: "true"}},
  provisioner: example.com/disk, volumeBindingMode: WaitForFirstConsumer}`,
		`{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: immediate}, provisioner: example.com/disk}`,
	)...)
	for _, name := range []string{"late", "immediate"} {
		w.objects = append(w.objects, parseYAML(fmt.Sprintf(
			"{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: %s, namespace: shop}, spec: {storageClassName: %[1]s}}", name))...)
	}
	for _, pool := range []string{"general", "spot"} {
		bound := parseYAML(fixed.BoundClaim(pool, "kubernetes.io/hostname", pool)...)
		bound[0]["metadata"].(object)["namespace"] = "shop"
		node := parseYAML(fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {pool: %[1]s, kubernetes.io/hostname: %[1]s}}}", pool))
		w.objects = append(append(w.objects, bound...), node...)
	}

	fields := []string{
		"affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: a}}}]}}",
		"affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: a}}}]}}",
		"topologySpreadConstraints: [{topologyKey: kubernetes.io/hostname, maxSkew: 1, whenUnsatisfiable: DoNotSchedule}]",
		"volumes: [{name: data, ephemeral: {volumeClaimTemplate: {spec: {}}}}]",
		"volumes: [{name: data, ephemeral: {volumeClaimTemplate: {spec: {storageClassName: immediate}}}}]",
	}
	for _, claim := range []string{"late", "immediate", "general", "spot", "missing"} {
		fields = append(fields, "volumes: [{name: data, persistentVolumeClaim: {claimName: "+claim+"}}]")
	}
	for _, field := range fields {
		newPod := func() object {
			return pod("shop", fmt.Sprintf("o%d", len(w.cases)), "", "{containers: [{name: c, image: i}], "+field+"}")
		}
		w.cases = append(w.cases, &testCase{about: "default", object: newPod()})
		w.cases = append(w.cases, &testCase{about: "default", object: workloadOf("Deployment", newPod())})
	}
	return w
}

// previousDeliveryScenario has injected Pods of a release that delivers its class, and has just changed it.
func previousDeliveryScenario() *scenario {
	changing := release("shop", "web", "dc2")
	meta := changing["metadata"].(object)
	meta["annotations"] = object{"affinity.cozystack.io/class-source": "explicit", "affinity.cozystack.io/delivery": "scheduling", policy.PreviousAnnotation: "old"}
	meta["generation"] = 2
	changing["spec"].(object)["values"].(object)["_scheduling"] = object{"affinityClass": "dc2"}

	old := class("old", `{nodeSelector: {pool: old}, tolerations: [{key: old, operator: Exists}]}`)
	w := &scenario{name: "previous delivery"}
	w.objects = append(classes(), old, namespace("shop", ""), changing)
	for i, spec := range []string{"{containers: [{name: c, image: i}], nodeSelector: {pool: old}}", zoneSelector("dc2"), unconstrained} {
		w.cases = append(w.cases, &testCase{about: "previous delivery", object: pod("shop", fmt.Sprintf("p%d", i), "web", spec)})
	}
	return w
}
