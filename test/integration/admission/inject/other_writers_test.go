package inject_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// These tests check that injection leaves alone what kubectl and the controllers have written.

// withTemplateMetadata adds a field to the template's metadata in a manifest from agentSet.
func withTemplateMetadata(manifest, field string) string {
	return strings.Replace(manifest, "template: {metadata: {", "template: {metadata: {"+field+", ", 1)
}

func TestTemplate_ServerSideApplyRemovesTheOnlyAnnotation(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace, plain := govern(t, "only-annotation", true), agentSet("agent", "", requiredTerms("matchExpressions: [{key: absent, operator: Exists}]"))
	mustRun(t, "", "kubectl", "label", "--overwrite", "namespace", namespace, policy.EnforceLabel+"=audit")
	for _, manifest := range []string{withTemplateMetadata(plain, "annotations: {"+policy.ClassAnnotation+": dc2}"), plain} {
		mustRun(t, manifest, "kubectl", "apply", "--server-side", "-n", namespace, "-f", "-")
		if got := fieldOf(t, namespace, "daemonset/agent", ".spec.template.spec.nodeSelector"); (got == "") != (manifest == plain) {
			t.Errorf("the nodeSelector is %q after applying %s", got, manifest)
		}
	}
}

func TestTemplate_UndoRestoresTheOwnSelector(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "undo-selector", true)
	named := withTemplateMetadata(agentSet("agent", "", "priority: 0"), "annotations: {"+policy.ClassAnnotation+": dc2}")
	for _, manifest := range []string{agentSet("agent", "", "nodeSelector: {"+zone+": dc2}"), named} {
		apply(t, namespace, manifest)
		awaitRollout(t, namespace, "daemonset/agent")
	}
	mustRun(t, "", "kubectl", "rollout", "undo", "-n", namespace, "daemonset/agent")
	if got := fieldOf(t, namespace, "daemonset/agent", ".spec.template.spec.nodeSelector"); !strings.Contains(got, "dc2") {
		t.Errorf("the nodeSelector is %q", got)
	}
}

func TestClassEdit_StatusReportsTheTemplateUntilItsRestart(t *testing.T) {
	t.Parallel()
	const selector = "nodeSelector: {" + zone + ": dc2}"
	applyClass(t, "edited-later", selector)
	namespace := govern(t, "class-edit", true)
	apply(t, namespace, agentSet("agent", policy.ClassAnnotation+": edited-later", "priority: 0"))
	status := func() string {
		out, _ := run(t, "", "affinityctl", "status", "-n", namespace) // the classes of other tests may fail it
		return out
	}

	applyClass(t, "edited-later", selector+", tolerations: [{key: backup, operator: Exists}]")
	if out := status(); strings.Contains(out, "TemplateOutdated") {
		t.Errorf("after an edit that changes none of its nodes:\n%s", out)
	}

	applyClass(t, "edited-later", "nodeSelectorTerms: [{"+inZones("dc1, dc2")+"}]")
	out := status()
	leavesDecision := strings.Contains(out, "decide whether to restart it") && !strings.Contains(out, "kubectl rollout restart")
	if !leavesDecision || !strings.Contains(out, "TemplateOutdated") {
		t.Fatalf("after an edit that adds a zone:\n%s", out)
	}

	mustRun(t, "", "kubectl", "rollout", "restart", "-n", namespace, "daemonset/agent")
	if out := status(); strings.Contains(out, "TemplateOutdated") {
		t.Errorf("after the restart:\n%s", out)
	}
}

func TestHostname_OutsideTheClassGetsAWarning(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "hostname", true, policy.DefaultClassAnnotation+"=dc1")
	for _, form := range []string{"nodeSelector: {%s: %s}", requiredTerms("matchExpressions: [{key: %s, operator: In, values: [%s]}]")} {
		for host, want := range map[string]bool{"dc1": false, "dc2": true, "absent": true} {
			spec := fmt.Sprintf(form, corev1.LabelHostname, host)
			out := mustRun(t, pod("step", spec), "kubectl", "create", "--dry-run=server", "-n", namespace, "-f", "-")
			if strings.Contains(out, `no node of default class "dc1" matches`) != want {
				t.Errorf("%s: %s", spec, out)
			}
		}
	}
}

func TestPinned_ProofWithoutInjectionIsNodeAffinity(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "pinned-proof", false, policy.AllowedClassesAnnotation+"=dc1,dc2")
	manifest := pod("engine", "nodeName: dc2")
	apply(t, namespace, manifest)
	selector, affinity := fieldOf(t, namespace, "pod/engine", ".spec.nodeSelector"), fieldOf(t, namespace, "pod/engine", ".spec.affinity")
	if selector != "" || !strings.Contains(affinity, "dc2") {
		t.Errorf("the Pod has the nodeSelector %q and the affinity %q", selector, affinity)
	}
}
