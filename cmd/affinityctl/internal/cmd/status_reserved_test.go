package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// reservedPool is the exclusive class gpu with its node, and the namespace lab. It takes the namespaces that the
// class lists, and the labels of lab.
const reservedPool = `
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {pool: gpu}}, spec: {taints: [{key: gpu, value: a, effect: NoSchedule}]},
 status: {conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {pool: gpu},
 tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, value: a, effect: NoSchedule}], namespaces: [%s]}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: lab, labels: {%s}}}
---
`

func reserving(taints ...string) func(*settings.Settings) {
	return func(s *settings.Settings) {
		s.ReservedNodes = settings.ReservedNodes{Mode: policy.Deny, Taints: taints}
	}
}

func TestStatus_ReservedPool(t *testing.T) {
	t.Parallel()
	for name, tt := range map[string]struct {
		listed, flags string
		taints, want  []string
	}{
		"healthy":                      {listed: "lab", taints: []string{"gpu:NoSchedule"}},
		"a namespace does not exist":   {listed: "lab, lba", taints: []string{"gpu:NoSchedule"}, want: []string{"classes Warning NamespaceNotFound"}},
		"a prefix matches nothing yet": {listed: "lab, preview-*", taints: []string{"gpu:NoSchedule"}},
		"only one namespace was read":  {listed: "lab", taints: []string{"gpu:NoSchedule"}, flags: "-n shop"},
		"no taint is listed":           {listed: "lab", want: []string{"classes Note TaintNotListed"}},
		"another taint is listed":      {listed: "lab", taints: []string{"fpga:NoSchedule"}, want: []string{"classes Warning TaintNotListed"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := scenario{add: fmt.Sprintf(reservedPool, tt.listed, ""), settings: reserving(tt.taints...)}
			report, _ := run(t, "", append(strings.Fields(tt.flags), "--kubeconfig", s.serve(t))...)
			if diff := cmp.Diff(tt.want, findings(t, report)); diff != "" {
				t.Errorf("(-want +got):\n%s%+v", diff, report.Checks)
			}
		})
	}
}

func TestStatus_CountsWorkloadsThatReservedNodesBlocksInAnOutage(t *testing.T) {
	t.Parallel()
	const tolerates = "tolerations: [{key: gpu, operator: Exists}]"
	deployment := func(replicas int, spec string) string {
		return fmt.Sprintf("{apiVersion: apps/v1, kind: Deployment, metadata: {name: app, namespace: lab}, spec: {replicas: %d, template: {spec: {containers: [{name: a}], %s}}}}", replicas, spec)
	}
	pod := func(annotations, spec string) string {
		return fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {name: app, namespace: lab, uid: a, annotations: {%s}}, spec: {nodeName: n2, containers: [{name: a}], %s}}", annotations, spec)
	}
	for name, tt := range map[string]struct {
		labels, workload string
		blocked          bool
	}{
		"plain":                  {workload: deployment(1, "")},
		"tolerates the taint":    {workload: deployment(1, tolerates), blocked: true},
		"tolerates every taint":  {workload: deployment(1, "tolerations: [{operator: Exists}]"), blocked: true},
		"another value":          {workload: deployment(1, "tolerations: [{key: gpu, value: b}]")},
		"another effect":         {workload: deployment(1, "tolerations: [{operator: Exists, effect: NoExecute}]")},
		"sets nodeName":          {workload: deployment(1, "nodeName: n1"), blocked: true},
		"host Pod":               {workload: deployment(1, "hostNetwork: true, "+tolerates)},
		"scaled to zero":         {workload: deployment(0, tolerates)},
		"has the enforce label":  {workload: deployment(1, tolerates), labels: "affinity.cozystack.io/enforce: warn"},
		"excluded":               {workload: deployment(1, tolerates), labels: `cozystack.io/system: "true"`},
		"a Pod's own toleration": {workload: pod("", tolerates), blocked: true},
		"an injected toleration": {workload: pod(`affinity.cozystack.io/injected: '{"classes":["gpu"],"tolerations":[{"key":"gpu","operator":"Exists"}]}'`, tolerates)},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			s := scenario{add: fmt.Sprintf(reservedPool, "lab", tt.labels) + tt.workload, settings: reserving("gpu=a:NoSchedule")}
			report, _ := run(t, "", "--kubeconfig", s.serve(t))

			last := report.Checks[len(report.Checks)-1]
			counted := last.Name == "outage" && strings.Contains(last.Summary, "would block 1 active workload")
			listed := len(report.Outage) == 1 && report.Outage[0].Object.Name == "app" && report.Outage[0].Reason == "ReservedNodes"
			if counted != tt.blocked || listed != tt.blocked {
				t.Errorf("want blocked=%t, got the check %+v and the workloads %+v", tt.blocked, last, report.Outage)
			}
		})
	}
}
