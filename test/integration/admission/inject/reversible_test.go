package inject_test

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// These tests check that a class change removes what was injected, and nothing else.

func TestClassChange_KeepsWhatTheManifestNowSets(t *testing.T) {
	t.Parallel()
	applyClass(t, "pair-z2", "nodeSelector: {"+zone+": z2}")
	applyClass(t, "term-z2", "nodeSelectorTerms: [{"+inZones("z2")+"}]")
	applyClass(t, "z2-and-z3", "nodeSelectorTerms: [{"+inZones("z2, z3")+"}]")
	for i, flag := range []string{"--server-side=false", "--server-side"} {
		namespace := govern(t, fmt.Sprint("own-selector-", i), true)
		for class, own := range map[string]string{"pair-z2": "nodeSelector: {" + zone + ": z2}", "term-z2": requiredTerms(inZones("z2"))} {
			mustRun(t, agentSet(class, policy.ClassAnnotation+": "+class, "priority: 0"), "kubectl", "apply", flag, "-n", namespace, "-f", "-")
			mustRun(t, agentSet(class, policy.ClassAnnotation+": z2-and-z3", own), "kubectl", "apply", flag, "-n", namespace, "-f", "-")
			if got := fieldOf(t, namespace, "daemonset/"+class, ".spec.template.spec"); strings.Contains(got, "z3") || !strings.Contains(got, "z2") {
				t.Errorf("%s: the manifest sets %s, but the template has %s", flag, own, got)
			}
		}
	}
}

func TestClassChange_KeepsRequirementsThatWereAddedByHand(t *testing.T) {
	t.Parallel()
	applyClass(t, "edited-z2", "nodeSelectorTerms: [{"+inZones("z2")+"}]")
	applyClass(t, "edited-z3", "nodeSelectorTerms: [{"+inZones("z3")+"}]")
	applyClass(t, "edited-elsewhere", "nodeSelector: {retired: x}")
	namespace, agent := govern(t, "edited-terms", true), client.MatchingLabels{"app": "agent"}
	apply(t, namespace, agentSet("agent", policy.ClassAnnotation+": edited-z2", "priority: 0"))
	mustRun(t, "", "kubectl", "patch", "-n", namespace, "daemonset/agent", "--type=json", "-p", `[{"op": "add", "value": {"key": "retired", "operator": "DoesNotExist"},
		"path": "/spec/template/spec/affinity/nodeAffinity/requiredDuringSchedulingIgnoredDuringExecution/nodeSelectorTerms/0/matchExpressions/-"}]`)
	awaitPlacement(t, namespace, agent, zone, map[string]int{"z2": 1})

	annotate := func(class string) string {
		return mustRun(t, "", "kubectl", "annotate", "--overwrite", "-n", namespace, "daemonset/agent", policy.ClassAnnotation+"="+class)
	}
	annotate("edited-z3")
	awaitPlacement(t, namespace, agent, zone, map[string]int{"z3": 1})
	template := fieldOf(t, namespace, "daemonset/agent", ".spec.template")
	if !strings.Contains(template, "retired") {
		t.Errorf("the user's requirement was removed: %s", template)
	}

	// That requirement contradicts the next class.
	if out := annotate("edited-elsewhere"); !strings.Contains(out, "keeps its previous injection") {
		t.Errorf("got no warning: %s", out)
	}
	if got := fieldOf(t, namespace, "daemonset/agent", ".spec.template"); got != template {
		t.Errorf("a class that cannot be injected changed the template to %s", got)
	}
}

func TestClassChange_ReachesTheNextDaemonSetPodAtOnce(t *testing.T) {
	t.Parallel()
	const gpuNodes = `nodeSelector: {node.kubernetes.io/gpu: "true"}`
	applyClass(t, "stale-before", gpuNodes+", tolerations: [{key: gpu, operator: Exists}, {key: before, operator: Exists}]")
	applyClass(t, "stale-after", gpuNodes+", tolerations: [{key: gpu, operator: Exists}, {key: after, operator: Exists}]")
	namespace := govern(t, "stale-class", true, policy.AllowedClassesAnnotation+"=stale-before,stale-after,gpu")
	apply(t, namespace, agentSet("agent", policy.ClassAnnotation+": stale-before", "terminationGracePeriodSeconds: 0"))
	awaitRollout(t, namespace, "daemonset/agent")
	mustRun(t, "", "kubectl", "annotate", "--overwrite", "-n", namespace, "daemonset/agent", policy.ClassAnnotation+"=stale-after")
	awaitRollout(t, namespace, "daemonset/agent")
	if got := fieldOf(t, namespace, "pods", ".items[*].spec.tolerations[*].key"); strings.Contains(got, "before") || !strings.Contains(got, "after") {
		t.Errorf("the new Pod tolerates %s", got)
	}
}

func TestGatedPod_CanBeGivenNodeAffinity(t *testing.T) {
	t.Parallel()
	applyClass(t, "gated", "nodeSelectorTerms: [{"+inZones("z2")+"}, {"+inZones("z3")+"}]")
	namespace := govern(t, "gated-affinity", true, policy.DefaultClassAnnotation+"=gated")
	const gate = "schedulingGates: [{name: example.com/wait}]"
	own := requiredTerms(inZones("z1, z3"))
	for _, spec := range []string{gate, gate + ", " + own, own, own} {
		apply(t, namespace, pod("gated", spec))
	}
	awaitPlacement(t, namespace, nil, zone, map[string]int{"z3": 1})
}

func TestPinned_AuditAndWarnChangeNoSchedulingField(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	for _, mode := range []string{"audit", "warn"} {
		namespace := govern(t, "pinned-"+mode, false, policy.DefaultClassAnnotation+"=dc1")
		mustRun(t, "", "kubectl", "label", "--overwrite", "namespace", namespace, policy.EnforceLabel+"="+mode)
		for node, wantWarning := range map[string]bool{"dc1": false, "dc2": mode == "warn"} {
			if out := apply(t, namespace, pod("on-"+node, "nodeName: "+node)); strings.Contains(out, "Warning") != wantWarning {
				t.Errorf("%s mode, node %s: %s", mode, node, out)
			}
		}
		if got := fieldOf(t, namespace, "pods", ".items[*].spec['nodeSelector','affinity']"); got != "" {
			t.Errorf("%s mode added %s", mode, got)
		}
		if out := mustRun(t, "", "affinityctl", "why", "pod/on-dc1", "-n", namespace); !strings.Contains(out, "/on-dc1: new Pods would run\n") {
			t.Errorf("%s mode: %s", mode, out)
		}
	}
}
