package advice_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review"
)

func checkUndoLeavesStatusClean(t *testing.T) {
	n := newNamespace(t, "undone")
	n.configure("inject=true default-class=dc1 allowed-classes=dc1,dc2")
	inTemplate := `{apiVersion: apps/v1, kind: Deployment, metadata: {name: other}, spec: {selector: {matchLabels: {app: other}},
  template: {metadata: {labels: {app: other}, ` + names("dc2") + `}, spec: {` + podSpec(nil) + `}}}}`
	n.run(admin, applyCommand, deployment(names("dc2"))+"\n---\n"+inTemplate)
	n.awaitRunning("app", "dc2 dc2")
	n.awaitRunning("other", "dc2")

	var report struct {
		Applied     bool
		Annotations map[string]string
		Remaining   []review.Fix
	}
	objects.Must(n.t, n.report("adopt $NS --undo --apply", "", &report))
	if !report.Applied || report.Annotations[prefix+"allowed-classes"] != "dc1,dc2" || len(report.Remaining) != 2 || n.allowList() != "" {
		t.Fatalf("got the report %+v, and the namespace allows %q", report, n.allowList())
	}
	for _, fix := range report.Remaining {
		patch := "metadata: {annotations: {" + prefix + "class: null}}"
		if strings.Contains(fix.Text, "from the template") {
			patch = "spec: {template: {" + patch + "}}"
		}
		n.run(user, fmt.Sprintf("kubectl patch -n $NS %s %s -p '%s'", fix.Object.Kind, fix.Object.Name, patch), "")
	}
	harness.Eventually(t, func() error {
		all, err := n.status()
		for _, f := range all {
			// This cluster has exclusive classes, which an ungoverned namespace can reach.
			if f.Result != "Note" && f.Reason != "ReservationOpen" {
				return fmt.Errorf("status reports %+v", f)
			}
		}
		return err
	})
}

func checkStatusReportsOpenReservation(t *testing.T) {
	n := newNamespace(t, "open")
	isOpen := func() (all []finding) {
		found, err := n.status()
		objects.Must(n.t, err)
		for _, f := range found {
			if f.Reason == "ReservationOpen" {
				all = append(all, f)
			}
		}
		return all
	}
	found := isOpen()
	if len(found) == 0 || !n.reaches("vault") {
		t.Fatalf("an ungoverned namespace must reach the reserved node and be reported; got %+v", found)
	}
	if advice := found[0].Fixes[0]; !strings.Contains(advice.Text, "reservedNodes.mode") || advice.Command != "" {
		t.Errorf("got the advice %+v, want the chart value, which package clusterwide tests", advice)
	}
	n.run(admin, "affinityctl adopt $NS --apply", "")
	harness.Holds(t, "the reservation is enforced", func() bool { return !n.reaches("vault") })
	if found := isOpen(); len(found) > 0 {
		t.Errorf("status still reports %+v", found)
	}
}
