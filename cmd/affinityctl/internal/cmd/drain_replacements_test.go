package cmd_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// threeNodes has n1 (4 CPUs) and n2 (2 CPUs) in zone a, and n3 (1 CPU) in zone b, each with a class.
const threeNodes = `
{apiVersion: v1, kind: Node, metadata: {name: n1, labels: {zone: a}}, status: {allocatable: {cpu: "4", pods: "9"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {zone: a}}, status: {allocatable: {cpu: "2", pods: "9"}}}
---
{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {zone: b}}, status: {allocatable: {cpu: "1", pods: "9"}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: a}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc2}, spec: {nodeSelector: {zone: b}}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: a, namespace: other}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: default}}
---
`

func cpu(amount string) string {
	return `containers: [{name: main, resources: {requests: {cpu: "` + amount + `"}}}]`
}

func namespace(name, labels, annotations string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}, annotations: {%s}}}\n---\n", name, labels, annotations)
}

const (
	denying   = "affinity.cozystack.io/enforce: deny"
	injecting = denying + `, affinity.cozystack.io/inject: "true"`
)

var apiVersions = map[string]string{"ReplicaSet": "apps/v1", "StatefulSet": "apps/v1", "Job": "batch/v1", "ReplicationController": "v1", "Database": "example.com/v1"}

// running returns the Pod shop/app-0 on n1, whose controller is named app.
func running(kind, metadata, spec string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Pod, spec: {nodeName: n1, %s}, metadata: {name: app-0, namespace: shop, uid: p,\n"+
		"  ownerReferences: [{apiVersion: %s, kind: %s, name: app, uid: o, controller: true}], %s}}\n---\n", spec, apiVersions[kind], kind, metadata)
}

// controller returns the workload shop/app with a Pod spec and further fields in its spec and status.
func controller(kind, pod, spec, status string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {name: app, namespace: shop, uid: o},\n"+
		"  spec: {template: {metadata: {labels: {app: app}}, spec: {%s}}, %s}, status: {%s}}\n---\n", apiVersions[kind], kind, pod, spec, status)
}

func invokeJSON[Report any](t *testing.T, snapshot string, args ...string) (*Report, int) {
	t.Helper()
	code, out, errs := clitest.Invoke(t, snapshot, append(args, "-o", "json", "--require-absorb")...)
	report := new(Report)
	if err := json.Unmarshal([]byte(out), report); err != nil || errs != "" {
		t.Fatalf("%v: exit code %d, %v: %s", args, code, err, errs)
	}
	return report, code
}

