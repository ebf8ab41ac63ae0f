package schedulerconfig_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/schedulerconfig"
)

const head = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\n"

func convertDocument(text string) (*placement.Scheduler, error) {
	return schedulerconfig.Read(manifest.NewReader("scheduler.yaml", strings.NewReader(text)))
}

func TestRead_EmptyConfigurationIsDefault(t *testing.T) {
	for _, text := range []string{head, head + "profiles: [{}]\n", head + "profiles: [{schedulerName: default-scheduler, plugins: {}}]\n"} {
		s, err := convertDocument(text)
		if err != nil {
			t.Fatal(err)
		}
		got := s.Profiles[corev1.DefaultSchedulerName]
		if got == nil || len(s.Profiles) != 1 {
			t.Fatalf("%s: profiles %v", text, s.Profiles)
		}
		got.Disabled, got.Extenders = nil, nil
		if diff := cmp.Diff(placement.DefaultProfile(), got); diff != "" {
			t.Errorf("%s(-want +got):\n%s", text, diff)
		}
	}
}

func TestRead_Profiles(t *testing.T) {
	s, err := convertDocument(head + `percentageOfNodesToScore: 30
profiles:
- schedulerName: default-scheduler
  plugins:
    score: {disabled: [{name: ImageLocality}], enabled: [{name: NodeResourcesFit, weight: 5}]}
    filter: {disabled: [{name: NodePorts}]}
    preFilter: {disabled: [{name: NodePorts}]}
  pluginConfig:
  - name: NodeResourcesFit
    args: {scoringStrategy: {type: MostAllocated, resources: [{name: cpu, weight: 3}]}}
  - name: PodTopologySpread
    args: {defaultingType: List, defaultConstraints: [{maxSkew: 2, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]}
- schedulerName: packing
  percentageOfNodesToScore: 100
  plugins: {multiPoint: {disabled: [{name: "*"}], enabled: [{name: NodeResourcesFit}]}}
extenders:
- {urlPrefix: "http://x", prioritizeVerb: rank, weight: 3}
`)
	if err != nil {
		t.Fatal(err)
	}
	usual, packing := s.Profiles["default-scheduler"], s.Profiles["packing"]
	if usual.Weights["NodeResourcesFit"] != 5 || usual.Weights["TaintToleration"] != 3 || usual.Weights["ImageLocality"] != 0 {
		t.Errorf("weights %v", usual.Weights)
	}
	if diff := cmp.Diff(map[string]int64{"NodeResourcesFit": 1}, packing.Weights); diff != "" {
		t.Errorf("weights of packing (-want +got):\n%s", diff)
	}
	if !usual.Disabled["NodePorts"] || usual.Disabled["NodeName"] || !packing.Disabled["NodeName"] {
		t.Errorf("disabled: %v and %v", usual.Disabled, packing.Disabled)
	}
	if usual.Strategy.Type != "MostAllocated" || usual.Strategy.Resources[0].Weight != 3 || usual.SystemDefaults || len(usual.DefaultConstraints) != 1 {
		t.Errorf("got %+v", usual)
	}
	if usual.PercentageOfNodesToScore != 30 || packing.PercentageOfNodesToScore != 100 || usual.Extenders["extender http://x"] != 300 {
		t.Errorf("got %+v and %+v", usual, packing)
	}
}

