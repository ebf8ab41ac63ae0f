package placement_test

import (
	"fmt"
	"strconv"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func TestPreview_Verdicts(t *testing.T) {
	full := pod("db", on("a"), asks("cpu", "4"))
	tests := []struct {
		name    string
		state   []any
		pod     *v1.Pod
		verdict placement.Verdict
		short   string
	}{
		{"a candidate is left", []any{node("a")}, pod("web"), placement.Fits, ""},
		{"the only suitable node is full", []any{node("a"), full}, pod("web", asks("cpu", "600m")), placement.NoCapacity, "600m cpu"},
		{"the shortfall is that of the node closest to fitting", []any{node("a"), full, node("b"), pod("mq", on("b"), asks("cpu", "3"))},
			pod("web", asks("cpu", "1500m")), placement.NoCapacity, "500m cpu"},
		{"the request exceeds the capacity of every node", []any{node("a")}, pod("web", asks("cpu", "5")), placement.Unsatisfiable, ""},
		{"a full cluster does not hide an impossible selector", []any{node("a"), full}, pod("web", asks("cpu", "1"), selects("disk", "ssd")), placement.Unsatisfiable, ""},
		{"a full cluster does not hide an unsatisfied affinity", []any{node("a"), full}, pod("web", asks("cpu", "1"), near("mq", host)), placement.Unsatisfiable, ""},
		{"the only node that matches the selector is full", []any{node("a", label("disk", "ssd")), full, node("b")},
			pod("web", asks("cpu", "1"), selects("disk", "ssd")), placement.NoCapacity, "1 cpu"},
		{"a host port in use is a conflict", []any{node("a"), pod("db", on("a"), hostPort(80))}, pod("web", hostPort(80)), placement.Unsatisfiable, ""},
		{"the anti-affinity of an existing Pod is a conflict", []any{node("a"), pod("db", on("a"), apart("web", host))}, pod("web"), placement.Unsatisfiable, ""},
		{"a lack of Pod slots is a lack of capacity", []any{node("a", allocatable("pods", "1")), pod("db", on("a"))}, pod("web"), placement.NoCapacity, "1 pods"},
		{"no nodes", nil, pod("web"), placement.Unsatisfiable, ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := ask(t, cluster(tt.state...), tt.pod)
			short := ""
			if p.Shortfall != nil {
				short = p.Shortfall.Short()
			}
			if p.Verdict != tt.verdict || short != tt.short || p.Transient != (tt.verdict == placement.NoCapacity) {
				t.Errorf("got %s, short %q, transient %v; want %s, short %q", p.Verdict, short, p.Transient, tt.verdict, tt.short)
			}
		})
	}
}

func TestVerdict_Code(t *testing.T) {
	for verdict, want := range map[placement.Verdict]int{placement.Fits: 0, placement.Unsatisfiable: 409, placement.NoCapacity: 507} {
		if got := verdict.Code(); got != want {
			t.Errorf("%s: got %d, want %d", verdict, got, want)
		}
	}
}

func TestPreview_RestrictedNodes(t *testing.T) {
	s := cluster(node("a"), node("b"))
	tests := []struct {
		name   string
		nodes  []string
		want   []string
		forced bool
	}{
		{"nil selects all nodes", nil, []string{"a", "b"}, false},
		{"an empty list means none", []string{}, nil, true},
		{"duplicate and unknown names are ignored", []string{"b", "b", "gone"}, []string{"b"}, true},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := s.Preview(request(t, pod("web")), placement.Options{Nodes: tt.nodes})
			got := map[string]bool{}
			for _, name := range names(p) {
				got[name] = true
			}
			if len(got) != len(tt.want) || p.Forced != tt.forced || p.Total != len(tt.want) {
				t.Errorf("got %v of %d, forced %v; want %v", names(p), p.Total, p.Forced, tt.want)
			}
			for _, name := range tt.want {
				if !got[name] {
					t.Errorf("%s is no candidate", name)
				}
			}
		})
	}
}

// Each node counts under its first failing reason, and the largest group comes first.
func TestAggregate_GroupsReasons(t *testing.T) {
	s := cluster(
		node("a"), node("b"),
		node("c", label("zone", "us-east"), taint("dedicated", "gpu", v1.TaintEffectNoSchedule)),
		node("d", label("zone", "us-east"), allocatable("cpu", "8")), pod("db", on("d"), asks("cpu", "4")),
	)
	p := ask(t, s, pod("web", selects("zone", "us-east"), asks("cpu", "8")))
	want := "2 node(s): nodeSelector zone=us-east not satisfied; " +
		"1 node(s): cpu requests 8, only 4 free; 1 node(s): untolerated NoSchedule taint dedicated=gpu"
	if diff := cmp.Diff(want, p.Aggregate()); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
}

