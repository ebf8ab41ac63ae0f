package review_test

import (
	"fmt"
	"slices"
	"testing"
	"time"

	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/fixed"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// These tests check that injecting again changes only what the earlier injection has written.

// poolReviewer injects the class "pool", whose spec is given as JSON. It knows the node n1.
func poolReviewer(t *testing.T, spec string) *review.Reviewer {
	t.Helper()
	policies := policy.New(classFromJSON(t, "pool", spec)).WithNamespace("shop", policy.Namespace{Mode: policy.Deny, Inject: true})
	nodes := func() []*corev1.Node { return []*corev1.Node{{ObjectMeta: metav1.ObjectMeta{Name: "n1"}}} }
	return review.New(review.Files(chains.Draw("Pod unrelated")), fixed.Policies{Policy: policies}, review.Options{State: review.NotAsked{}, Nodes: nodes})
}

func (w *editedWorkload) setController(kind, name string) {
	w.template.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: kind, Name: name, UID: "1", Controller: new(true)}}
}

const spreadPool = `{"nodeSelector":{"pool":"p"},"topologySpread":[{"topologyKey":"zone"}],
	"preferredNodeSelectorTerms":[{"weight":1,"preference":{"matchExpressions":[{"key":"spot","operator":"Exists"}]}}],
	"tolerations":[{"key":"node.kubernetes.io/not-ready","operator":"Exists","effect":"NoExecute","tolerationSeconds":30},
		{"key":"spot","operator":"Exists","effect":"NoExecute","tolerationSeconds":30}]}`

func TestMutate_KeepsTheWorkloadLabelOfACopiedTemplate(t *testing.T) {
	w := &editedWorkload{class: "pool"}
	w.setController("StatefulSet", "web")
	mutatePod(t, poolReviewer(t, spreadPool), w, nil)
	for _, spec := range []string{spreadPool, `{"nodeSelector":{"pool":"p"}}`} {
		copied := *w
		copied.template.Spec = corev1.PodSpec{}
		copied.setController("StatefulSet", "canary")
		for call := range 2 {
			mutatePod(t, poolReviewer(t, spec), &copied, nil)
			if got := copied.template.Labels[affinityclass.WorkloadLabel]; got != "statefulset-web" {
				t.Errorf("call %d with the class %s changed the label to %q", call, spec, got)
			}
		}
	}
}

func TestMutate_KeepsWhatALaterWebhookChanged(t *testing.T) {
	r, w := poolReviewer(t, spreadPool), &editedWorkload{class: "pool"}
	w.setController("StatefulSet", "web")
	spec := &w.template.Spec
	spec.Tolerations = []corev1.Toleration{{Key: corev1.TaintNodeNotReady, Operator: "Exists", Effect: "NoExecute", TolerationSeconds: new(int64(300))}}
	mutatePod(t, r, w, nil)

	spec.TopologySpreadConstraints = spec.TopologySpreadConstraints[:1]
	spec.TopologySpreadConstraints[0].LabelSelector.MatchLabels = map[string]string{"app": "web"}
	*spec.Tolerations[0].TolerationSeconds, *spec.Tolerations[1].TolerationSeconds = 7, 8
	spec.Affinity.NodeAffinity.PreferredDuringSchedulingIgnoredDuringExecution[0].Weight = 9
	want := toJSON(t, spec)
	mutatePod(t, r, w, nil)
	if got := toJSON(t, spec); got != want {
		t.Errorf("the second call changed\n%s\nto\n%s", want, got)
	}
}

func TestMutate_DaemonSetPodKeepsItsPinAndTolerations(t *testing.T) {
	byName := func(operator corev1.NodeSelectorOperator, node string) []corev1.NodeSelectorTerm {
		return []corev1.NodeSelectorTerm{{MatchFields: []corev1.NodeSelectorRequirement{{Key: metav1.ObjectNameField, Operator: operator, Values: []string{node}}}}}
	}
	terms := `"nodeSelectorTerms":` + toJSON(t, slices.Concat(byName("In", "n1"), byName("In", "n2")))
	w := injectedDaemonSet(t, poolReviewer(t, `{`+terms+`,"tolerations":[{"key":"backup","operator":"Exists"}]}`), "pool", nodeConstraints{Terms: byName("NotIn", "n2")})
	w.setController("DaemonSet", "agent")
	setTerms(&w.template.Spec, byName("In", "n1"))
	want := toJSON(t, w.template.Spec)
	for call := range 2 {
		mutatePod(t, poolReviewer(t, `{`+terms+`}`), w, nil)
		if got := toJSON(t, w.template.Spec); got != want {
			t.Errorf("call %d changed\n%s\nto\n%s", call, want, got)
		}
	}
}

func TestMutateTemplate_EmptyAnnotationsKeyChangesNothing(t *testing.T) {
	for kind, group := range map[string]string{"DaemonSet": "apps", "Job": "batch"} {
		mutate := func(object string, old []byte) batchv1.Job { // both kinds have spec.template
			mutation, err := zoneReviewer(t).MutateTemplate(decoded.WithSender(t.Context(), decoded.Sender{FieldManager: "helm"}), "shop", group, []byte(object), old, time.Time{})
			if err != nil {
				t.Fatal(err)
			}
			return fromYAML[batchv1.Job](t, apply(t, object, mutation.Patch))
		}
		workload := mutate(fmt.Sprintf(`{"kind":%q,"spec":{"template":{"metadata":{},"spec":{}}},
			"metadata":{"name":"a","labels":{"kueue.x-k8s.io/queue-name":"q"},"annotations":{"affinity.cozystack.io/class":"a"}}}`, kind), nil)
		stored := toJSON(t, workload)
		workload.Spec.Template.Annotations = nil
		if got := toJSON(t, mutate(toJSON(t, workload), []byte(stored))); got != stored {
			t.Errorf("the %s changed from\n%s\nto\n%s", kind, stored, got)
		}
	}
}
