package admit_test

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// builtInAdmission has the input of the built-in admission plugins. The Pod shows that ExtendedResourceToleration runs.
var builtInAdmission = []string{
	`{apiVersion: v1, kind: LimitRange, metadata: {name: defaults, namespace: shop}, spec: {limits: [{type: Container, defaultRequest: {memory: 64Mi}}]}}`,
	`{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: usual}, value: 10, globalDefault: true}`,
	`{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: high}, value: 20}`,
	`{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: kata}, handler: kata, overhead: {podFixed: {cpu: 250m}},
  scheduling: {tolerations: [{key: kata, operator: Exists}]}}`,
	`{apiVersion: v1, kind: Pod, metadata: {name: trainer, namespace: ml, uid: trainer}, spec: {nodeName: b,
  containers: [{name: app, resources: {requests: {example.com/gpu: 1}}}],
  tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 300},
    {key: example.com/gpu, operator: Exists, effect: NoSchedule}]}}`,
}

// randomTemplate returns a Pod template in JSON that has each of the modelled fields with some probability.
func randomTemplate(t *testing.T, random *rand.Rand) string {
	t.Helper()
	oneOf := func(choices ...string) string { return choices[random.IntN(len(choices))] }
	maybe := func(choices ...string) string { return oneOf(oneOf(choices...), "") }
	container := func(name, other string) string {
		resources := maybe("requests: {cpu: 1}", "requests: {cpu: 2, memory: 1Gi}", "limits: {cpu: 3}", "limits: {example.com/gpu: 1}",
			"requests: {ephemeral-storage: 1Gi}, limits: {memory: 2Gi}")
		return fmt.Sprintf("{name: %s, image: %s, %s resources: {%s}},", name, oneOf("app:1", "app:2"), other, resources)
	}
	const term = "{requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {matchLabels: {app: db}}}]}"

	text := "{metadata: {labels: {" + maybe("tier: front,", "tier: back,", "canary: 'true',") + " app: web}}, spec: {" +
		"containers: [" + container(oneOf("app", "web"), maybe("ports: [{containerPort: 80, hostPort: 80}],")) + maybe(container("exporter", "")) + "]," +
		"initContainers: [" + maybe(container("init", ""), container("proxy", "restartPolicy: Always,")) + "]," +
		maybe("nodeSelector: {pool: a},") +
		maybe("tolerations: [{key: spot, operator: Exists}],", "tolerations: [{key: example.com/gpu, operator: Exists}],") +
		maybe("affinity: {podAntiAffinity: "+term+"},", "affinity: {podAffinity: "+term+"},",
			"affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {}}]}},") +
		maybe("topologySpreadConstraints: [{maxSkew: 1, topologyKey: zone, whenUnsatisfiable: DoNotSchedule}],") +
		maybe("volumes: [{name: data, persistentVolumeClaim: {claimName: data}}],", "volumes: [{name: keys, csi: {driver: keys.example.com}}],") +
		maybe("priorityClassName: high,") + maybe("runtimeClassName: kata,") + maybe("schedulerName: batch,") +
		maybe("hostNetwork: true,", "hostUsers: false,", "os: {name: linux},", "resources: {requests: {cpu: 16}},") +
		maybe("resourceClaims: [{name: device, resourceClaimName: device}],") + "}}"

	encoded, err := yaml.YAMLToJSON([]byte(text))
	if err != nil {
		t.Fatalf("%v: %s", err, text)
	}
	return string(encoded)
}

// workloadAt returns the workload app with the given template as its current revision.
func workloadAt(kind, revision, template string) string {
	apiVersion, spec := "apps/v1", "{template: "+template+"}"
	if kind == "CronJob" {
		apiVersion, spec = "batch/v1", "{jobTemplate: {spec: "+spec+"}}"
	}
	return fmt.Sprintf(`{apiVersion: %s, kind: %s, spec: %s, status: {replicas: 1, updateRevision: %q},
  metadata: {name: app, namespace: shop, uid: app, annotations: {deployment.kubernetes.io/revision: %[4]q}}}`, apiVersion, kind, spec, revision)
}

// nextPods returns the next Pods of the workload app: one from its template, and one for each existing Pod.
func nextPods(t *testing.T, r *admit.Admission, revision string) (pods []*corev1.Pod) {
	t.Helper()
	for _, w := range r.Workloads {
		if w.Object.Name != "app" {
			continue
		}

		missing := admit.Replica{Source: w.Template(), Name: "app-0", Revision: revision}
		if len(w.DaemonPods) > 0 { // each Pod of a DaemonSet is built for a node
			missing.Source = w.DaemonPods[0]
		}
		if w.HasPods() {
			missing.Sample = w.Pods()[0]
		}
		if w.Object.Kind != "DaemonSet" || len(w.DaemonPods) > 0 {
			pods = append(pods, r.NextPod(missing, admit.WithPolicy))
		}

		for _, it := range w.Pods() {
			pods = append(pods, r.NextPod(admit.Replica{Source: it, Name: "app-0", Revision: revision}, admit.WithPolicy))
		}
	}
	if len(pods) == 0 {
		t.Fatal("the workload was not scanned")
	}
	return pods
}

