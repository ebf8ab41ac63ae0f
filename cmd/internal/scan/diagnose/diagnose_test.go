package diagnose

import (
	"fmt"
	"maps"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/review"
)

// newInput returns the Input for one Pod of class a on each of the nodes. Each Pod is a workload.
func newInput(t *testing.T, result restart.Prediction, nodes ...string) Evidence {
	t.Helper()
	st, class := state.New(state.Options{Whole: []schema.GroupKind{state.NodePool}}), &v1alpha1.AffinityClass{}
	class.Name, class.Spec.NodeSelector = "a", map[string]v1alpha1.LabelValue{"pool": "a"}
	if err := st.Set(state.AffinityClass, class); err != nil {
		t.Fatal(err)
	}
	c := inventory.NewCluster(st, inventory.Scenario{Mode: policy.Deny}, time.Time{})
	in := Evidence{Admission: &admit.Admission{Cluster: c, Inventory: &inventory.Inventory{}}, Restarts: restart.Predictions{}}
	for i, node := range nodes {
		pod := &inventory.Subject{Object: inventory.PodObject("shop", fmt.Sprint("web-", i)), Node: node, Request: &review.Request{}}
		it := admit.NewItem(pod, &review.Verdict{Kind: review.Allowed, Reason: review.ContractKept, Facts: review.Facts{Classes: []string{"a"}}})
		it.Workload = &admit.Workload{Object: it.Object, Items: []*admit.Item{it}}
		in.Items, in.Workloads, in.Restarts[it] = append(in.Items, it), append(in.Workloads, it.Workload), &result
	}
	return in
}

func pending(cause restart.CauseKind, blame restart.Blame) restart.Prediction {
	return restart.Prediction{Phase: restart.Pending, Failure: &restart.Failure{Pod: &corev1.Pod{},
		Cause: &restart.Cause{Kind: cause}, Blame: blame, Trigger: restart.Moves, FullForNow: cause == restart.CauseCapacity,
	}}
}

func TestRun_Findings(t *testing.T) {
	adopting := func(in *Evidence) { in.Cluster.Adoption = true }
	pendingNow := func(in *Evidence) {
		in.Items[0].Node, in.Items[0].Unschedulable, in.Workloads[0].Pending = "", "no node fits", 1
	}
	withPool := func(in *Evidence) {
		pool := &unstructured.Unstructured{}
		pool.SetName("default")
		if err := in.Cluster.State.Set(state.NodePool, pool); err != nil {
			t.Error(err)
		}
	}
	deniedRecently := func(in *Evidence) {
		in.Workloads[0].Missing, in.Inventory.Denials = 1, inventory.Events{{Kind: "Pod", Namespace: "shop", Name: "web-0"}: {}}
	}
	runs, full := restart.Prediction{Phase: restart.Running}, pending(restart.CauseCapacity, restart.BlamePolicy)
	type found map[Kind]Severity
	for _, tt := range []struct {
		name    string
		restart restart.Prediction
		change  func(*Evidence)
		outcome Outcome
		want    found
	}{
		{"runs", runs, nil, OutcomeRuns, nil},
		{"tainted class", pending(restart.CauseTaint, restart.BlamePolicy), nil, OutcomePending, found{NoFit: Problem}},
		{"full class", full, nil, OutcomePending, found{ClassFull: Warning}},
		{"full class in an adoption", full, adopting, OutcomePending, found{ClassFull: Problem}},
		{"full class with a Pending Pod", full, pendingNow, OutcomePending, found{NoFit: Problem}},
		{"full class with a node pool", full, withPool, OutcomeUnknown, found{AwaitsAutoscaler: Warning}},
		{"own constraints in an adoption", pending(restart.CauseTaint, restart.BlameConstraint), adopting, OutcomePending, found{OwnConstraints: Warning}},
		{"fails without its class too", pending(restart.CauseTaint, restart.BlameOther), nil, OutcomePending, found{CannotMove: Warning}},
		{"Pending without its class too", pending(restart.CauseTaint, restart.BlameOther), pendingNow, OutcomePending, found{PendingWithoutClass: Note}},
		{"preempts in an adoption", restart.Prediction{Phase: restart.Running, Victims: []inventory.Object{{}}}, adopting, OutcomeUnknown, found{PreemptsForNow: Warning}},
		{"its victims find no node", restart.Prediction{Phase: restart.Running, Victims: []inventory.Object{{}}, Harm: restart.VictimsLackRoom}, adopting, OutcomeRuns, found{Preempts: Problem}},
		{"a pool does not bring back lost victims", restart.Prediction{Phase: restart.Running, Victims: []inventory.Object{{}}, Harm: restart.VictimsAreLost}, withPool, OutcomeRuns, found{Preempts: Warning}},
		{"the order decides in an adoption", restart.Prediction{RoomDoubt: "order"}, adopting, OutcomeUnknown, found{RoomInDoubt: Warning}},
		{"unknown", restart.Prediction{Doubt: "unread"}, nil, OutcomeUnknown, found{InDoubt: Warning}},
		{"a denial outranks the prediction", runs, deniedRecently, OutcomeDenied, found{DeniedDespiteTemplate: Problem}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			in := newInput(t, tt.restart, "n1")
			if tt.change != nil {
				tt.change(&in)
			}
			d, got := Run(in), found{}
			for _, f := range d.Findings {
				got[f.Kind] = f.Severity
			}
			if outcome := d.Summaries[in.Workloads[0]].Conclusion.Outcome; outcome != tt.outcome || !maps.Equal(got, tt.want) {
				t.Errorf("got %v with %v, want %v with %v", outcome, got, tt.outcome, tt.want)
			}
		})
	}
}

func TestRun_EachWorkloadHasItsOwnSeverity(t *testing.T) {
	in := newInput(t, pending(restart.CauseNoNode, restart.BlamePolicy), "", "n1", "")
	in.Items[1].Workload = in.Items[0].Workload
	got := map[int]Severity{}
	for _, f := range Run(in).Findings {
		got[len(f.Objects)] = f.Severity
	}
	if want := (map[int]Severity{2: Problem, 1: Warning}); !maps.Equal(got, want) {
		t.Errorf("the severities by number of Pods are %v, want %v", got, want)
	}
}

func TestRules_CoverEveryKind(t *testing.T) {
	for kind := Blocked; kind <= ReleaseUnreached; kind++ {
		if _, ok := rules[kind]; !ok {
			t.Errorf("kind %d has no rule", kind)
		}
	}
}
