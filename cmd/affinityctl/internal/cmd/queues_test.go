package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// buildPod returns a Pod that runs to completion, and has got the class old by injection. Without a node, it is Pending.
func buildPod(name, cpu, node, metadata string) string {
	const selector = `"nodeSelector": {"karpenter.sh/nodepool": "old"}`
	fields := fmt.Sprintf("spec: {restartPolicy: Never, nodeName: %q, %s, containers: [{name: a, resources: {requests: {cpu: %q}}}]}", node, selector, cpu)
	if node == "" {
		fields += `, status: {conditions: [{type: PodScheduled, status: "False", reason: Unschedulable, message: "1 Insufficient cpu, 1 didn't match Pod's node affinity"}]}`
	}
	return clitest.Object("v1", "Pod", name, metadata+`labels: {build: `+name+`}, annotations: {affinity.cozystack.io/injected: '{"classes": ["old"], `+selector+`}'}`, fields)
}

func TestImpact_RunningBuilds(t *testing.T) {
	t.Parallel()
	const moves, fails = "with warnings: 2 workloads must restart to move.", "The change fails the check"
	builds := strings.Join([]string{zonalNode("old", "b", ""), buildPod("one", "3", "old-a", ""), buildPod("two", "3", "old-b", "")}, "\n---\n")
	edited := func(spec string) string { return strings.ReplaceAll(builds, "restartPolicy: Never", spec) }
	target, move := zonalNode("new", "a", ""), zonalClass("old", "new", "")
	urgent := "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 9}"
	urgentBuilds := edited("restartPolicy: Never, priorityClassName: urgent, priority: 9")

	runPoolCases(t, []poolCase{
		{"each fits", []string{builds, target}, move, 0, moves},
		{"they have a priority", []string{urgent, urgentBuilds, target}, move, 0, moves},
		{"another build waits", []string{builds, target, buildPod("three", "3", "", "")}, move, 0, "The change passes"},
		{"a service moves too", []string{builds, target, settledSet("db", "1", "", "old-a")}, move, 0, "with warnings: 3 workloads must restart to move"},
		{"a build fills the remaining node", []string{builds}, zonalNode("old", "b", "taints: [{key: t, effect: NoSchedule}]"), 0, "The change is safe"},

		{"they do not finish", []string{edited("restartPolicy: Always"), target}, move, 1, fails},
		{"they restart on failure, as notebooks do", []string{edited("restartPolicy: OnFailure"), target}, move, 1, fails},
		{"the node is too small", []string{builds, strings.Replace(target, `"4"`, `"2"`, 1)}, move, 1, fails},
		{"a service holds the room", []string{builds, target, settledSet("db", "2", "", "new-a")}, move, 1, fails},
		{"a moving service takes the room", []string{builds, target, settledSet("db", "1", "", "old-a", "old-b")}, move, 1, fails},
		{"they would preempt a service", []string{urgent, urgentBuilds, target, settledSet("db", "2", "", "new-a")}, move, 1, fails},
	})
}

