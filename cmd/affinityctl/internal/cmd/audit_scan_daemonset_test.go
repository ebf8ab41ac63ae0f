package cmd_test

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const annotatedWithPool = "annotations: {affinity.cozystack.io/class: pool}"

func daemonSet(metadata, templateMetadata, spec string) string {
	return clitest.Object("apps/v1", "DaemonSet", "agent", metadata, fmt.Sprintf("spec: {template: {metadata: {%s}, spec: {containers: [{name: c}], %s}}}", templateMetadata, spec))
}

func TestScan_DaemonSetNodes(t *testing.T) {
	t.Parallel()
	record := func(tolerations ...corev1.Toleration) string {
		injection := affinityclass.Injection{Classes: []string{"pool"}, NodeSelector: map[string]string{"pool": "p"}, Tolerations: tolerations}
		return fmt.Sprintf("annotations: {%s: '%s'}", affinityclass.InjectedAnnotation, injection.Record(1<<10))
	}
	arm := corev1.Toleration{Key: "arch", Value: "arm", Effect: corev1.TaintEffectNoSchedule}
	const outdated, noNodes = "Warning TemplateOutdated", "Warning NoDaemonNodes"
	for _, tt := range []struct {
		name, class, node, record, spec string
		// unnamed has the findings if the DaemonSet no longer names the class, so that a restart removes it.
		named, unnamed []string
	}{
		{"a cordon does not keep it away", "", "unschedulable: true", record(), inPool, nil, []string{outdated}},
		{"the controller does not see a toleration that only Pods get", tolerating, tainted, record(), inPool,
			[]string{"Problem PendingInClass", outdated}, []string{outdated, "Note Unschedulable"}},
		{"its template has the toleration", tolerating, tainted, record(arm), inPool + ", " + tolerating, nil, []string{outdated}},
		{"its Pods keep a toleration that the class no longer has", "", tainted, record(arm), inPool + ", " + tolerating,
			[]string{notTolerated, outdated}, []string{notTolerated, outdated}},
		{"it has no node without its class either", "", "", record(), "nodeSelector: {pool: p, os: other}", []string{noNodes}, []string{noNodes}},
	} {
		for metadata, want := range map[string][]string{annotatedWithPool: tt.named, "": tt.unnamed} {
			world := poolWorld(tt.class, sizedNode("p1", "pool: p", tt.node), sizedNode("p2", "pool: p", tainted), daemonSet(metadata, tt.record, tt.spec),
				replicated(inPool+", "+tolerating, inPool+", "+tolerating, "p2"))
			if _, found := statusFindings(t, world); !slices.Equal(found, want) {
				t.Errorf("%s, with {%s}: got %v, want %v", tt.name, metadata, found, want)
			}
		}
	}
}

// Deleting the Pods alone would recreate them from the old template.
func TestScan_OnDeleteDaemonSetNeedsARestartToo(t *testing.T) {
	t.Parallel()
	set := strings.Replace(daemonSet(annotatedWithPool, "", inPool), "spec: {template:", "spec: {updateStrategy: {type: OnDelete}, template:", 1)
	world := poolWorld(tolerating, sizedNode("p1", "pool: p", ""), sizedNode("p2", "pool: p", tainted), set, replicated("", "", "p1"))
	if _, out, errs := clitest.Invoke(t, world, "audit", "-A", "--snapshot", "-", "-o", "json"); !strings.Contains(out, "restart it, and then delete its Pods") {
		t.Errorf("got %s%s", out, errs)
	}
}

func TestImpact_DaemonSetLosesItsNodes(t *testing.T) {
	t.Parallel()
	named := filepath.Join(t.TempDir(), "agent.yaml")
	if err := os.WriteFile(named, []byte(daemonSet(annotatedWithPool, "", "")), 0o600); err != nil {
		t.Fatal(err)
	}
	// It loses node a in both cases. If that loss is accepted, impact fails only if no node is left.
	for class, want := range map[string]int{"": 1, tolerating: 0} {
		world := strings.Replace(poolWorld(class, sizedNode("p1", "pool: p", tainted), daemonSet("", "", ""), replicated("", "", "a")), defaultPool, "", 1)
		var report scan.ImpactReport
		if code := clitest.InvokeJSON(t, world, &report, "impact", "-f", named, "--snapshot", "-", "--fail-on", "-missing"); code != want || report.Summary.Worse != 1 {
			t.Errorf("class {%s}: exit code %d: %+v", class, code, report)
		}
	}
}

func TestScan_DaemonPodWithoutNodeAccess(t *testing.T) {
	t.Parallel()
	const pinned = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [p1]}]}]}}}"
	cluster := apiserver.New(t, poolWorld("", daemonSet("", "", inPool),
		clitest.Object("v1", "Pod", "agent-1", clitest.OwnedBy("apps/v1", "DaemonSet", "agent"), "spec: {nodeName: p1, "+inPool+", "+pinned+"}")))
	cluster.Forbid("nodes")
	var report scan.Report
	if code := clitest.InvokeJSON(t, "", &report, "audit", "--kubeconfig", cluster.Kubeconfig(t, "shop")); code != 0 || report.Summary.Allowed != 1 {
		t.Errorf("exit code %d: %+v", code, report)
	}
}
