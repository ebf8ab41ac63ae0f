package cmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

func TestStatus_Replicas(t *testing.T) {
	t.Parallel()
	const restart, describe = "kubectl rollout restart -n affinity-system deployment/affinity-webhook", "kubectl -n affinity-system describe deployment,pods -l app=server"
	replicas := func(status string, nodes ...string) (text string) {
		for i, node := range nodes {
			text += fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: server-%d, namespace: affinity-system, uid: s%[1]d, labels: {app: server}},
 spec: {nodeName: %s, containers: [{name: a, resources: {requests: {cpu: "1"}}}]}, status: {phase: Running, %s}}`+"\n---\n", i, node, status)
		}
		return text
	}
	node := func(name, cpu, spec string) string {
		return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s}, spec: {%s},
 status: {allocatable: {cpu: %s, pods: 10}, conditions: [{type: Ready, status: "True"}]}}`+"\n---\n", name, spec, cpu)
	}
	notReadySince := func(minute string) string {
		return `conditions: [{type: Ready, status: "False", lastTransitionTime: "2026-01-01T00:` + minute + `:00Z"}],
 containerStatuses: [{name: a, state: {running: {startedAt: "2026-01-01T00:10:00Z"}}}]`
	}
	together := node("a", "8", "") + replicas("", "a", "a")
	unavailable := []string{"availableReplicas: 2", "availableReplicas: 0"}

	for name, tt := range map[string]struct {
		scenario
		want []string // the reason and the fix of each finding about the installation
	}{
		"on two nodes":                  {scenario{add: node("a", "8", "") + node("b", "8", "") + replicas("", "a", "b")}, nil},
		"on the only node":              {scenario{add: together}, nil},
		"on one of two nodes":           {scenario{add: together + node("b", "8", "")}, []string{"ReplicasOnOneNode: " + restart}},
		"the other node is cordoned":    {scenario{add: together + node("b", "8", "unschedulable: true")}, nil},
		"the other node is tainted":     {scenario{add: together + node("b", "8", "taints: [{key: gpu, effect: NoSchedule}]")}, nil},
		"the other node is too small":   {scenario{add: together + node("b", "500m", "")}, nil},
		"they have never been ready":    {scenario{replace: unavailable, add: replicas(notReadySince("09"), "n1", "n1")}, []string{"ServerDown: " + describe}},
		"they have stopped being ready": {scenario{replace: unavailable, add: replicas(notReadySince("30"), "n1", "n1")}, []string{"ServerDown: " + restart}},
		"a rollout is stuck": {scenario{add: together + strings.ReplaceAll(replicas(notReadySince("09"), "n1"), "0, namespace: affinity-system, uid: s0", "new, namespace: affinity-system, uid: new")},
			[]string{"ServerDegraded: " + describe}},
		"their token is rejected": {scenario{dryRun: `failed calling webhook "mutate-pod.affinity.cozystack.io": ` + settings.TokenRejected},
			[]string{"TokenRejected: " + restart}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			tt.add = strings.TrimSuffix(tt.add, "---\n")
			report, _ := run(t, "", "--kubeconfig", tt.serve(t))

			var got []string
			for _, c := range slices.DeleteFunc(report.Checks, func(c status.Check) bool { return c.Name != "server" && c.Name != "webhook" }) {
				for _, f := range c.Findings {
					got = append(got, f.Reason+": "+f.Fix)
				}
			}
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