func TestRead_RejectsInvalidConfiguration(t *testing.T) {
	profile := func(text string) string { return head + "profiles:\n- " + text + "\n" }
	args := func(name, text string) string {
		return profile("pluginConfig: [{name: " + name + ", args: " + text + "}]")
	}
	tests := []struct{ reason, text, want string }{
		{"another version", strings.Replace(head, "/v1", "/v1beta3", 1), "kubescheduler.config.k8s.io/v1beta3 KubeSchedulerConfiguration is not supported"},
		{"another kind", "apiVersion: v1\nkind: Pod\n", "v1 Pod is not supported"},
		{"nothing", "", "one KubeSchedulerConfiguration"},
		{"two", head + "---\n" + head, "one KubeSchedulerConfiguration"},
		{"an unknown plugin", profile("plugins: {score: {enabled: [{name: NodeResourceFit}]}}"), `profiles[0].plugins.score.enabled[0].name: Unsupported value: "NodeResourceFit"`},
		{"an unknown disabled plugin", profile("plugins: {filter: {disabled: [{name: X}]}}"), "profiles[0].plugins.filter.disabled[0].name"},
		{"one that does not score", profile("plugins: {score: {enabled: [{name: NodeName}]}}"), "does not implement this extension point"},
		{"a weight of 0", profile("plugins: {score: {enabled: [{name: NodeResourcesFit, weight: 0}]}}"), "profiles[0].plugins.score.enabled[0].weight: Invalid value: 0"},
		{"a weight that is no int32", profile("plugins: {score: {enabled: [{name: NodeResourcesFit, weight: 99999999999}]}}"), "weight"},
		{"a plugin twice", profile("plugins: {score: {enabled: [{name: NodeResourcesFit}, {name: NodeResourcesFit}]}}"), "Duplicate value"},
		{"no PreFilter", profile("plugins: {preFilter: {disabled: [{name: InterPodAffinity}]}}"), `profiles[0].plugins.preFilter: Invalid value: "InterPodAffinity"`},
		{"an unknown field", head + "profile: []\n", `unknown field "profile": did you mean "profiles"?`},
		{"an unknown argument", args("InterPodAffinity", "{hardPodAffinityWeigth: 1}"), `profiles[0].pluginConfig[0].args: unknown field "hardPodAffinityWeigth"`},
		{"a weight above the allowed", args("InterPodAffinity", "{hardPodAffinityWeight: 101}"), "args.hardPodAffinityWeight: Invalid value: 101"},
		{"a resource's weight above the allowed", args("NodeResourcesFit", "{scoringStrategy: {type: LeastAllocated, resources: [{name: cpu, weight: 101}]}}"), "resources[0].weight: Invalid value: 101"},
		{"arguments of another plugin", args("InterPodAffinity", "{kind: NodeAffinityArgs}"), "args.kind: Unsupported value"},
		{"an unknown strategy", args("NodeResourcesFit", "{scoringStrategy: {type: Best}}"), "scoringStrategy.type: Unsupported value"},
		{"a shape with decreasing utilization", args("NodeResourcesFit", "{scoringStrategy: {type: RequestedToCapacityRatio, requestedToCapacityRatio: {shape: [{utilization: 9, score: 1}, {utilization: 8, score: 1}]}}}"), "shape[1].utilization"},
		{"system defaults with a list", args("PodTopologySpread", "{defaultConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway}]}"), "defaultingType"},
		{"a constraint with a selector", args("PodTopologySpread", "{defaultingType: List, defaultConstraints: [{maxSkew: 1, topologyKey: rack, whenUnsatisfiable: ScheduleAnyway, labelSelector: {}}]}"), "labelSelector: Forbidden"},
		{"an added affinity that cannot be read", args("NodeAffinity", "{addedAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: a, operator: Like}]}]}}}"), "addedAffinity.requiredDuringSchedulingIgnoredDuringExecution"},
		{"a percentage above 100", head + "percentageOfNodesToScore: 101\n", "percentageOfNodesToScore: Invalid value: 101"},
		{"two profiles without names", head + "profiles: [{}, {}]\n", "profiles[0].schedulerName: Required value"},
		{"two of one name", head + "profiles: [{schedulerName: a}, {schedulerName: a}]\n", "profiles[1].schedulerName: Duplicate value"},
	}
	for _, tt := range tests {
		t.Run(tt.reason, func(t *testing.T) {
			_, err := convertDocument(tt.text)
			if err == nil || !strings.Contains(err.Error(), tt.want) {
				t.Fatalf("got %v, want %q", err, tt.want)
			}
			if tt.text != "" && !strings.HasPrefix(err.Error(), "scheduler.yaml: document ") {
				t.Errorf("the error has no position: %v", err)
			}
		})
	}
}

func TestRead_ErrorsIncludeLine(t *testing.T) {
	const text = head + `profiles:
- schedulerName: a
- schedulerName: b
  plugins:
    score:
      enabled:
      - name: NodeResourcesFit
        weight: 5
  pluginConfig:
  - name: InterPodAffinity
    args:
      hardPodAffinityWeight: 5
`
	for _, tt := range []struct{ right, wrong, want string }{
		{"weight: 5", "weight: 0", "line 10: profiles[1].plugins.score.enabled[0].weight: Invalid value: 0"},
		{"weight: 5", "weight: 99999999999", "line 10: profiles[1].plugins.score.enabled[0].weight: "},
		{"weight: 5", "wait: 5", `line 10: unknown field "profiles[1].plugins.score.enabled[0].wait"`},
		{"NodeResourcesFit", "NodeResourceFit", "line 9: profiles[1].plugins.score.enabled[0].name: Unsupported value"},
		{"hardPodAffinityWeight: 5", "hardPodAffinityWeight: 101", "line 14: profiles[1].pluginConfig[0].args.hardPodAffinityWeight: Invalid value: 101"},
		{"hardPodAffinityWeight: 5", "hardPodAffinityWeight: much", "line 14: profiles[1].pluginConfig[0].args: hardPodAffinityWeight: "},
		{"/v1\n", "/v1beta3\n", "line 1: kubescheduler.config.k8s.io/v1beta3 KubeSchedulerConfiguration is not supported"},
	} {
		_, err := convertDocument(strings.Replace(text, tt.right, tt.wrong, 1))
		if err == nil || !strings.HasPrefix(err.Error(), "scheduler.yaml: document 1, "+tt.want) {
			t.Errorf("%s: got %v, want %s", tt.wrong, err, tt.want)
		}
	}
}

func TestRead_VolumeBindingShape(t *testing.T) {
	s, err := convertDocument(head + "profiles: [{pluginConfig: [{name: VolumeBinding, args: {shape: [{utilization: 0, score: 0}, {utilization: 100, score: 10}]}}]}]\n")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff([]placement.ShapePoint{{Utilization: 0, Score: 0}, {Utilization: 100, Score: 10}}, s.Profiles[corev1.DefaultSchedulerName].VolumeShape); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// FuzzRead checks that Read returns either an error or a configuration that a preview can use.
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
