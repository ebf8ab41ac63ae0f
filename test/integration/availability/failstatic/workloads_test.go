package failstatic_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// awaitRunning waits until the running Pods that match are as wanted, counted by "workload on node".
func awaitRunning(t *testing.T, namespace string, match client.MatchingLabels, want map[string]int) {
	t.Helper()
	harness.Eventually(t, func() error {
		var pods corev1.PodList
		if err := installed.Client.List(t.Context(), &pods, client.InNamespace(namespace), match); err != nil {
			return err
		}
		got := map[string]int{}
		for _, pod := range pods.Items {
			if workload, _, _ := strings.Cut(pod.Name, "-"); pod.Status.Phase == corev1.PodRunning && pod.Spec.RestartPolicy == corev1.RestartPolicyAlways {
				got[workload+" on "+pod.Spec.NodeName]++
			}
		}
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("running Pods (-want +got):\n%s", diff)
		}
		return nil
	})
}

func TestOutage_RunningWorkloadsReplaceAndScaleTheirPods(t *testing.T) {
	govern(t, "shop", true, "eu,gpu")
	for i := range 2 { // both are in one zone, so a hard spread constraint would strand the second Pod
		_, err := run(t.Context(), fmt.Sprintf(`{apiVersion: v1, kind: PersistentVolume, metadata: {name: store-%[1]d}, spec: {
			capacity: {storage: 1Gi}, accessModes: [ReadWriteOnce], local: {path: /data}, claimRef: {namespace: shop, name: data-store-%[1]d},
			nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: %[2]s, operator: In, values: [z2]}]}]}}}}
---
{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {namespace: shop, name: data-store-%[1]d},
			spec: {volumeName: store-%[1]d, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}`, i, zone), "kubectl", "apply", "-f", "-")
		objects.Must(t, err)
	}
	kubectl(t, "wait pvc --all -n shop --for=jsonpath={.status.phase}=Bound --timeout=2m")
	kubectl(t, "apply -n shop -f testdata/shop.yaml")
	want := map[string]int{
		"web on z1": 1, "web on z2": 1, "web on z3": 1, "store on z2": 2, "db on gpu": 2,
		"train on gpu": 1, "driver on gpu": 1, "logs on z1": 1, "logs on z2": 1, "logs on z3": 1,
	}
	awaitRunning(t, "shop", nil, want)
	covered := map[string]string{"web": "", "store": "", "db": "", "driver": "", "logs": "", "train": "", "yearly": "NewJobs"}
	awaitCoverage(t, "shop", covered)

	duringOutage(t, func() {
		kubectl(t, "delete pods --all -n shop --force --wait=false")
		awaitRunning(t, "shop", client.MatchingLabels{replayedLabel: "true"}, want)
		kubectl(t, "scale deployment web -n shop --replicas=6")
		want["web on z1"], want["web on z2"], want["web on z3"] = 2, 2, 2 // although the class prefers z1
		awaitRunning(t, "shop", client.MatchingLabels{replayedLabel: "true"}, want)
		awaitCoverage(t, "shop", covered)
	})
	_, err := run(t.Context(), "", "affinityctl", "audit", "-n", "shop")
	objects.Must(t, err)
}

