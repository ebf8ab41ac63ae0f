package cmd_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/adopt"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

const (
	inPool      = "nodeSelector: {pool: p}"
	defaultPool = "affinity.cozystack.io/default-class: pool"
	tainted     = "taints: [{key: arch, value: arm, effect: NoSchedule}]"
	tolerating  = "tolerations: [{key: arch, value: arm, effect: NoSchedule}]"
)

func sizedNode(name, labels, spec string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {host: %[1]s, %s}}, spec: {%s}, status: {allocatable: {cpu: 2, pods: 10}, conditions: [{type: Ready, status: 'True'}]}}", name, labels, spec)
}

// replicated returns the ReplicaSet web and a Pod on each node. An empty node makes the Pod Pending.
func replicated(template, pod string, nodes ...string) string {
	all := []string{clitest.Object("apps/v1", "ReplicaSet", "web", "",
		fmt.Sprintf("spec: {replicas: %d, template: {metadata: {labels: {app: web}}, spec: {%s}}}, status: {replicas: %[1]d}", len(nodes), template))}
	for i, node := range nodes {
		state := "phase: Running"
		if node == "" {
			state = "phase: Pending, conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: none}]"
		}
		all = append(all, clitest.Object("v1", "Pod", fmt.Sprint("web-", i), "labels: {app: web}, "+clitest.OwnedBy("apps/v1", "ReplicaSet", "web"),
			fmt.Sprintf("spec: {nodeName: '%s', %s}, status: {%s}", node, pod, state)))
	}
	return strings.Join(all, "\n---\n")
}

// poolWorld returns an injecting namespace whose default class is pool, and two nodes outside that class.
func poolWorld(class string, objects ...string) string {
	return strings.Join(append([]string{
		fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {%s}, annotations: {%s}}}", clitest.Injecting, defaultPool),
		clitest.Class("pool", inPool+", "+class), sizedNode("a", "old: 'yes'", ""), sizedNode("b", "old: 'yes'", ""),
	}, objects...), "\n---\n")
}

// notTolerated is the finding about a class that tolerates none of its nodes.
const notTolerated = "Warning NodesNotTolerated"

// statusFindings returns the exit status of status, and its findings except those about Pods outside their class.
func statusFindings(t *testing.T, snapshot string) (code int, found []string) {
	var report status.Report
	code = clitest.InvokeJSON(t, snapshot, &report, "status", "--snapshot", "-")
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			if f.Reason != "OutsideClass" {
				found = append(found, fmt.Sprint(f.Result, " ", f.Reason))
			}
		}
	}
	return code, found
}

func TestScan_PredictsScheduling(t *testing.T) {
	t.Parallel()
	const (
		apart    = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: host, labelSelector: {matchLabels: {app: web}}}]}}"
		large    = "containers: [{name: c, resources: {requests: {cpu: 1500m}}}]"
		huge     = "containers: [{name: c, resources: {requests: {cpu: 9}}}]"
		nodePool = "{apiVersion: karpenter.sh/v1, kind: NodePool, metadata: {name: p}, spec: {template: {metadata: {labels: {pool: p}}}}}"
	)
	one := sizedNode("p1", "pool: p", "")
	same := func(spec string, nodes ...string) string { return replicated(spec, spec, nodes...) }
	for name, tt := range map[string]struct {
		world  string
		cause  restart.CauseKind
		status []string
	}{
		"it fits":                          {poolWorld("", one, same("", "a", "b")), "", nil},
		"a taint":                          {poolWorld("", sizedNode("p1", "pool: p", tainted), same("", "a")), restart.CauseTaint, []string{notTolerated, "Problem PendingInClass"}},
		"a taint that the class tolerates": {poolWorld(tolerating, sizedNode("p1", "pool: p", tainted), same("", "a")), "", nil},
		"its own selector":                 {poolWorld("", one, same("nodeSelector: {old: 'yes'}", "a")), restart.CauseSelector, []string{"Problem PendingInClass"}},
		"anti-affinity":                    {poolWorld("", one, same(apart, "a", "b")), restart.CauseAntiAffinity, []string{"Problem PendingInClass"}},
		"anti-affinity with enough nodes":  {poolWorld("", one, sizedNode("p2", "pool: p", ""), same(apart, "a", "b")), "", nil},
		"spread":                           {poolWorld("topologySpread: [{topologyKey: rack, whenUnsatisfiable: DoNotSchedule}]", one, same("", "a")), restart.CauseSpread, []string{"Problem PendingInClass"}},
		"capacity":                         {poolWorld("", one, same(large, "a", "b")), restart.CauseCapacity, []string{"Problem PendingInClass"}},
		"Pending without its class too":    {poolWorld("", one, same(huge, "")), "", []string{"Note PendingAnyway"}},
		"a pool that scales from zero":     {poolWorld("", nodePool, same("", "a")), "", []string{"Note AwaitingNodePool", "Warning AwaitingNodePool"}},
		"a CronJob without Pods": {poolWorld("", sizedNode("p1", "pool: p", tainted), clitest.Object("v1", "Pod", "p", "", "spec: {nodeName: p1, "+inPool+", "+tolerating+"}"),
			clitest.Object("batch/v1", "CronJob", "nightly", "", "spec: {jobTemplate: {spec: {template: {spec: {}}}}}")), restart.CauseTaint, []string{notTolerated, "Problem PendingInClass"}},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			code, found := statusFindings(t, tt.world)
			fails := slices.Contains(tt.status, "Problem PendingInClass")
			if diff := cmp.Diff(tt.status, found); diff != "" || (code == 1) != fails {
				t.Errorf("status exits with %d (-want +got):\n%s", code, diff)
			}
			var report scan.Report
			code = clitest.InvokeJSON(t, tt.world, &report, "audit", "--snapshot", "-")
			var cause restart.CauseKind
			for _, release := range report.Releases {
				for _, p := range release.Problems {
					if p.Reason != diagnose.ReasonAwaitingNodePool { // it has no cause
						cause = p.Cause.Kind
					}
				}
			}
			if cause != tt.cause || (code == 1) != fails {
				t.Errorf("audit exits with %d and finds the cause %q, want %q: %+v", code, cause, tt.cause, report)
			}
		})
	}
}

