package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func workload(api, kind, spec string) string {
	return fmt.Sprintf(`{"apiVersion":%q,"kind":%q,"metadata":{"name":"web","namespace":"shop"},"spec":{%s}}`, api, kind, spec)
}

const template = `"template":{"metadata":{"labels":{"app":"web"}},"spec":{"containers":[{"name":"main",
	"resources":{"limits":{"cpu":"3"}}}]}}`

func TestFromObject_PodsByKind(t *testing.T) {
	three := 3
	tests := []struct {
		name, object string
		copies       placement.Copies
		want         string
	}{
		{"a Deployment has one Pod for each replica", workload("apps/v1", "Deployment", `"replicas":2,`+template), placement.Copies{}, "web-0 web-1"},
		{"replicas defaults to 1", workload("apps/v1", "ReplicaSet", template), placement.Copies{}, "web-0"},
		{"Copies.Replicas overrides the spec", workload("apps/v1", "Deployment", `"replicas":2,`+template), placement.Copies{Replicas: &three}, "web-0 web-1 web-2"},
		{"a StatefulSet begins at its first ordinal", workload("apps/v1", "StatefulSet", `"replicas":2,"ordinals":{"start":5},`+template), placement.Copies{}, "web-5 web-6"},
		{"a DaemonSet has one Pod for each node", workload("apps/v1", "DaemonSet", template), placement.Copies{Nodes: []string{"a", "b"}}, "web-0-a web-1-b"},
		{"completions limits the parallelism of a Job", workload("batch/v1", "Job", `"parallelism":4,"completions":2,`+template), placement.Copies{}, "web-0 web-1"},
		{"a CronJob uses its jobTemplate", workload("batch/v1", "CronJob", `"jobTemplate":{"spec":{"parallelism":2,`+template+`}}`), placement.Copies{}, "web-0 web-1"},
		{"a Pod", `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"web"},"spec":{}}`, placement.Copies{}, "web"},
		{"a Machine", vm("m", web, ""), placement.Copies{}, "m"},
		{"a Service has no Pods", `{"apiVersion":"v1","kind":"Service","metadata":{"name":"web"}}`, placement.Copies{}, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			requests, ok, err := placement.FromObject([]byte(tt.object), tt.copies)
			if err != nil {
				t.Fatal(err)
			}
			var got []string
			for _, r := range requests {
				got = append(got, r.Object.Name)
			}
			if diff := cmp.Diff(tt.want, strings.Join(got, " ")); diff != "" || ok != (tt.want != "") {
				t.Errorf("ok %v (-want +got):\n%s", ok, diff)
			}
		})
	}
}

func TestFromObject_Errors(t *testing.T) {
	tests := []struct{ name, object, want string }{
		{"invalid JSON", `{`, "read object: unexpected end of JSON input"},
		{"a workload without a template", workload("apps/v1", "Deployment", ""), "Deployment: spec.template is missing"},
		{"an invalid selector", workload("apps/v1", "Deployment", `"template":{"spec":{"topologySpreadConstraints":[{
			"topologyKey":"z","labelSelector":{"matchExpressions":[{"key":"a","operator":"Like"}]}}]}}`),
			`Deployment web: read Pod shop/web-0: topologySpreadConstraints: "Like" is not a valid label selector operator`},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			if _, _, err := placement.FromObject([]byte(tt.object), placement.Copies{}); err == nil || err.Error() != tt.want {
				t.Errorf("got %v, want %s", err, tt.want)
			}
		})
	}
}

// Fields that the API server and the controllers add affect placement.
func TestFromObject_AppliesDefaults(t *testing.T) {
	spreading := strings.Replace(template, `"spec":{`, `"spec":{"topologySpreadConstraints":[{"topologyKey":"kubernetes.io/hostname",
		"maxSkew":1,"whenUnsatisfiable":"DoNotSchedule","labelSelector":{"matchLabels":{"app":"web"}},"matchLabelKeys":["pod-template-hash"]}],`, 1)
	hosted := strings.Replace(template, `"name":"main"`, `"name":"main","ports":[{"containerPort":80}]`, 1)
	hosted = strings.Replace(hosted, `"spec":{`, `"spec":{"hostNetwork":true,`, 1)
	old := pod("old", app("web"), on("a"))
	tests := []struct {
		name, object string
		state        []any
		want         string
	}{
		{"requests follow from limits", workload("apps/v1", "Deployment", template), []any{node("a", allocatable("cpu", "2"))}, "1 node(s): cpu requests 3, only 2 free"},
		{"Pod-level limits are the default if no container has requests", workload("apps/v1", "Deployment",
			`"template":{"spec":{"resources":{"limits":{"cpu":"3"}},"containers":[{"name":"main"}]}}`),
			[]any{node("a", allocatable("cpu", "2"))}, "1 node(s): cpu requests 3, only 2 free"},
		{"container requests take precedence over Pod-level limits", workload("apps/v1", "Deployment",
			`"template":{"spec":{"resources":{"limits":{"cpu":"3"}},"containers":[{"name":"main","resources":{"requests":{"cpu":"1"}}}]}}`),
			[]any{node("a", allocatable("cpu", "2"))}, ""},
		{"a Deployment's Pod has a revision label, so older Pods do not count", workload("apps/v1", "Deployment", spreading), []any{node("a"), node("b"), old}, ""},
		{"a ReplicaSet's Pod gets no revision label", workload("apps/v1", "ReplicaSet", spreading), []any{node("a"), node("b"), old},
			"1 node(s): topology spread app=web on kubernetes.io/hostname, maxSkew 1, not satisfied"},
		{"with hostNetwork, container ports are host ports", workload("apps/v1", "Deployment", hosted), []any{node("a"), pod("p", on("a"), hostPort(80))}, "1 node(s): host port 80/TCP taken"},
		{"a DaemonSet's Pod goes to a cordoned node", workload("apps/v1", "DaemonSet", template),
			[]any{node("a", cordoned, taint(v1.TaintNodeUnschedulable, "", v1.TaintEffectNoSchedule))}, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			requests, _, err := placement.FromObject([]byte(tt.object), placement.Copies{Nodes: []string{"a"}})
			if err != nil {
				t.Fatal(err)
			}
			p := cluster(tt.state...).Preview(requests[0], placement.Options{})
			if diff := cmp.Diff(tt.want, p.Aggregate()); diff != "" {
				t.Errorf("aggregate (-want +got):\n%s", diff)
			}
		})
	}
}