func TestOutage_StatusNamesBlockedWorkloads(t *testing.T) {
	govern(t, "waiting", true, "eu,us")
	govern(t, "selecting", false, "eu,us")
	template := func(name string, edit func(*corev1.PodTemplateSpec)) *corev1.Pod {
		return createSet(t, "waiting", name, func(set *appsv1.ReplicaSet) { edit(&set.Spec.Template) })
	}
	admitted := []*corev1.Pod{
		createSet(t, "waiting", "plain", nil),
		createSet(t, "selecting", "own", func(set *appsv1.ReplicaSet) { set.Spec.Template.Spec.NodeSelector = map[string]string{"region": "us"} }),
	}
	waiting := []*corev1.Pod{
		createSet(t, "waiting", "exempt", nil),
		template("pinned", func(p *corev1.PodTemplateSpec) { p.Spec.NodeName = "z1" }),
		template("binary", func(p *corev1.PodTemplateSpec) {
			p.Annotations = map[string]string{binaryaffinity.Annotation: `{"prefer_with_tag":["a"]}`}
		}),
		template("large", func(p *corev1.PodTemplateSpec) {
			for i := range 250 {
				p.Spec.Tolerations = append(p.Spec.Tolerations, corev1.Toleration{Key: fmt.Sprint("taint-", i), Operator: corev1.TolerationOpExists})
			}
		}),
		template("withdrawn", func(p *corev1.PodTemplateSpec) { p.Annotations = map[string]string{policy.ClassAnnotation: "us"} }),
	}
	want := map[string]string{"plain": "", "exempt": "Exempt", "pinned": "NodeName", "binary": "BinaryAffinity", "large": "OverLimit", "withdrawn": ""}
	awaitCoverage(t, "waiting", want)
	kubectl(t, "annotate --overwrite namespace waiting "+policy.AllowedClassesAnnotation+"=eu")
	want["withdrawn"] = "Denied"
	awaitCoverage(t, "waiting", want)
	awaitCoverage(t, "selecting", map[string]string{"own": ""})

	duringOutage(t, func() {
		kubectl(t, "delete affinityreplay --all -n selecting") // its selectors are enough
		awaitCoverage(t, "selecting", map[string]string{"own": ""})
		for _, pod := range admitted {
			awaitAdmission(t, pod, true)
		}
		for _, pod := range append(waiting, createSet(t, "waiting", "new", nil)) {
			awaitAdmission(t, pod, false)
		}
	})
}

func TestOutage_NamespaceChangeInvalidatesDecisions(t *testing.T) {
	govern(t, "changing", true, "eu,us")
	pod := createSet(t, "changing", "web", nil)
	awaitCoverage(t, "changing", map[string]string{"web": ""})
	duringOutage(t, func() {
		for _, change := range []struct{ verb, key, to, back string }{
			{"annotate", policy.AllowedClassesAnnotation, "=eu", "=eu,us"},
			{"annotate", policy.AllowedClassesAnnotation, "-", "=eu,us"},
			{"annotate", policy.DefaultClassAnnotation, "=us", "=eu"},
			{"label", policy.InjectLabel, "-", "=true"},
			{"label", policy.TenantLabel, "=true", "-"},
		} {
			awaitAdmission(t, pod, true)
			kubectl(t, change.verb+" --overwrite namespace changing "+change.key+change.to)
			awaitAdmission(t, pod, false)
			awaitCoverage(t, "changing", map[string]string{"web": "NotPublished"})
			kubectl(t, change.verb+" --overwrite namespace changing "+change.key+change.back)
		}
	})
}

func TestPublisher_RestoresAndRemovesItsObjects(t *testing.T) {
	published := func(namespace string) bool { return kubectl(t, "get affinityreplays -o name -n "+namespace) != "" }
	for _, namespace := range []string{"deleted", "relaxed"} {
		govern(t, namespace, true, "eu")
		createSet(t, namespace, "web", nil)
	}
	harness.Holds(t, "both objects exist", func() bool { return published("deleted") && published("relaxed") })
	kubectl(t, "delete affinityreplay decisions -n deleted --cascade=foreground --timeout=2m")
	kubectl(t, "label --overwrite namespace relaxed "+policy.EnforceLabel+"=warn")
	harness.Holds(t, "only the namespace in deny mode has an object", func() bool { return published("deleted") && !published("relaxed") })
}

func TestStatus_ReportsABindingThatDoesNotDeny(t *testing.T) {
	const patch = `patch validatingadmissionpolicybinding affinity-webhook-fail-static -p {"spec":{"validationActions":[%q]}}`
	kubectl(t, fmt.Sprintf(patch, "Audit"))
	defer kubectl(t, fmt.Sprintf(patch, "Deny"))
	if out, err := run(t.Context(), "", "affinityctl", "status", "-n", "default", "-o", "json"); err == nil || !strings.Contains(string(out), `"PolicyMissing"`) {
		t.Errorf("status returned %v:\n%s", err, out)
	}
}