func TestScan_LostToleration(t *testing.T) {
	t.Parallel()
	const record = `annotations: {affinity.cozystack.io/injected: '{"classes":["pool"],"tolerations":[{"key":"arch","value":"arm","effect":"NoSchedule"}]}'}, `
	workload := strings.Replace(replicated(inPool, inPool+", "+tolerating, "p1"), "labels: {app: web}, ", "labels: {app: web}, "+record, 1)
	world := poolWorld(tolerating, sizedNode("p1", "pool: p", tainted), workload)
	var impact scan.ImpactReport
	if code := clitest.InvokeJSON(t, clitest.Class("pool", inPool), &impact, "impact", "-f", "-", "--snapshot", clitest.WriteFile(t, world)); code != 1 || impact.Summary.Worse != 2 {
		t.Errorf("impact exits with %d: %+v", code, impact)
	}
	var undo adopt.UndoReport // the stand-in API server rejects writes, so --apply would fail if it went on
	code := clitest.InvokeJSON(t, "", &undo, "adopt", "shop", "--undo", "--inject", "--apply", "--kubeconfig", clitest.ServeWithStorage(t, world).Kubeconfig(t, ""))
	if code != 1 || undo.Stranded == nil || undo.StopsInjection {
		t.Errorf("adopt --undo exits with %d: %+v", code, undo)
	}
}

