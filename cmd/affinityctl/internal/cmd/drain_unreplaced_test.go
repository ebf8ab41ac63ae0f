package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const (
	terminating = `deletionTimestamp: "2026-01-01T00:00:00Z"`
	pinnedToN1  = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n1]}]}]}}}, "
)

// operated returns the Pod shop/app-0 on n1, which an operator's resource controls.
func operated(apiVersion, kind, metadata, spec string) string {
	return strings.Replace(running("Database", metadata, spec+cpu("1")), "example.com/v1, kind: Database", apiVersion+", kind: "+kind, 1)
}

// sibling returns the Pod shop/app-1 of the same controller as running.
func sibling(kind, node, metadata string) string {
	return strings.NewReplacer("app-0", "app-1", "uid: p", "uid: q", "nodeName: n1", "nodeName: "+node).Replace(running(kind, metadata, cpu("100m")))
}

// ofRevision makes the ReplicaSet named app a revision of the Deployment app.
func ofRevision(hash, objects string) string {
	return strings.NewReplacer(
		"ReplicaSet, name: app,", "ReplicaSet, name: app-"+hash+",",
		"metadata: {name: app,", "metadata: {ownerReferences: [{apiVersion: apps/v1, kind: Deployment, name: app, uid: d, controller: true}], name: app-"+hash+",",
	).Replace(objects)
}

func deployment(replicas int) string {
	return strings.Replace(controller("ReplicaSet", cpu("1"), fmt.Sprint("replicas: ", replicas), ""), "ReplicaSet", "Deployment", 1)
}

