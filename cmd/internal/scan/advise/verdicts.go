package advise

import (
	"cmp"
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
		advice.Fixes = fix.Order(append(without(advice.Fixes, fix.Exempt), exemptionFix(r.cluster, it)))
	}
	return advice
}

func without(fixes []fix.Fix, kind fix.Kind) []fix.Fix {
	return slices.DeleteFunc(slices.Clone(fixes), func(f fix.Fix) bool { return f.Kind == kind })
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
			advice.Fixes = a.offer(it, a.proposeForVerdict(it))
		}
		all[it] = advice
	}
	return all
}

// proposeForVerdict returns the fixes of a verdict, corrected by what only a scan knows.
func (a *adviser) proposeForVerdict(it *admit.Item) []fix.Fix {
	proposed := slices.Clone(it.Review.Verdict.Fixes)
	isCreatedPod := it.Request.Stored && !it.Gated
	mayLackGrant := hasKind(proposed, fix.GrantClass) || hasKind(proposed, fix.AllowClass) // no class is then listed
	for i, f := range proposed {
		if isCreatedPod && f.Patch != "" && f.Object == fixObject(it.Object) {
			proposed[i].Text += ", and create the Pod again" // its constraints are immutable
		}
		if f.Kind == fix.Exempt && it.Verdict == review.Denied {
			proposed[i] = withDaemonExemption(it, f)
		}
		if f.Kind == fix.ChooseClass && !mayLackGrant {
			proposed[i] = a.narrowChoice(it, f)
		}
	}
	return proposed
}

// narrowChoice lists only the classes in which a trial places all Pods of a workload. A verdict knows neither where
// they run, nor where their volumes are.
func (a *adviser) narrowChoice(it *admit.Item, choice fix.Fix) fix.Fix {
	w := targetOf(a.Cluster, it)
	source := cmp.Or(w.Template(), it)

	if !source.HasFullSpec() || a.Cluster.UnreadNodes() != nil || !a.MayTryClasses() {
		return w.editable().WithClasses(choice, nil)
	}

	search := a.newSearch(&diagnose.Fact{Item: it, Limit: a.LimitOf(it)}, source)
	if classes := search.FittingClasses(); len(classes) > 0 {
		return w.editable().WithClasses(choice, classes)
	}

	// Its own constraints may rule out every class.
	if affinity := search.Own.Spec.Affinity; affinity != nil {
		affinity.NodeAffinity = nil
	}
	maps.DeleteFunc(search.Own.Spec.NodeSelector, func(key, _ string) bool { return !fixbuilder.IsPlatformLabel(key) })
	classes := search.FittingClasses()
	choice = w.editable().WithClasses(choice, classes)
	if len(classes) > 0 {
		choice.Text += ", and remove the node constraints that exclude that class"
	}
	return choice
}

// explain returns the advice on the verdict of a Pod or template, or that of a finding which must be resolved first.
func (r *Explanations) explain(it *admit.Item) Advice {
	switch {
	case isAdmittedElsewhere(it):
		return r.explainOutside(it)
	case !it.HasComplaint() || !it.Governed:
		return newAdvice(it.Message)
	}

	advice := withPlugins(r.verdicts[it], targetOf(r.cluster, it).Plugins())

	// If a volume of the workload is outside its class, the verdict's fix would only turn denied Pods into Pending
	// ones, because admission reads no volumes. Offer the fixes for the volume instead.
	stranded := r.find(it, diagnose.ReasonVolumeOutsideClass)
	if stranded != nil && it.Reason.LeavesClass() {
		return Advice{advice.Problem + ", and " + stranded.Problem, stranded.Fixes}
	}

	// If Pods of the workload run on reserved nodes, a denial does not take them off, so offer the fixes of that finding.
	// The exception is a finding whose best fix is just a restart, because the new Pods would be denied.
	foreign := r.find(it, diagnose.ReasonForeignPod)
	if foreign != nil && admit.ViolatesClass(it.Review.Verdict.Kind, it.Reason) && foreign.Fixes[0].Kind != fix.Recreate {
		return Advice{advice.Problem, foreign.Fixes}
	}
	return advice
}