// objectsOfRevision returns the Pod that a template has created, and the ReplicaSet or Job between the workload and the Pod.
func objectsOfRevision(t *testing.T, namespace, kind, revision, template, node string) (objects []string) {
	t.Helper()
	pod := nextPods(t, run(t, namespace, append([]string{workloadAt(kind, revision, template)}, builtInAdmission...)), revision)[0]
	pod.APIVersion, pod.Kind = "v1", "Pod"
	pod.Name = "app-" + revision
	pod.UID = types.UID("pod-" + revision)
	pod.Spec.NodeName = node
	owner := &pod.OwnerReferences[0]
	owner.UID = "app"

	switch kind {
	case "DaemonSet":
		pod.Labels["pod-template-generation"] = revision
	case "Deployment", "CronJob":
		owner.Name = "app-" + revision
		owner.UID = types.UID(owner.Name)
		objects = append(objects, fmt.Sprintf(`{apiVersion: %s, kind: %s, spec: {replicas: 1, template: %s}, status: {replicas: 1, active: 1},
  metadata: {name: %s, uid: %[4]s, namespace: shop, annotations: {deployment.kubernetes.io/revision: %q},
    ownerReferences: [{apiVersion: %[1]s, kind: %[6]s, name: app, uid: app, controller: true}]}}`, owner.APIVersion, owner.Kind, template, owner.Name, revision, kind))
	}

	text, err := json.Marshal(pod)
	if err != nil {
		t.Fatal(err)
	}
	return append(objects, string(text))
}

// If no other webhook exists, the running Pods of a workload say nothing about the Pods of its new template.
func TestNextPod_AfterEditEqualsThatOfNewWorkload(t *testing.T) {
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	histories := []struct {
		name             string
		older, current   bool // the revisions that have a Pod
		isAlreadyApplied bool
	}{
		{name: "complete rollout", current: true},
		{name: "stalled rollout", older: true, current: true},
		{name: "rollout that could create no Pod", older: true},
		{name: "edit that is already stored", older: true, isAlreadyApplied: true},
	}

	for round := range draws.Size(12, 500) {
		older, stored, edited := randomTemplate(t, random), randomTemplate(t, random), randomTemplate(t, random)

		for _, kind := range []string{"Deployment", "StatefulSet", "DaemonSet", "CronJob"} {
			// The class of a DaemonSet is injected when it is written, which precedes this stage.
			namespace := ungoverned
			if round%2 == 1 && kind != "DaemonSet" {
				namespace = inject
			}
			ofOlder := objectsOfRevision(t, namespace, kind, "1", older, "a1")
			ofStored := objectsOfRevision(t, namespace, kind, "2", stored, "a2")
			want := nextPods(t, run(t, namespace, append([]string{workloadAt(kind, "2", edited)}, builtInAdmission...)), "next")[0]

			for _, history := range histories {
				objects, applied := []string{workloadAt(kind, "2", stored)}, []string{workloadAt(kind, "2", edited)}
				if history.isAlreadyApplied {
					objects, applied = applied, nil
				}
				if history.older {
					objects = append(objects, ofOlder...)
				}
				if history.current {
					objects = append(objects, ofStored...)
				}

				pods := nextPods(t, run(t, namespace, append(objects, builtInAdmission...), applied...), "next")
				if kind == "CronJob" && history.isAlreadyApplied {
					pods = pods[:1] // a Job replaces its Pods from its own template
				}
				for _, got := range pods {
					if diff := diffModelledFields(want, got); diff != "" {
						t.Fatalf("%s, %s (-new workload +edited):\n%s\nolder:  %s\nstored: %s\nedited: %s", kind, history.name, diff, older, stored, edited)
					}
				}
			}
		}
	}
}

// diffModelledFields compares what the scheduler reads of two Pods, apart from the node to which a DaemonSet pins each.
func diffModelledFields(a, b *corev1.Pod) string {
	modelled := func(pod *corev1.Pod) corev1.PodTemplateSpec {
		fields := corev1.PodTemplateSpec{Spec: podmodel.Reduce(&pod.Spec)}
		fields.Labels = pod.Labels
		delete(fields.Labels, "pod-template-generation") // only the existing Pods of a DaemonSet have it
		return fields
	}
	byKey := func(a, b corev1.Toleration) bool { return a.Key+string(a.Effect) < b.Key+string(b.Effect) }
	return cmp.Diff(modelled(a), modelled(b), cmpopts.EquateEmpty(), cmpopts.SortSlices(byKey), cmpopts.IgnoreFields(corev1.NodeSelectorTerm{}, "MatchFields"))
}
