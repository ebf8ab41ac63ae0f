package affinityclass_test

import (
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
)

const spreadAndPrefer = `{nodeSelector: {dc: a}, topologySpread: [{topologyKey: zone}, {topologyKey: rack, maxSkew: 2, whenUnsatisfiable: ScheduleAnyway}],
  preferredNodeSelectorTerms: [{weight: 100, preference: {matchExpressions: [{key: spot, operator: Exists}]}}]}`

func controlledBy(kind, name string, labels map[string]string) *corev1.Pod {
	return &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Labels: labels, OwnerReferences: []metav1.OwnerReference{{Kind: kind, Name: name, Controller: new(true)}}}}
}

func TestInject_SpreadIdentifiesWorkload(t *testing.T) {
	class := compileSpec(t, "ha", []byte(spreadAndPrefer))
	for name, tt := range map[string]struct {
		pod      *corev1.Pod
		workload string
		revision []string
	}{
		"Pod of a Deployment":      {controlledBy("ReplicaSet", "web-7c", map[string]string{"pod-template-hash": "7c"}), "deployment-web", []string{"pod-template-hash"}},
		"template of a Deployment": {controlledBy("Deployment", "web", nil), "deployment-web", []string{"pod-template-hash"}},
		"Pod of a Rollout":         {controlledBy("ReplicaSet", "web-7c", map[string]string{"rollouts-pod-template-hash": "7c"}), "rollout-web", []string{"rollouts-pod-template-hash"}},
		"StatefulSet":              {controlledBy("StatefulSet", "web", nil), "statefulset-web", nil},
		"its own label":            {controlledBy("StatefulSet", "db-0", map[string]string{affinityclass.WorkloadLabel: "db"}), "db", nil},
		"long name":                {controlledBy("Job", strings.Repeat("j", 63), nil), "*", nil},
		"no controller":            {&corev1.Pod{}, "", nil},
	} {
		t.Run(name, func(t *testing.T) {
			injection, err := affinityclass.Inject(tt.pod, class)
			if err != nil {
				t.Fatal(err)
			}
			injection.Apply(tt.pod)
			label := tt.pod.Labels[affinityclass.WorkloadLabel]
			if tt.workload != label && (tt.workload != "*" || label == "" || len(label) > 63) {
				t.Fatalf("the workload label is %q, want %q", label, tt.workload)
			}
			var want []corev1.TopologySpreadConstraint
			if label != "" {
				selector, honor := &metav1.LabelSelector{MatchLabels: map[string]string{affinityclass.WorkloadLabel: label}}, new(corev1.NodeInclusionPolicyHonor)
				want = []corev1.TopologySpreadConstraint{
					{TopologyKey: "zone", MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule, LabelSelector: selector, MatchLabelKeys: tt.revision, NodeTaintsPolicy: honor},
					{TopologyKey: "rack", MaxSkew: 2, WhenUnsatisfiable: corev1.ScheduleAnyway, LabelSelector: selector, MatchLabelKeys: tt.revision, NodeTaintsPolicy: honor},
				}
			}
			if diff := cmp.Diff(want, tt.pod.Spec.TopologySpreadConstraints, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("-want +got:\n%s", diff)
			}
			if again, err := affinityclass.Inject(tt.pod, class); again != nil || err != nil {
				t.Errorf("the second injection gave %+v, %v", again, err)
			}
		})
	}
}

func TestInject_OwnSpreadAndPreferenceWin(t *testing.T) {
	class := compileSpec(t, "ha", []byte(spreadAndPrefer))
	pod := controlledBy("StatefulSet", "db", map[string]string{"app": "db"})
	pod.Spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{TopologyKey: "zone", MaxSkew: 5}}
	pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{PreferredDuringSchedulingIgnoredDuringExecution: []corev1.PreferredSchedulingTerm{
		{Weight: 1, Preference: corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{{Key: "spot", Operator: "Exists"}}}},
	}}}
	original := pod.DeepCopy()
	injection, err := affinityclass.Inject(pod, class)
	if err != nil {
		t.Fatal(err)
	}
	if len(injection.Preferred) > 0 || len(injection.TopologySpread) != 1 || injection.TopologySpread[0].TopologyKey != "rack" {
		t.Errorf("injected %+v", injection)
	}
	copied := *pod
	injection.Apply(&copied)
	injection.Revert(&copied)
	for _, got := range []*corev1.Pod{pod, &copied} {
		if diff := cmp.Diff(original, got, cmpopts.EquateEmpty()); diff != "" {
			t.Errorf("-original +got:\n%s", diff)
		}
	}
}