func TestImpact_JobsRunInWaves(t *testing.T) {
	t.Parallel()
	const (
		safe, fails, unknown = "The change is safe", "The change fails the check", "Could not determine"
		gang                 = "scheduling: {schedulingPolicy: {gang: {}}}, "
		indexed, peers       = "completionMode: Indexed, ", "subdomain: convert, "
	)
	spec := func(fields, cpu, podFields string) string {
		return fmt.Sprintf("spec: {%sparallelism: 6, completions: 30, template: {spec: {%srestartPolicy: Never, containers: [{name: a, resources: {requests: {cpu: %q}}}]}}}", fields, podFields, cpu)
	}
	job := func(spec string) string { return clitest.Object("batch/v1", "Job", "convert", "", spec) }
	cronJob := func(spec string) string {
		return clitest.Object("batch/v1", "CronJob", "convert", "", "spec: {schedule: '@daily', jobTemplate: {"+spec+"}}")
	}
	waves, urgentWaves := spec("", "1", ""), spec("", "1", "priorityClassName: urgent, ")
	urgent := "{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 9}"
	build, service := buildPod("one", "4", "old-a", ""), settledSet("db", "2", "", "old-a")

	runPoolCases(t, []poolCase{
		{"a Job", nil, job(waves), 0, safe},
		{"a CronJob", nil, cronJob(waves), 0, safe},
		{"a Job behind a build", []string{build}, job(waves), 0, safe},
		{"a CronJob behind a build", []string{build}, cronJob(waves), 0, safe},
		{"a Job beside a new service", nil, joinDocuments(job(waves), newDeployment("shop", requestsOneCPU)), 0, safe},
		{"a Job with a priority", []string{urgent}, job(urgentWaves), 0, safe},
		{"a Job with the basic policy", nil, job(spec("scheduling: {schedulingPolicy: {basic: {}}}, ", "1", "")), 0, safe},

		{"a service holds the room", []string{service}, job(spec("", "3", "")), 1, fails},
		{"a service that loses its node takes the room", []string{zonalNode("old", "b", ""), settledSet("db", "4", "", "old-b"), cronJob(waves)},
			zonalNode("old", "b", "taints: [{key: t, effect: NoSchedule}]"), 1, "CronJob shop/convert"},
		{"a Job preempts a service", []string{urgent, service}, job(urgentWaves), 1, fails},
		{"a Job preempts a low priority", []string{settledSet("db", "2", "priority: -5", "old-a")}, job(waves), 1, fails},
		{"a gang that fits", nil, job(spec(gang, "500m", "")), 0, safe},
		{"a gang that does not fit", nil, job(spec(gang, "1", "")), 1, fails},
		{"a gang in a CronJob", nil, cronJob(spec(gang, "1", "")), 1, unknown},
		{"peers that fit", nil, job(spec(indexed, "500m", peers)), 0, safe},
		{"peers that do not fit", nil, job(spec(indexed, "1", peers)), 1, fails},
		{"peers in a CronJob", nil, cronJob(spec(indexed, "1", peers)), 1, unknown},
		{"a subdomain without indexes", nil, job(spec("", "1", peers)), 0, safe},
		{"one index at a time", nil, cronJob(strings.Replace(spec(indexed, "1", peers), "parallelism: 6", "parallelism: 1", 1)), 0, safe},
	})
}

func TestStatus_QueuedBuilds(t *testing.T) {
	t.Parallel()
	const waits, fails = "it is queued", "(PendingInClass)"
	spare := strings.Replace(zonalNode("new", "a", ""), `"4"`, `"64"`, 1)
	running, waiting := buildPod("one", "3", "old-a", ""), buildPod("two", "3", "", "")
	ofJob := clitest.OwnedBy("batch/v1", "Job", "job") + ", "
	job := clitest.Object("batch/v1", "Job", "job", "",
		`spec: {parallelism: 3, template: {spec: {restartPolicy: Never, containers: [{name: a, resources: {requests: {cpu: "3"}}}]}}}, status: {active: 3}`)
	machine := clitest.Object("kubevirt.io/v1", "VirtualMachineInstance", "vm", "", "spec: {}")
	ofMachine := clitest.OwnedBy("kubevirt.io/v1", "VirtualMachineInstance", "vm") + ", "

	runPoolCases(t, []poolCase{
		{"one waits", []string{spare, running, waiting}, "", 0, waits},
		{"the queue exceeds the pool", []string{spare, running, waiting, buildPod("three", "3", "", ""), buildPod("four", "3", "", "")}, "", 0, waits},
		{"a build has just finished", []string{spare, waiting}, "", 0, waits},
		{"a Job", []string{spare, job, buildPod("a", "3", "old-a", ofJob), buildPod("b", "3", "", ofJob), buildPod("c", "3", "", ofJob)}, "", 0, waits},

		{"it is too large", []string{spare, running, buildPod("two", "5", "", "")}, "", 1, fails},
		{"it does not finish", []string{spare, running, strings.Replace(waiting, "Never", "Always", 1)}, "", 1, fails},
		{"a notebook holds the room", []string{spare, strings.Replace(running, "Never", "OnFailure", 1), waiting}, "", 1, fails},
		{"a service holds the room", []string{spare, settledSet("db", "2", "", "old-a"), waiting}, "", 1, fails},
		{"a virtual machine holds the room", []string{spare, machine, buildPod("vm", "3", "old-a", ofMachine), waiting}, "", 1, fails},
	})
}
