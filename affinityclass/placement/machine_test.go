package placement_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// vm returns a Machine as JSON. The spec argument holds the members of its spec object.
func vm(name, labels, spec string) string {
	return fmt.Sprintf(`{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine",
		"metadata":{"namespace":"vms","name":%q,"labels":{%s}},"spec":{%s}}`, name, labels, spec)
}

const web = `"tier":"web"`

func placed(name, labels, node string) string {
	return vm(name, labels, `"nodeName":"`+node+`"`)
}

func wants(placement string) string { return vm("new", web, `"placement":{`+placement+`}`) }

const hardZones = `"topologySpreadConstraints":[{"topologyKey":"topology.kubernetes.io/zone","labelSelector":{"tier":"web"},
	"whenUnsatisfiable":"DoNotSchedule"`

func TestMachine_Candidates(t *testing.T) {
	notReady := func(n *v1.Node) { n.Status.Conditions[0].Status = v1.ConditionFalse }
	two := []any{node("a", zone("x")), node("b", zone("y"))}
	with := func(more ...any) []any { return append(slices.Clone(two), more...) }
	tests := []struct {
		name, machine string
		state         []any
		want, reason  string
	}{
		{"a Machine without constraints fits every node", wants(""), two, "a b", ""},
		{"a node that is not Ready is dropped", wants(""), []any{node("a", notReady)}, "", "1 node(s): node not Ready"},
		{"the architecture must match the node's label", wants(`"architecture":"arm64"`), []any{node("a", label(v1.LabelArchStable, "amd64"))}, "",
			"1 node(s): architecture arm64 not satisfied"},
		{"anti-affinity reaches across namespaces", strings.Replace(wants(`"antiAffinity":[{"labelSelector":{"tier":"web"},"topologyKey":"kubernetes.io/hostname"}]`), `"vms"`, `"other"`, 1),
			with(placed("w", web, "a")), "b", "1 node(s): pod anti-affinity tier=web on kubernetes.io/hostname not satisfied"},
		{"anti-affinity ignores Pods", wants(`"antiAffinity":[{"labelSelector":{"app":"db"},"topologyKey":"kubernetes.io/hostname"}]`), with(pod("db", on("a"))), "a b", ""},
		{"anti-affinity is not symmetric", wants(""), with(pod("db", on("a"), apart("web", host))), "a b", ""},
		{"affinity makes no exception for the first of a group", wants(`"affinity":[{"labelSelector":{"tier":"web"},"topologyKey":"kubernetes.io/hostname"}]`), two, "",
			"2 node(s): pod affinity tier=web on kubernetes.io/hostname not satisfied"},
		{"maxSkew 0 drops both of two empty domains", wants(hardZones + `}]`), two, "",
			"2 node(s): topology spread tier=web on topology.kubernetes.io/zone, maxSkew 0, not satisfied"},
		{"maxSkew 0 allows the domain with fewer Machines", wants(hardZones + `}]`), with(placed("m", web, "a")), "b",
			"1 node(s): topology spread tier=web on topology.kubernetes.io/zone, maxSkew 0, not satisfied"},
		{"spread counts the new Machine even if the selector does not match it", vm("new", `"tier":"db"`, `"placement":{`+hardZones+`,"maxSkew":1}]}`),
			with(placed("m", web, "a")), "b", "1 node(s): topology spread tier=web on topology.kubernetes.io/zone, maxSkew 1, not satisfied"},
		{"only the candidates' domains count", wants(`"nodeSelector":{"kubernetes.io/hostname":"a"},` + hardZones + `}]`), two, "a",
			"1 node(s): nodeSelector kubernetes.io/hostname=a not satisfied"},
		{"a node without the key passes", wants(hardZones + `}]`), []any{node("a")}, "a", ""},
		{"an omitted whenUnsatisfiable only scores",
			wants(`"topologySpreadConstraints":[{"topologyKey":"topology.kubernetes.io/zone","labelSelector":{"tier":"web"}}]`),
			with(placed("m", web, "a")), "a b", ""},
		{"pinned CPUs are counted separately", vm("new", web, `"cpuPinning":true,"resources":{"vcpus":8}`),
			[]any{node("a", allocatable("cpu", "16")), node("b", allocatable("cpu", "16")), pinnedOn("a", 12)}, "b",
			"1 node(s): cpuPinning requests 8 vCPU(s), only 4 free"},
		{"cpus of Machines and Pods add up", vm("new", web, `"resources":{"cpu":2}`),
			[]any{node("a"), pod("db", on("a"), asks("cpu", "1")), vm("m", web, `"nodeName":"a","resources":{"cpu":2}`)}, "",
			"1 node(s): cpu requests 2, only 1 free"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := cluster(tt.state...).Preview(machineRequest(t, tt.machine), placement.Options{})
			got := names(p)
			slices.Sort(got)
			if diff := cmp.Diff([]string{tt.want, tt.reason}, []string{strings.Join(got, " "), p.Aggregate()}); diff != "" {
				t.Errorf("candidates and aggregate (-want +got):\n%s", diff)
			}
		})
	}
}

