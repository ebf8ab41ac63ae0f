package inject_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

const (
	inZoneOne   = "nodeSelectorTerms: [{matchExpressions: [{key: " + zone + ", operator: In, values: [z1]}]}]"
	claimSpec   = "accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}, storageClassName: "
	localVolume = "---\n{apiVersion: v1, kind: PersistentVolume, metadata: {name: NAME%s}, spec: {capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], " +
		"storageClassName: NAME, local: {path: /data}, nodeAffinity: {required: {" + inZoneOne + "}}}}\n"
	storageClass = "---\n{apiVersion: storage.k8s.io/v1, kind: StorageClass, metadata: {name: NAME}, provisioner: kubernetes.io/no-provisioner, volumeBindingMode: %s}\n"
	sharedClaim  = "---\n{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: shared-NAME}, spec: {" + claimSpec + "NAME}}\n"
	mountsShared = "volumes: [{name: data, persistentVolumeClaim: {claimName: shared-NAME}}]"
)

// tie is something that holds a workload's Pods in some zones. A rule that only keeps Pods apart is none, and leaves the
// spread as it is. NAME stands for the workload's name.
type tie struct {
	podSpec, setSpec string // fields of the Pod template, and of a StatefulSet
	needs            string // other objects
}

func ties() []tie {
	affinity := func(key, app string) string {
		return fmt.Sprintf("affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: %s, labelSelector: {matchLabels: {app: %s}}}]}}", key, app)
	}
	const other = "---\n{apiVersion: v1, kind: Pod, metadata: {name: other-NAME, labels: {app: other-NAME}}, spec: {nodeName: eu-1, containers: [{name: c, image: x}]}}\n"
	var ownVolumes strings.Builder
	for i := range 6 {
		fmt.Fprintf(&ownVolumes, localVolume, fmt.Sprint("-", i))
	}
	return []tie{
		{podSpec: "priority: 0"},
		{podSpec: affinity(zone, "NAME")},
		{podSpec: affinity(corev1.LabelHostname, "other-NAME"), needs: other},
		{podSpec: mountsShared, needs: fmt.Sprintf(storageClass+localVolume+sharedClaim, "Immediate", "")},
		{podSpec: mountsShared, needs: fmt.Sprintf(storageClass+localVolume+sharedClaim, "WaitForFirstConsumer", "")},
		{podSpec: "priority: 0", setSpec: "volumeClaimTemplates: [{metadata: {name: data}, spec: {" + claimSpec + "NAME}}],", needs: fmt.Sprintf(storageClass, "Immediate") + ownVolumes.String()},
		{podSpec: "resourceClaims: [{name: gpu, resourceClaimName: NAME}]", needs: `
---
{apiVersion: resource.k8s.io/v1, kind: DeviceClass, metadata: {name: NAME}, spec: {selectors: [{cel: {expression: 'device.driver == "NAME.example.com"'}}]}}
---
{apiVersion: resource.k8s.io/v1, kind: ResourceSlice, metadata: {name: NAME}, spec: {driver: NAME.example.com, nodeName: eu-2,
  pool: {name: pool, generation: 1, resourceSliceCount: 1}, devices: [{name: one}]}}
---
{apiVersion: resource.k8s.io/v1, kind: ResourceClaim, metadata: {name: NAME}, spec: {devices: {requests: [{name: gpu, exactly: {deviceClassName: NAME}}]}}}
`},
	}
}

// The zones have four nodes, one and one, so a hard spread conflicts with each of the ties.
func TestSpread_TiedWorkloadRunsWithIt(t *testing.T) {
	t.Parallel()
	for class, fields := range map[string]string{"ties-without": "tolerations: []", "ties-with": spreadOverZones} {
		createRegionClass(t, class, fields)
		namespace, random := govern(t, class, true, policy.DefaultClassAnnotation+"="+class), rand.New(rand.NewPCG(draws.Seed(t), 0))
		var manifests strings.Builder
		var workloads []string
		for i, tie := range ties() {
			kind, spec := "Deployment", ""
			if random.IntN(2) == 0 || tie.setSpec != "" {
				kind, spec = "StatefulSet", tie.setSpec+"podManagementPolicy: "+[]string{"Parallel", "OrderedReady"}[random.IntN(2)]+","
			}
			name := fmt.Sprint(class, "-", i)
			manifests.WriteString(strings.ReplaceAll(tie.needs+fmt.Sprintf(`---
{apiVersion: apps/v1, kind: %s, metadata: {name: NAME}, spec: {replicas: %d, selector: {matchLabels: {app: NAME}}, %s
  template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: c, image: x}], %s}}}}
`, kind, 5+random.IntN(2), spec, tie.podSpec), "NAME", name))
			workloads = append(workloads, kind+"/"+name)
		}
		apply(t, namespace, manifests.String())
		for _, workload := range workloads {
			awaitRollout(t, namespace, workload)
		}
	}
	for i, want := range []string{"", "because spec.affinity.podAffinity may tie"} {
		pod := mustRun(t, "", "kubectl", "get", "pods", "-n", "ties-with", "-l", fmt.Sprint("app=ties-with-", i), "-o", "jsonpath={.items[0].metadata.name}")
		out := strings.Join(strings.Fields(mustRun(t, "", "affinityctl", "why", "-n", "ties-with", "pod/"+pod)), " ")
		if !strings.Contains(out, want) || strings.Contains(out, "instead of DoNotSchedule") != (want != "") {
			t.Errorf("why says of Pod %s: %s", pod, out)
		}
	}
}

func TestSpread_IsHardForVolumesThatFollowTheirPod(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "following", spreadOverZones)
	namespace := govern(t, "following", true, policy.DefaultClassAnnotation+"=following")
	apply(t, namespace, strings.ReplaceAll(fmt.Sprintf(storageClass+localVolume, "WaitForFirstConsumer", "")+`---
{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {selector: {matchLabels: {app: db}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {`+claimSpec+`NAME}}], template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: x}]}}}}`, "NAME", "following"))
	if got := awaitRollout(t, namespace, "statefulset/db")[0].Spec.TopologySpreadConstraints[0]; got.WhenUnsatisfiable != corev1.DoNotSchedule {
		t.Errorf("the Pod has %+v", got)
	}
}

// A backup tool restores Pods before their controllers, without owner references and nodes.
func TestSpread_SurvivesARestore(t *testing.T) {
	t.Parallel()
	createRegionClass(t, "restored", spreadOverZones+", preferredNodeSelectorTerms: [{weight: 100, preference: {"+inZones("z1")+"}}]")
	namespace, target := govern(t, "backed-up", true), govern(t, "restored", true)
	apply(t, namespace, deployment("web", "restored", 3, "1m"))
	for _, original := range awaitRollout(t, namespace, "deployment/web") {
		restored := &corev1.Pod{Spec: original.Spec, ObjectMeta: metav1.ObjectMeta{Namespace: target, Name: original.Name, Labels: original.Labels, Annotations: original.Annotations}}
		restored.Spec.NodeName = ""
		if err := installed.Client.Create(t.Context(), restored); err != nil {
			t.Fatal(err)
		}
		if got, want := restored.Spec.TopologySpreadConstraints[0].LabelSelector.String(), original.Labels["pod-template-hash"]; !strings.Contains(got, want) {
			t.Errorf("the restored Pod spreads with %s, not with its revision %s", got, want)
		}
	}
	awaitPlacement(t, target, nil, zone, map[string]int{"z1": 1, "z2": 1, "z3": 1})
}
