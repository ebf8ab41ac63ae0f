package surge_test

import (
	"slices"
	"testing"

	"github.com/google/go-cmp/cmp"
	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

const gpu, cpu, memory, disk = v1.ResourceName("example.com/gpu"), v1.ResourceCPU, v1.ResourceMemory, v1.ResourceEphemeralStorage

func TestReserve_RequestsByMode(t *testing.T) {
	small := node("n1", has(memory, "4Gi"))
	shared := candidate(small, pod("a", asks(cpu, "1")), pod("d", daemon, asks(cpu, "500m"), asks(memory, "1Gi")))
	tests := []struct {
		name, reason string
		candidate    *surge.Candidate
		drain, whole map[string]string // requests; nil for none
	}{
		{"no Pods", "nothing needs to be rescheduled", candidate(small), nil, nil},
		{"Pods that do not move are not counted", "DaemonSet, mirror and finished Pods are not rescheduled",
			candidate(small, pod("d", daemon, asks(cpu, "1")), pod("m", mirrored, asks(cpu, "1")), pod("f", done, asks(cpu, "1"))), nil, nil},
		{"the requests of the Pods are summed", "one placeholder covers all Pods",
			candidate(small, pod("a", asks(cpu, "1")), pod("b", asks(cpu, "500m"), asks(memory, "1Gi"))),
			map[string]string{"cpu": "1500m", "memory": "1Gi"}, map[string]string{"cpu": "4", "memory": "4Gi"}},
		{"whole-node mode reserves both cpu and memory", "a node whose memory is full may still have free cpu",
			shared, map[string]string{"cpu": "1"}, map[string]string{"cpu": "3500m", "memory": "3Gi"}},
		{"Pods without requests get a placeholder", "each Pod needs a Pod slot",
			candidate(small, pod("a")), map[string]string{}, map[string]string{"cpu": "4", "memory": "4Gi"}},
		{"requests above the node's capacity are capped in both modes", "the placeholder must fit on an empty node",
			candidate(small, pod("a", asks(cpu, "6"))), map[string]string{"cpu": "4"}, map[string]string{"cpu": "4", "memory": "4Gi"}},
		{"a GPU that no Pod requests is not reserved", "reserving it would block unrelated workloads",
			candidate(node("n1", has(gpu, "8"), has(memory, "4Gi")), pod("a", asks(cpu, "1"))),
			map[string]string{"cpu": "1"}, map[string]string{"cpu": "4", "memory": "4Gi"}},
		{"whole-node mode reserves all GPUs if a Pod requests one", "every requested resource is reserved in full",
			candidate(node("n1", has(gpu, "8"), has(memory, "4Gi")), pod("a", asks(gpu, "1"))),
			map[string]string{"example.com/gpu": "1"}, map[string]string{"cpu": "4", "memory": "4Gi", "example.com/gpu": "8"}},
		{"whole-node mode reserves all ephemeral storage if a Pod requests some", "every requested resource is reserved in full",
			candidate(node("n1", has(disk, "10Gi"), has(memory, "4Gi")), pod("a", asks(disk, "1Gi"))),
			map[string]string{"ephemeral-storage": "1Gi"}, map[string]string{"cpu": "4", "memory": "4Gi", "ephemeral-storage": "10Gi"}},
		{"init containers and sidecars count as in kube-scheduler", "the larger of the init peak and the running total applies",
			candidate(small, pod("a", asks(cpu, "1"), initContainer(cpu, "2")), pod("b", asks(cpu, "100m"), initContainer(cpu, "300m", sidecar))),
			map[string]string{"cpu": "2400m"}, map[string]string{"cpu": "4", "memory": "4Gi"}},
		{"a resource without free capacity is omitted", "no Pod requests memory, and the DaemonSet uses all of it",
			candidate(small, pod("a", asks(cpu, "1")), pod("d", daemon, asks(memory, "5Gi"))),
			map[string]string{"cpu": "1"}, map[string]string{"cpu": "4"}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for mode, want := range map[surge.Mode]map[string]string{surge.DrainSized: tt.drain, surge.WholeNode: tt.whole} {
				r := surge.Reserve(tt.candidate, mode)
				if diff := cmp.Diff(want, texts(r.Requests)); diff != "" {
					t.Errorf("%s: %s\n%s", mode, tt.reason, diff)
				}
				if r.Reserves() != (want != nil) || len(r.Refused) > 0 {
					t.Errorf("%s reserves: %t, refused %v", mode, r.Reserves(), r.Refused)
				}
			}
		})
	}
}

func texts(all placement.Amounts) map[string]string {
	if all == nil {
		return nil
	}
	found := map[string]string{}
	for name, q := range all.List() {
		found[string(name)] = q.String()
	}
	return found
}

