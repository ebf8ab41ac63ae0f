package cmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// zonalNode returns a node with four CPUs, whose name is its pool and its zone.
func zonalNode(pool, zone, spec string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s-%s, labels: {karpenter.sh/nodepool: %[1]s, topology.kubernetes.io/zone: %[2]s}},
  spec: {%s}, status: {allocatable: {cpu: "4", pods: "99"}}}`, pool, zone, spec)
}

// settledSet returns a StatefulSet with a Pod on each node. The Pods have got the class of their pool by injection.
func settledSet(name, cpu, spec string, nodes ...string) string {
	pool, _, _ := strings.Cut(nodes[0], "-")
	spec = fmt.Sprintf("containers: [{name: a, resources: {requests: {cpu: %q}}}], %s", cpu, spec)
	all := []string{clitest.Object("apps/v1", "StatefulSet", name, "annotations: {affinity.cozystack.io/class: "+pool+"}",
		fmt.Sprintf("spec: {replicas: %d, template: {metadata: {labels: {app: %s}}, spec: {%s}}}, status: {replicas: %[1]d}", len(nodes), name, spec))}

	selector := fmt.Sprintf(`"nodeSelector": {"karpenter.sh/nodepool": %q}`, pool)
	metadata := fmt.Sprintf(`labels: {app: %s}, annotations: {affinity.cozystack.io/injected: '{"classes": [%q], %s}'}, `, name, pool, selector)
	for i, node := range nodes {
		all = append(all, clitest.Object("v1", "Pod", fmt.Sprint(name, "-", i), metadata+clitest.OwnedBy("apps/v1", "StatefulSet", name),
			fmt.Sprintf("spec: {nodeName: %s, %s, %s}", node, selector, spec)))
	}
	return strings.Join(all, "\n---\n")
}

func TestImpact_NodesAndRoom(t *testing.T) {
	t.Parallel()
	const (
		taint       = "taints: [{key: t, effect: NoSchedule}]"
		urgent      = "priorityClassName: urgent, priority: 9"
		apart       = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: topology.kubernetes.io/zone, labelSelector: {matchLabels: {app: db}}}]}}"
		mayLackRoom = "Could not determine the effect of the change: 1 workload may lack room"
		fails       = "The change fails the check"
	)
	class := func(name, pool, spec string) string {
		return clitest.Class(name, "nodeSelector: {karpenter.sh/nodepool: "+pool+"}, "+spec)
	}
	pool := func(limits, spec string) string {
		return "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: new}, spec: {limits: {" + limits + "}, template: {spec: {" + spec + "}}}}"
	}
	common := []string{
		"{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {" + clitest.Injecting + "}}}",
		"{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 9}",
		class("old", "old", ""), class("new", "new", ""), zonalNode("old", "a", ""), zonalNode("old", "b", ""),
	}
	move := class("old", "new", "")
	target := zonalNode("new", "a", "")
	db, batch := settledSet("db", "3", "", "old-a"), settledSet("batch", "2", "", "new-a")
	urgentDB, zonalDB := settledSet("db", "3", urgent, "old-a"), settledSet("db", "1", apart, "old-a", "old-b")

	unmodelled := clitest.Object("batch/v1", "CronJob", "gang", "annotations: {affinity.cozystack.io/class: old}",
		"spec: {jobTemplate: {spec: {template: {spec: {schedulerName: other, containers: [{name: a}]}}}}}")
	inZones := func(zones string) string {
		return class("old", "old", "nodeSelectorTerms: [{matchExpressions: [{key: topology.kubernetes.io/zone, operator: In, values: ["+zones+"]}]}]")
	}

	many := []string{target}
	for i := range 8 {
		many = append(many, settledSet(fmt.Sprint("app", i), "1", "", []string{"old-a", "old-b"}[i%2]))
	}

	for _, tt := range []struct {
		name    string
		objects []string
		change  string
		code    int
		want    string
	}{
		{"a fixed pool is full", []string{target, db, batch}, move, 1, fails},
		{"a NodePool is full", []string{target, db, batch, pool("cpu: 8", "")}, move, 1, mayLackRoom},
		{"a NodePool is at its limit", []string{target, db, batch, pool("cpu: 4", "")}, move, 1, fails},
		{"the nodes of a NodePool are tainted", []string{zonalNode("new", "a", taint), db, pool("", "")}, move, 1, fails},
		{"they are only starting", []string{zonalNode("new", "a", taint), db, pool("", "startupTaints: [{key: t, effect: NoSchedule}]")}, move, 1, mayLackRoom},
		{"a NodePool can add the missing zone", []string{target, zonalDB, pool("", "")}, move, 1, mayLackRoom},
		{"it cannot", []string{target, zonalDB, pool("", "requirements: [{key: topology.kubernetes.io/zone, operator: In, values: [a]}]")}, move, 1, "fix: as an admin, add a node with another topology.kubernetes.io/zone"},

		{"a victim finds no node", []string{target, urgentDB, batch}, move, 1, "1 workload would preempt other Pods"},
		{"a victim runs again", []string{target, zonalNode("new", "b", ""), urgentDB, settledSet("batch", "2", "", "new-a", "new-b")}, move, 1, mayLackRoom},
		{"a NodePool grows for a victim", []string{target, urgentDB, batch, pool("", "")}, move, 1, mayLackRoom},

		{"an unknown workload keeps its nodes", []string{unmodelled, db}, inZones("a, b"), 0, "The change is safe"},
		{"an unknown workload loses a node", []string{unmodelled, db}, inZones("a"), 1, "1 workload could not be evaluated"},

		{"one entry for a cause", many, class("old", "typo", ""), 1, "Class old: 8 workloads could not restart"},
		{"one entry for a shortage", many, move, 1, "Class old, short of room: "},
		{"its fix names the field", append([]string{zonalNode("new", "b", ""), batch}, many...), move, 1, "set scalesFromZero"},
		{"one line for the unharmed", many, zonalNode("old", "a", taint) + "\n---\n" + class("old", "old", "tolerations: [{key: t, operator: Exists}]"), 0, "StatefulSet shop/app0 and 7 more: new Pods would still be admitted."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			snapshot := clitest.WriteFile(t, "---\n"+strings.Join(slices.Concat(common, tt.objects), "\n---\n"))
			args := []string{"impact", "-f", "-", "--snapshot", snapshot}

			const maxLines = 12
			code, out, errs := clitest.Invoke(t, tt.change, args...)
			if code != tt.code || strings.Count(out, tt.want) != 1 || strings.Count(out, "\n") > maxLines {
				t.Errorf("exit code %d, want %d and %q once in at most %d lines:\n%s%s", code, tt.code, tt.want, maxLines, out, errs)
			}

			trusting, _, _ := clitest.Invoke(t, tt.change, append(args, "--fail-on", "-capacity")...)
			if shouldFail := tt.code == 1 && tt.want != mayLackRoom; shouldFail != (trusting == 1) {
				t.Errorf("with -capacity: exit code %d", trusting)
			}
		})
	}
}

func TestImpact_RolloutAfterScaleUp(t *testing.T) {
	t.Parallel()
	const (
		spec        = "nodeSelector: {karpenter.sh/nodepool: old}, containers: [{name: a, ports: [{containerPort: 80, hostPort: 80}]}]"
		mayLackRoom = "it can scale up, but its next rollout needs room for one more Pod"
		safe        = "The change is safe"
	)
	web := strings.Replace(runningDeployment("web", spec), "nodeName: n1", "nodeName: old-a", 1)
	scaled := func(fields string) string {
		return clitest.Object("apps/v1", "Deployment", "web", "", "spec: {"+fields+", template: {metadata: {labels: {app: web}}, spec: {"+spec+"}}}")
	}
	second := zonalNode("old", "b", "")

	runPoolCases(t, []poolCase{
		{"it takes the last node", []string{web, second}, scaled("replicas: 2"), 1, mayLackRoom},
		{"it starts from zero", []string{scaled("replicas: 0"), second}, scaled("replicas: 2"), 1, mayLackRoom},
		{"a node remains", []string{web, second, zonalNode("old", "c", "")}, scaled("replicas: 2"), 0, safe},
		{"an old Pod may stop first", []string{web, second}, scaled("replicas: 2, strategy: {rollingUpdate: {maxUnavailable: 1}}"), 0, safe},
		{"the replicas stay", []string{web}, scaled("replicas: 1"), 0, safe},
		{"the new Pods do not fit", []string{web, second}, scaled("replicas: 3"), 1, "The change fails the check"},
	})
}