func TestScan_OutdatedOnlyIfRevisionIsOlder(t *testing.T) {
	t.Parallel()
	for revision, want := range map[string]int{"old": 0, "new": 1} {
		world := clitest.TwoZones(clitest.DenyingWithoutInjection, defaultDC1,
			clitest.Object("apps/v1", "StatefulSet", "db", "", "spec: {replicas: 1, template: {spec: {"+inDC1+"}}}, status: {replicas: 1, updateRevision: new}"),
			clitest.Object("v1", "Pod", "db-0", "labels: {controller-revision-hash: "+revision+"}, "+clitest.OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: n1}"))
		var report scan.Report
		if code := clitest.InvokeJSON(t, world, &report, "audit", "--snapshot", "-"); code != want || report.Summary.Denied != want {
			t.Errorf("a Pod of the %s revision: exit code %d: %+v", revision, code, report)
		}
	}
}

func TestScan_ObservationOutranksTemplate(t *testing.T) {
	t.Parallel()
	const (
		gates  = "schedulingGates: [{name: example.com/queue}]"
		denial = `{apiVersion: v1, kind: Event, metadata: {name: e, namespace: shop}, type: Warning, source: {component: affinity-webhook},
  reason: ContractBroken, message: denied, lastTimestamp: "2026-01-01T00:00:00Z", involvedObject: {kind: ReplicaSet, name: web}}`
		recordedOther = `annotations: {affinity.cozystack.io/injected: '{"classes":["other"],"nodeSelector":{"pool":"q"}}'}, `
	)
	gated := func(spec string) string {
		return strings.Replace(replicated(gates, gates+", "+spec, "x"), "nodeName: 'x', ", "", 1)
	}
	running := replicated("", inPool, "p1")
	for name, tt := range map[string]struct {
		objects []string
		want    []string
		state   denials.State
	}{
		"it has its Pods":          {[]string{running, denial}, nil, denials.Resolved},
		"it lacks a Pod":           {[]string{strings.Replace(running, "spec: {replicas: 1", "spec: {replicas: 2", 1), denial}, []string{"Problem PodsDenied"}, denials.Current},
		"its Pod waits in a queue": {[]string{gated(inPool)}, nil, ""},
		"its ungating was denied":  {[]string{gated(inPool), denial}, []string{"Problem PodsDenied"}, denials.Current},
		"its class changed while it was gated": {[]string{strings.Replace(gated("nodeSelector: {pool: q}"), "labels: {app: web}, ", "labels: {app: web}, "+recordedOther, 1), denial},
			[]string{"Problem ContractBroken"}, denials.Current},
	} {
		world := poolWorld("", append(tt.objects, sizedNode("p1", "pool: p", ""))...)
		if code, found := statusFindings(t, world); !slices.Equal(found, tt.want) || code != len(tt.want) {
			t.Errorf("%s: status exits with %d and finds %q, want %q", name, code, found, tt.want)
		}
		var report denials.Report
		if clitest.InvokeJSON(t, world, &report, "denials", "--snapshot", "-"); tt.state != "" && report.Denials[0].State != tt.state {
			t.Errorf("%s: denials reports %+v, want %s", name, report.Denials, tt.state)
		}
	}
}

func TestScan_StatefulSetPartition(t *testing.T) {
	t.Parallel()
	for partition, want := range map[int][]string{1: {notTolerated, "Problem PendingInClass"}, 2: {notTolerated}} {
		objects := []string{sizedNode("p1", "pool: p", tainted), clitest.Object("apps/v1", "StatefulSet", "db", "", fmt.Sprintf(
			"spec: {replicas: 2, updateStrategy: {rollingUpdate: {partition: %d}}, template: {spec: {}}}, status: {replicas: 2, currentRevision: old, updateRevision: new}", partition))}
		for _, name := range []string{"db-0", "db-1"} {
			objects = append(objects, clitest.Object("v1", "Pod", name, "labels: {controller-revision-hash: old}, "+clitest.OwnedBy("apps/v1", "StatefulSet", "db"), "spec: {nodeName: p1, "+tolerating+"}"))
		}
		if _, found := statusFindings(t, poolWorld("", objects...)); !slices.Equal(found, want) {
			t.Errorf("partition %d: got %v, want %v", partition, found, want)
		}
	}
}

func TestScan_GatedTemplateIsNotExempt(t *testing.T) {
	t.Parallel()
	const exemption = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: sets}, spec: {reason: r, usernames: ['system:serviceaccount:kube-system:replicaset-controller'], podSelector: {matchLabels: {app: web}}}}"
	for template, pending := range map[string]bool{"": false, "schedulingGates: [{name: queue}]": true} {
		_, found := statusFindings(t, poolWorld("", exemption, sizedNode("p1", "pool: p", tainted), replicated(template, "", "a")))
		if slices.Contains(found, "Problem PendingInClass") != pending {
			t.Errorf("template {%s}: got %v", template, found)
		}
	}
}

func TestScan_GatedPodKeepsItsInjection(t *testing.T) {
	t.Parallel()
	injection := affinityclass.Injection{Classes: []string{"pool"}, NodeSelector: map[string]string{"pool": "p"}, Tolerations: []corev1.Toleration{{Key: "arch", Value: "arm", Effect: corev1.TaintEffectNoSchedule}}}
	pod := clitest.Object("v1", "Pod", "queued", fmt.Sprintf("annotations: {%s: '%s'}", affinityclass.InjectedAnnotation, injection.Record(1<<10)),
		"spec: {schedulingGates: [{name: queue}], "+inPool+", "+tolerating+"}")
	if code, found := statusFindings(t, poolWorld("", sizedNode("p1", "pool: p", tainted), pod)); code != 0 {
		t.Errorf("the class has lost its toleration, but the Pod has not: exit code %d, %v", code, found)
	}
}