func TestReserve_ReportsClampedAmount(t *testing.T) {
	c := candidate(node("n1"), pod("a", asks(cpu, "6"), asks(memory, "1Gi")), pod("d", daemon, asks(cpu, "500m")))
	for _, mode := range []surge.Mode{surge.DrainSized, surge.WholeNode} {
		r := surge.Reserve(c, mode)
		if diff := cmp.Diff(map[string]string{"cpu": "2500m"}, texts(r.Clamped)); diff != "" {
			t.Errorf("%s clamped (-want +got):\n%s", mode, diff)
		}
	}
}

func TestReserve_Refusals(t *testing.T) {
	full := []*v1.Pod{pod("d", daemon, asks(memory, "17Gi"))}
	tests := []struct {
		name, reason string
		pods         []*v1.Pod
		drain, whole []v1.ResourceName
	}{
		{"a requested resource that DaemonSets use up", "capping it at the limit would reserve none",
			append(full, pod("a", asks(memory, "1Gi"), asks(cpu, "1"))), []v1.ResourceName{memory}, []v1.ResourceName{memory}},
		{"a resource that the node does not have", "its limit is 0", []*v1.Pod{pod("a", asks(gpu, "1"))}, []v1.ResourceName{gpu}, []v1.ResourceName{gpu}},
		{"whole-node mode without free memory, for Pods without requests", "the placeholder would not reserve a whole node",
			append(full, pod("a")), nil, []v1.ResourceName{memory}},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			for mode, want := range map[surge.Mode][]v1.ResourceName{surge.DrainSized: tt.drain, surge.WholeNode: tt.whole} {
				r := surge.Reserve(candidate(node("n1"), tt.pods...), mode)
				var got []v1.ResourceName
				for _, refusal := range r.Refused {
					got = append(got, refusal.Resource)
				}
				if diff := cmp.Diff(want, got); diff != "" {
					t.Errorf("%s refused: %s\n%s", mode, tt.reason, diff)
				}
				if len(got) > 0 && (r.Requests != nil || r.Reserves()) {
					t.Errorf("%s refuses and still requests %v", mode, r.Requests)
				}
			}
		})
	}
}

func TestRefusal_String(t *testing.T) {
	r := surge.Reserve(candidate(node("n1"), pod("a", asks(memory, "1Gi")), pod("d", daemon, asks(memory, "17Gi"))), surge.WholeNode)
	want := "memory: the node's allocatable minus its DaemonSet and static Pods is -1Gi, so none can be reserved; " +
		"this applies only to this node and resource: another node type or fewer DaemonSets may leave room, and these examples are not exhaustive"
	if len(r.Refused) != 1 || r.Refused[0].String() != want {
		t.Errorf("got %v", r.Refused)
	}
}

func TestBudget_Check(t *testing.T) {
	budget := surge.Budget{Limit: placement.Amounts{cpu: 16000}, InUse: placement.Amounts{cpu: 13000}}
	c := candidate(node("n1"), pod("a", asks(cpu, "2"), asks(memory, "1Gi")))
	if verdict, short := budget.Check(surge.Reserve(c, surge.DrainSized)); verdict != surge.Sufficient || len(short) > 0 {
		t.Errorf("drain-sized: %s, short %v", verdict, short)
	}
	verdict, short := budget.Check(surge.Reserve(c, surge.WholeNode))
	if diff := cmp.Diff(map[string]string{"cpu": "1"}, texts(short)); verdict != surge.InsufficientHeadroom || diff != "" {
		t.Errorf("whole-node: %s, short %s", verdict, diff)
	}
}

func TestReschedulable_OnlyAppsDaemonSetsStay(t *testing.T) {
	other := pod("a", on("n1"), daemon, asks(cpu, "1"), func(p *v1.Pod) { p.OwnerReferences[0].APIVersion = "example.com/v1" })
	if got := candidate(node("n1"), other, pod("b", on("n1"), daemon)).Reschedulable(); len(got) != 1 || got[0] != other {
		t.Errorf("a Pod of another group's DaemonSet must be rescheduled, got %v", got)
	}
}

// A resource that the node does not report must not be omitted silently.
func TestReservation_Unlimited(t *testing.T) {
	without := candidate(node("n1", has(memory, "0")), pod("a", asks(cpu, "1")))
	for _, tt := range []struct {
		name string
		of   *surge.Candidate
		mode surge.Mode
		want []v1.ResourceName
	}{
		{"memory is missing", without, surge.WholeNode, []v1.ResourceName{memory}},
		{"drain-sized mode", without, surge.DrainSized, nil},
		{"the node has cpu and memory", candidate(node("n1"), pod("a", asks(cpu, "1"))), surge.WholeNode, nil},
	} {
		if got := surge.Reserve(tt.of, tt.mode).Unlimited(); !slices.Equal(got, tt.want) {
			t.Errorf("%s: %v, want %v", tt.name, got, tt.want)
		}
	}
}