func TestAggregate_LimitedToEightGroups(t *testing.T) {
	var state []any
	for i := range 10 {
		state = append(state, node("n"+strconv.Itoa(i), taint("k", strconv.Itoa(i), v1.TaintEffectNoSchedule)))
	}
	got := ask(t, cluster(state...), pod("web")).Reasons()
	if len(got) != 9 || got[0] != "1 node(s): untolerated NoSchedule taint k=0" || got[8] != "2 more reason(s) for 2 node(s)" {
		t.Errorf("got %d lines: %q", len(got), got)
	}
}

func TestReasons_ExplainUnsatisfiableTerms(t *testing.T) {
	wants := func(p *v1.Pod) {
		affinity(p).NodeAffinity = &v1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &v1.NodeSelector{NodeSelectorTerms: []v1.NodeSelectorTerm{
			{MatchExpressions: []v1.NodeSelectorRequirement{{Key: "ver", Operator: v1.NodeSelectorOpGt, Values: []string{"150.1"}}}}}}}
	}
	four := func(c *v1.TopologySpreadConstraint) { c.MinDomains = new(int32(4)) }
	for want, p := range map[string]*v1.Pod{
		"1 node(s): node affinity ver Gt 150.1 (the value is not a non-negative integer, so it matches no node) not satisfied":                                           pod("new", wants),
		"1 node(s): topology spread app=web on kubernetes.io/hostname, maxSkew 1, not satisfied (minDomains is 4 but the domain count is 1, so the minimum counts as 0)": pod("new", app("web"), spreads("web", host, 1, four)),
	} {
		if got := ask(t, cluster(node("a"), pod("old", on("a"), app("web"))), p).Aggregate(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

func TestReason_NamesBlockingPod(t *testing.T) {
	s := cluster(node("a"), pod("db-1", on("a"), app("db"), apart("web", host)), pod("db-0", on("a"), app("db"), apart("web", host)))
	p := ask(t, s, pod("web"))
	last := p.Stages[len(p.Stages)-1]
	got := fmt.Sprint(last.Name, " ", last.Remaining, " ", last.Dropped[0].Node, ": ", last.Dropped[0].Reason)
	want := "pod_anti_affinity 0 a: excluded by the anti-affinity of an existing Pod: app=web on kubernetes.io/hostname: shop/db-0"
	if got != want {
		t.Errorf("got  %s\nwant %s", got, want)
	}
}

func TestPreview_Unmodelled(t *testing.T) {
	p := ask(t, cluster(node("a")), pod("web", func(p *v1.Pod) {
		p.Spec.Volumes = []v1.Volume{{VolumeSource: v1.VolumeSource{PersistentVolumeClaim: &v1.PersistentVolumeClaimVolumeSource{ClaimName: "data"}}}}
		p.Spec.ResourceClaims = []v1.PodResourceClaim{{Name: "gpu"}}
		p.Spec.SchedulerName = "mine"
	}))
	if diff := cmp.Diff([]string{"scheduler mine"}, p.Unmodelled); diff != "" {
		t.Errorf("(-want +got):\n%s", diff)
	}
	if diff := cmp.Diff([]string{"PersistentVolumeClaim", "ResourceClaim"}, p.Unread); diff != "" {
		t.Errorf("unread (-want +got):\n%s", diff)
	}
	if p.Verdict != placement.MayFit || len(p.Candidates) != 1 {
		t.Errorf("%s on %v", p.Verdict, names(p))
	}
	class := ask(t, cluster(node("a")), pod("web", asks("deviceclass.resource.kubernetes.io/gpu", "1")))
	if diff := cmp.Diff([]string{"DRA allocation"}, class.Unmodelled); diff != "" {
		t.Errorf("of a device class (-want +got):\n%s", diff)
	}
	if plain := ask(t, cluster(node("a")), pod("web")); plain.Unmodelled != nil {
		t.Errorf("a plain Pod uses %v", plain.Unmodelled)
	}
}

func TestExplain_RunsEveryStage(t *testing.T) {
	gpu := taint("dedicated", "gpu", v1.TaintEffectNoSchedule)
	s := cluster(
		node("both", gpu), pod("db", on("both"), asks("cpu", "4")),
		node("fine"),
		node("full"), pod("mq", on("full"), asks("cpu", "3600m")),
		node("tainted", gpu),
	)
	p := s.Preview(request(t, pod("web", asks("cpu", "1"))), placement.Options{Explain: true})
	got := map[string][]string{}
	for _, row := range p.Matrix {
		line := []string{row.Fix}
		for _, why := range row.Reasons {
			line = append(line, why.Stage+": "+why.String())
		}
		got[row.Node] = line
	}
	want := map[string][]string{
		"both":    {"", "taints: untolerated NoSchedule taint dedicated=gpu", "resources: cpu requests 1, only 0 free"},
		"fine":    {""},
		"full":    {"600m cpu short", "resources: cpu requests 1, only 400m free"},
		"tainted": {"tolerate dedicated=gpu:NoSchedule", "taints: untolerated NoSchedule taint dedicated=gpu"},
	}
	if diff := cmp.Diff(want, got); diff != "" {
		t.Errorf("matrix (-want +got):\n%s", diff)
	}
	if p.Winner != "fine" || p.Verdict != placement.Fits {
		t.Errorf("got %s on %q", p.Verdict, p.Winner)
	}
	if diff := cmp.Diff(ask(t, s, pod("web", asks("cpu", "1"))).Reasons(), p.Reasons()); diff != "" {
		t.Errorf("the aggregate differs from that without explain:\n%s", diff)
	}
}

func TestExplain_Fixes(t *testing.T) {
	tests := []struct {
		name  string
		state []any
		pod   *v1.Pod
		want  string
	}{
		{"a cordon", []any{node("a", cordoned)}, pod("web"), "uncordon the node"},
		{"a label", []any{node("a")}, pod("web", selects("disk", "ssd")), "label the node disk=ssd"},
		{"no fix that overwrites a label", []any{node("a", label("disk", "hdd"))}, pod("web", selects("disk", "ssd")), ""},
		{"no fix for the hostname label", []any{node("a")}, pod("web", selects(v1.LabelHostname, "b")), ""},
		{"no fix for a beta label of the kubelet", []any{node("a")}, pod("web", selects("beta.kubernetes.io/arch", "arm64")), ""},
		{"no fix for a label under node.kubernetes.io", []any{node("a")}, pod("web", selects("gpu.node.kubernetes.io/count", "2")), ""},
		{"no single fix for two labels", []any{node("a")}, pod("web", selects("disk", "ssd"), selects("zone", "x")), ""},
		{"no single fix for two taints", []any{node("a", taint("k", "", v1.TaintEffectNoSchedule), taint("l", "", v1.TaintEffectNoExecute))}, pod("web"), ""},
		{"no single fix for two resources", []any{node("a")}, pod("web", asks("cpu", "5"), asks("memory", "20Gi")), ""},
		{"memory is formatted with a binary suffix", []any{node("a")}, pod("web", asks("memory", "20Gi")), "4Gi memory short"},
		{"a port", []any{node("a"), pod("db", on("a"), hostPort(80))}, pod("web", hostPort(80)), "free host port 80/TCP"},
		{"no single fix for two ports", []any{node("a"), pod("db", on("a"), hostPort(80), hostPort(81))}, pod("web", hostPort(80), hostPort(81)), ""},
		{"a conflicting Pod", []any{node("a"), pod("db", on("a"), apart("web", host))}, pod("web"), "move shop/db away"},
		{"no single fix for two conflicting Pods", []any{node("a"), pod("d1", on("a"), app("db")), pod("d2", on("a"), app("db"))}, pod("web", apart("db", host)), ""},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			p := cluster(tt.state...).Preview(request(t, tt.pod), placement.Options{Explain: true})
			if got := p.Matrix[0].Fix; got != tt.want {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

// Programs read a reason's fields instead of parsing its text.
func TestReason_Fields(t *testing.T) {
	db := types.NamespacedName{Namespace: "shop", Name: "db"}
	tests := []struct {
		state []any
		pod   *v1.Pod
		want  placement.Reason
	}{
		{[]any{node("a"), pod("db", on("a"), app("db"))}, pod("web", apart("db", host)),
			placement.Reason{Stage: placement.StageAntiAffinity, Term: "app=db on " + host, TopologyKey: host, Blocking: db, Alone: true,
				Rule: "pod anti-affinity app=db on " + host + " not satisfied"}},
		{[]any{node("a"), pod("db", on("a"), apart("web", host))}, pod("web", app("web")),
			placement.Reason{Stage: placement.StageAntiAffinity, Term: "app=web on " + host, TopologyKey: host, Existing: true, Blocking: db, Alone: true,
				Rule: "excluded by the anti-affinity of an existing Pod: app=web on " + host}},
		{[]any{node("a")}, pod("web", near("db", "rack")),
			placement.Reason{Stage: placement.StageAffinity, Term: "rack", Lacks: "rack", Rule: "node has no label rack"}},
		{[]any{node("a", taint("pool", "db", v1.TaintEffectNoSchedule))}, pod("web"),
			placement.Reason{Stage: placement.StageTaints, Term: "pool=db:NoSchedule", Rule: "untolerated NoSchedule taint pool=db", Remedy: "tolerate pool=db:NoSchedule"}},
		{[]any{node("a")}, pod("web", binary(withWeb)),
			placement.Reason{Stage: placement.StageTags, Term: "require_with_tag web", Rule: "require_with_tag web: no Pod on the node has this tag"}},
	}
	for _, tt := range tests {
		stages := ask(t, cluster(tt.state...), tt.pod).Stages
		if diff := cmp.Diff(&tt.want, stages[len(stages)-1].Dropped[0].Reason); diff != "" {
			t.Errorf("%s (-want +got):\n%s", tt.want.String(), diff)
		}
	}
}
