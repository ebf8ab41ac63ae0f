package review_test

import (
	"reflect"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/randfill"

	"github.com/cozystack/affinityclass/affinityclass/podmodel"
)

// schedulingFields has examples of each PodSpec field that affects scheduling. A Pod with an asking value does not
// require the cluster's default, and a Pod with a neutral value does.
var schedulingFields = map[string]struct{ asking, neutral []string }{
	"Containers": {
		asking:  []string{"containers: [{resources: {limits: {example.com/fpga: 1}}}]", "containers: [{resources: {limits: {hugepages-2Mi: 2Mi}}}]"},
		neutral: []string{"containers: [{resources: {limits: {cpu: 1, hugepages-2Mi: 0}}, ports: [{hostPort: 80}]}]"},
	},
	"InitContainers": {asking: []string{"initContainers: [{resources: {limits: {hugepages-1Gi: 1Gi}}}]"}},
	"Resources":      {asking: []string{"resources: {limits: {hugepages-2Mi: 2Mi}}"}, neutral: []string{"resources: {limits: {cpu: 1}}"}},
	"ResourceClaims": {asking: []string{"resourceClaims: [{resourceClaimTemplateName: gpu}]"}},
	"Volumes": {
		asking: []string{
			"volumes: [{persistentVolumeClaim: {claimName: data}}]", "volumes: [{persistentVolumeClaim: {claimName: new}}]", "volumes: [{awsElasticBlockStore: {}}]",
		},
		neutral: []string{"volumes: [{hostPath: {path: /}}]"},
	},
	"NodeName":     {asking: []string{"nodeName: spare"}},
	"NodeSelector": {asking: []string{"nodeSelector: {zone: a}"}, neutral: []string{"nodeSelector: {kubernetes.io/os: linux}"}},
	"Affinity": {
		asking: []string{
			"affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1}]}}",
			"affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}",
		},
		neutral: []string{
			"affinity: {podAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1}]}}",
			"affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone}]}}",
		},
	},
	"Tolerations": {
		asking:  []string{"tolerations: [{key: large-memory}]", "tolerations: [{operator: Exists}]", "tolerations: [{key: node.kubernetes.io/gpu}]"},
		neutral: []string{"tolerations: [{key: node.kubernetes.io/not-ready}, {key: node.kubernetes.io/memory-pressure}]"},
	},
	"TopologySpreadConstraints": {
		neutral: []string{"topologySpreadConstraints: [{topologyKey: zone, whenUnsatisfiable: DoNotSchedule}]"},
	},
	"SchedulerName": {
		asking:  []string{"schedulerName: fargate-scheduler"},
		neutral: []string{"schedulerName: default-scheduler", "schedulerName: gke.io/optimize-utilization-scheduler"},
	},
	"SchedulingGates": {asking: []string{"schedulingGates: [{name: queue}]"}},
	"SchedulingGroup": {neutral: []string{"schedulingGroup: {}"}},

	// The API server merges the selector and tolerations of a RuntimeClass into the Pod, and those then count.
	"RuntimeClassName":      {neutral: []string{"runtimeClassName: sandbox"}},
	"Overhead":              {neutral: []string{"overhead: {cpu: 1}"}},
	"OS":                    {neutral: []string{"os: {name: linux}"}},
	"Priority":              {neutral: []string{"priority: 1000"}},
	"PriorityClassName":     {neutral: []string{"priorityClassName: system-node-critical"}},
	"PreemptionPolicy":      {neutral: []string{"preemptionPolicy: Never"}},
	"HostNetwork":           {neutral: []string{"hostNetwork: true"}},
	"HostUsers":             {neutral: []string{"hostUsers: false"}},
	"ActiveDeadlineSeconds": {neutral: []string{"activeDeadlineSeconds: 60"}},
	"SecurityContext":       {neutral: []string{"securityContext: {supplementalGroupsPolicy: Strict}"}},
}

func TestDefaultClass_ClassifiesEverySchedulingField(t *testing.T) {
	// Reduce keeps exactly the fields that podmodel lists as affecting scheduling.
	var full corev1.PodSpec
	randfill.NewWithSeed(1).NilChance(0).NumElements(1, 1).Funcs(
		func(b *bool, _ randfill.Continue) { *b = true },
		func(s *string, _ randfill.Continue) { *s = "set" },
	).Fill(&full)

	for field, value := range reflect.ValueOf(podmodel.Reduce(&full)).Fields() {
		t.Run(field.Name, func(t *testing.T) {
			if reflect.ValueOf(full).FieldByName(field.Name).IsZero() {
				t.Fatal("the test did not fill the field")
			}
			examples := schedulingFields[field.Name]
			if isClassified := len(examples.asking)+len(examples.neutral) > 0; isClassified == value.IsZero() {
				t.Fatalf("it affects scheduling: %t, but schedulingFields classifies it: %t", !value.IsZero(), isClassified)
			}

			for _, spec := range examples.asking {
				if requiresDefault(t, field.Name, spec) {
					t.Errorf("a Pod with %s requires the default", spec)
				}
			}
			for _, spec := range examples.neutral {
				if !requiresDefault(t, field.Name, spec) {
					t.Errorf("a Pod with %s does not require the default", spec)
				}
			}
		})
	}
}

// requiresDefault reports whether a Pod whose spec sets the field gets the selector of the cluster's default.
func requiresDefault(t *testing.T, field, spec string) bool {
	t.Helper()
	pod := fromYAML[corev1.Pod](t, "spec: {"+spec+"}")
	if reflect.ValueOf(pod.Spec).FieldByName(field).IsZero() {
		t.Fatalf("%s does not set %s", spec, field)
	}

	c := newDefaultCase(t)
	c.setSpec(t, spec)
	return c.reviewer().Mutate(t.Context(), c.req, nil).Pod.Spec.NodeSelector["pool"] == "general"
}
