package advise

import (
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/audit/internal/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides when to advise replacing Pods, and builds those commands. Running Pods are restarted if they
// are outside their class (explainOutside), and for the findings OnReservedNode, Skewed and TemplateOutdated.
// forScenario postpones any restart that would not move them yet.

// explainOutside explains why an admitted Pod is on a node outside its class, or may be. It advises a restart
// unless one of the obstacles below is known.
func (r *Result) explainOutside(it *admit.Item) Advice {
	w, problem := it.Workload, "it was created before its class applied"
	switch {
	case it.Reason == review.Exempt:
		return newAdvice("an AffinityExemption allows it outside its class or tenant fence")
	case it.Reason == review.ClassChanging:
		return newAdvice("it satisfies a previous class of its release, which is accepted until the release is Ready")
	case !it.Outdated:
		problem = "its constraints satisfy the class, but its node is outside the class"
	}
	if t := w.Template(); t != nil && t != it && t.Message != "" && t.Reason != review.Gated {
		return Advice{problem + "; do not delete it yet, because its template must be fixed first", r.explain(t).Fixes}
	}
	if p := r.find(w, diagnose.ReasonVolumeOutsideClass, diagnose.ReasonPendingInClass, diagnose.ReasonNoNodeInClass, diagnose.ReasonMayStayPending); p != nil {
		return Advice{problem + "; do not delete it yet, because a replacement would stay Pending", p.Fixes}
	}
	if p := r.find(w, diagnose.ReasonWouldPreempt); p != nil {
		return Advice{problem + "; do not delete it yet, because a replacement would evict other Pods", p.Fixes}
	}
	for _, other := range w.Items {
		if other.IsUnschedulable() && !other.Outdated {
			return newAdvice(fmt.Sprintf("%s; a restart would not help, because the new Pod %s is Pending", problem, other.Object.Name), previewFix(r.cluster, other))
		}
	}
	return newAdvice(problem, targetOf(r.cluster, it).restart())
}

// forScenario adapts advice that rests on settings which a namespace does not have yet.
func (r *Result) forScenario(namespace string, advice Advice) Advice {
	turnedOn, injectionIsAssumed := r.cluster.Injection[namespace]
	if injectionIsAssumed && !turnedOn { // it is still on, so turning it on is no fix
		advice.Fixes = without(advice.Fixes, fix.EnableInjection)
	}
	settings := r.cluster.Settings(namespace)
	awaitsAdoption := turnedOn || settings.Mode == "" && (r.cluster.Adoption || settings.Inject)
	if awaitsAdoption && len(advice.Fixes) > 0 && advice.Fixes[0].Kind == fix.Recreate {
		advice.Fixes = slices.Clone(advice.Fixes)
		first := &advice.Fixes[0]
		first.Text, first.Command = "adopt the namespace first, and only then "+first.Text, ""
	}
	return advice
}

// restart returns the fix that replaces running Pods. It has a command only if that keeps the other
// replicas running meanwhile.
func (w target) restart() fix.Fix {
	f := fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: fixObject(w.Object), Text: "delete its Pods one at a time"}
	switch {
	case w.isPod():
		f.Text = "delete the Pod and create it again"
	case w.RollsOut():
		return w.rolloutRestart()
	case w.Pods == 1:
		f.Text, f.Command = "delete the Pod", w.deleteCommand((*admit.Item).IsPod)
	}
	return f
}

func (w target) rolloutRestart() fix.Fix {
	object := fixObject(w.Object)
	return fix.Fix{Kind: fix.Recreate, Actor: fix.User, Object: object, Text: "restart it", Command: object.Kubectl("rollout restart")}
}

// replacePending returns the fix that replaces only the Pending Pods.
func (w target) replacePending() fix.Fix {
	if w.isPod() {
		return fix.Fix{Kind: fix.Recreate, Actor: fix.User, Text: "delete the Pod and create it again"}
	}
	return fix.Fix{Kind: fix.Recreate, Actor: fix.User, Text: "delete the Pending Pods", Command: w.deleteCommand((*admit.Item).IsUnschedulable)}
}

// thenReplacePending extends a fix that reaches only new Pods.
func (w target) thenReplacePending(f fix.Fix) fix.Fix {
	switch {
	case w.Pending == 0:
	case w.isPod():
		f.Text += ", and create the Pod again"
	case f.Kind == fix.NameClass && f.Field == "metadata.annotations": // the server caches an owner's class for five seconds
		f.Text += ", wait until the server sees it, and delete the Pending Pods"
		f.Command = fixbuilder.Sequence(f.Command, "sleep 6", w.deleteCommand((*admit.Item).IsUnschedulable))
	default:
		f.Text += ", and delete the Pending Pods"
		f.Command = fixbuilder.Sequence(f.Command, w.deleteCommand((*admit.Item).IsUnschedulable))
	}
	return f
}

// maxNamesInCommand limits the length of a command. The next scan reports the remaining objects.
const maxNamesInCommand = 50

// deleteCommand returns the command that deletes the selected Pods of the workload.
func (w target) deleteCommand(selects func(*admit.Item) bool) string {
	var names []string
	for _, it := range w.Items {
		if it.IsPod() && selects(it) {
			if names = append(names, it.Object.Name); len(names) == maxNamesInCommand {
				break
			}
		}
	}
	if len(names) == 0 {
		return ""
	}
	return fix.Object{Kind: state.Pod.Kind, Namespace: w.Object.Namespace, Name: names[0]}.Kubectl("delete --ignore-not-found", names[1:]...)
}
