package e2e_test

import (
	"context"
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

const tier = "example.org/tier"

func TestClassStatus_TracksNodesAndReleases(t *testing.T) {
	t.Parallel()
	ns := governed(t, "status")
	lab := zoneClass("lab")
	lab.Spec.NodeSelector, lab.Spec.EnforcementAction = map[string]string{tier: "lab"}, v1alpha1.Warn
	createClasses(t, lab)
	follow := classStatus{"lab"}
	follow.awaitCounts(t, "no node", 0, 0, 0)
	follow.awaitReady(t, metav1.ConditionFalse, "NoNodes", corev1.EventTypeWarning)

	addNodes(t, map[string]map[string]string{"lab-a": {tier: "lab"}, "lab-b": {tier: "lab"}})
	follow.awaitCounts(t, "two nodes", 2, 2, 0)
	follow.awaitReady(t, metav1.ConditionTrue, "NodesMatch", corev1.EventTypeNormal)
	patchNode(t, "lab-a", `{"spec":{"unschedulable":true}}`)
	follow.awaitCounts(t, "one of them cordoned", 2, 1, 0)
	patchNode(t, "lab-a", `{"spec":{"unschedulable":null}}`)
	follow.awaitCounts(t, "none cordoned any more", 2, 2, 0)
	patchNode(t, "lab-b", `{"metadata":{"labels":{"`+controlplane.BreakNode+`":"true"}}}`)
	follow.awaitCounts(t, "one of them not ready", 2, 1, 0)
	patchNode(t, "lab-a", `{"metadata":{"labels":{"`+tier+`":"office"}}}`)
	follow.awaitCounts(t, "one of them of another tier", 1, 0, 0)

	web := deploy(t, release{ns, "web", "lab"})
	deploy(t, release{ns, "db", "lab"})
	follow.awaitCounts(t, "two releases", 1, 0, 2)
	expectColumns(t, []string{"NAME", "SELECTOR", "NODES", "RELEASES", "DEFAULT", "RESERVED", "AGE"}, []string{"lab", tier + "=lab", "1", "2"})
	remove(t, web.release.object())
	follow.awaitCounts(t, "one release", 1, 0, 1)

	patchNode(t, "lab-b", `{"metadata":{"labels":{"`+tier+`":null}}}`)
	follow.awaitCounts(t, "no node any more", 0, 0, 1)
	follow.awaitReady(t, metav1.ConditionFalse, "NoNodes", corev1.EventTypeWarning)
}

// classStatus checks the status of one class.
type classStatus struct{ class string }

func (f classStatus) awaitCounts(t *testing.T, when string, matching, ready, releases int32) {
	t.Helper()
	want := v1alpha1.AffinityClassStatus{Nodes: v1alpha1.NodeCounts{Matching: matching, Ready: ready}, Releases: releases}
	harness.Eventually(t, func() error {
		got := getClass(t, f.class).Status
		if got.Nodes != want.Nodes || got.Releases != want.Releases {
			return fmt.Errorf("with %s the status is %+v, want %+v", when, got, want)
		}
		return nil
	})
}

// awaitReady waits for the Ready condition and for the Event that reports its change.
func (f classStatus) awaitReady(t *testing.T, status metav1.ConditionStatus, reason, kind string) {
	t.Helper()
	var got *v1alpha1.AffinityClass
	var c *metav1.Condition
	harness.Eventually(t, func() error {
		got = getClass(t, f.class)
		c = meta.FindStatusCondition(got.Status.Conditions, "Ready")
		if c == nil || c.Status != status || c.Reason != reason || c.ObservedGeneration != got.Generation {
			return fmt.Errorf("the condition is %+v, want %s %s", c, status, reason)
		}
		return nil
	})
	event := awaitEvent(t, metav1.NamespaceDefault, func(e *corev1.Event) bool {
		return e.InvolvedObject.Kind == "AffinityClass" && e.InvolvedObject.Name == f.class && e.Reason == reason
	})
	if event.Type != kind || event.InvolvedObject.UID != got.UID || event.Message != c.Message {
		t.Errorf("the Event is %s %q on %s, want %s %q", event.Type, event.Message, event.InvolvedObject.UID, kind, c.Message)
	}
}

func expectColumns(t *testing.T, header, row []string) {
	t.Helper()
	out, errOut, err := kubectl(t, "", "get", "affinityclass", row[0])
	lines := strings.Split(strings.TrimSpace(out), "\n")
	if err != nil || len(lines) != 2 {
		t.Fatalf("kubectl get affinityclass: %v\n%s%s", err, out, errOut)
	}
	t.Logf("$ kubectl get affinityclass %s\n%s", row[0], out)
	if got := strings.Fields(lines[0]); strings.Join(got, " ") != strings.Join(header, " ") {
		t.Errorf("the columns are %v, want %v", got, header)
	}
	if got := strings.Fields(lines[1]); strings.Join(got[:len(row)], " ") != strings.Join(row, " ") {
		t.Errorf("the row is %v, want %v and an age", got, row)
	}
}

// addNodes adds labelled nodes until the test ends. A taint keeps the Pods of parallel tests off
// them.
func addNodes(t *testing.T, labels map[string]map[string]string) {
	t.Helper()
	counted := []corev1.Taint{{Key: "example.org/counted", Effect: corev1.TaintEffectNoSchedule}}
	var specs []controlplane.NodeSpec
	for name, of := range labels {
		specs = append(specs, controlplane.NodeSpec{Name: name, Labels: of, Taints: counted})
		t.Cleanup(func() { remove(t, &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}) })
	}
	if err := cp.AddNodes(t.Context(), specs); err != nil {
		t.Fatal(err)
	}
}

func patchNode(t *testing.T, name, patch string) {
	t.Helper()
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
	err := env.Client.Patch(context.WithoutCancel(t.Context()), node, client.RawPatch("application/merge-patch+json", []byte(patch)))
	if err != nil {
		t.Fatal(err)
	}
}
