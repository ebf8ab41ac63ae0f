package inject_test

import (
	"math/rand/v2"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// Every drawn Pod can run on node eu-0, which is in every class. The API server must
// accept each injected Pod again as an unchanged apply and as a copy.
func TestInjection_RandomPodsCanBeAppliedCopiedAndReverted(t *testing.T) {
	t.Parallel()
	region := "nodeSelector: {" + corev1.LabelTopologyRegion + ": eu}"
	classes := []string{
		region + ", tolerations: [{key: a, operator: Exists}]",
		"nodeSelectorTerms: [{" + inZones("z1, z2") + "}, {" + inZones("z3") + "}], preferredNodeSelectorTerms: [{weight: 5, preference: {" + inZones("z2") + "}}]",
		region + ", topologySpread: [{topologyKey: " + zone + "}], tolerations: [{key: node.kubernetes.io/not-ready, operator: Exists, effect: NoExecute, tolerationSeconds: 20}]",
	}
	for i, spec := range classes {
		applyClass(t, "random-"+strconv.Itoa(i), spec)
	}
	namespace := govern(t, "random-pods", true, policy.DefaultClassAnnotation+"=random-0", policy.AllowedClassesAnnotation+"=random-0,random-1,random-2")
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	pick := func(options ...string) string { return options[random.IntN(len(options))] }
	for i := range draws.Size(30, 500) {
		text := `{apiVersion: v1, kind: Pod, metadata: {name: p` + strconv.Itoa(i) + `, labels: {` + pick("", affinityclass.WorkloadLabel+": w") + `}, annotations: {` +
			pick("", policy.ClassAnnotation+": random-1", policy.ClassAnnotation+": random-2") + `}}, spec: {` +
			pick("", "nodeSelector: {"+zone+": z1}, ", region+", ") + pick("", "tolerations: [{key: own, operator: Exists}], ") +
			pick("", "", "nodeName: eu-0, ") + pick("", "topologySpreadConstraints: [{topologyKey: rack, maxSkew: 1, whenUnsatisfiable: ScheduleAnyway, labelSelector: {}}], ") +
			pick("", requiredTerms(inZones("z1, dc2"))+", ", requiredTerms("matchFields: [{key: metadata.name, operator: In, values: [eu-0]}]")+", ") +
			`schedulerName: none, containers: [{name: c, image: x}]}}`
		must := func(step string, err error) {
			t.Helper()
			if err != nil {
				t.Fatalf("%s of %s: %v", step, text, err)
			}
		}
		// applyTo applies the manifest on the server side, and returns the resulting Pod.
		applyTo := func(namespace string, options ...client.ApplyOption) *corev1.Pod {
			object, result := &unstructured.Unstructured{}, &corev1.Pod{}
			must("decoding", yaml.Unmarshal([]byte("---\n"+text), object))
			object.SetNamespace(namespace)
			must("apply in "+namespace, installed.Client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(object), append(options, client.FieldOwner("test"))...))
			must("conversion", installed.Client.Scheme().Convert(object, result, nil))
			return result
		}
		compare := func(step string, want, got *corev1.Pod) {
			t.Helper()
			if diff := cmp.Diff(schedulingOf(want), schedulingOf(got), cmpopts.EquateEmpty()); diff != "" {
				t.Fatalf("%s of %s (-want +got):\n%s", step, text, diff)
			}
		}

		// kube-system is excluded, so its Pods get no injection.
		original, injected := applyTo(metav1.NamespaceSystem, client.DryRunAll), applyTo(namespace)
		compare("second apply", injected, applyTo(namespace))
		copied := &corev1.Pod{Spec: *injected.Spec.DeepCopy(), ObjectMeta: metav1.ObjectMeta{
			Namespace: namespace, Name: "copy", Labels: injected.Labels, Annotations: injected.DeepCopy().Annotations}}
		delete(copied.Annotations, policy.ClassAnnotation) // as if an owner had named the class
		must("copy", installed.Client.Create(t.Context(), copied, client.DryRunAll))
		compare("copy", injected, copied)
		affinityclass.RecordedInjection(injected.Annotations).Revert(injected)
		compare("revert", original, injected)
	}
}

func schedulingOf(pod *corev1.Pod) corev1.PodSpec {
	return corev1.PodSpec{
		NodeName: pod.Spec.NodeName, NodeSelector: pod.Spec.NodeSelector, Affinity: pod.Spec.Affinity,
		Tolerations: pod.Spec.Tolerations, TopologySpreadConstraints: pod.Spec.TopologySpreadConstraints,
	}
}
