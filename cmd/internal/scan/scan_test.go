package scan_test

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The cluster of these tests has a large node g1, and the nodes of class a. Namespace shop injects that class.

func node(name, pool, cpu string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Node, metadata: {name: %s, labels: {pool: %s, kubernetes.io/hostname: %[1]s}}, status: {allocatable: {cpu: %[3]q, pods: "110"}}}`, name, pool, cpu)
}

func tainted(node string) string {
	return strings.Replace(node, "status:", "spec: {taints: [{key: pool, effect: NoSchedule}]}, status:", 1)
}

func class(spec string) string {
	return `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: a}, spec: {nodeSelector: {pool: a}, ` + spec + `}}`
}

func shop(inject bool) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny, affinity.cozystack.io/inject: "%t"},
  annotations: {affinity.cozystack.io/default-class: a}}}`, inject)
}

func needs(cpu string) string {
	return fmt.Sprintf(`containers: [{name: main, resources: {requests: {cpu: %q}}}]`, cpu)
}

func neighbour(node, cpu string) string {
	return fmt.Sprintf(`{apiVersion: v1, kind: Namespace, metadata: {name: other}}
---
{apiVersion: v1, kind: Pod, metadata: {name: neighbour-%s, namespace: other, uid: %[1]s}, spec: {nodeName: %[1]s, %s}}`, node, needs(cpu))
}

// neighbourDeployment is like neighbour, but its Pod has a controller.
func neighbourDeployment(node, cpu string) string {
	inShop := deployment{name: "neighbour", template: needs(cpu), nodes: []string{node}}.String()
	return "{apiVersion: v1, kind: Namespace, metadata: {name: other}}\n---\n" + strings.ReplaceAll(inShop, "namespace: shop", "namespace: other")
}

// deployment is a Deployment of namespace shop, with a Pod on each of its nodes, and a Pending one for "".
// The strings are YAML.
type deployment struct {
	name, template string
	nodes          []string
	pod            string // the spec of its Pods, if other webhooks have changed it
	injected       string // the JSON record of what the webhook has added to its Pods
	spec, status   string
	missing        int
}

func (d deployment) String() string {
	replicas := len(d.nodes) + d.missing
	spec := fmt.Sprintf(`replicas: %d, selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[2]s}}, spec: {%s}}`, replicas, d.name, d.template)
	owner := `ownerReferences: [{apiVersion: apps/v1, kind: %s, name: %s, uid: %[2]s, controller: true}]`
	all := []string{
		fmt.Sprintf(`{apiVersion: apps/v1, kind: Deployment, metadata: {name: %s, namespace: shop, uid: %[1]s}, spec: {%s, %s}, status: {replicas: %d, updatedReplicas: %[4]d, %s}}`,
			d.name, spec, d.spec, len(d.nodes), d.status),
		fmt.Sprintf(`{apiVersion: apps/v1, kind: ReplicaSet, metadata: {name: %s-1, namespace: shop, uid: %[1]s-1, %s}, spec: {%s}, status: {replicas: %d}}`,
			d.name, fmt.Sprintf(owner, "Deployment", d.name), spec, len(d.nodes)),
	}
	if d.pod == "" {
		d.pod = d.template
	}
	metadata := fmt.Sprintf(owner, "ReplicaSet", d.name+"-1")
	if d.injected != "" {
		metadata += fmt.Sprintf(`, annotations: {affinity.cozystack.io/injected: %q}`, d.injected)
	}
	for i, node := range d.nodes {
		status := ""
		if node == "" {
			status = "conditions: [{type: PodScheduled, reason: Unschedulable, message: no node fits}]"
		}
		all = append(all, fmt.Sprintf(`{apiVersion: v1, kind: Pod, metadata: {name: %s-1-%d, namespace: shop, uid: %[1]s-1-%[2]d, labels: {app: %[1]s, pod-template-hash: "1"}, %[3]s}, spec: {nodeName: %q, %s}, status: {%s}}`,
			d.name, i, metadata, node, d.pod, status))
	}
	return strings.Join(all, "\n---\n")
}

// scanFindings scans a snapshot, and returns "workload severity reason cause" for each finding in
// namespace shop, apart from OutsideClass.
func scanFindings(t *testing.T, objects []any) (found []string) {
	t.Helper()
	var text strings.Builder
	for _, object := range objects {
		fmt.Fprintf(&text, "---\n%v\n", object)
	}
	st := state.New(state.Options{Whole: []schema.GroupKind{state.Namespace, state.Node}})
	loader, scanner, stored := files.NewLoader(st), scan.NewScanner(st, inventory.KnownKinds()), inventory.FileObjects{}
	documents, err := files.Source{Stdin: strings.NewReader(text.String())}.Read([]string{"-"})
	for i := range documents {
		stored.Add(&documents[i])
		err = errors.Join(err, loader.Add(&documents[i]), scanner.Add(&documents[i]))
	}
	if err != nil {
		t.Fatal(err)
	}
	loader.Lacking(append(state.Storage(st.Options()), state.Admission()...)...)
	options := evaluate.Options{Running: true, Objects: stored}
	scanned, err := scanner.Scan(t.Context(), evaluate.New(st, review.Files(manifest.NewIndex(documents...)), inventory.KnownKinds(), options))
	if err != nil {
		t.Fatal(err)
	}
	for _, record := range scanned.Workloads {
		for _, f := range record.Findings {
			line := fmt.Sprint(record.Object.Name, " ", f.Severity, " ", f.Reason)
			if f.Cause != nil {
				line += " " + string(f.Cause.Kind)
			}
			if t.Log(line, ": ", f.Message); f.Reason != diagnose.ReasonOutsideClass {
				found = append(found, line)
			}
		}
	}
	return found
}

