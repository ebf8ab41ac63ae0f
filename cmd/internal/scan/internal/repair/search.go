// Package repair finds the change that lets Pending Pods run. A change to a workload is proposed only if the
// changed Pods pass admission and the scheduler's filters. One that gives up a constraint or a class is left
// to a person.
package repair

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// Search describes one workload whose Pods find no node. Each exported method tries one kind of change, and
// returns nil if that does not help.
type Search struct {
	Target  fixbuilder.Workload
	Owner   *lineage.Object // nil if the workload could not be read
	Release *lineage.Object
	Classes []string // of its next Pod
	Limit   nodelimit.Limit
	// ClassOwner is the owner that names the present class, or nil. It may be below Target.
	ClassOwner *lineage.Object

	Own       *corev1.Pod              // the Pod as its author wrote it
	Pending   *corev1.Pod              // the Pod as the scheduler sees it; nil if its volumes already rule out its class
	Injection *affinityclass.Injection // what the server adds to that Pod, or nil
	Injects   bool                     // the server would inject a class that the workload names
	Tolerated []corev1.Toleration      // those of its existing Pods and stored templates
	// LacksGrant is true if the workload needs a class that its namespace may not use. No fix then lists other classes.
	LacksGrant bool

	Nodes  []*corev1.Node
	Policy *policy.Snapshot
	// NodeBeforeChange returns one of the Nodes as it is without the predicted change. It returns a new node as it is.
	NodeBeforeChange func(name string) *corev1.Node

	// Runs reports whether all replicas could run if they were created like the given Pod. It returns false only if
	// they are known to be denied or to find no node.
	Runs func(*corev1.Pod) bool
	// MayOffer reports whether a successful trial of a class would be enough to offer it.
	MayOffer func(*affinityclass.Class) bool
	// Sort puts the classes first that are to be tried and listed first.
	Sort func([]*affinityclass.Class) []*affinityclass.Class
	// ThenReplacePending adds the step of replacing the Pending Pods to a fix that affects only new Pods.
	ThenReplacePending func(fix.Fix) fix.Fix
}

// ClassOrConstraint resolves a conflict between the Pod's own node constraints and its class. There are two ways:
// remove a constraint, or choose another class. An exclusive class is offered only if no removal helps, because its
// nodes are reserved.
func (f *Search) ClassOrConstraint() []fix.Fix {
	const onPlatform = true
	removal := f.removeConstraint(!onPlatform)
	switch {
	case !f.Limit.HasClasses():
		return removal
	case removal == nil:
		return slices.Concat(f.OtherClass(), f.removeConstraint(onPlatform))
	}

	// A first class keeps what the author wrote, so it is listed first. fix.Order moves one that replaces a class.
	shared := slices.DeleteFunc(f.otherClasses(), isExclusive)
	return slices.Concat(f.chooseAmong(f.keepFitting(shared)), removal)
}

// maxTrials limits the changes of one kind that are tried for one workload.
const maxTrials = 16

// edit returns the fix that changes the workload's Pods into pod, if they would then run.
// pod differs from f.Own only in field, and value is the merge patch for that field.
func (f *Search) edit(kind fix.Kind, text string, pod *corev1.Pod, field string, value any) []fix.Fix {
	if !f.Runs(pod) {
		return nil
	}

	found := f.Target.Edit(fix.Fix{Kind: kind, Actor: fix.User, Text: text, Field: f.Target.Path(field)}, map[string]any{field: value})
	if f.Target.Kind == state.Pod.Kind {
		found.Text += ", and create the Pod again"
	}
	return []fix.Fix{found}
}
