package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Injection is advised only where it would succeed.
const (
	narrowByHand = "narrow it by spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution"
	narrowAdvice = "; annotate its HelmRelease with affinity.cozystack.io/delivery: pod, or " + narrowByHand
)

func TestDenial_ClassWithTerms(t *testing.T) {
	ns := governed(t, "codes-terms")
	fast := guideClass(t, "dc12")
	fast.Name, fast.Spec.NodeSelector = "fast12", map[string]string{"disk": "ssd"}
	far := guideClass(t, "dc12")
	far.Name, far.Spec.NodeSelectorTerms[0].MatchExpressions[0].Values = "far", []string{"dc3"}
	createClasses(t, guideClass(t, "dc12"), fast, far)
	either, plain := deploy(t, release{ns, "either", "dc12"}), deploy(t, release{ns, "plain", "dc1"})
	broken := func(causes int, what string) denial {
		r := denial{Code: 403, Reason: metav1.StatusReasonForbidden, Message: what}
		for range causes {
			r.Causes = append(r.Causes, review.CauseViolation)
		}
		return r
	}
	for _, test := range []struct {
		name string
		pod  *corev1.Pod
		want denial
	}{
		{
			name: "a node outside that the Pod allows", pod: withRequiredTerm(either.pod(), labelIn(zone, "dc1", "dc3")),
			want: broken(1, `Pod codes-terms/either (Bucket either): AffinityClass "dc12": a node with topology.kubernetes.io/zone=dc3 `+
				`would be accepted by the Pod but is outside class "dc12"`+narrowAdvice),
		}, {
			name: "no constraint at all", pod: either.pod(),
			want: broken(1, `Pod codes-terms/either (Bucket either): AffinityClass "dc12": a node with no labels `+
				`would be accepted by the Pod but is outside class "dc12"`+narrowAdvice),
		}, {
			name: "an affinity that is too complex to decide", pod: withRequiredTerm(either.pod(), labelIn(zone, manyZones()...)),
			want: broken(1, `Pod codes-terms/either (Bucket either): AffinityClass "dc12": a node of class "dc12" is required, `+
				`but the node affinity is too complex to verify`+narrowAdvice),
		}, {
			name: "both the selector and the terms are violated", pod: deploy(t, release{ns, "fast", "fast12"}).inZone("dc3").pod(),
			want: broken(2, `Pod codes-terms/fast (Bucket fast): AffinityClass "fast12" requires nodeSelector disk=ssd (found none); `+
				`AffinityClass "fast12": a node with topology.kubernetes.io/zone=dc3 would be accepted by the Pod but is outside class "fast12"; `+narrowByHand),
		}, {
			name: "an affinity that is wider than the selector", pod: withRequiredTerm(plain.pod(), labelIn(zone, "dc1", "dc2")),
			want: broken(1, `Pod codes-terms/plain (Bucket plain): AffinityClass "dc1" requires nodeSelector `+
				`topology.kubernetes.io/zone=dc1 (not implied by affinity); annotate its HelmRelease with affinity.cozystack.io/delivery: pod, or set it in spec.nodeSelector`),
		}, {
			name: "two releases whose classes share no node", pod: withRequiredTerm(podOfTwoReleases(t, plain, deploy(t, release{ns, "remote", "far"})), labelIn(zone, "dc1")),
			want: denial{409, metav1.StatusReasonConflict, []metav1.CauseType{review.CauseViolation},
				`Pod codes-terms/torn (Bucket plain, Bucket remote): it belongs to releases with contradicting classes: AffinityClass "dc1" and "far"; ` +
					`give the releases the same class, or keep only one owner reference`},
		},
	} {
		t.Run(test.name, func(t *testing.T) { expectDenied(t, test.pod, test.want) })
	}
	for name, pod := range map[string]*corev1.Pod{
		"one of them": either.inZone("dc2").pod(), "both of them": withRequiredTerm(either.pod(), labelIn(zone, "dc2", "dc1")),
		"an affinity equal to the selector": withRequiredTerm(plain.pod(), labelIn(zone, "dc1")),
	} {
		if got, denied := tryCreate(t, pod); denied {
			t.Errorf("a Pod that satisfies its class by %s: %+v", name, got)
		}
	}
}

// The guide quotes a denial that names a witness node. The quote must match the server's message.
func TestDenial_WitnessMatchesGuide(t *testing.T) {
	createClasses(t, guideClass(t, "dc12"))
	ns := governed(t, "codes-guide")
	db := deploy(t, release{ns, "db", "dc12"})
	got, _ := tryCreate(t, withRequiredTerm(db.pod(), labelIn(zone, "dc1", "dc3")))
	_, sentence, _ := strings.Cut(got.Message, "): ")
	if sentence == "" || !strings.Contains(readRepoFile(t, "docs/guides/classes.md"), "Pod shop/db-1 (Postgres db): "+sentence+"\n") {
		t.Errorf("docs/guides/classes.md does not show %q", sentence)
	}
}

// withRequiredTerm adds a required node affinity term to the Pod. Terms are ORed.
func withRequiredTerm(pod *corev1.Pod, requirements ...corev1.NodeSelectorRequirement) *corev1.Pod {
	if pod.Spec.Affinity == nil {
		pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{},
		}}
	}
	required := pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
	required.NodeSelectorTerms = append(required.NodeSelectorTerms, corev1.NodeSelectorTerm{MatchExpressions: requirements})
	return pod
}

func labelIn(key string, values ...string) corev1.NodeSelectorRequirement {
	return corev1.NodeSelectorRequirement{Key: key, Operator: corev1.NodeSelectorOpIn, Values: values}
}

// manyZones returns a list of zones just below the limit on the number of elements in one Pod.
func manyZones() []string {
	zones := make([]string, bounded.Elements-1_000)
	for i := range zones {
		zones[i] = fmt.Sprintf("z%d", i)
	}
	return zones
}

// fromUnstructured converts an unstructured object to its Go type.
func fromUnstructured(t *testing.T, from interface{ UnstructuredContent() map[string]any }, to any) {
	t.Helper()
	if err := runtime.DefaultUnstructuredConverter.FromUnstructured(from.UnstructuredContent(), to); err != nil {
		t.Fatal(err)
	}
}