func TestScan_Findings(t *testing.T) {
	const apart = `affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: web}}}]}}, `
	const besideCache = `affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: cache}}}]}}, `
	const urgent = `{apiVersion: scheduling.k8s.io/v1, kind: PriorityClass, metadata: {name: urgent}, value: 1000}`
	const quota = `{apiVersion: v1, kind: ResourceQuota, metadata: {name: pods, namespace: shop}, status: {hard: {pods: "1"}, used: {pods: "1"}}}`
	const limits = `{apiVersion: v1, kind: LimitRange, metadata: {name: defaults, namespace: shop}, spec: {limits: [{type: Container, defaultRequest: {cpu: "6"}}]}}`
	const inClass = `nodeSelector: {pool: a}, tolerations: [{key: pool, operator: Exists}], `
	const recreate = `strategy: {type: Recreate}`
	predatesTaint := neighbour("a1", "2") // it does not tolerate the taint, so its replacement would run elsewhere
	g1, a1, a2 := []string{"g1"}, node("a1", "a", "4"), node("a2", "a", "4")
	for name, tt := range map[string]struct {
		objects  []any
		class    string
		noInject bool
		want     []string
	}{
		"it fits, and so does its next rollout": {objects: []any{a1, deployment{name: "web", template: needs("2"), nodes: g1}}},
		"it fits, but its next rollout does not": {
			objects: []any{a1, deployment{name: "web", template: needs("3"), nodes: g1}},
			want:    []string{"web warning MayLackRoom"},
		},
		"a Pod of another namespace fills the class": {
			objects: []any{a1, neighbour("a1", "2"), deployment{name: "web", template: needs("3"), nodes: g1}},
			want:    []string{"web warning MayStayPending Capacity"},
		},
		"its replicas exceed the empty class": {
			objects: []any{a1, deployment{name: "web", template: needs("3"), nodes: []string{"g1", "g1"}}},
			want:    []string{"web problem PendingInClass Capacity"},
		},
		"each workload fits, but not both": {
			objects: []any{a1, deployment{name: "blue", template: needs("3"), nodes: g1}, deployment{name: "green", template: needs("3"), nodes: g1}},
			want:    []string{"blue problem PendingInClass Capacity", "green problem PendingInClass Capacity"},
		},
		"they fit only in some orders": {
			objects: []any{a1, a2, deployment{name: "large", template: needs("4"), nodes: g1}, deployment{name: "small", template: needs("1"), nodes: []string{"g1", "g1"}}},
			want:    []string{"large warning MayLackRoom"},
		},
		"a workload moves with the one that it must run beside": {
			objects: []any{a1, deployment{name: "web", template: besideCache + needs("1"), nodes: g1}, deployment{name: "cache", template: needs("1"), nodes: g1}},
		},
		"a surge Pod does not fit beside the old ones": {
			objects: []any{a1, a2, deployment{name: "web", template: apart + needs("1"), nodes: []string{"a1", "a2"}}},
			want:    []string{"web problem PendingInClass Rollout"},
		},
		"the same Pods are recreated": {objects: []any{a1, a2, deployment{name: "web", template: apart + needs("1"), nodes: []string{"a1", "a2"}, spec: recreate}}},
		"a quota rejects the surge Pod": {
			objects: []any{a1, quota, deployment{name: "web", template: needs("1"), nodes: g1}},
			want:    []string{"web warning RejectedByAdmission Quota"},
		},
		"the quota is released first": {objects: []any{a1, quota, deployment{name: "web", template: needs("1"), nodes: g1, spec: recreate}}},
		"it preempts a neighbour": {
			objects: []any{a1, urgent, neighbour("a1", "2"), deployment{name: "web", template: "priorityClassName: urgent, " + needs("3"), nodes: g1}},
			want:    []string{"web warning WouldPreempt"},
		},
		"a full quota rejects the Pod of an idle workload": {
			objects: []any{a1, quota, deployment{name: "web", template: needs("1")}},
			want:    []string{"web warning RejectedByAdmission Quota"},
		},
		"it preempts the new Pod of another workload": {
			objects: []any{a1, urgent, deployment{name: "batch", template: needs("3"), nodes: g1}, deployment{name: "web", template: "priorityClassName: urgent, " + needs("3"), nodes: g1}},
			want:    []string{"batch problem PendingInClass Capacity", "web warning MayLackRoom"},
		},
		"it fits only if a preemption frees one of two equal nodes": {
			objects: []any{
				a1, a2, urgent, neighbour("a1", "4"), neighbour("a2", "4"), deployment{name: "web", template: "priorityClassName: urgent, " + needs("1"), nodes: g1},
				deployment{name: "pinned", template: "nodeSelector: {kubernetes.io/hostname: a1}, " + needs("2")},
			},
			want: []string{"web warning WouldPreempt", "pinned warning MayLackRoom"},
		},
		"it lacks as many nodes without its class": {
			objects: []any{tainted(a1), deployment{
				name: "web", template: apart + needs("1"), pod: inClass + apart + needs("1"), nodes: []string{"a1", ""},
				injected: `{"classes":["a"],"nodeSelector":{"pool":"a"},"tolerations":[{"key":"pool","operator":"Exists"}]}`,
			}},
			class: "tolerations: [{key: pool, operator: Exists}]",
			want:  []string{"web note PendingAnyway"},
		},
		"a LimitRange makes an idle workload too large": {
			objects: []any{a1, limits, deployment{name: "web", template: "containers: [{name: main}]"}},
			want:    []string{"web problem PendingInClass Resource"},
		},
		"another webhook adds a sidecar": {
			objects: []any{a1, deployment{name: "web", template: needs("1"), nodes: g1, pod: needs("1") + `, initContainers: [{name: proxy, restartPolicy: Always, resources: {requests: {cpu: "4"}}}]`}},
			want:    []string{"web problem PendingInClass Resource"},
		},
		"another webhook adds the selector": {
			objects: []any{a1, deployment{name: "web", template: needs("1"), nodes: []string{"a1"}, pod: "nodeSelector: {pool: a}, " + needs("1")}}, noInject: true,
			want: []string{"web warning ConstraintNotInTemplate"},
		},
		"a Pod that predates a taint has no controller, and so stays on its node": {
			objects: []any{tainted(a1), predatesTaint, deployment{name: "web", template: needs("3"), nodes: g1}},
			class:   "tolerations: [{key: pool, operator: Exists}]",
			want:    []string{"web warning MayStayPending Capacity"},
		},
		"it fits only if a Pod that predates a taint leaves": {
			objects: []any{tainted(a1), neighbourDeployment("a1", "2"), deployment{name: "web", template: needs("3"), nodes: g1}},
			class:   "tolerations: [{key: pool, operator: Exists}]",
			want:    []string{"web warning MayLackRoom"},
		},
		"a Pod that predates a taint keeps it Pending": {
			objects: []any{tainted(a1), predatesTaint, deployment{
				name: "web", template: needs("3"), pod: inClass + needs("3"), nodes: []string{""},
				injected: `{"classes":["a"],"nodeSelector":{"pool":"a"},"tolerations":[{"key":"pool","operator":"Exists"}]}`,
			}},
			class: "tolerations: [{key: pool, operator: Exists}]",
			want:  []string{"web problem PendingInClass Capacity"},
		},
		"a field is not modelled": {
			objects: []any{a1, deployment{name: "web", template: "schedulingGroup: {podGroupName: gang}, " + needs("1"), nodes: g1}},
			want:    []string{"web warning SchedulingUnknown"},
		},
		"its claim was not read": {
			objects: []any{a1, deployment{name: "web", template: "volumes: [{name: data, persistentVolumeClaim: {claimName: data}}], " + needs("1"), nodes: g1}},
			want:    []string{"web warning SchedulingUnknown"},
		},
		"the model says that its running Pod cannot run": {
			objects: []any{a1, node("g2", "general", "1"), deployment{name: "web", template: needs("2"), nodes: []string{"g2"}}},
			want:    []string{"web warning SchedulingUnknown"},
		},
		"an empty class scales from zero": {
			objects: []any{deployment{name: "web", template: needs("1"), nodes: g1}}, class: "scalesFromZero: true",
			want: []string{"web warning AwaitingNodePool"},
		},
		"its Pods predate the spread of the class": {
			objects: []any{a1, a2, deployment{name: "web", template: needs("1"), nodes: []string{"a1", "a1"}}}, class: "topologySpread: [{topologyKey: kubernetes.io/hostname}]",
			want: []string{"web warning NotSpread"},
		},
		"its Pods happen to be spread": {
			objects: []any{a1, a2, deployment{name: "web", template: needs("1"), nodes: []string{"a1", "a2"}}}, class: "topologySpread: [{topologyKey: kubernetes.io/hostname}]",
		},
		"its controller cannot create Pods": {
			objects: []any{a1, deployment{name: "web", template: needs("1"), missing: 1, status: `conditions: [{type: ReplicaFailure, status: "True", message: serviceaccount not found}]`}},
			want:    []string{"web warning PodsMissing"},
		},
		"a denied workload is scaled to zero": {
			objects: []any{a1, deployment{name: "web", template: needs("1")}}, noInject: true,
			want: []string{"web warning WouldBeDenied"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			got := scanFindings(t, append([]any{class(tt.class), shop(!tt.noInject), node("g1", "general", "32")}, tt.objects...))
			if diff := cmp.Diff(tt.want, got); diff != "" {
				t.Errorf("(-want +got):\n%s", diff)
			}
		})
	}
}
