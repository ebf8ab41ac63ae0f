package adoption_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/review"
)

// ownClass returns a class that has the name of the namespace, and selects one zone.
func (n namespace) ownClass(zoneName string) string {
	return fmt.Sprintf("apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: %s}\nspec: {nodeSelector: {%s: %s}}", n.name, zone, zoneName)
}

func TestSelectorEdit_AppliesToNewPods(t *testing.T) {
	n := newNamespace(t, "edited")
	const named = "annotations: {affinity.cozystack.io/class: edited}"
	n.apply(n.ownClass("dc1"))
	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/inject=true", "--overwrite")
	n.awaitDryRun(named, "", zone+": dc1")
	n.apply(deployment(named, "", ""))
	n.apply(strings.NewReplacer("Deployment", "DaemonSet", "web", "agent").Replace(deployment(named, "", "")))
	running := n.awaitPods("", "dc1", "dc1")

	if after, _ := n.predict(n.ownClass("dc2"), "DaemonSet"); after.Verdict != review.Denied {
		t.Errorf("for the DaemonSet, impact predicts %+v", after)
	}
	code, _, warnings := n.run("kubectl", n.ownClass("dc2"), "apply", "-f", "-")
	if code != 0 || !strings.Contains(warnings, "nodes that join: 1, that leave: 1") {
		t.Fatalf("kubectl exits with %d: %s", code, warnings)
	}
	n.awaitDryRun(named, "", zone+": dc2")
	if now := n.awaitPods("", "dc1", "dc1"); !slices.Equal(now, running) {
		t.Errorf("the edit replaced the Pods %q with %q", running, now)
	}

	n.kubectl("", "delete", "pods", "--all")
	n.awaitPods("web", "dc2")
	n.awaitDenial("DaemonSet")
	n.kubectl("", "rollout", "restart", "daemonset/agent")
	n.awaitPods("agent", "dc2")
}

func TestSelectorEdit_IsRejectedWhileDelivered(t *testing.T) {
	n := newNamespace(t, "delivered")
	awaitCount := func(count string) {
		n.kubectl("", "wait", "affinityclass/"+n.name, "--for=jsonpath={.status.deliveredReleases}="+count, "--timeout=2m")
	}
	n.apply(n.ownClass("dc1"))
	n.apply(release("web", n.name, "suspend: true"))

	for _, step := range []struct{ form, to string }{{"scheduling", "dc2"}, {"postRenderer", "dc1"}} {
		n.kubectl("", "annotate", "--overwrite", "helmrelease/app", "affinity.cozystack.io/delivery="+step.form)
		awaitCount("1")

		var report impactReport
		n.affinityctl(n.ownClass(step.to), &report, "impact", "-f", "-")
		code, _, errs := n.run("kubectl", n.ownClass(step.to), "apply", "-f", "-")
		if len(report.Rejected) != 1 || code == 0 || !strings.Contains(errs, "affinity.cozystack.io/delivery=pod") {
			t.Fatalf("%s: impact predicts %q, and kubectl exits with %d: %s", step.form, report.Rejected, code, errs)
		}
		if _, out, _ := n.run("affinityctl", "", "classes", n.name); !strings.Contains(out, "Delivered:   1 (delivered/app)") {
			t.Errorf("%s: classes does not list the release:\n%s", step.form, out)
		}

		n.kubectl("", "annotate", "--overwrite", "helmrelease/app", "affinity.cozystack.io/delivery=pod")
		awaitCount("0")
		n.apply(n.ownClass(step.to))
	}
}
