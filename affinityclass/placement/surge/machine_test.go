package surge_test

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

func TestAudit_NodeWithMachine(t *testing.T) {
	for _, tt := range []struct {
		name string
		cpu  int
		want string
	}{
		{"the Machine fits on another node", 2, "n2"},
		{"the Machine fits on no node", 8, ""},
		{"the Machine does not fit together with the evicted Pods", 3, ""},
	} {
		t.Run(tt.name, func(t *testing.T) {
			q := question(node("n1"), node("n2"), pod("a", on("n1"), asks(cpu, "2")))
			addMachine(t, q, "vm", "n1", tt.cpu, 0)
			r := runAudit(t, q)
			if len(r.Leaving) != 1 || len(r.Machines) != 1 || r.Machines[0].Pod.Name != "vm" || r.Machines[0].Node != tt.want {
				t.Errorf("leaving %v, Machines %+v, want one on %q", r.Leaving, r.Machines, tt.want)
			}
		})
	}
}

// addMachine adds the Machine shop/NAME to a node.
func addMachine(t *testing.T, q *surge.Question, name, on string, cpus int, priority int32) {
	t.Helper()
	vm := fmt.Appendf(nil, `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"shop","name":%q},
		"spec":{"nodeName":%q,"priority":%d,"resources":{"cpu":%d}}}`, name, on, priority, cpus)
	requests, _, err := placement.FromObject(vm, placement.Copies{})
	if err != nil {
		t.Fatal(err)
	}
	if err := q.Snapshot.SetMachine(vm); err != nil {
		t.Fatal(err)
	}
	q.Survey.AddMachine(requests[0])
}

// evictedWorkload is an evicted Pod or Machine with its request.
type evictedWorkload struct {
	name     string
	machine  bool
	cpus     int
	priority int32
}

// Pods and Machines are placed by priority, with Pods first. A Machine must fit next to both kinds,
// while kube-scheduler ignores Machines when it places a Pod.
func TestAudit_PodsAndMachinesTogether(t *testing.T) {
	d := generator{rand.New(rand.NewPCG(draws.Seed(t), 1))}
	placed, nowhere := 0, 0
	for range 300 {
		q := question(node("n1"), node("n2"), node("n3"), node("n4"))
		pods, machines := map[string]int{}, map[string]int{} // CPUs in use, by node
		cpusOf := map[string]int{}
		var leaving []evictedWorkload
		for i := range 10 {
			l := evictedWorkload{fmt.Sprint("x", i), i >= 5, 1 + d.IntN(3), int32(d.IntN(3) - 1)}
			at := "n" + strconv.Itoa(1+d.IntN(4))
			cpusOf[l.name] = l.cpus
			if at == "n1" {
				leaving = append(leaving, l)
			} else if l.machine {
				machines[at] += l.cpus
			} else {
				pods[at] += l.cpus
			}
			if l.machine {
				addMachine(t, q, l.name, at, l.cpus, l.priority)
				continue
			}
			p := pod(l.name, on(at), asks(cpu, strconv.Itoa(l.cpus)), func(p *v1.Pod) { p.Spec.Priority = &l.priority })
			q.Snapshot.SetPod(p)
			q.Survey.AddPod(p)
		}
		r := runAudit(t, q)
		where, preempted := map[string]string{}, map[string]int{} // preempted has the CPUs of the victims
		for _, place := range slices.Concat(r.Elsewhere, r.Machines) {
			where[place.Pod.Name] = place.Node
			for _, victim := range place.Preview.Victims {
				preempted[place.Pod.Name] += cpusOf[victim.Name]
			}
		}
		slices.SortStableFunc(leaving, func(a, b evictedWorkload) int { return cmp.Compare(b.priority, a.priority) })
		for _, l := range leaving {
			fits := func(at string) bool {
				return l.machine && pods[at]+machines[at]+l.cpus <= 4 || !l.machine && pods[at]+l.cpus <= 4
			}
			at := where[l.name]
			hasFreeRoom, findsNoRoom := fits("n2") || fits("n3") || fits("n4"), at == "" || preempted[l.name] > 0
			pods[at] -= preempted[l.name]
			if findsNoRoom && hasFreeRoom || at != "" && !fits(at) {
				t.Fatalf("%+v is to go to %q; Pods have %v, Machines %v", l, at, pods, machines)
			}
			switch {
			case at == "":
				nowhere++
			case l.machine:
				placed, machines[at] = placed+1, machines[at]+l.cpus
			default:
				placed, pods[at] = placed+1, pods[at]+l.cpus
			}
		}
	}
	if placed == 0 || nowhere == 0 {
		t.Errorf("%d placed, %d nowhere: the generated cases are too simple", placed, nowhere)
	}
}
