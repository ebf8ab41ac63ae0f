package adoption_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

func webDeployment(metadata, spec string) string {
	return fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: web, %s}, spec: {selector: {matchLabels: {app: web}},
  template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: example.com/c:1}], %s}}}}`, metadata, spec)
}

// awaitMutatedDryRun waits until the dry run of a Pod contains the text.
func (n namespace) awaitMutatedDryRun(text string) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		if _, out, errs := n.run("kubectl", "", "run", "probe", "--image=x", "--dry-run=server", "-o", "yaml"); !strings.Contains(out, text) {
			return fmt.Errorf("the dry run lacks %q: %s%s", text, out, errs)
		}
		return nil
	})
}

func TestAdopt_StopsBeforeUntoleratedTaint(t *testing.T) {
	n := newUngovernedNamespace(t, "untolerated")
	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=arm")
	n.apply(webDeployment("", ""))
	n.kubectl("", "rollout", "status", "deployment/web", "--timeout=2m")
	var adoption struct{ Audit auditReport }
	if code := n.affinityctl("", &adoption, "adopt", "--inject", "--apply"); code != 1 || adoption.Audit.ProblemCounts["PendingInClass"] != 1 || strings.Contains(n.labels(), "enforce") {
		t.Fatalf("adopt exits with %d and leaves the labels %s: %+v", code, n.labels(), adoption)
	}

	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/enforce=audit", "affinity.cozystack.io/inject=true") // the step that adopt refused
	n.awaitMutatedDryRun(zone + ": arm")
	n.kubectl("", "delete", "pods", "--all")
	n.awaitPods("web-", unschedulable)
	if cause := n.problem("PendingInClass", "deployment/web").Cause; cause.Kind != "Taint" || cause.Term != "arm:NoSchedule" {
		t.Errorf("the cause is %+v", cause)
	}
}

func TestAudit_GatedPodAfterClassChange(t *testing.T) {
	n := newNamespace(t, "gated")
	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=dc1")
	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/inject=true", "--overwrite")
	n.awaitMutatedDryRun(zone + ": dc1")
	n.kubectl("", "run", "p", "--image=x", `--overrides={"spec":{"schedulingGates":[{"name":"example.com/queue"}]}}`)
	n.assertAuditPasses()

	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=dc2", "--overwrite")
	n.awaitMutatedDryRun(zone + ": dc2")
	for _, command := range [][]string{{"audit"}, {"why", "pod/p"}} {
		if code, out, errs := n.run("affinityctl", "", command...); code != 1 {
			t.Errorf("%v exits with %d: %s%s", command, code, out, errs)
		}
	}
	code, out, errs := n.run("kubectl", "", "patch", "pod", "p", "--type=json", "-p", `[{"op":"remove","path":"/spec/schedulingGates"}]`)
	deniedByServer := strings.Contains(errs, `affinity.cozystack.io" denied the request`)
	if code == 0 || !deniedByServer || !strings.Contains(errs, `class "dc2"`) {
		t.Errorf("removing the gate exits with %d, want a denial that names class dc2: %s%s", code, out, errs)
	}
}

// The policy stands for any other mutating webhook. The template passes, and its Pods do not.
func TestAdopt_SeesWhatAnotherWebhookChanges(t *testing.T) {
	n := newUngovernedNamespace(t, "mutated")
	n.apply(`apiVersion: admissionregistration.k8s.io/v1
kind: MutatingAdmissionPolicy
metadata: {name: mutated}
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: {matchLabels: {kubernetes.io/metadata.name: mutated}}
    resourceRules: [{apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods]}]
  mutations:
    - patchType: JSONPatch
      jsonPatch: {expression: '[JSONPatch{op: "add", path: "/spec/nodeSelector", value: {"` + zone + `": "dc2"}}]'}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: MutatingAdmissionPolicyBinding, metadata: {name: mutated}, spec: {policyName: mutated}}`)
	n.awaitMutatedDryRun(zone + ": dc2")
	n.apply(webDeployment(namesDC1, inDC1))
	n.awaitPods("web-", "dc2")
	var adoption struct{ Audit auditReport }
	if code := n.affinityctl("", &adoption, "adopt", "--apply"); code != 1 || adoption.Audit.Summary.Denied != 1 || strings.Contains(n.labels(), "deny") {
		t.Fatalf("adopt exits with %d and leaves the labels %s: %+v", code, n.labels(), adoption)
	}

	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/enforce=deny", "--overwrite") // the step that adopt refused
	harness.Eventually(t, func() error {
		n.kubectl("", "delete", "pods", "--all")
		var report auditReport
		if code := n.affinityctl("", &report, "audit"); code != 1 || report.ProblemCounts["PodsDenied"] != 1 {
			return fmt.Errorf("audit exits with %d: %+v", code, report)
		}
		return nil
	})
}