func pinnedOn(node string, cpus int) string {
	return vm("pinned-on-"+node, web, fmt.Sprintf(`"nodeName":%q,"cpuPinning":true,"resources":{"vcpus":%d}`, node, cpus))
}

func TestMachine_Scores(t *testing.T) {
	prefers := func(weight int, selector string) string {
		return wants(fmt.Sprintf(`"preferredAffinity":[{"weight":%d,"labelSelector":{%s},"topologyKey":"kubernetes.io/hostname"}]`, weight, selector))
	}
	busy := []any{node("a"), node("b"), placed("w", web, "a")}
	for i := range 5 {
		busy = append(busy, placed(fmt.Sprint("other-", i), `"tier":"db"`, "a"))
	}
	tests := []struct {
		name, machine string
		state         []any
		want          string // the winner and its score
	}{
		{"without preferences the least loaded node wins", wants(""), busy, "b 0"},
		{"weight 20 outweighs several Machines", prefers(20, web), busy, "a 14"},
		{"weight 1 does not outweigh several Machines", prefers(1, web), busy, "b 0"},
		{"PreferNoSchedule costs a fixed penalty", wants(""),
			append(slices.Clone(busy), node("b", taint("spot", "", v1.TaintEffectPreferNoSchedule))), "a -6"},
		{"the emptier domain is preferred", wants(`"topologySpreadConstraints":[{"topologyKey":"kubernetes.io/hostname","labelSelector":{"tier":"web"}}]`),
			[]any{node("a"), node("b"), placed("w", web, "a"), placed("d", `"tier":"db"`, "b")}, "b -1"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := cluster(tt.state...).Preview(machineRequest(t, tt.machine), placement.Options{})
			if got := fmt.Sprint(p.Winner, " ", p.Candidates[0].Score); got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
		})
	}
}

// A hint needs an allocated claim whose pool belongs to exactly one node.
func TestMachine_DeviceHints(t *testing.T) {
	allocated := &resourcev1.ResourceClaim{ObjectMeta: metav1.ObjectMeta{Namespace: "vms", Name: "gpu"}}
	allocated.Status.Allocation = &resourcev1.AllocationResult{Devices: resourcev1.DeviceAllocationResult{
		Results: []resourcev1.DeviceRequestAllocationResult{{Driver: "gpu.example.com", Pool: "pool"}}}}
	unallocated := allocated.DeepCopy()
	unallocated.Status.Allocation = nil
	slice := func(name string, node *string) *resourcev1.ResourceSlice {
		s := &resourcev1.ResourceSlice{ObjectMeta: metav1.ObjectMeta{Name: name}}
		s.Spec.Driver, s.Spec.Pool.Name, s.Spec.NodeName = "gpu.example.com", "pool", node
		return s
	}
	tests := []struct {
		name   string
		claim  *resourcev1.ResourceClaim
		slices []*resourcev1.ResourceSlice
		want   int64
	}{
		{"a pool on one node gives the bonus", allocated, []*resourcev1.ResourceSlice{slice("s1", new("a")), slice("s2", new("a"))}, 30},
		{"an unallocated claim gives no bonus", unallocated, []*resourcev1.ResourceSlice{slice("s1", new("a"))}, 0},
		{"a pool without a node gives no bonus", allocated, []*resourcev1.ResourceSlice{slice("s1", nil)}, 0},
		{"a pool on two nodes gives no bonus", allocated, []*resourcev1.ResourceSlice{slice("s1", new("a")), slice("s2", new("b"))}, 0},
		{"a pool without a ResourceSlice gives no bonus", allocated, nil, 0},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			s := cluster(node("a"))
			s.Set(tt.claim)
			for _, slice := range tt.slices {
				s.Set(slice)
			}
			p := s.Preview(machineRequest(t, vm("new", web, `"deviceClaims":[{"name":"gpu"}]`)), placement.Options{})
			if got := p.Candidates[0].Score; got != tt.want {
				t.Errorf("got a score of %d, want %d", got, tt.want)
			}
		})
	}
}

