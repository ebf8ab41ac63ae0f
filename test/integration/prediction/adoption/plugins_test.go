package adoption_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	defaultDC1      = "affinity.cozystack.io/default-class=dc1"
	podNodeSelector = "scheduler.alpha.kubernetes.io/node-selector"
)

// expect runs affinityctl, and checks its exit status and that its output has each text.
func (n namespace) expect(command string, code int, texts ...string) string {
	n.t.Helper()
	got, out, errs := n.run("affinityctl", "", strings.Fields(command)...)
	n.t.Logf("affinityctl %s\n%s%s", command, errs, out)
	if got != code {
		n.t.Fatalf("affinityctl %s exits with %d, want %d", command, got, code)
	}
	for _, text := range texts {
		if !strings.Contains(out, text) {
			n.t.Errorf("the output of affinityctl %s lacks %q", command, text)
		}
	}
	return out
}

// expectOneDenied fails the test unless affinityctl exits with 1, and concludes that exactly one workload would
// be denied.
func (n namespace) expectOneDenied(command string) {
	n.t.Helper()
	var report struct{ Conclusions []struct{ Result string } }
	code := n.affinityctl("", &report, strings.Fields(command)...)

	denied := 0
	for _, conclusion := range report.Conclusions {
		if conclusion.Result == "Denied" {
			denied++
		}
	}
	if code != 1 || denied != 1 {
		n.t.Errorf("affinityctl %s exits with %d, want 1 and one denied workload: %+v", command, code, report.Conclusions)
	}
}

// deployWithPlugin runs the Deployment web, whose Pod gets its zone from PodNodeSelector.
func (n namespace) deployWithPlugin(in string) {
	n.t.Helper()
	n.kubectl("", "annotate", "namespace", n.name, defaultDC1, podNodeSelector+"="+zone+"="+in)
	n.awaitMutatedDryRun(zone + ": " + in)
	n.apply(webDeployment("", ""))
	n.awaitPods("web-", in)
}

func (n namespace) retirePlugin() {
	n.t.Helper()
	n.kubectl("", "annotate", "namespace", n.name, podNodeSelector+"-")
	harness.Holds(n.t, "the plugin adds no selector", func() bool {
		_, out, _ := n.run("kubectl", "", "run", "probe", "--image=x", "--dry-run=server", "-o", "yaml")
		return !strings.Contains(out, zone)
	})
}

func TestPlugins_RetiredSelectorWasNeeded(t *testing.T) {
	n := newUngovernedNamespace(t, "retired-needed")
	n.deployWithPlugin("dc1")
	n.expect("adopt --apply", 0, "is in mode deny", "a dry run shows that another admission plugin adds it")

	n.retirePlugin()
	if _, out, _ := n.run("affinityctl", "", "status"); !strings.Contains(out, n.name+"/web: the result could not be determined (ConstraintNotInTemplate)\n  its Pods need nodeSelector") {
		t.Errorf("status does not name the constraint that the template lacks:\n%s", out)
	}
	n.expect("why deployment/web", 1, "new Pods would be denied", "a dry run shows that it no longer does")
	n.expect("why "+n.kubectl("", "get", "pods", "-o", "name"), 1, "of Deployment web: new Pods would be denied")
	n.expectOneDenied("adopt")
	n.expect("why deployment/web "+n.grant("view"), 0, "ConstraintNotInTemplate", "a dry run failed")

	n.kubectl("", "delete", "pods", "--all")
	n.kubectl("", "wait", "deployment/web", "--for=condition=ReplicaFailure", "--timeout=2m")
}

func TestPlugins_RetiredSelectorConflicted(t *testing.T) {
	n := newUngovernedNamespace(t, "retired-conflict")
	n.deployWithPlugin("dc2")
	out := n.expect("adopt --inject --apply", 1, "would be denied", "remove the Namespace annotation "+podNodeSelector, "Nothing was changed")
	if strings.Contains(out, "had no effect") {
		t.Error("adopt reports that the plugin is off")
	}

	n.retirePlugin()
	n.expect("adopt --inject --apply", 0, "is in mode deny, with injection")
	n.expect("why deployment/web --mode warn", 0, "it was admitted without the current constraints of its class")
	n.awaitMutatedDryRun(zone + ": dc1")
	n.kubectl("", "delete", "pods", "--all")
	n.awaitPods("web-", "dc1")
}

// No Pod runs, so only a dry run shows what the annotation does. This API server is not OpenShift.
func TestPlugins_AnnotationOfIdleWorkload(t *testing.T) {
	n := newUngovernedNamespace(t, "annotated")
	n.apply(strings.Replace(webDeployment("", ""), "spec: {selector", "spec: {replicas: 0, selector", 1))
	n.kubectl("", "annotate", "namespace", n.name, defaultDC1, podNodeSelector+"="+zone+"=dc2")
	n.awaitMutatedDryRun(zone + ": dc2")
	n.expect("adopt --inject --apply", 1, "new Pods would be denied", podNodeSelector)

	n.kubectl("", "annotate", "namespace", n.name, "openshift.io/node-selector="+zone+"=dc2")
	harness.Eventually(t, func() error {
		n.kubectl("", "annotate", "namespace", n.name, podNodeSelector+"-")
		if code, out, _ := n.run("affinityctl", "", "adopt", "--inject", "--apply"); code != 0 || !strings.Contains(out, "openshift.io/node-selector had no effect") {
			return fmt.Errorf("adopt exits with %d:\n%s", code, out)
		}
		return nil
	})
	n.kubectl("", "scale", "deployment/web", "--replicas=1")
	n.awaitPods("web-", "dc1")
}

func TestPlugins_AllowListRejectsInjectedToleration(t *testing.T) {
	const allowList = `scheduler.alpha.kubernetes.io/tolerationsWhitelist=[{"operator":"Exists","effect":"NoExecute"}]`
	n := newUngovernedNamespace(t, "allow-list")
	n.apply(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: tolerant},
  spec: {nodeSelector: {` + zone + `: dc2}, tolerations: [{key: team, operator: Exists, effect: NoSchedule}]}}`)
	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=tolerant", allowList)
	n.apply(webDeployment("", ""))
	n.kubectl("", "rollout", "status", "deployment/web", "--timeout=2m")
	n.expect("adopt --inject --apply --force", 1, "RejectedByAdmission", "tolerationsWhitelist", "Nothing was changed")

	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/enforce=audit", "affinity.cozystack.io/inject=true") // the step that adopt refused
	harness.Holds(t, "the plugin rejects new Pods", func() bool {
		_, _, errs := n.run("kubectl", "", "run", "probe", "--image=x", "--dry-run=server")
		return strings.Contains(errs, "whitelist")
	})
	n.expect("why deployment/web", 0, "a dry run failed", "conflict with its namespace whitelist")
}