// Both commands must predict the same replacement.
func TestReplacement_SameInDrainAndMaintain(t *testing.T) {
	t.Parallel()
	const (
		old        = "labels: {controller-revision-hash: old}"
		rolling    = "currentRevision: old, updateRevision: new"
		inA        = "nodeSelector: {zone: a}, "
		injected   = `annotations: {affinity.cozystack.io/injected: '{"classes":["dc1"],"nodeSelector":{"zone":"a"}}'}`
		everything = "tolerations: [{operator: Exists}], "
	)
	shop := namespace("shop", "", "")
	movedToB := namespace("shop", injecting, "affinity.cozystack.io/default-class: dc2")
	resized := func(kind string) string {
		return shop + running(kind, "", cpu("500m")) + controller(kind, cpu("3"), "", "")
	}
	for _, tt := range []struct {
		name, objects          string
		verdict, node, blocker string
		reserved               string // the placeholder's cpu request
	}{
		{"ReplicaSet's Pod was shrunk", resized("ReplicaSet"), disruption.VerdictNowhere, "", "", "3"},
		{"StatefulSet's Pod was shrunk", resized("StatefulSet"), disruption.VerdictNowhere, "", "", "3"},
		{"Job's Pod was shrunk", resized("Job"), disruption.VerdictNowhere, "", "", "3"},
		{"ReplicationController's Pod was shrunk", resized("ReplicationController"), disruption.VerdictNowhere, "", "", "3"},
		{"Pod was enlarged", shop + running("ReplicaSet", "generation: 2", cpu("3")) + controller("ReplicaSet", cpu("2"), "", ""), disruption.VerdictPlaced, "n2", "", "2"},
		{"a webhook enlarged the Pod", shop + running("ReplicaSet", "generation: 1", cpu("3")) + controller("ReplicaSet", cpu("2"), "", ""), disruption.VerdictNowhere, "", "", "3"},
		{"a webhook added a sidecar", shop + running("ReplicaSet", "", `initContainers: [{name: proxy, restartPolicy: Always, resources: {requests: {cpu: "1"}}}], `+cpu("2")) +
			controller("ReplicaSet", cpu("2"), "", ""), disruption.VerdictNowhere, "", "", "3"},
		{"a webhook added a selector", shop + running("ReplicaSet", "", "nodeSelector: {zone: b}, "+cpu("1")) + controller("ReplicaSet", cpu("1"), "", ""), disruption.VerdictPlaced, "n3", "", "1"},
		{"only the Deployment is in the snapshot", shop + strings.Replace(running("ReplicaSet", "labels: {pod-template-hash: h}", cpu("1")), "name: app,", "name: app-h,", 1) +
			strings.Replace(controller("ReplicaSet", cpu("3"), "", ""), "ReplicaSet", "Deployment", 1), disruption.VerdictNowhere, "", "", "3"},
		{"modified Pod without a template", shop + running("Database", "generation: 2", cpu("2")), disruption.VerdictMayBePlaced, "n2", "", "2"},
		{"new StatefulSet revision", shop + running("StatefulSet", old, "nodeSelector: {rack: one}, "+cpu("1")) + controller("StatefulSet", cpu("2"), "", rolling), disruption.VerdictPlaced, "n2", "", "2"},
		{"Pod below the partition", shop + running("StatefulSet", old, cpu("2")) + controller("StatefulSet", cpu("3"), "updateStrategy: {rollingUpdate: {partition: 1}}", rolling),
			disruption.VerdictPlaced, "n2", "", "2"},
		{"claim template with an unread claim", shop + running("StatefulSet", "", cpu("2")) + controller("StatefulSet", cpu("2"), "volumeClaimTemplates: [{metadata: {name: data}}]", ""),
			disruption.VerdictMayBePlaced, "n2", "", "2"},
		{"LimitRange was raised", shop + running("ReplicaSet", "", cpu("1")) + controller("ReplicaSet", "containers: [{name: main}]", "", "") +
			`{apiVersion: v1, kind: LimitRange, metadata: {name: l, namespace: shop}, spec: {limits: [{type: Container, default: {cpu: "3"}}]}}`, disruption.VerdictNowhere, "", "", "3"},
		{"LimitRange is not in the snapshot", shop + running("ReplicaSet", "", cpu("3")) + controller("ReplicaSet", "containers: [{name: main}]", "", ""), disruption.VerdictNowhere, "", "", "3"},
		{"LimitRange rejects the template", shop + running("ReplicaSet", "", cpu("2")) + controller("ReplicaSet", cpu("2"), "", "") +
			`{apiVersion: v1, kind: LimitRange, metadata: {name: l, namespace: shop}, spec: {limits: [{type: Container, max: {cpu: "1"}}]}}`, disruption.VerdictNowhere, "", disruption.ReasonDenied, "2"},
		{"RuntimeClass got an overhead", shop + running("ReplicaSet", "", "runtimeClassName: kata, "+cpu("2")) + controller("ReplicaSet", "runtimeClassName: kata, "+cpu("2"), "", "") +
			`{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: kata}, handler: kata, overhead: {podFixed: {cpu: "1"}}}`, disruption.VerdictNowhere, "", "", "3"},
		{"quota has room only for the shrunk Pod", shop + running("ReplicaSet", "", cpu("500m")) + controller("ReplicaSet", cpu("2"), "", "") +
			`{apiVersion: v1, kind: ResourceQuota, metadata: {name: q, namespace: shop}, status: {hard: {cpu: "1"}, used: {cpu: 500m}}}`, disruption.VerdictNowhere, "", "", "2"},
		{"template names the node", shop + running("ReplicaSet", "", cpu("1")) + controller("ReplicaSet", "nodeName: n1, "+cpu("1"), "", ""), disruption.VerdictNowhere, "", disruption.ReasonReturns, "1"},
		{"template tolerates the cordon", shop + running("ReplicaSet", "", cpu("2")) + controller("ReplicaSet", everything+cpu("2"), "", ""), disruption.VerdictMayBePlaced, "n2", disruption.ReasonReturns, "2"},
		{"toleration was added to the Pod", shop + running("ReplicaSet", "generation: 2", everything+cpu("2")) + controller("ReplicaSet", cpu("2"), "", ""), disruption.VerdictPlaced, "n2", "", "2"},
		{"injected class changed", movedToB + running("ReplicaSet", injected, inA+cpu("1")) + controller("ReplicaSet", cpu("1"), "", ""), disruption.VerdictPlaced, "n3", "", "1"},
		{"new class has no room", movedToB + running("ReplicaSet", injected, inA+cpu("2")) + controller("ReplicaSet", cpu("2"), "", ""), disruption.VerdictNowhere, "", "", "2"},
		{"template contradicts the class", movedToB + running("ReplicaSet", "", inA+cpu("1")) + controller("ReplicaSet", inA+cpu("1"), "", ""), disruption.VerdictNowhere, "", disruption.ReasonDenied, "1"},
		{"injection was turned off", namespace("shop", clitest.DenyingWithoutInjection, "affinity.cozystack.io/default-class: dc1") + running("ReplicaSet", injected, inA+cpu("1")) + controller("ReplicaSet", cpu("1"), "", ""),
			disruption.VerdictNowhere, "", disruption.ReasonDenied, "1"},
		{"class prefers a zone", namespace("shop", injecting, "affinity.cozystack.io/default-class: any") + running("ReplicaSet", "", cpu("500m")) + controller("ReplicaSet", cpu("500m"), "", "") +
			`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: any}, spec: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}],
			 preferredNodeSelectorTerms: [{weight: 100, preference: {matchExpressions: [{key: zone, operator: In, values: [b]}]}}]}}`, disruption.VerdictPlaced, "n3", "", "500m"},
		{"governed namespace with an unread owner", movedToB + running("ReplicaSet", "", cpu("2")), disruption.VerdictMayBePlaced, "n2", "", "2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			snapshot, want := threeNodes+strings.ReplaceAll(tt.objects, "\t", " "), 1
			if tt.verdict == disruption.VerdictPlaced {
				want = 0
			}
			one, code := invokeJSON[drain.Report](t, snapshot, "drain", "n1", "--snapshot", "-")
			if got := one.Elsewhere[0]; code != want || got.Verdict != tt.verdict || got.Node != tt.node || one.Placeholder.Requests["cpu"] != tt.reserved {
				t.Errorf("drain: exit code %d, got %+v, %+v, %+v", code, got, one.Placeholder, one.Unmodelled)
			}
			if tt.blocker == "" && tt.verdict == disruption.VerdictNowhere {
				tt.blocker = disruption.ReasonNoPlace
			}
			if len(one.Blockers) != min(len(tt.blocker), 1) || tt.blocker != "" && one.Blockers[0].Reason != tt.blocker {
				t.Errorf("drain: got blockers %+v, want %q", one.Blockers, tt.blocker)
			}
			plan, code := invokeJSON[maintain.Report](t, snapshot, "maintain", "n1", "--snapshot", "-")
			if got := plan.Steps[0].Pods[0]; code != want || got.Verdict != tt.verdict || got.Node != tt.node || plan.Cost.Reserved["cpu"] != tt.reserved {
				t.Errorf("maintain: exit code %d, got %+v, %+v", code, got, plan.Cost)
			}
			if tt.blocker != "" && (len(plan.Stops) != 1 || plan.Stops[0].Reason != tt.blocker) {
				t.Errorf("maintain: got stops %+v, want %s", plan.Stops, tt.blocker)
			}
		})
	}
}