// These cases follow Kairon's placement guide, using its example values where it has any.
func TestMachine_KaironRules(t *testing.T) {
	gpu := func(name string) *v1.Node { return node(name, taint("dedicated", "gpu", v1.TaintEffectNoSchedule)) }
	tolerates := func(toleration string) string { return wants(`"tolerations":[{` + toleration + `}]`) }
	const cache = `"affinity":[{"labelSelector":{"tier":"web"},"topologyKey":"kubernetes.io/hostname"}],
		"antiAffinity":[{"labelSelector":{"role":"db-primary"},"topologyKey":"kubernetes.io/hostname"}]`
	untolerated := "1 node(s): untolerated NoSchedule taint dedicated=gpu"
	for _, tt := range []struct {
		name, machine string
		state         []any
		want, reason  string
	}{
		{"affinity and anti-affinity together", wants(cache), []any{node("a"), node("b"), node("c"), placed("w", web, "a"), placed("v", web, "b"), placed("d", `"role":"db-primary"`, "b")}, "a",
			"1 node(s): pod affinity tier=web on kubernetes.io/hostname not satisfied; 1 node(s): pod anti-affinity role=db-primary on kubernetes.io/hostname not satisfied"},
		{"a Machine never matches its own terms", strings.Replace(wants(cache), `"new"`, `"w"`, 1), []any{node("a"), placed("w", web, "a")}, "",
			"1 node(s): pod affinity tier=web on kubernetes.io/hostname not satisfied"},
		{"every excluded node is in the reason", vm("new", web, `"cpuPinning":true,"resources":{"vcpus":8},"placement":{"nodeSelector":{"zone":"us-east"}}`),
			[]any{node("a"), node("b"), node("c", label("zone", "us-east"), allocatable("cpu", "16")), pinnedOn("c", 12)}, "",
			"2 node(s): nodeSelector zone=us-east not satisfied; 1 node(s): cpuPinning requests 8 vCPU(s), only 4 free"},
		{"an untolerated taint", wants(""), []any{gpu("a")}, "", untolerated},
		{"a tolerated taint", tolerates(`"key":"dedicated","operator":"Equal","value":"gpu","effect":"NoSchedule"`), []any{gpu("a")}, "a", ""},
		{"the default operator Equal compares the value", tolerates(`"key":"dedicated","value":"cpu"`), []any{gpu("a")}, "", untolerated},
		{"Exists ignores the value", tolerates(`"key":"dedicated","operator":"Exists"`), []any{gpu("a")}, "a", ""},
		{"an effect has to match where it is set", tolerates(`"key":"dedicated","operator":"Exists","effect":"NoExecute"`), []any{gpu("a")}, "", untolerated},
		{"no key and Exists tolerates everything", tolerates(`"operator":"Exists"`), []any{gpu("a")}, "a", ""},
		{"an operator that is not known matches nothing", tolerates(`"key":"dedicated","operator":"Equals","value":"gpu"`), []any{gpu("a")}, "", untolerated},
		{"maxSkew 1 lets a domain be one ahead", wants(hardZones + `,"maxSkew":1}]`), []any{node("a", zone("x")), node("b", zone("y")), placed("m", web, "a")}, "b",
			"1 node(s): topology spread tier=web on topology.kubernetes.io/zone, maxSkew 1, not satisfied"},
		{"ScheduleAnyway never rejects", strings.Replace(wants(hardZones+`}]`), "DoNotSchedule", "ScheduleAnyway", 1), []any{node("a", zone("x")), node("b", zone("y")), placed("m", web, "a")}, "a b", ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			p := cluster(tt.state...).Preview(machineRequest(t, tt.machine), placement.Options{})
			got := names(p)
			slices.Sort(got)
			if diff := cmp.Diff([]string{tt.want, tt.reason}, []string{strings.Join(got, " "), p.Aggregate()}); diff != "" {
				t.Errorf("candidates and aggregate (-want +got):\n%s", diff)
			}
		})
	}
}

