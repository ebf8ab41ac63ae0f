package inject_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// These tests check that what works in an ungoverned namespace still works with a class.

func applyClass(t *testing.T, name, spec string) {
	t.Helper()
	mustRun(t, fmt.Sprintf(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: {%s}}`, name, spec),
		"kubectl", "apply", "--server-side", "-f", "-")
}

func requiredTerms(term string) string {
	return "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{" + term + "}]}}}"
}

func inZones(zones string) string {
	return "matchExpressions: [{key: " + zone + ", operator: In, values: [" + zones + "]}]"
}

func agentSet(name, annotations, spec string) string {
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: %[1]s, annotations: {%[2]s}}, spec: {selector: {matchLabels: {app: %[1]s}},
  template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: c, image: x}], %[3]s}}}}`, name, annotations, spec)
}

func fieldOf(t *testing.T, namespace, object, path string) string {
	t.Helper()
	return mustRun(t, "", "kubectl", "get", "-n", namespace, object, "-o", "jsonpath={"+path+"}")
}

// applyEveryWay applies an unchanged manifest again, and checks that the object's spec stays as it is.
func applyEveryWay(t *testing.T, namespace, object, manifest string) {
	t.Helper()
	before := fieldOf(t, namespace, object, ".spec")
	// The API server reports conflicts before admission, so a new field manager must force them once.
	for _, flags := range []string{"--server-side=false", "--server-side --force-conflicts", "--server-side"} {
		mustRun(t, manifest, "kubectl", append([]string{"apply", "-n", namespace, "-f", "-"}, strings.Fields(flags)...)...)
		if after := fieldOf(t, namespace, object, ".spec"); after != before {
			t.Fatalf("%s changed the spec of %s from\n%s\nto\n%s", flags, object, before, after)
		}
	}
}

func TestPinned_DaemonSetInsideItsClassGetsPodsWithoutInjection(t *testing.T) {
	t.Parallel()
	applyClass(t, "outer-zones", "nodeSelectorTerms: [{"+inZones("z2, z3")+"}]")
	for name, annotation := range map[string]string{"pinned-class": policy.DefaultClassAnnotation, "pinned-allowed": policy.AllowedClassesAnnotation} {
		namespace := govern(t, name, false, annotation+"=outer-zones")
		apply(t, namespace, agentSet("agent", "", requiredTerms(inZones("z2, z3"))))
		awaitPlacement(t, namespace, client.MatchingLabels{"app": "agent"}, zone, map[string]int{"z2": 1, "z3": 1})
	}
}

func TestPinned_DaemonSetThatToleratesAllAvoidsReservedNodes(t *testing.T) {
	t.Parallel()
	applySampleClass(t, "reserved-gpus.yaml")
	namespace := govern(t, "pinned-avoids", false)
	apply(t, namespace, agentSet("agent", "", "tolerations: [{operator: Exists}], "+requiredTerms(
		`matchExpressions: [{key: node.kubernetes.io/gpu, operator: NotIn, values: ["true"]}, {key: `+zone+`, operator: In, values: [dc1, dc2]}]`)))
	awaitPlacement(t, namespace, client.MatchingLabels{"app": "agent"}, zone, map[string]int{"dc1": 1, "dc2": 1})
}

func TestPinned_PodIsAdmittedOnlyOnItsClassNodes(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	applySampleClass(t, "reserved-gpus.yaml")
	namespace := govern(t, "pinned-pods", true, policy.DefaultClassAnnotation+"=dc1", policy.AllowedClassesAnnotation+"=dc1")
	for name, pin := range map[string]string{"by-name": "nodeName: NODE", "by-term": requiredTerms("matchFields: [{key: metadata.name, operator: In, values: [NODE]}]")} {
		denials := map[string]bool{}
		for _, node := range []string{"dc2", "dc1-gpu", "absent"} { // outside, reserved, missing
			out, err := run(t, pod(name, strings.Replace(pin, "NODE", node, 1)), "kubectl", "create", "-n", namespace, "-f", "-")
			if err == nil {
				t.Fatalf("Pod %s was admitted to node %s", name, node)
			}
			denials[strings.ReplaceAll(out, node, "NODE")] = true
		}
		if len(denials) != 1 {
			t.Errorf("the denials tell the nodes apart: %v", denials)
		}
		apply(t, namespace, pod(name, strings.Replace(pin, "NODE", "dc1", 1)))
		if got := fieldOf(t, namespace, "pod/"+name, ".spec.nodeSelector"); !strings.Contains(got, `"dc1"`) {
			t.Errorf("Pod %s has nodeSelector %s", name, got)
		}
	}
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc1": 2})
}

