package schedulerconfig_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

// FuzzRead wants an error, or a configuration by which a Pod can be placed.
func FuzzRead(f *testing.F) {
	f.Add(`profiles: [{schedulerName: default-scheduler, plugins: {score: {enabled: [{name: ImageLocality, weight: 3}], disabled: [{name: "*"}]}}}]`)
	f.Add(`profiles: [{pluginConfig: [{name: NodeResourcesFit, args: {scoringStrategy: {type: RequestedToCapacityRatio, resources: [{name: cpu, weight: 1}],
  requestedToCapacityRatio: {shape: [{utilization: 0, score: 0}, {utilization: 100, score: 10}]}}}}]}]`)
	f.Add("percentageOfNodesToScore: 5\nprofiles: [{pluginConfig: [{name: PodTopologySpread, args: {defaultingType: List, defaultConstraints: [{maxSkew: 1, topologyKey: a, whenUnsatisfiable: ScheduleAnyway}]}}]}]")
	cluster, one := placement.NewSnapshot(), resource.MustParse("1")
	cluster.SetNode(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "a"}, Status: corev1.NodeStatus{Allocatable: corev1.ResourceList{"cpu": one, "pods": one}}})
	pod, err := placement.FromPod(&corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "c"}}}})
	if err != nil {
		f.Fatal(err)
	}
	f.Fuzz(func(t *testing.T, text string) {
		const head = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"
		scheduler, err := schedulerconfig.Read(manifest.NewReader("config", strings.NewReader(head+text)))
		if err == nil && cluster.Preview(pod, placement.Options{Scheduler: scheduler}).Total != 1 {
			t.Error("the node was not considered")
		}
	})
}
