package advise

import (
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file decides when to advise a restart, which moves the running Pods of a workload into their class. Run first
// calls examineRestarts, which finds out what each restart would cost. explainOutside then advises one only if nothing
// stands in its way. Last, forScenario postpones a restart that would not move the Pods yet.

// restarts maps a workload to a text that describes the cost of restarting it. An empty text means that the
// restart is known to be harmless. A workload without an entry was not examined.
type restarts map[*admit.Workload]string

// examineRestarts fills a.restarts. It covers the workloads whose Pods are outside their class, or have a finding
// that a restart resolves.
func (a *adviser) examineRestarts() {
	examine := func(w *admit.Workload) {
		if _, done := a.restarts[w]; w != nil && !done {
			a.restarts[w] = a.costOfRestart(w)
		}
	}

	for _, it := range a.Items {
		if isAdmittedElsewhere(it) && it.Reason != review.Exempt {
			examine(it.Workload)
		}
	}
	for _, f := range a.Findings {
		if f.Kind == diagnose.OnReservedNode || f.Spread != nil || f.Kind == diagnose.TemplateOutdated {
			examine(f.Item.Workload)
		}
	}
}

// isAdmittedElsewhere reports whether a Pod passes admission although it is outside its class, or may be.
func isAdmittedElsewhere(it *admit.Item) bool {
	mayBeOutside := it.Outside || it.Outdated || it.Reason == review.Exempt
	return !it.HasComplaint() && it.Governed && mayBeOutside
}

// explainOutside explains why an admitted Pod is on a node outside its class, or may be. If another finding
// stands in the way of a restart, it offers the fixes of that finding.
func (r *Explanations) explainOutside(it *admit.Item) Advice {
	switch it.Reason {
	case review.Exempt:
		return newAdvice("an AffinityExemption allows it outside its class or the allowed classes")
	case review.ClassChanging:
		return newAdvice("it satisfies a previous class of its release, which is accepted until the release is Ready")
	}

	if removal := describeRemoval(it); removal != "" && it.Outdated {
		return newAdvice(removal, fixbuilder.KeepInjection)
	}

	problem := "its constraints satisfy the class, but its node is outside the class"
	if it.Outdated {
		problem = "it was admitted without the current constraints of its class"
	}
	if it.IsScheduled() && r.cluster.UnreadNodes() != nil {
		problem += ", so it may run outside that class until a restart moves it"
	}
	keep := func(because string, fixes []fix.Fix) Advice {
		return newAdvice(problem+"; do not delete it yet, because "+because, fixes...)
	}

	// Advise a restart only if nothing stands in its way.
	w := it.Workload
	t := w.Template()
	hasSeparateTemplate := t != nil && t != it
	templateNeedsFix := hasSeparateTemplate && t.HasComplaint() && t.Reason != review.Gated // Gated only postpones the verdict
	if templateNeedsFix {
		return keep("its template must be fixed first", r.explain(t).Fixes)
	}
	if rejected := r.find(it, diagnose.ReasonRejectedByAdmission); rejected != nil {
		return keep("a replacement would be rejected", rejected.Fixes)
	}
	pending := r.find(it, diagnose.ReasonVolumeOutsideClass, diagnose.ReasonPendingInClass, diagnose.ReasonNoNodeInClass, diagnose.ReasonMayStayPending)
	if pending != nil {
		return keep("a replacement would stay Pending", pending.Fixes)
	}
	if preempts := r.find(it, diagnose.ReasonWouldPreempt); preempts != nil {
		return keep("a replacement would evict other Pods", preempts.Fixes)
	}

	// A Pending Pod that is not outdated already has the class, so the other replacements would be Pending too.
	for _, other := range w.Items {
		if other.IsUnschedulable() && !other.Outdated && sharesController(it, other) {
			return newAdvice(fmt.Sprintf("%s; a restart would not help, because the new Pod %s is Pending", problem, other.Object.Name), previewFix(r.cluster, other))
		}
	}
	return newAdvice(problem, r.restarts.fixFor(targetOf(r.cluster, it)))
}

// forScenario adapts the advice of a scan that assumes other settings than the namespace has, in two ways:
//   - If the scan assumes that injection is off, the fix that turns it on is removed.
//   - A restart is postponed until the settings apply. For example, in the scan for an adoption, "restart it"
//     becomes "adopt the namespace first, and only then restart it", and loses its command.
func forScenario(c *inventory.Cluster, namespace string, advice Advice) Advice {
	// In the cluster, injection is still on, so turning it on is no fix.
	injects, isOverridden := c.Injection[namespace]
	assumesInjectionOff := isOverridden && !injects
	if assumesInjectionOff {
		advice.Fixes = without(advice.Fixes, fix.EnableInjection)
	}
	if !c.AwaitsSettings(namespace) {
		return advice
	}

	// A restart would not move the Pods until the assumed settings apply.
	first := "adopt the namespace"
	if c.Change != nil {
		first = "apply the change"
	} else if c.AssumedSettings {
		first = "apply the settings"
	}
	advice.Fixes = slices.Clone(advice.Fixes)
	for i := range advice.Fixes {
		if f := &advice.Fixes[i]; f.Kind == fix.Recreate {
			f.Before, f.Command = first, ""
		}
	}
	return advice
}

// thenReplacePending extends a fix that reaches only new Pods.
func (w target) thenReplacePending(f fix.Fix) fix.Fix {
	startsRollout := w.Kind == inventory.Deployment && strings.HasPrefix(f.Field, "spec.template.")
	if w.Pending == 0 || startsRollout {
		return f
	}
	if w.isPod() {
		f.Then = fixbuilder.RecreatePod
		return f
	}

	// The server caches an owner's class for five seconds, but reads that of a StatefulSet live.
	if namesClass := f.Kind == fix.ChooseClass || f.Kind == fix.NameClass; namesClass && w.Kind != inventory.StatefulSet {
		return w.withReplacement(f, "wait ten seconds, and ")
	}
	return w.withReplacement(f, "")
}

// withReplacement returns a fix with the step that replaces the Pending Pods. wait precedes that step.
func (w target) withReplacement(f fix.Fix, wait string) fix.Fix {
	if f.Then != "" { // it recreates the whole workload
		return f
	}
	step, risk := describeReplacement(w.Workload, unschedulablePods(w.Workload))
	f.Then = wait + step
	return f.WithRisk(risk)
}