func TestTemplate_DaemonSetFollowsTheClassThatItNames(t *testing.T) {
	t.Parallel()
	applyClass(t, "only-z2", "nodeSelector: {"+zone+": z2}, tolerations: [{key: a, operator: Exists}]")
	applyClass(t, "only-z3", "nodeSelectorTerms: [{"+inZones("z3")+"}]")
	namespace, agent := govern(t, "template-daemonset", true, policy.DefaultClassAnnotation+"=only-z2"), client.MatchingLabels{"app": "agent"}
	own := "nodeSelector: {" + corev1.LabelTopologyRegion + ": eu}, tolerations: [{key: own, operator: Exists}], " + requiredTerms(inZones("z1, z2, z3"))
	for moves, want := range []string{"z2", "z3"} { // only the move gets a warning, for the node that it loses
		manifest := agentSet("agent", policy.ClassAnnotation+": only-"+want, own)
		out := apply(t, namespace, manifest)
		if strings.Count(out, "Warning") != moves || strings.Count(out, "takes it off 1 of its 1 nodes") != moves {
			t.Errorf("class only-%s: %s", want, out)
		}
		awaitPlacement(t, namespace, agent, zone, map[string]int{want: 1})
		applyEveryWay(t, namespace, "daemonset/agent", manifest)
	}

	mustRun(t, agentSet("agent", "", own), "kubectl", "replace", "-n", namespace, "-f", "-")
	if got := fieldOf(t, namespace, "daemonset/agent", ".spec.template"); strings.Contains(got, "only-z3") {
		t.Errorf("the class stayed in the template after its annotation was removed: %s", got)
	}

	out := apply(t, namespace, agentSet("other", "", "priority: 0"))
	if strings.Contains(out, "Warning") {
		t.Errorf("a DaemonSet gets no default, so want no warning, got: %s", out)
	}
	if got := fieldOf(t, namespace, "daemonset/other", ".spec.template.spec.nodeSelector"); got != "" {
		t.Errorf("a DaemonSet that names no class got nodeSelector %s", got)
	}
	mustRun(t, "", "kubectl", "annotate", "-n", namespace, "daemonset/other", policy.ClassAnnotation+"=only-z2")
	awaitPlacement(t, namespace, client.MatchingLabels{"app": "other"}, zone, map[string]int{"z2": 1})
}

// Kueue does not run here. The test makes the updates that it would.
func TestTemplate_OnlyKueueJobsAreInjected(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "template-job", true)
	job := func(name, labels, class string) string {
		return fmt.Sprintf(`{apiVersion: batch/v1, kind: Job, metadata: {name: %s, labels: {%s}, annotations: {%s: %s}}, spec: {suspend: true,
  template: {spec: {restartPolicy: Never, nodeSelector: {kubernetes.io/os: linux}, containers: [{name: c, image: x}]}}}}`, name, labels, policy.ClassAnnotation, class)
	}
	const queue, selector = "kueue.x-k8s.io/queue-name: q", ".spec.template.spec.nodeSelector"
	apply(t, namespace, job("plain", "", "dc1"))
	if got := fieldOf(t, namespace, "job/plain", selector); strings.Contains(got, zone) {
		t.Errorf("a Job without a queue got nodeSelector %s", got)
	}
	for _, class := range []string{"dc1", "dc2"} {
		apply(t, namespace, job("queued", queue, class))
		if got := fieldOf(t, namespace, "job/queued", selector); !strings.Contains(got, class) {
			t.Fatalf("a queued Job of class %s has nodeSelector %s", class, got)
		}
	}
	mustRun(t, "", "kubectl", "patch", "-n", namespace, "job/queued", "-p", `{"spec":{"suspend":false}}`)
	awaitPlacement(t, namespace, client.MatchingLabels{"job-name": "queued"}, zone, map[string]int{"dc2": 1})
	applyEveryWay(t, namespace, "job/queued", strings.Replace(job("queued", queue, "dc2"), "suspend: true", "suspend: false", 1))
}

