package differential_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"
)

// This file tests the functions that decide whether an answer is accepted. It needs no control plane.

func TestOracle_LacksRoom(t *testing.T) {
	const mixed = "0/4 nodes are available: 1 Insufficient cpu, 3 node(s) had untolerated taint(s)."
	pod := &corev1.Pod{Spec: corev1.PodSpec{NodeSelector: map[string]string{poolKey: "a"}, Tolerations: []corev1.Toleration{{Key: "known", Operator: corev1.TolerationOpExists}}}}
	node := func(name, pool string, taints []corev1.Taint) corev1.Node {
		return corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{poolKey: pool}}, Spec: corev1.NodeSpec{Taints: taints}}
	}

	for name, test := range map[string]struct {
		failure string
		now     corev1.Node
		want    bool
	}{
		"its nodes are full":              {mixed, node("own", "a", nil), true},
		"it tolerates a new taint":        {mixed, node("own", "a", taint("known")), true},
		"a new taint, beside a full node": {mixed, node("own", "a", taint("new")), false},
		"a new label, beside a full node": {mixed, node("own", "b", nil), false},
		"a taint moved it from its disk":  {multiAttach, node("own", "a", taint("new")), false},
		"its quota is used up":            {"exceeded quota: own", node("own", "a", nil), true},
		"it is denied":                    {"denied the request", node("own", "a", nil), false},
		"it runs":                         {"", node("own", "a", nil), false},
	} {
		usable := matchingNodes(pod, []corev1.Node{node("full", "a", nil), test.now})
		if got := lacksRoom(test.failure, sets.New("full", "own"), usable); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracle_IsShortage(t *testing.T) {
	nodes := []corev1.Node{
		{ObjectMeta: metav1.ObjectMeta{Name: "small"}, Status: corev1.NodeStatus{Allocatable: cpu("2")}},
		{ObjectMeta: metav1.ObjectMeta{Name: "large"}, Status: corev1.NodeStatus{Allocatable: cpu("8")}, Spec: corev1.NodeSpec{Taints: taint("other")}},
	}
	requesting := func(cpus string) *corev1.Pod {
		return &corev1.Pod{Spec: corev1.PodSpec{Containers: []corev1.Container{{Resources: corev1.ResourceRequirements{Requests: cpu(cpus)}}}}}
	}

	for name, test := range map[string]struct {
		failure string
		pod     *corev1.Pod
		want    bool
	}{
		"its node is full":        {"1 Insufficient cpu", requesting("2"), true},
		"its node is too small":   {"1 Insufficient cpu", requesting("3"), false},
		"its node has no slot":    {"1 Too many pods", requesting("1"), true},
		"it has an anti-affinity": {"1 node(s) didn't match pod anti-affinity rules", requesting("1"), false},
		"it waits for its disk":   {multiAttach, requesting("1"), false},
		"its quota is used up":    {"exceeded quota: own", nil, true},
		"it is denied":            {"denied the request", nil, false},
	} {
		if got := isShortage(test.failure, test.pod, nodes); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracle_IsLeftAlone(t *testing.T) {
	web, own := objectName{"shop", "web"}, sets.New("a0", "a1")
	podOn := func(node string) corev1.Pod {
		return corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", Name: "db"}, Spec: corev1.PodSpec{NodeName: node}}
	}
	db := workloadOf(new(podOn("")))

	for name, test := range map[string]struct {
		usable  sets.Set[string]
		changed sets.Set[objectName]
		pod     corev1.Pod
		want    bool
	}{
		"its neighbour is unchanged":        {own, nil, podOn("a0"), true},
		"a workload moved to other nodes":   {own, sets.New(db), podOn("b0"), true},
		"a workload moved to its nodes":     {own, sets.New(db), podOn("a0"), false},
		"it keeps its nodes, but is edited": {own, sets.New(web), podOn("b0"), false},
		"it loses a node":                   {sets.New("a0"), nil, podOn("b0"), false},
	} {
		if got := isLeftAlone(web, own, test.usable, test.changed, []corev1.Pod{test.pod}); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracle_AwaitsRestart(t *testing.T) {
	keptOff := outcome{kind: pending, detail: "2 node(s) had untolerated taint(s)"}
	tolerant := outcome{kind: runs, tolerated: sets.New("gpu")}
	for name, test := range map[string]struct {
		before, after outcome
		reason        string
		want          bool
	}{
		"the restart adds a toleration": {keptOff, tolerant, "PendingInClass", true},
		"the restart adds nothing":      {keptOff, outcome{kind: runs}, "PendingInClass", false},
		"status blames a volume":        {keptOff, tolerant, "VolumeOutsideClass", false},
		"no taint was in the way":       {outcome{kind: pending, detail: "2 Insufficient cpu"}, tolerant, "PendingInClass", false},
		"it stays Pending":              {keptOff, outcome{kind: pending, tolerated: sets.New("gpu")}, "PendingInClass", false},
	} {
		if got := awaitsRestart(test.before, test.after, test.reason); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}

func TestOracle_DoubtsAll(t *testing.T) {
	a := answer{unknown: map[string]string{"s/w1": "it depends on the order"}}
	for _, test := range []struct {
		pods []objectName
		want bool
	}{
		{[]objectName{{"s", "w1-0"}}, true},
		{[]objectName{{"s", "w10-0"}}, false},
		{[]objectName{{"other", "w1-0"}}, false},
		{[]objectName{{"s", "w1-0"}, {"s", "w2-0"}}, false},
	} {
		if got := a.doubtsAll(test.pods); got != test.want {
			t.Errorf("%v: got %t, want %t", test.pods, got, test.want)
		}
	}
}

func TestOracle_ExitStatus(t *testing.T) {
	web := map[string]string{"s/web": "a message"}
	for _, test := range []struct {
		command          string
		answer           answer
		mayPass, mayFail bool
	}{
		{"status", answer{}, true, false},
		{"status", answer{unknown: web}, true, false},
		{"status", answer{pending: web}, true, true},
		{"status", answer{pending: web, isBlocked: true}, false, true},
		{statusWithSettings, answer{}, true, false},
		{statusWithSettings, answer{denied: web}, false, true},
		{statusWithSettings, answer{pending: web}, false, true},
		{"impact", answer{}, true, false},
		{"impact", answer{hasOtherFinding: true}, true, true},
		{"impact", answer{unknown: web}, false, true},
		{"impact", answer{pending: web, pendingBefore: map[string]bool{"s/web": true}}, true, false},
		{"adopt --inject", answer{denied: web}, true, true},
		{"adopt --undo", answer{denied: web}, false, true},
	} {
		for failed, want := range map[bool]bool{false: test.mayPass, true: test.mayFail} {
			test.answer.failed = failed
			if got := test.answer.hasRightExitStatus(test.command); got != want {
				t.Errorf("%s with %+v: got %t, want %t", test.command, test.answer, got, want)
			}
		}
	}
}

func TestOracle_OverusedExcuses(t *testing.T) {
	for _, test := range []struct{ excused, restarted, want int }{{2, 0, 0}, {3, 0, 1}, {5, 100, 0}, {6, 100, 1}} {
		counts := map[string]int{string(secondRestartLacksRoom): test.excused, restartedNeighbours: test.restarted}
		if got := overusedExcuses(counts); len(got) != test.want {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestOracle_GateFaults(t *testing.T) {
	for _, test := range []struct {
		counts map[string]int
		want   int
	}{
		{map[string]int{harmlessPasses: 4}, 1},
		{map[string]int{harmlessFails: 1, breakingWarns: 1}, 0},
		{map[string]int{harmlessFails: 2, breakingWarns: 2}, 2},
		{map[string]int{harmlessFails: 2, harmlessWarns: 14, breakingWarns: 2, breakingFails: 4}, 0},
	} {
		if got := gateFaults(test.counts); len(got) != test.want {
			t.Errorf("%v: got %q", test.counts, got)
		}
	}
}
