package cmd_test

import (
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestWhy_StartsWithOutage(t *testing.T) {
	t.Parallel()
	const (
		headline     = "The admission server does not answer"
		failedCall   = `failed calling webhook "mutate-pod.affinity.cozystack.io": failed to call webhook: Post "https://server": connection refused`
		inconclusive = `admission webhook "other.example.com" denied the request: no`
	)
	noReplica := []string{"availableReplicas: 2", "availableReplicas: 0"}
	ungoverned := append([]string{"labels: {affinity.cozystack.io/enforce: deny}, ", ""}, noReplica...)

	for name, tt := range map[string]struct {
		scenario
		cause string // empty if there is no outage
	}{
		"the call fails":               {scenario{dryRun: failedCall}, "connection refused"},
		"only the replicas show it":    {scenario{dryRun: inconclusive, replace: noReplica}, "none of its replicas is available"},
		"the server answers":           {scenario{replace: noReplica}, ""},
		"nothing shows it":             {scenario{dryRun: inconclusive}, ""},
		"another webhook is down":      {scenario{dryRun: `failed calling webhook "other.example.com": refused`}, ""},
		"the namespace is not covered": {scenario{dryRun: failedCall, replace: ungoverned, settings: governLabelledOnly}, ""},
	} {
		code, out, errs := clitest.Invoke(t, "", "why", "pod/solo", "--kubeconfig", tt.serve(t))
		isOutage := tt.cause != ""
		if (code == 1) != isOutage || strings.HasPrefix(out, headline) != isOutage || !strings.Contains(out, tt.cause) {
			t.Errorf("%s: exit status %d, want the cause %q:\n%s%s", name, code, tt.cause, out, errs)
		}
	}
}

func TestWhy_WithholdsFixesDuringOutage(t *testing.T) {
	t.Parallel()
	const outside = `{apiVersion: v1, kind: Pod, metadata: {name: stray, namespace: shop, uid: s}, spec: {nodeName: n2, containers: [{name: a}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: dc2}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: waiting, namespace: shop, uid: w}, spec: {nodeSelector: {zone: dc1, disk: ssd}, containers: [{name: a}]},
 status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: no node}]}}`
	fixLine := regexp.MustCompile(`(?m)^  (fix|or): `)
	up := scenario{add: outside}.serve(t)
	down := scenario{add: outside, dryRun: `failed calling webhook "mutate-pod.affinity.cozystack.io": refused`}.serve(t)

	for _, pod := range []string{"pod/stray", "pod/waiting"} {
		if _, out, errs := clitest.Invoke(t, "", "why", pod, "--kubeconfig", up); !fixLine.MatchString(out) {
			t.Errorf("%s has no fix while the server is up:\n%s%s", pod, out, errs)
		}
		if _, out, errs := clitest.Invoke(t, "", "why", pod, "--kubeconfig", down); len(fixLine.FindAllString(out, -1)) != 1 {
			t.Errorf("%s: want only the fix for the server:\n%s%s", pod, out, errs)
		}
		const onlyRepair = `[.. | .fixes? // empty | .[].kind] == ["RepairInstallation"] and all(.items[], .problems[]?; .message == null or .message == .problem)`
		clitest.ExpectJSON(t, "", 1, onlyRepair, "why", pod, "--kubeconfig", down)
	}
}
