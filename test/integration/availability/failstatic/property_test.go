package failstatic_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/webhook/review"
)

// ignoreMarks ignores the keys that say whether the server or the policies admitted a Pod.
var ignoreMarks = cmp.Transformer("withoutMarks", func(meta metav1.ObjectMeta) []map[string]string {
	meta = *meta.DeepCopy()
	delete(meta.Labels, replayedLabel)
	delete(meta.Labels, "webhook."+review.StaticMark)
	delete(meta.Annotations, review.StaticMark)
	return []map[string]string{meta.Labels, meta.Annotations}
})

func pick[T any](rng *rand.Rand, from ...T) T { return from[rng.IntN(len(from))] }

// changeTemplate sets one random field that an ordinary workload may have.
func changeTemplate(rng *rand.Rand, meta *metav1.ObjectMeta, spec *corev1.PodSpec) {
	switch rng.IntN(7) {
	case 0:
		spec.NodeSelector = pick(rng, nil, map[string]string{"region": pick(rng, "eu", "us", "other")}, map[string]string{zone: "z1"})
	case 1:
		terms := []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: "region", Operator: pick[corev1.NodeSelectorOperator](rng, "In", "In", "NotIn"), Values: []string{pick(rng, "eu", "us")}},
		}}}
		if a := spec.Affinity; a != nil && a.NodeAffinity != nil && a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution != nil && rng.IntN(2) == 0 {
			terms = append(a.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution.NodeSelectorTerms, terms...)
		}
		spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{NodeSelectorTerms: terms}}}
	case 2:
		spec.Affinity = pick(rng, nil, &corev1.Affinity{}, &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{}}, &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{TopologyKey: zone}},
		}})
	case 3:
		spec.Tolerations = append(spec.Tolerations, corev1.Toleration{Key: pick(rng, "", "gpu", "other"), Operator: corev1.TolerationOpExists})
	case 4:
		spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{TopologyKey: pick(rng, zone, "region"), MaxSkew: 2, WhenUnsatisfiable: corev1.ScheduleAnyway}}
	case 5:
		metav1.SetMetaDataAnnotation(meta, policy.ClassAnnotation, pick(rng, "eu", "us", "gpu"))
	case 6:
		metav1.SetMetaDataLabel(meta, pick(rng, affinityclass.WorkloadLabel, lineage.LabelFluxName), "shared")
	}
}

// forge returns one of the Pods with up to two random changes, which may come from another of them.
func forge(rng *rand.Rand, pods []*corev1.Pod) *corev1.Pod {
	pod, other := pick(rng, pods...).DeepCopy(), pick(rng, pods...)
	for range rng.IntN(3) {
		switch rng.IntN(14) {
		case 0:
			pod.OwnerReferences = other.DeepCopy().OwnerReferences
		case 1:
			pod.OwnerReferences[0].Name = other.OwnerReferences[0].Name
		case 2:
			pod.Namespace = other.Namespace
		case 3:
			pod.Spec.NodeName = pick(rng, "gpu", "us", "z1")
		case 4:
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, pick(rng, binaryaffinity.Annotation, review.StaticMark), "x")
		case 5:
			metav1.SetMetaDataLabel(&pod.ObjectMeta, replayedLabel, pick(rng, "true", "pending"))
		case 6:
			if len(pod.Spec.Tolerations) > 0 {
				pod.Spec.Tolerations[0] = corev1.Toleration{Operator: corev1.TolerationOpExists}
			}
		default:
			changeTemplate(rng, &pod.ObjectMeta, &pod.Spec)
		}
	}
	return pod
}

// withoutMutatingPolicy runs a function while the mutating policy has no binding.
func withoutMutatingPolicy(t *testing.T, do func()) {
	t.Helper()
	binding := &admissionv1.MutatingAdmissionPolicyBinding{}
	objects.Must(t, installed.Client.Get(t.Context(), client.ObjectKey{Name: platform.Server + "-fail-static-replay"}, binding))
	objects.Must(t, installed.Client.Delete(t.Context(), binding))
	defer func() {
		binding.ResourceVersion = ""
		objects.Must(t, installed.Client.Create(t.Context(), binding))
	}()
	do()
}

// createRandomWorkloads returns the next Pods of random workloads that the server admits, as their
// controllers would send them and as the server would admit them. The first one needs injection.
func createRandomWorkloads(t *testing.T, rng *rand.Rand) (sent, admitted []*corev1.Pod) {
	t.Helper()
	covered := map[string]map[string]string{}
	for i, allowed := range []string{"eu,us", "eu,gpu", "eu,us"} {
		namespace, inject := fmt.Sprint("random-", i), i < 2
		govern(t, namespace, inject, allowed)
		_, err := run(t.Context(), `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: shared, annotations: {affinity.cozystack.io/class: eu},
			labels: {apps.cozystack.io/application.group: example.org, apps.cozystack.io/application.kind: App, apps.cozystack.io/application.name: shared}},
			spec: {interval: 5m, chartRef: {kind: HelmChart, name: shared}}}`, "kubectl", "apply", "-n", namespace, "-f", "-")
		objects.Must(t, err)
		covered[namespace] = map[string]string{}
		for n := range draws.Size(20, 100) {
			name := fmt.Sprint("set", n)
			pod := createSet(t, namespace, name, func(set *appsv1.ReplicaSet) {
				if !inject {
					set.Spec.Template.Spec.NodeSelector = map[string]string{"region": pick(rng, "eu", "us")}
				} else if n%3 == 1 { // the fail-static selectors, which do not see owners, admit nothing here
					set.Annotations = map[string]string{policy.ClassAnnotation: pick(rng, strings.Split(allowed, ",")...)}
				}
				for range n % 4 {
					changeTemplate(rng, &set.Spec.Template.ObjectMeta, &set.Spec.Template.Spec)
				}
			})
			covered[namespace][name] = "NoPods"
			if stored, err := dryRun(t, pod); err == nil {
				sent, admitted, covered[namespace][name] = append(sent, pod), append(admitted, stored), ""
			}
		}
	}
	for namespace, want := range covered {
		awaitCoverage(t, namespace, want)
	}
	return sent, admitted
}