// The API server treats field names as case-sensitive and drops unknown fields.
func TestFromObject_CaseSensitiveFields(t *testing.T) {
	for _, object := range []string{
		`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"web"},"spec":{"NodeName":"elsewhere"}}`,
		workload("apps/v1", "Deployment", `"Replicas":7,"template":{"spec":{"nodename":"elsewhere"}}`),
	} {
		requests, ok, err := placement.FromObject([]byte(object), placement.Copies{})
		if err != nil || !ok || len(requests) != 1 {
			t.Fatalf("%s: %d requests, %t, %v", object, len(requests), ok, err)
		}
		preview := cluster(node("here")).Preview(requests[0], placement.Options{})
		if diff := cmp.Diff([]string{"here"}, names(preview)); diff != "" {
			t.Errorf("%s: a field with different capitalization was read (-want +got):\n%s", object, diff)
		}
	}
}

const daemonSet = `{"apiVersion":"apps/v1","kind":"DaemonSet","metadata":{"namespace":"shop","name":"agent"},` +
	`"spec":{"template":{"metadata":{"labels":{"app":"agent"}},"spec":{"nodeSelector":{"disk":"ssd"},"containers":[{"name":"c","resources":{"limits":{"cpu":"3"}}}]}}}}`

// One AnyNode preview must find the same nodes as one preview per DaemonSet Pod.
func TestAnyNode_MatchesPerNodePreviews(t *testing.T) {
	ssd := label("disk", "ssd")
	s := cluster(
		node("fits", ssd), node("other"), node("cordoned", ssd, cordoned, taint(v1.TaintNodeUnschedulable, "", v1.TaintEffectNoSchedule)),
		node("tainted", ssd, taint("dedicated", "gpu", v1.TaintEffectNoSchedule)),
		node("pressed", ssd, taint(v1.TaintNodeMemoryPressure, "", v1.TaintEffectNoSchedule)),
		node("away", ssd, taint(v1.TaintNodeUnreachable, "", v1.TaintEffectNoSchedule)), node("small", ssd, allocatable(v1.ResourceCPU, "2")),
	)
	one, err := anyNode([]byte(daemonSet))
	if err != nil {
		t.Fatal(err)
	}
	got := names(s.Preview(one, placement.Options{}))
	slices.Sort(got)
	each, _, err := placement.FromObject([]byte(daemonSet), placement.Copies{Nodes: s.NodeNames()})
	if err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, r := range each {
		want = append(want, names(s.Preview(r, placement.Options{}))...)
	}
	slices.Sort(want)
	if diff := cmp.Diff(want, got); diff != "" || len(want) == 0 || len(want) == 7 {
		t.Errorf("nodes (-one by one +in one look):\n%s", diff)
	}
}

func anyNode(object []byte) (*placement.Request, error) {
	w, _, err := placement.ReadWorkload(object)
	if err != nil {
		return nil, err
	}
	return w.AnyNode(nil)
}

func TestReadWorkload_KindWithoutTemplate(t *testing.T) {
	for object, fails := range map[string]bool{
		`{"apiVersion":"v1","kind":"Pod"}`: false, `{"apiVersion":"apps/v1","kind":"DaemonSet","spec":{}}`: true, `[`: true, `null`: false,
	} {
		if _, ok, err := placement.ReadWorkload([]byte(object)); ok || (err != nil) != fails {
			t.Errorf("%s: %t, %v", object, ok, err)
		}
	}
}

func TestWorkload_Count(t *testing.T) {
	const of = `{"apiVersion":"%s","kind":"%s","metadata":{"name":"web"},"spec":{%s"template":{"spec":{}},"jobTemplate":{"spec":{%s"template":{"spec":{}}}}}}`
	tests := []struct {
		api, kind, spec, job string
		want                 int
		counted              bool
	}{
		{"apps/v1", "Deployment", "", "", 1, true},
		{"apps/v1", "Deployment", `"replicas":0,`, "", 0, true},
		{"apps/v1", "StatefulSet", `"replicas":2000000000,`, "", 2_000_000_000, true},
		{"apps/v1", "ReplicaSet", `"replicas":-3,`, "", 0, true},
		{"batch/v1", "Job", `"parallelism":5,"completions":3,`, "", 3, true},
		{"batch/v1", "CronJob", "", `"parallelism":4,`, 4, true},
		{"apps/v1", "DaemonSet", "", "", 1, false},
	}
	for _, tt := range tests {
		w, _, err := placement.ReadWorkload(fmt.Appendf(nil, of, tt.api, tt.kind, tt.spec, tt.job))
		if err != nil {
			t.Fatal(err)
		}
		if got, counted := w.Count(); got != tt.want || counted != tt.counted {
			t.Errorf("%s %s%s: %d, %t, want %d, %t", tt.kind, tt.spec, tt.job, got, counted, tt.want, tt.counted)
		}
	}
}
