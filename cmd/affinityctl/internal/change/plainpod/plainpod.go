// Package plainpod predicts what happens to Pods that do not exist yet, such as the next build in an idle CI pool.
//
// A plain Pod names one class or none, and asks for nothing else. Try sends one for each namespace and class through
// the server's review, and then through the scheduler model. Package regression compares the results before and
// after a change. The findings of "status" could not replace that comparison: a cluster is healthy both before and
// after a grant is revoked.
//
// The nodes count as empty, because the present load says nothing about the time at which the Pod is created.
//
// Where injection is off, a plain Pod has the constraints of its class. Requests, devices and exemptions are not
// tried, so a further taint on a pool that plain Pods already cannot use is not reported. "adopt" and the server's dry
// runs try no plain Pods.
package plainpod

import (
	"context"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// Stage says how far a plain Pod gets. A later stage is better.
type Stage int

// The stages.
const (
	NotOffered  Stage = iota // the class does not exist, or the namespace may not name it
	Denied                   // the server denies the Pod
	Violates                 // the server admits the Pod with a violation, and without its class
	NoNode                   // the class has no node, and expects none
	KeptOff                  // the class has nodes or expects some, but none accepts the Pod
	NoReadyNode              // the nodes that accept the Pod are cordoned or not ready
	Limited                  // a spread constraint lets only a few Pods of a workload run
	Runs
)

// Result is what happens to a plain Pod. Results are shared, and must not be modified.
type Result struct {
	Stage Stage
	Class string // the class that applies to the Pod, if any
	// Reason and Cause explain a Stage between NotOffered and Runs. Repair says how to provide a node, if that is known.
	Reason, Cause, Repair string

	Nodes       []*corev1.Node // those that accept the Pod once they are ready
	HasNodePool bool           // a Karpenter NodePool suits the Pod
	MaxPods     int            // how many Pods of one workload can run, if the Stage is Limited
	CopiesClass bool           // injection is off, so the Pod was given the constraints of its class
}

// CanRun reports whether the Pod runs, at the latest when its nodes are ready again.
func (r *Result) CanRun() bool { return r.Stage >= NoReadyNode }

// IsWorseThan reports whether the Pod gets less far than it did before.
func (r *Result) IsWorseThan(before *Result) bool {
	if r.Stage == NotOffered {
		return before.Stage > Violates // a class that the review rejected is no loss
	}
	return r.Stage < before.Stage || r.Stage == before.Stage && r.MaxPods < before.MaxPods
}

var notOffered = &Result{Stage: NotOffered}

// ByClass has the results of the Pods that name a class.
type ByClass struct {
	names   []string  // sorted, and shared by all namespaces
	results []*Result // in the order of names
}

// Naming returns the result of the Pod that names a class.
func (b ByClass) Naming(class string) *Result {
	if at, found := slices.BinarySearch(b.names, class); found {
		return b.results[at]
	}
	return notOffered
}

// Namespace has the results of one namespace.
type Namespace struct {
	ByClass
	Unnamed *Result // of the Pod that names no class
}

// Results has all results for one state of a cluster.
type Results struct {
	// ByClass ignores namespaces, because the one that needs a class may not exist yet either.
	ByClass
	// Namespaces lacks those that are not selected, and those whose Tenants could not be read.
	Namespaces map[string]*Namespace
}

// Try returns the results for the present State of an Inventory, of which scan is a scan.
func Try(ctx context.Context, in *source.Inventory, scanned *scan.Scan) Results {
	st := in.State()
	all := Results{Namespaces: map[string]*Namespace{}}
	nodes := newPlacer(st, scanned)

	// 1. Place a Pod of each valid class.
	var classes []*affinityclass.Class
	for _, name := range slices.Sorted(slices.Values(st.Policy().Names())) {
		if class, err := st.Policy().Class(name); err == nil {
			classes = append(classes, class)
			all.names = append(all.names, name)
			all.results = append(all.results, nodes.place(class, podOf(class), nil))
		}
	}

	// 2. Review the Pods of each namespace, and place those that are admitted.
	server := newAdmitter(in, classes, nodes)
	for _, namespace := range state.Objects[*corev1.Namespace](st, state.Namespace) {
		name := namespace.Name
		isSelected := in.Selected() == "" || in.Selected() == name
		if isSelected && !source.HasUnreadTenants(st, name) {
			all.Namespaces[name] = &Namespace{ByClass{all.names, server.tryClasses(ctx, name)}, server.tryUnnamed(ctx, name)}
		}
	}
	return all
}

// newPod returns a plain Pod. Without the label, a Pod that has no controller would not get the spread of its class.
func newPod() *corev1.Pod {
	pod := &corev1.Pod{}
	pod.Name = "plain"
	pod.Labels = map[string]string{affinityclass.WorkloadLabel: pod.Name}
	return pod
}

// podOf returns a plain Pod with the constraints of a class.
func podOf(class *affinityclass.Class) *corev1.Pod {
	pod := newPod()
	injection, _ := affinityclass.Inject(pod, class) // a plain Pod has nothing that could conflict
	injection.Apply(pod)
	return pod
}
