package advise

import (
	"maps"
	"slices"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file advises on admission verdicts. adviseOnVerdicts runs once during a scan, and tries the fixes of each
// violation. The reports later call OnItem, which combines that advice with the other findings about the workload.

// OnItem explains the verdict on a Pod or template, or else why a Pod is outside its class.
func (r *Explanations) OnItem(it *admit.Item) Advice {
	advice := r.awaitingData.protect(it, r.explain(it))
	return forScenario(r.cluster, it.Object.Namespace, r.withOwnerPermission(it, advice))
}

// OnAuditEntry is like OnItem for an audit, which also reports the verdict v in a namespace that is not governed.
// During an adoption, a denied Pod gets an exemption for its workload as its last fix. That replaces any other
// exemption.
func (r *Explanations) OnAuditEntry(it *admit.Item, v *review.Verdict) Advice {
	if !it.Governed {
		return forScenario(r.cluster, it.Object.Namespace, OfVerdict(v))
	}

	advice := r.OnItem(it)
	isDeniedPod := it.IsPod() && !it.Gated && admit.ViolatesClass(v.Kind, v.Reason)
	if r.cluster.Adoption && isDeniedPod {
		return advice.withFixes(fix.Order(append(without(advice.Fixes, fix.Exempt), exemptionFix(r.cluster, it)))...)
	}
	return advice
}

// explain returns the advice on the verdict of a Pod or template. If another finding must be resolved first, the advice has
// the fixes of that finding.
func (r *Explanations) explain(it *admit.Item) Advice {
	switch {
	case isAdmittedElsewhere(it):
		return r.explainOutside(it)
	case !it.HasComplaint() || !it.Governed:
		return newAdvice(it.Message)
	}
	violation := withPlugins(r.verdicts[it], targetOf(r.cluster, it).Plugins())

	// Admission reads no volumes. If one is outside the class, the verdict's fix would only turn denied Pods into Pending ones.
	if stranded := r.find(it, diagnose.ReasonVolumeOutsideClass); stranded != nil && it.Reason.LeavesClass() {
		return Advice{Problem: violation.Problem + ", and " + stranded.Problem, Fixes: stranded.Fixes, Cause: stranded.Cause, Quotes: violation.Key()}
	}

	// A denial takes no running Pod off reserved nodes. But if only a restart would, the new Pods must be admitted first.
	foreign := r.find(it, diagnose.ReasonForeignPod)
	if foreign != nil && admit.ViolatesClass(it.Review.Verdict.Kind, it.Reason) && foreign.Fixes[0].Kind != fix.Recreate {
		return violation.withFixes(foreign.Fixes...)
	}
	return violation
}

// adviseOnVerdicts tries the fixes of each Pod and template that violates the policy.
func (a *adviser) adviseOnVerdicts() map[*admit.Item]Advice {
	all := map[*admit.Item]Advice{}
	for _, it := range a.Items {
		if !it.HasComplaint() || !it.Governed || it.WaitsAfterRestore() {
			continue
		}

		// A Pod gets the advice of its template if both have the same reason, so the Pods of a workload agree.
		// The templates come first in a.Items, so that advice exists already.
		template := targetOf(a.Cluster, it).Template()
		sameAsTemplate := template != nil && template.HasComplaint() && template.Reason == it.Reason && template.Verdict == it.Verdict
		if ofTemplate, advised := all[template]; advised && sameAsTemplate && !it.Gated {
			all[it] = ofTemplate
			continue
		}

		advice := OfVerdict(it.Review.Verdict)
		if len(advice.Fixes) > 0 {
			advice = advice.withFixes(a.offer(it, a.proposeForVerdict(it))...)
		}
		all[it] = advice
	}
	return all
}

// proposeForVerdict returns the fixes of a verdict, completed with what only a scan knows.
func (a *adviser) proposeForVerdict(it *admit.Item) (proposed []fix.Fix) {
	fixes := it.Review.Verdict.Fixes
	isCreatedPod := it.Request.Stored && !it.Gated                                   // its constraints are immutable
	mayLackGrant := hasKind(fixes, fix.GrantClass) || hasKind(fixes, fix.AllowClass) // no class is then listed

	for _, f := range fixes {
		switch {
		case f.Kind == fix.Exempt && it.Verdict == review.Denied:
			f = withDaemonExemption(it, f)
		case f.Kind == fix.ChooseClass && !mayLackGrant:
			f = a.narrowChoice(it, f)
		case isCreatedPod && f.Patch != "" && f.Object == fixObject(it.Object):
			f.Then = fixbuilder.RecreatePod
		}
		proposed = append(proposed, f)
	}
	return proposed
}

// narrowChoice returns a choice of a class that lists only those in which a trial places all Pods of a workload. A verdict
// knows neither where they run, nor where their volumes are.
func (a *adviser) narrowChoice(it *admit.Item, choice fix.Fix) fix.Fix {
	editable := targetOf(a.Cluster, it).editable()
	if !it.TemplateOrSelf().HasFullSpec() || a.Cluster.UnreadNodes() != nil || !a.MayTryClasses() {
		return editable.WithClasses(choice, nil)
	}

	s := a.searchFor(it)
	if classes := s.fittingClasses(); len(classes) > 0 {
		return editable.WithClasses(choice, classes)
	}

	classes := s.withoutNodeConstraints().fittingClasses()
	narrowed := editable.WithClasses(choice, classes)
	if len(classes) > 0 {
		narrowed.Also = fixbuilder.RemoveExcludingConstraints
	}
	return narrowed
}

// withoutNodeConstraints returns the search for a Pod that selects only its platform.
func (s *search) withoutNodeConstraints() *search {
	relaxed := *s
	relaxed.own = s.own.DeepCopy()
	if affinity := relaxed.own.Spec.Affinity; affinity != nil {
		affinity.NodeAffinity = nil
	}
	maps.DeleteFunc(relaxed.own.Spec.NodeSelector, func(key, _ string) bool { return !fixbuilder.IsPlatformLabel(key) })
	return &relaxed
}

func hasKind(fixes []fix.Fix, kind fix.Kind) bool {
	return slices.ContainsFunc(fixes, func(f fix.Fix) bool { return f.Kind == kind })
}

func without(fixes []fix.Fix, kind fix.Kind) []fix.Fix {
	return slices.DeleteFunc(slices.Clone(fixes), func(f fix.Fix) bool { return f.Kind == kind })
}