func TestScan_CronJobWithActiveJob(t *testing.T) {
	t.Parallel()
	cron := clitest.Object("batch/v1", "CronJob", "nightly", "", "spec: {jobTemplate: {spec: {template: {spec: {}}}}}, status: {active: [{kind: Job, name: nightly-1}]}")
	if _, found := statusFindings(t, poolWorld("", sizedNode("p1", "pool: p", tainted), cron, replicated(tolerating, tolerating, "p1"))); !slices.Equal(found, []string{notTolerated, "Problem PendingInClass"}) {
		t.Errorf("got %v", found)
	}
}

func TestScan_PendingUnderAnEarlierClass(t *testing.T) {
	t.Parallel()
	injection := affinityclass.Injection{Classes: []string{"earlier"}, NodeSelector: map[string]string{"zone": "z"}}
	for _, selector := range []string{"zone: z", "zone: z, pool: p"} { // pool=p needs the class's toleration
		pod := clitest.Object("v1", "Pod", "waits", fmt.Sprintf("annotations: {affinity.cozystack.io/class: pool, %s: '%s'}", affinityclass.InjectedAnnotation, injection.Record(1<<10)),
			"spec: {nodeSelector: {"+selector+"}}, status: {conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: 'untolerated taint, node affinity'}]}")
		if _, found := statusFindings(t, poolWorld(tolerating, sizedNode("p1", "pool: p", tainted), pod)); !slices.Contains(found, "Problem PendingInClass") {
			t.Errorf("nodeSelector {%s}: got %v", selector, found)
		}
	}
}

func TestUndoInjection_OmitsPodsThatArePendingAlready(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, poolWorld("", sizedNode("p1", "pool: p", tainted), replicated(inPool, inPool, ""), clitest.Object("v1", "Pod", "plain", "", "spec: {nodeName: a}")))
	code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--undo", "--inject", "-o", "json", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 1 || !strings.Contains(out, `"blocking"`) || strings.Contains(out, "PendingInClass") || strings.Contains(out, "EnableInjection") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestScan_WaitingRolloutIsNotBlamedOnEarlierDenial(t *testing.T) {
	t.Parallel()
	const (
		deployment = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: api, namespace: shop, uid: api}, status: {replicas: %d, updatedReplicas: 1},
  spec: {replicas: 2, template: {spec: {nodeSelector: {pool: p}, containers: [{name: api, image: api}]}}}}`
		denial = `{apiVersion: v1, kind: Event, metadata: {name: e, namespace: shop}, type: Warning, source: {component: affinity-webhook},
  reason: ContractBroken, message: denied, lastTimestamp: "2026-01-01T00:00:00Z", involvedObject: {kind: Deployment, name: api}}`
	)
	for pods, wantDenied := range map[int]bool{2: true, 3: false} { // the rollout allows three Pods
		world := poolWorld("", fmt.Sprintf(deployment, pods), denial, replicated("", "nodeSelector: {pool: p}", "p1"), sizedNode("p1", "pool: p", ""))
		if _, found := statusFindings(t, world); slices.Contains(found, "Problem PodsDenied") != wantDenied {
			t.Errorf("with %d Pods, the findings are %v", pods, found)
		}
	}
}

func TestScan_WaitingStatefulSetIsNotBlamedOnEarlierDenial(t *testing.T) {
	t.Parallel()
	const denial = `{apiVersion: v1, kind: Event, metadata: {name: e, namespace: shop}, type: Warning, source: {component: affinity-webhook},
  reason: ClassReserved, message: denied, lastTimestamp: "2026-01-01T00:00:00Z", involvedObject: {kind: StatefulSet, name: db}}`
	pending := clitest.Object("v1", "Pod", "db-0", clitest.OwnedBy("apps/v1", "StatefulSet", "db"),
		"spec: {"+inPool+"}, status: {conditions: [{type: PodScheduled, status: 'False', reason: Unschedulable, message: untolerated taint}]}")
	for management, wantDenied := range map[string]bool{"OrderedReady": false, "Parallel": true} {
		set := clitest.Object("apps/v1", "StatefulSet", "db", "",
			"spec: {replicas: 2, podManagementPolicy: "+management+", template: {spec: {"+inPool+"}}}, status: {replicas: 1}")
		_, found := statusFindings(t, poolWorld("", set, pending, denial, sizedNode("p1", "pool: p", tainted)))
		if slices.Contains(found, "Problem PodsDenied") != wantDenied || !slices.Contains(found, "Problem PendingInClass") {
			t.Errorf("%s: the findings are %v", management, found)
		}
	}
}