func TestUnreplaced_SameInDrainAndMaintain(t *testing.T) {
	t.Parallel()
	const (
		fails, ends = "fails", "ends"
		disrupted   = "onPodConditions: [{type: DisruptionTarget}]"
		machine     = "{apiVersion: kubevirt.io/v1, kind: VirtualMachineInstance, metadata: {name: app, namespace: shop, uid: o}}\n---\n"
	)
	job := func(metadata, spec, status string) string {
		return running("Job", metadata, cpu("1")) + controller("Job", cpu("1"), spec, status)
	}
	rules := func(list string) string { return "podFailurePolicy: {rules: [" + list + "]}" }
	leaving := func(kind, spec string) string {
		return running(kind, terminating, cpu("1")) + controller(kind, cpu("1"), spec, "")
	}
	oldRevision := ofRevision("old", leaving("ReplicaSet", "replicas: 0"))
	for _, tt := range []struct{ name, objects, want string }{
		{"Job with retries", job("", "backoffLimit: 2", "failed: 1"), disruption.VerdictPlaced},
		{"Job without retries", job("", "backoffLimit: 0", ""), fails},
		{"Job has used its retries", job("", "", "failed: 5, uncountedTerminatedPods: {failed: [x]}"), fails},
		{"two evictions exceed one retry", job("", "backoffLimit: 1", "") + sibling("Job", "n1", ""), fails},
		{"Job's other Pod stays", job("", "backoffLimit: 1", "") + sibling("Job", "n3", ""), disruption.VerdictPlaced},
		{"Job ignores evictions", job("", "backoffLimit: 0, "+rules("{action: Ignore, "+disrupted+"}"), ""), disruption.VerdictPlaced},
		{"Job fails on eviction", job("", rules("{action: FailJob, "+disrupted+"}"), ""), fails},
		{"an earlier rule matches the exit code", job("", rules("{action: FailJob, onExitCodes: {operator: NotIn, values: [1]}}, {action: Ignore, "+disrupted+"}"), ""), fails},
		{"rule for another exit code", job("", rules("{action: FailJob, onExitCodes: {operator: In, values: [42]}}"), ""), disruption.VerdictPlaced},
		{"rule for one signal", job("", "backoffLimit: 0, "+rules("{action: Ignore, onExitCodes: {operator: In, values: [137]}}"), ""), disruption.VerdictMayBePlaced},
		{"index has a retry", job("", "backoffLimitPerIndex: 1", "failed: 9"), disruption.VerdictPlaced},
		{"index has used its retry", job(`annotations: {batch.kubernetes.io/job-index-failure-count: "1"}`, "backoffLimitPerIndex: 1", ""), fails},
		{"index fails on eviction", job("", "backoffLimitPerIndex: 3, "+rules("{action: FailIndex, "+disrupted+"}"), ""), fails},
		{"Job is suspended", job("", "backoffLimit: 0, suspend: true", ""), ends},
		{"Job was not read", running("Job", "", cpu("1")), disruption.VerdictMayBePlaced},
		{"Job has counted its terminating Pod", job(terminating, "backoffLimit: 1", "failed: 1"), ends},
		{"Job waits for its terminating Pod", job(terminating, "podReplacementPolicy: Failed", ""), disruption.VerdictPlaced},

		{"Argo step", operated("argoproj.io/v1alpha1", "Workflow", "", ""), fails},
		{"Argo step with a retry strategy", operated("argoproj.io/v1alpha1", "Workflow", `annotations: {workflows.argoproj.io/node-name: "app.build(0)"}`, ""), disruption.VerdictMayBePlaced},
		{"Tekton task", operated("tekton.dev/v1", "TaskRun", "", ""), fails},
		{"another operator's task", operated("example.com/v1", "Backup", "", "restartPolicy: Never, "), disruption.VerdictMayBePlaced},
		{"virtual machine", operated("kubevirt.io/v1", "VirtualMachineInstance", "", "restartPolicy: Never, ") + machine, disruption.VerdictPlaced},

		{"operator's per-node Pod", operated("example.com/v1", "Agent", "", pinnedToN1), ends},
		{"per-node Pod with only a nodeName", operated("longhorn.io/v1beta2", "InstanceManager", "", ""), ends},
		{"replica that names its node", running("ReplicaSet", "", pinnedToN1+cpu("1")) + controller("ReplicaSet", pinnedToN1+cpu("1"), "", ""), disruption.VerdictNowhere},

		{"terminating and replaced", leaving("ReplicaSet", "") + sibling("ReplicaSet", "n3", ""), ends},
		{"terminating and not replaced yet", leaving("ReplicaSet", "replicas: 2") + sibling("ReplicaSet", "n3", ""), disruption.VerdictPlaced},
		{"terminating and scaled away", leaving("ReplicationController", "replicas: 0"), ends},
		{"replaced by a new revision", oldRevision + deployment(1) + ofRevision("new", sibling("ReplicaSet", "n3", "")), ends},
		{"new revision waits for it", oldRevision + deployment(1), disruption.VerdictPlaced},
		{"replaced, without its controller", ofRevision("old", running("ReplicaSet", terminating, cpu("1"))) + ofRevision("new", sibling("ReplicaSet", "n3", "")), ends},
		{"terminating in a StatefulSet", leaving("StatefulSet", "") + sibling("StatefulSet", "n3", ""), disruption.VerdictPlaced},
		{"StatefulSet is scaled down", leaving("StatefulSet", "replicas: 0"), ends},
		{"terminating without a controller", "{apiVersion: v1, kind: Pod, metadata: {name: app-0, namespace: shop, " + terminating + "}, spec: {nodeName: n1}}", ends},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			snapshot, wantCode := threeNodes+namespace("shop", "", "")+tt.objects, 1
			if tt.want == ends || tt.want == disruption.VerdictPlaced {
				wantCode = 0
			}
			describe := func(unreplaced []disruption.Unreplaced, verdict func() string) string {
				if len(unreplaced) == 0 {
					return verdict()
				}
				return map[bool]string{true: fails, false: ends}[unreplaced[0].Fails]
			}
			one, code := invokeJSON[drain.Report](t, snapshot, "drain", "n1", "--snapshot", "-")
			if got := describe(one.Unreplaced, func() string { return one.Elsewhere[0].Verdict }); got != tt.want || code != wantCode || len(one.Unreplaced) > 0 && one.Placeholder != nil {
				t.Errorf("drain: exit code %d, got %s, want %s: %+v", code, got, tt.want, one)
			}
			plan, code := invokeJSON[maintain.Report](t, snapshot, "maintain", "n1", "--snapshot", "-")
			if got := describe(plan.Steps[0].Unreplaced, func() string { return plan.Steps[0].Pods[0].Verdict }); got != tt.want || code != wantCode {
				t.Errorf("maintain: exit code %d, got %s, want %s: %+v", code, got, tt.want, plan)
			}
			for _, command := range []string{"drain", "maintain"} {
				if _, out, _ := clitest.Invoke(t, snapshot, command, "n1", "--snapshot", "-"); tt.want == fails && !strings.Contains(out, "shop/app ") {
					t.Errorf("%s does not name the controller that fails:\n%s", command, out)
				}
			}
		})
	}
}