// Machines are placed by descending priority, which may be negative, and then in the order given.
func TestMachine_PriorityOrder(t *testing.T) {
	var requests []*placement.Request
	for i, priority := range []int{0, 10, -5, 0, 1 << 40} {
		requests = append(requests, machineRequest(t, vm(fmt.Sprint(i), web, fmt.Sprintf(`"priority":%d`, priority))))
	}
	var got []int
	for _, p := range placement.Rank(cluster(node("a")), requests, placement.Options{}) {
		got = append(got, p.Index)
	}
	if diff := cmp.Diff([]int{4, 1, 0, 3, 2}, got); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

// Machines count only other Machines unless CountPods is set.
func TestMachine_CountPods(t *testing.T) {
	s := cluster(node("a"), node("b"), pod("db-1", on("a")), pod("db-2", on("a")), placed("m", web, "b"))
	r := machineRequest(t, wants(`"preferredAffinity":[{"weight":20,"labelSelector":{"app":"db-1"},"topologyKey":"kubernetes.io/hostname"}],
		"topologySpreadConstraints":[{"labelSelector":{"app":"db-2"},"topologyKey":"kubernetes.io/hostname"}]`))
	for count, want := range map[bool]map[string]int64{false: {"a": 0, "b": -1}, true: {"a": -2 + 20 - 1, "b": -1}} {
		got := map[string]int64{}
		for _, c := range s.Preview(r, placement.Options{CountPods: count}).Candidates {
			got[c.Node] = c.Score
		}
		if diff := cmp.Diff(want, got); diff != "" {
			t.Errorf("Pods count: %v (-want +got):\n%s", count, diff)
		}
	}
}

// Another pending Machine may satisfy the affinity, so Possible must not rule out nodes for it.
func TestMachine_PossibleWithPendingNeighbours(t *testing.T) {
	nearWeb := `"affinity":[{"labelSelector":{"tier":"web"},"topologyKey":"kubernetes.io/hostname"}]`
	for _, tt := range []struct {
		name, machine string
		others        []string
		want          []string
	}{
		{"affinity without a matching pending Machine", wants(nearWeb), nil, nil},
		{"affinity with a matching pending Machine", wants(nearWeb), []string{vm("w", web, "")}, []string{"a", "b"}},
		{"another", wants(nearWeb), []string{vm("d", `"tier":"db"`, "")}, nil},
		{"maxSkew 0 without pending Machines", wants(hardZones + `}]`), nil, nil},
		{"maxSkew 0 with a matching pending Machine", wants(hardZones + `}]`), []string{vm("w", web, "")}, []string{"a", "b"}},
	} {
		var others []*placement.Request
		for _, other := range tt.others {
			others = append(others, machineRequest(t, other))
		}
		s := cluster(node("a", zone("x")), node("b", zone("y")))
		if diff := cmp.Diff(tt.want, s.Overlay().Possible(machineRequest(t, tt.machine), others)); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.name, diff)
		}
	}
}

func TestMachineSet_OneRequestPerReplica(t *testing.T) {
	text := `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"MachineSet","metadata":{"namespace":"vms","name":"web"},"spec":{"replicas":3,"template":{
		"labels":{"tier":"web"},"spec":{"priority":5,"placement":{"antiAffinity":[{"labelSelector":{"kairon.zyvor.dev/machineset":"web"},"topologyKey":"kubernetes.io/hostname"}]}}}}}`
	for _, tt := range []struct {
		copies placement.Copies
		want   []string
	}{{placement.Copies{}, []string{"b", "a", ""}}, {placement.Copies{Replicas: new(1)}, []string{"b"}}} {
		requests, ok, err := placement.FromObject([]byte(text), tt.copies)
		if !ok || err != nil {
			t.Fatal(ok, err)
		}
		var got []string
		for _, p := range placement.Rank(cluster(node("a"), node("b")), requests, placement.Options{}) {
			if got = append(got, p.Winner); p.Priority != 5 {
				t.Errorf("priority %d", p.Priority)
			}
		}
		if diff := cmp.Diff(tt.want, got); diff != "" {
			t.Errorf("(-want +got):\n%s", diff)
		}
	}
}

func TestMachine_NodeLabelsAndPowerState(t *testing.T) {
	const capable, pinnable = "kairon.zyvor.dev/capable", "kairon.zyvor.dev/pinnable-cpus"
	pinned := vm("new", "", `"resources":{"cpu":4,"cpuPinning":true}`)
	large := vm("new", "", `"resources":{"cpu":3}`)
	resident := func(node, power string) string {
		return vm(power, "", fmt.Sprintf(`"nodeName":%q,"powerState":%q,"resources":{"cpu":3}`, node, power))
	}
	for name, tt := range map[string]struct {
		cluster []any
		machine string
		want    string
	}{
		"capable":           {[]any{node("a", label(capable, "true")), node("b", label(capable, "false")), node("c")}, large, "[a]"},
		"no node has it":    {[]any{node("a")}, pinned, "[a]"},
		"pinnable CPUs":     {[]any{node("a", label(pinnable, "0_4-6")), node("b", label(pinnable, "1-3_2-3")), node("c", label(pinnable, "9-2")), node("d")}, pinned, "[a]"},
		"stopped or paused": {[]any{node("a"), node("b"), resident("a", "Stopped"), resident("a", "Halted"), resident("b", "Paused")}, large, "[a]"},
	} {
		if got := fmt.Sprint(names(cluster(tt.cluster...).Preview(machineRequest(t, tt.machine), placement.Options{}))); got != tt.want {
			t.Errorf("%s: got the candidates %s, want %s", name, got, tt.want)
		}
	}
}