func TestApply_UnchangedPodCanBeAppliedAgain(t *testing.T) {
	t.Parallel()
	applyClass(t, "everything", "nodeSelector: {"+corev1.LabelTopologyRegion+": eu}, nodeSelectorTerms: [{"+inZones("z1")+"}], "+
		"preferredNodeSelectorTerms: [{weight: 1, preference: {"+inZones("z1")+"}}], "+
		"tolerations: [{key: a, operator: Exists}, {key: node.kubernetes.io/unreachable, operator: Exists, effect: NoExecute, tolerationSeconds: 30}]")
	namespace := govern(t, "reapply", true, policy.DefaultClassAnnotation+"=everything")
	manifest := `{apiVersion: v1, kind: Pod, metadata: {name: tool, annotations: {affinity.cozystack.io/binary: '{"prefer_without_tag":["db"]}'}},
  spec: {containers: [{name: c, image: x}], nodeSelector: {kubernetes.io/os: linux}, tolerations: [{key: own, operator: Exists}], affinity: {
    podAntiAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, podAffinityTerm: {topologyKey: a, labelSelector: {}}}]},
    nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{` + inZones("z1, z2") + `}]},
      preferredDuringSchedulingIgnoredDuringExecution: [{weight: 2, preference: {` + inZones("z2") + `}}]}}}}`
	apply(t, namespace, manifest)
	awaitPlacement(t, namespace, nil, zone, map[string]int{"z1": 1})
	applyEveryWay(t, namespace, "pod/tool", manifest)
	if out, err := run(t, strings.Replace(manifest, "z1, z2", "z2", 1), "kubectl", "apply", "-n", namespace, "-f", "-"); err == nil {
		t.Errorf("a real change of the node affinity was hidden: %s", out)
	}
}

func TestCopy_KeepsNamedClassAndFollowsDefault(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	applyClass(t, "copy-z2", "nodeSelector: {"+zone+": z2}")
	source := govern(t, "copy-source", true, policy.DefaultClassAnnotation+"=dc1")
	standby := govern(t, "copy-standby", true, policy.DefaultClassAnnotation+"=dc2")
	restricted := govern(t, "copy-restricted", true, policy.DefaultClassAnnotation+"=dc2", policy.AllowedClassesAnnotation+"=dc2")
	apply(t, source, deployment("named", "copy-z2", 1, "1m")+"---"+deployment("default", `""`, 1, "1m"))
	awaitPlacement(t, source, nil, zone, map[string]int{"z2": 1, "dc1": 1})

	// restore creates a Pod again as Velero does: without its owners and its node.
	restore := func(app, namespace string) error {
		var pods corev1.PodList
		if err := installed.Client.List(t.Context(), &pods, client.InNamespace(source), client.MatchingLabels{"app": app}); err != nil {
			t.Fatal(err)
		}
		original := pods.Items[0]
		original.Spec.NodeName = ""
		return installed.Client.Create(t.Context(), &corev1.Pod{Spec: original.Spec,
			ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: app, Labels: original.Labels, Annotations: original.Annotations}})
	}
	for app, want := range map[string]string{"named": "z2", "default": "dc2"} {
		if err := restore(app, standby); err != nil {
			t.Fatal(err)
		}
		awaitPlacement(t, standby, client.MatchingLabels{"app": app}, zone, map[string]int{want: 1})
	}
	if restore("named", restricted) == nil {
		t.Error("a copy was admitted into a class that its namespace does not allow")
	}
	name := mustRun(t, "", "kubectl", "get", "pods", "-n", source, "-l", "app=named", "-o", "name")
	out, err := run(t, "", "kubectl", "debug", "-n", source, strings.TrimSpace(name), "--copy-to=copy", "--image=x", "--profile=general")
	if err == nil || !strings.Contains(out, "--keep-annotations") {
		t.Errorf("want a denial that names --keep-annotations, got: %s", out)
	}
	mustRun(t, "", "kubectl", "debug", "-n", source, strings.TrimSpace(name), "--copy-to=copy", "--keep-annotations", "--image=x", "--profile=general")
	awaitPlacement(t, source, nil, zone, map[string]int{"z2": 2, "dc1": 1})
}