func TestReplay_AdmitsOnlyWhatTheServerWould(t *testing.T) {
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))
	sent, byServer := createRandomWorkloads(t, rng)
	var replayed, admitted []*corev1.Pod
	count := draws.Size(150, 10_000)
	sendForged := func(originals []*corev1.Pod) {
		before := len(admitted)
		for range count {
			if stored, err := dryRun(t, forge(rng, originals)); err == nil {
				admitted = append(admitted, stored)
			}
		}
		if n := len(admitted) - before; n < count/5 || n > count*4/5 {
			t.Errorf("%d of %d Pods were admitted; the test needs many of both results", n, count)
		}
	}
	duringOutage(t, func() {
		awaitAdmission(t, sent[0], true)
		for i, pod := range sent {
			stored, err := dryRun(t, pod)
			if err != nil {
				t.Fatalf("the next Pod of a covered workload was denied: %v\n%+v", err, pod)
			}
			if diff := cmp.Diff(byServer[i], stored, ignoreMarks, cmpopts.EquateEmpty()); diff != "" {
				t.Errorf("%s/%s (-server +replayed):\n%s", pod.Namespace, pod.Name, diff)
			}
			replayed = append(replayed, stored)
		}
		sendForged(append(replayed, sent...))
		// Another webhook may change a Pod after the replay, so the validating policy must hold alone.
		withoutMutatingPolicy(t, func() {
			awaitAdmission(t, sent[0], false)
			sendForged(replayed)
		})
		awaitAdmission(t, sent[0], true)
	})

	// Injection could repair a Pod that the policies should have denied, so only validation may run.
	const patch = `patch mutatingwebhookconfiguration affinity-webhook -p {"webhooks":[{"name":"mutate-pod.affinity.cozystack.io","objectSelector":%s}]}`
	kubectl(t, fmt.Sprintf(patch, `{"matchLabels":{"no":"pod"}}`))
	defer kubectl(t, fmt.Sprintf(patch, "null"))
	marked := func(pod *corev1.Pod) *corev1.Pod {
		delete(pod.Labels, replayedLabel)
		metav1.SetMetaDataAnnotation(&pod.ObjectMeta, review.StaticMark, "true")
		return pod
	}
	awaitAdmission(t, marked(sent[0]), false)
	for _, pod := range admitted {
		if _, err := dryRun(t, marked(pod)); err != nil {
			t.Errorf("admitted without the server, but denied with it: %v\n%+v", err, pod)
		}
	}
	t.Logf("%d workloads were replayed exactly; the policies admitted %d of %d forged Pods", len(sent), len(admitted), 2*count)
}

func TestReplay_DoesNotChangeWhatTheServerAdmits(t *testing.T) {
	govern(t, "moving", true, "eu,us")
	pod := createSet(t, "moving", "web", nil)
	awaitCoverage(t, "moving", map[string]string{"web": ""})
	inClass := func() (stored *corev1.Pod) {
		harness.Holds(t, "the Pod gets its new class", func() bool {
			stored, _ = dryRun(t, pod)
			return stored != nil && stored.Spec.NodeSelector["region"] == "us"
		})
		return stored
	}
	published := func() string {
		return kubectl(t, "get affinityreplays -n moving -o jsonpath={..after.nodeSelector.region}")
	}

	// Without its permissions, the leader cannot replace the decision for the old class.
	const patch = `patch clusterrole affinity-webhook-fail-static-replay-writer --type=json -p [{"op":"replace","path":"/rules/0/resources/0","value":%q}]`
	kubectl(t, fmt.Sprintf(patch, "none"))
	kubectl(t, "annotate replicaset web -n moving "+policy.ClassAnnotation+"=us")
	withStale := inClass()
	if got := published(); got != "eu" {
		t.Errorf("the published region is %q, want the stale eu", got)
	}
	kubectl(t, "delete affinityreplay decisions -n moving")
	without := inClass()
	kubectl(t, fmt.Sprintf(patch, "affinityreplays"))
	if diff := cmp.Diff(without, withStale); diff != "" {
		t.Errorf("the Pod differs (-without a decision +with a stale one):\n%s", diff)
	}
	harness.Holds(t, "the new class is published", func() bool { return published() == "us" })
}