func TestReplacement_OwnerFromCluster(t *testing.T) {
	t.Parallel()
	cluster := apiserver.New(t, threeNodes+namespace("shop", "", "")+running("ReplicaSet", "", cpu("2"))+controller("ReplicaSet", cpu("3"), "", ""))
	args := []string{"drain", "n1", "--kubeconfig", cluster.Kubeconfig(t, "")}
	if report, code := invokeJSON[drain.Report](t, "", args...); code != 1 || report.Elsewhere[0].Verdict != disruption.VerdictNowhere {
		t.Errorf("exit code %d, got %+v", code, report.Elsewhere)
	}
	cluster.Forbid("replicasets")
	report, code := invokeJSON[drain.Report](t, "", args...)
	if code != 1 || report.Elsewhere[0].Verdict != disruption.VerdictMayBePlaced || !slices.Contains(report.Unmodelled[0].Unread, "the template of ReplicaSet shop/app") {
		t.Errorf("with ReplicaSets forbidden: exit code %d, got %+v, %+v", code, report.Elsewhere, report.Unmodelled)
	}
}

func TestPlaceholder_InGovernedNamespace(t *testing.T) {
	t.Parallel()
	const gpu = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu}, spec: {nodeSelector: {zone: a}, exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [shop]}}}` + "\n---\n"
	pod := "nodeSelector: {zone: a}, tolerations: [{key: gpu, operator: Exists}], " + cpu("1")
	plain := threeNodes + namespace("shop", "", "") + running("ReplicaSet", "", pod) + controller("ReplicaSet", pod, "", "")
	exclusive := gpu + strings.ReplaceAll(plain, "labels: {zone: a}},", "labels: {zone: a}}, spec: {taints: [{key: gpu, effect: NoSchedule}]},")
	for _, tt := range []struct {
		name, snapshot, class string
		denied                bool
	}{
		{"default class matches", plain + namespace("ops", injecting, "affinity.cozystack.io/default-class: dc1"), "", false},
		{"default class is elsewhere", plain + namespace("ops", injecting, "affinity.cozystack.io/default-class: dc2"), "dc1", false},
		{"the same without injection", plain + namespace("ops", clitest.DenyingWithoutInjection, "affinity.cozystack.io/default-class: dc2"), "dc1", false},
		{"the allowed classes exclude the nodes", plain + namespace("ops", injecting, "affinity.cozystack.io/allowed-classes: dc2"), "", true},
		{"exclusive class, granted", exclusive + namespace("ops", injecting, "affinity.cozystack.io/allowed-classes: gpu"), "", false},
		{"exclusive class, not granted", exclusive + namespace("ops", injecting, ""), "", true},
		{"exclusive class, not governed", exclusive + namespace("ops", "", ""), "", false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			if strings.HasSuffix(tt.name, "not governed") {
				clitest.AssumeLabelledOnly(t)
			}
			args := []string{"n1", "--snapshot", "-", "-n", "ops", "--image", "pause"}
			report, _ := invokeJSON[drain.Report](t, tt.snapshot, append([]string{"drain"}, args...)...)
			plan, _ := invokeJSON[maintain.Report](t, tt.snapshot, append([]string{"maintain"}, args...)...)
			code, out, errs := clitest.Invoke(t, tt.snapshot, append([]string{"drain", "-o", "manifest"}, args...)...)
			if tt.denied {
				if code != 1 || out != "" || len(report.Blockers) != 0 || !plan.Works || !strings.HasSuffix(report.Placeholder.Denied, "use -n shop") {
					t.Errorf("exit code %d, blockers %+v, stops %+v: %s%s", code, report.Blockers, plan.Stops, out, errs)
				}
				if _, text, _ := clitest.Invoke(t, tt.snapshot, append([]string{"drain"}, args...)...); strings.Contains(text, "--no-require-same") {
					t.Errorf("the report blames a label for the denial:\n%s", text)
				}
				if _, script, _ := clitest.Invoke(t, tt.snapshot, append([]string{"maintain", "-o", "script"}, args...)...); !strings.Contains(script, "# skip placeholder") || strings.Contains(script, "pod/surge-n1") {
					t.Errorf("the script does not skip the placeholder:\n%s", script)
				}
				if followed, code := invokeJSON[drain.Report](t, tt.snapshot, "drain", "n1", "--snapshot", "-", "-n", "shop"); code != 0 || len(followed.Absorb) != 1 {
					t.Errorf("with -n shop: exit code %d, hosts %+v", code, followed.Absorb)
				}
				return
			}
			var placeholder corev1.Pod
			if err := yaml.Unmarshal([]byte(out), &placeholder); err != nil || code != 0 {
				t.Fatalf("exit code %d, %v: %s", code, err, errs)
			}
			if got := placeholder.Annotations[policy.ClassAnnotation]; got != tt.class || len(report.Absorb) != 1 || report.Absorb[0].Node != "n2" || !plan.Works {
				t.Errorf("got class %q, hosts %+v, stops %+v", got, report.Absorb, plan.Stops)
			}
		})
	}
}

// A running placeholder is the signal to drain, so it must not reach a spot node that the evicted Pod cannot use.
func TestPlaceholder_GetsNoTolerationThatAnEvictedPodLacks(t *testing.T) {
	t.Parallel()
	const (
		toleratesSpot = "tolerations: [{key: spot, operator: Exists}]"
		cheap         = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: cheap},\n" +
			"  spec: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: Exists}]}], " + toleratesSpot + "}}\n---\n"
		spotNode = "{apiVersion: v1, kind: Node, metadata: {name: spot, labels: {zone: c}}, spec: {taints: [{key: spot, effect: NoSchedule}]},\n" +
			`  status: {allocatable: {cpu: "8", pods: "9"}}}` + "\n---\n"
		byDefault = "affinity.cozystack.io/default-class: "
		onlyCheap = byDefault + "cheap, affinity.cozystack.io/allowed-classes: cheap"
	)
	for _, tt := range []struct {
		name, objects, annotations, podSpec string
		class, hosts                        string // of the placeholder; it is denied if it has no hosts
	}{
		{"the widest class tolerates more", spotNode, byDefault + "dc1", "", "", "n2"},
		{"its pool is scaled to zero", "", byDefault + "dc1", "", "", "n2"},
		{"the default tolerates more", spotNode, byDefault + "cheap", "", "dc1", "n2"},
		{"no other class is allowed", spotNode, onlyCheap, "", "", ""},
		{"the Pod has the toleration", spotNode, onlyCheap, toleratesSpot + ", ", "", "n2 n3 spot"},
		{"the Pod's selector excludes the node", spotNode, onlyCheap, "nodeSelector: {zone: a}, ", "", "n2"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			t.Parallel()
			pod := tt.podSpec + cpu("1")
			snapshot := threeNodes + cheap + tt.objects + namespace("shop", "", "") + namespace("ops", injecting, tt.annotations) +
				running("ReplicaSet", "", pod) + controller("ReplicaSet", pod, "", "")
			args := []string{"drain", "n1", "--snapshot", "-", "-n", "ops", "--image", "pause"}

			report, _ := invokeJSON[drain.Report](t, snapshot, args...)
			var hosts []string
			for _, host := range report.Absorb {
				hosts = append(hosts, host.Node)
			}
			if got := strings.Join(hosts, " "); got != tt.hosts {
				t.Errorf("the placeholder fits on %q, want %q", got, tt.hosts)
			}

			code, out, errs := clitest.Invoke(t, snapshot, append(args, "-o", "manifest")...)
			if tt.hosts == "" {
				if code != 1 || out != "" || !strings.Contains(errs, "the taint spot:NoSchedule") || !strings.Contains(errs, "use -n shop") {
					t.Errorf("exit code %d, want no placeholder: %s%s", code, out, errs)
				}
				return
			}

			var placeholder corev1.Pod
			if err := yaml.Unmarshal([]byte(out), &placeholder); err != nil || code != 0 {
				t.Fatalf("exit code %d, %v: %s", code, err, errs)
			}
			if class := placeholder.Annotations[policy.ClassAnnotation]; class != tt.class {
				t.Errorf("the placeholder names the class %q, want %q", class, tt.class)
			}
		})
	}
}

// After a class change, the placeholder must follow the replacement onto tainted nodes.
func TestPlaceholder_FollowsChangedClass(t *testing.T) {
	t.Parallel()
	snapshot := strings.NewReplacer(
		"labels: {zone: b}},", "labels: {zone: b}}, spec: {taints: [{key: spot, effect: NoSchedule}]},",
		"nodeSelector: {zone: b}", "nodeSelector: {zone: b}, tolerations: [{key: spot, operator: Exists}]",
	).Replace(threeNodes) + namespace("shop", injecting, "affinity.cozystack.io/default-class: dc2") + running("ReplicaSet", "", cpu("1")) + controller("ReplicaSet", cpu("1"), "", "")
	if report, code := invokeJSON[drain.Report](t, snapshot, "drain", "n1", "--snapshot", "-"); code != 0 || len(report.Absorb) != 1 || report.Absorb[0].Node != "n3" {
		t.Errorf("exit code %d, hosts %+v, excluded %+v", code, report.Absorb, report.Excluded)
	}
}

func TestMaintain_PendingPodCountsOnlyWhereItFits(t *testing.T) {
	t.Parallel()
	cluster := threeNodes + namespace("shop", "", "") + running("ReplicaSet", "", cpu("2")) + controller("ReplicaSet", cpu("2"), "", "")
	for spec, works := range map[string]bool{
		cpu("1"): false, cpu("3"): true, "nodeSelector: {zone: c}, " + cpu("1"): true, "nodeSelector: {zone: b}, " + cpu("1"): true,
	} {
		pending := "{apiVersion: v1, kind: Pod, metadata: {name: pending, namespace: shop}, spec: {" + spec + "}}"
		if plan, _ := invokeJSON[maintain.Report](t, cluster+pending, "maintain", "n1", "--snapshot", "-"); plan.Works != works {
			t.Errorf("%s: works is %t", spec, plan.Works)
		}
	}
}

// The default spread counts the Pods of the same ReplicaSet, and not all that have the same template hash.
func TestDrain_SpreadsByTheSelectorOfTheController(t *testing.T) {
	t.Parallel()
	const (
		node      = "{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {kubernetes.io/hostname: %[1]s}}, status: {allocatable: {cpu: '%d', pods: '9'}}}\n---\n"
		neighbour = "{apiVersion: v1, kind: Pod, metadata: {name: neighbour, namespace: shop, labels: {app: %s, pod-template-hash: h}}, spec: {nodeName: large, containers: [{name: main}]}}"
		labels    = "{app: app, pod-template-hash: h}"
	)
	set := strings.Replace(controller("ReplicaSet", cpu("1"), "replicas: 1, selector: {matchLabels: "+labels+"}", ""), "labels: {app: app}", "labels: "+labels, 1)
	cluster := fmt.Sprintf(node, "n1", 4) + fmt.Sprintf(node, "small", 4) + fmt.Sprintf(node, "large", 64) +
		namespace("shop", "", "") + set + running("ReplicaSet", "labels: "+labels, cpu("1"))

	for app, want := range map[string]string{"app": "small", "other": "large"} {
		var report drain.Report
		clitest.InvokeJSON(t, cluster+fmt.Sprintf(neighbour, app), &report, "drain", "n1", "--snapshot", "-")
		if len(report.Elsewhere) != 1 || report.Elsewhere[0].Node != want {
			t.Errorf("beside a Pod of %s: got %+v, want the node %s", app, report.Elsewhere, want)
		}
	}
}