func TestRecord_StaysWithinTheAnnotationLimit(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "large-annotations", true, policy.DefaultClassAnnotation+"=dc2")
	large := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "large", Annotations: map[string]string{"a": strings.Repeat("0", 256<<10-1)}},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "c", Image: "x"}}},
	}
	if err := installed.Client.Create(t.Context(), large); err != nil {
		t.Fatal(err)
	}
	awaitPlacement(t, namespace, nil, zone, map[string]int{"dc2": 1})
}

func TestForbiddenClass_IsNeverInjected(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	applySampleClass(t, "reserved-gpus.yaml")
	naming := func(namespace, class string) (string, error) {
		return run(t, "", "kubectl", "run", "p", "--image=x", "-n", namespace, "--dry-run=server", "-o", "json", "--annotations", policy.ClassAnnotation+"="+class)
	}
	restricted := govern(t, "forbidden-deny", true, policy.AllowedClassesAnnotation+"=dc1")
	existing, err := naming(restricted, "gpu")
	if missing, _ := naming(restricted, "xyz"); err == nil || strings.ReplaceAll(existing, "gpu", "xyz") != missing {
		t.Errorf("want the same denial, got:\n%s\n%s", existing, missing)
	}

	audited := govern(t, "forbidden-audit", true)
	mustRun(t, "", "kubectl", "label", "--overwrite", "namespace", audited, policy.EnforceLabel+"=audit")
	var out string
	harness.Eventually(t, func() error { out, err = naming(audited, "gpu"); return err })
	var admitted corev1.Pod
	if err := json.NewDecoder(strings.NewReader(out[strings.Index(out, "{\n"):])).Decode(&admitted); err != nil {
		t.Fatal(err)
	}
	if len(admitted.Spec.NodeSelector) > 0 || strings.Contains(fmt.Sprint(admitted.Spec.Tolerations), "gpu") {
		t.Errorf("a reserved class was injected: %+v", admitted.Spec)
	}
}

func TestOwnerAnnotation_AppliesWithoutDenialRightAfterItIsSet(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "annotate-then-scale", true, policy.AllowedClassesAnnotation+"=dc2")
	apply(t, namespace, deployment("web", `""`, 0, "1m"))
	var owner string
	harness.Eventually(t, func() (err error) {
		owner, err = run(t, "", "kubectl", "get", "replicasets", "-n", namespace, "-o", "jsonpath=name: {.items[0].metadata.name}, uid: {.items[0].metadata.uid}")
		return err
	})
	create := func() (string, error) {
		return run(t, `{apiVersion: v1, kind: Pod, metadata: {name: p, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, controller: true, `+owner+`}]},
  spec: {containers: [{name: c, image: x}]}}`, "kubectl", "create", "--dry-run=server", "-n", namespace, "-f", "-")
	}
	if out, err := create(); err == nil { // also caches the Deployment without a class
		t.Fatalf("a Pod without a class was admitted: %s", out)
	}
	mustRun(t, "", "kubectl", "annotate", "--overwrite", "-n", namespace, "deployment/web", policy.ClassAnnotation+"=dc2")
	if out, err := create(); err != nil {
		t.Errorf("%v: %s", err, out)
	}
}