func TestUnreplaced_EachMissingReplicaCountsOnce(t *testing.T) {
	t.Parallel()
	objects := ofRevision("old", running("ReplicaSet", terminating, cpu("1"))+sibling("ReplicaSet", "n1", terminating)+controller("ReplicaSet", cpu("1"), "replicas: 0", ""))
	cluster := apiserver.New(t, threeNodes+namespace("shop", "", "")+objects+deployment(1))
	if report, _ := invokeJSON[drain.Report](t, "", "drain", "n1", "--kubeconfig", cluster.Kubeconfig(t, "")); len(report.Reschedulable) != 1 || len(report.Unreplaced) != 1 {
		t.Errorf("got %v and %+v", report.Reschedulable, report.Unreplaced)
	}
}

func TestUnreplaced_PodIsStillEvicted(t *testing.T) {
	t.Parallel()
	snapshot := threeNodes + namespace("shop", "", "") + operated("example.com/v1", "Agent", "", pinnedToN1+"volumes: [{name: tmp, emptyDir: {}}], ") +
		"{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: agents, namespace: shop}, spec: {selector: {}}}"
	if report, code := invokeJSON[drain.Report](t, snapshot, "drain", "n1", "--snapshot", "-"); code != 1 || len(report.Budgets) != 1 {
		t.Errorf("exit code %d, got budgets %+v", code, report.Budgets)
	}
	_, script, _ := clitest.Invoke(t, snapshot, "maintain", "n1", "--snapshot", "-", "-o", "script", "--image", "example.com/pause:3")
	if !strings.Contains(script, "--delete-emptydir-data") || !strings.Contains(script, "BLOCKED: PodDisruptionBudget shop/agents") {
		t.Errorf("got\n%s", script)
	}
}

func TestEmptyDir_LossIsReportedByDrainAndMaintain(t *testing.T) {
	t.Parallel()
	const scratch = "volumes: [{name: tmp, emptyDir: {}}], "
	owned := func(kind, spec string) string { return running(kind, "", spec) + controller(kind, spec, "", "") }
	for _, tt := range []struct {
		name, objects string
		losesData     bool
	}{
		{"a Pod that moves", owned("ReplicaSet", scratch+cpu("1")), true},
		{"a Pod that is not replaced", operated("example.com/v1", "Agent", "", pinnedToN1+scratch), true},
		{"a Pod that is not evicted", operated("apps/v1", "DaemonSet", "", scratch), false},
		{"no such volume", owned("ReplicaSet", cpu("1")), false},
	} {
		snapshot := threeNodes + namespace("shop", "", "") + tt.objects
		for _, command := range []string{"drain", "maintain", "drain -o manifest --image example.com/pause:3"} {
			code, out, _ := clitest.Invoke(t, snapshot, append(strings.Fields(command), "n1", "--snapshot", "-")...)
			if hasNoPlaceholder := strings.Contains(command, "manifest") && out == ""; hasNoPlaceholder {
				continue
			}
			if code != 0 || strings.Contains(out, "emptyDir data is deleted") != tt.losesData {
				t.Errorf("%s, %s: exit code %d, want the loss: %t:\n%s", tt.name, command, code, tt.losesData, out)
			}
		}
	}
}

func TestWorkQueue_LossIsReportedByDrainAndMaintain(t *testing.T) {
	t.Parallel()
	job := func(metadata, spec, status string) string {
		return running("Job", metadata, cpu("1")) + controller("Job", cpu("1"), spec, status)
	}
	for _, tt := range []struct {
		name, objects string
		losesWork     bool
	}{
		{"another Pod has succeeded", job("", "parallelism: 2", "succeeded: 1"), true},
		{"no Pod has succeeded", job("", "parallelism: 2", ""), false},
		{"the Job counts completions", job("", "parallelism: 2, completions: 2", "succeeded: 1"), false},
		{"the Pod is terminating", job(terminating, "parallelism: 2, podReplacementPolicy: Failed", "succeeded: 1"), false},
	} {
		snapshot := threeNodes + namespace("shop", "", "") + tt.objects
		for _, command := range []string{"drain", "maintain", "maintain -o script --image example.com/pause:3"} {
			code, out, _ := clitest.Invoke(t, snapshot, append(strings.Fields(command), "n1", "--snapshot", "-")...)
			if code != 0 || strings.Contains(out, "work in progress") != tt.losesWork {
				t.Errorf("%s, %s: exit code %d, want the loss: %t:\n%s", tt.name, command, code, tt.losesWork, out)
			}
		}
	}
}
