package advise

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/diagnose"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// describe returns the text of a finding, and the fixes that need no simulation.
func (a *adviser) describe(f *diagnose.Finding) Advice {
	c, restarts := a.Cluster, a.restarts
	it, object := f.Item, f.Objects[0]
	switch f.Kind {
	case diagnose.VolumeUnreachable:
		return newAdvice(f.Volume.String(), moveData)
	case diagnose.NoFit, diagnose.ClassFull, diagnose.OwnConstraints, diagnose.CannotMove, diagnose.CannotStart,
		diagnose.EmptyClass, diagnose.EmptyClassWhileRunning, diagnose.LacksResource:
		advice := describeCause(f.Fact)
		return Advice{describeSymptom(f.Fact) + ": " + advice.Problem, advice.Fixes}
	case diagnose.NeedsReserved:
		problem := fmt.Sprintf("its new Pods would stay Pending: they tolerate every taint, but are kept off the reserved nodes of class %q, and no other node suits them", f.Class.Name())
		return newAdvice(problem, classref.Grant(object.Namespace, f.Class.Name()))
	case diagnose.AwaitsAutoscaler:
		return newAdvice(describeScaling(f.Fact))

	case diagnose.Displaces:
		rival := describeObjects([]inventory.Object{f.Restart.Displaces.Object})
		return newAdvice(fmt.Sprintf("%s may have no room both for it and for %s, which has yet to move there", f.Limit, rival), addCapacity(it, nil))
	case diagnose.Preempts:
		return describePreemption(it, f.Restart)
	case diagnose.InDoubt, diagnose.InDoubtWhileIdle:
		return describeDoubt(f.Restart)

	case diagnose.PendingWithoutClass:
		return newAdvice("Pending, but not because of its class: " + bounded.Shorten(f.Restart.Failure.Reason.Summary(), 256))
	case diagnose.PendingOlderInjection:
		return newAdvice(fmt.Sprintf("Pending, as it would be without a class, but its replacement fits in %s", f.Limit), a.replacePending(targetOf(c, it)))
	case diagnose.PendingWithoutTolerations:
		return newAdvice(fmt.Sprintf("Pending: it lacks the tolerations of %s, which its replacement gets", f.Limit), a.replacePending(targetOf(c, it)))
	case diagnose.PendingBeforeClass:
		return newAdvice(fmt.Sprintf("Pending: it was created before %s applied, and its replacement fits", f.Limit), a.replacePending(targetOf(c, it)))
	case diagnose.PendingBeforeTolerations:
		return newAdvice(fmt.Sprintf("Pending: it was created before %s got its tolerations", f.Limit), a.replacePending(targetOf(c, it)))

	case diagnose.DeniedDespiteTemplate:
		return describeObservedDenial(it.Workload, f.Event)
	case diagnose.DeniedUnknownOwner:
		return newAdvice(fmt.Sprintf("the server denied one of its Pods at %s: %s", f.Event.LastTimestamp.UTC().Format(time.RFC3339), f.Event.Message),
			correctIn(object, "make the change that the denial names in its Pod template, unless that was done since"))
	case diagnose.DeniedWithoutOwner:
		return describeOwnerless(f.Objects)
	case diagnose.CreateFailed:
		return newAdvice(fmt.Sprintf("it %s, and its class is not the cause. Its controller reports: %s", DescribeMissing(it.Workload.Missing), f.Failure))
	case diagnose.CreateFailedEarlier:
		return newAdvice(fmt.Sprintf("it %s, and its template passes now. Its controller reports: %s", DescribeMissing(it.Workload.Missing), f.Failure))

	case diagnose.KeyIgnored:
		if f.Mistake == nil {
			return newAdvice(f.Source)
		}
		return newAdvice(f.Mistake.Problem, f.Mistake.Fix)
	case diagnose.NamespaceExcluded:
		return newAdvice(fmt.Sprintf("annotation %s has no effect, because namespace %s is excluded from the webhook", policy.ClassAnnotation, object.Namespace), correct("remove the annotation"))
	case diagnose.NamespaceUngoverned:
		return notGovernedAdvice(f.Source, object.Namespace, it.Review.Verdict.Wrong())

	case diagnose.NeedsAssumedConstraint, diagnose.NeedsAddedConstraint, diagnose.LimitedByAddedConstraint,
		diagnose.ConflictsWithInjection, diagnose.RejectedByPlugin, diagnose.AnnotationInactive:
		return describePlugins(f.Fact)

	case diagnose.OnReservedNode:
		return Advice{describeReservedNode(f.Fact), reservedNodeFixes(c, restarts, f.Fact)}
	case diagnose.JobDenied:
		return Advice{fmt.Sprintf("the Pods of Job %s are denied, and its template cannot be changed", it.Templates.Owner.Name), jobFixes(it)}
	case diagnose.HookUnlabelled:
		return newAdvice("a Helm hook has no Flux label, so the class of its release does not apply to it",
			correct("in the chart, give the hook the label "+lineage.LabelFluxName+" with the name of its HelmRelease"))
	case diagnose.Skewed:
		return newAdvice(fmt.Sprintf("its Pods were created before %s spread them over %s: their skew is %d, and maxSkew is %d", f.Limit, f.Spread.Key, f.Spread.Skew, f.Spread.MaxSkew),
			restarts.fixFor(targetOf(c, it)))
	case diagnose.NodeAgentInDeny:
		return newAdvice("in deny mode, a new node does not get this node agent while the admission server is down. If nodes need the agent to run Pods, the server may be unable to start again", leaveDenyMode)
	case diagnose.CertManagerInDeny:
		return newAdvice("in deny mode, cert-manager gets no new Pod while the admission server is down. If it issues the server's certificate and that expires, neither can recover", leaveDenyMode)
	case diagnose.TemplateOutdated:
		return newAdvice(fmt.Sprintf("its template was injected before %s was edited, so its Pods may be missing on some nodes or remain on others", f.Limit), restarts.fixFor(targetOf(c, it)))
	case diagnose.QueuedByKueue:
		return describeQueue(f.Queue)

	case diagnose.ReleaseKeyMistake:
		return newAdvice(f.Mistake.Problem, f.Mistake.Fix)
	case diagnose.ReleaseUngoverned:
		return notGovernedAdvice("annotation "+policy.ClassAnnotation+" of HelmRelease "+object.Name, inventory.TargetNamespace(f.Release.Object), false)
	case diagnose.ClassChanging, diagnose.ClassChangeStuck:
		return describeClassChange(f.Release, f.Group.Class)
	case diagnose.SchemaClosed:
		return describeClosedSchema(f.Release.Object, f.Group.Class)
	case diagnose.ReleaseUnreached:
		return describeUnreached(f.Release.Pods, f.Group.Class)
	}
	return Advice{} // OnItem explains the findings that a verdict shows
}

// detailsOf returns what the facts of a finding add to its text.
func detailsOf(f *diagnose.Finding) (details []string) {
	type constraint struct {
		kind     restart.CauseKind
		term     string
		observed bool
	}
	positions := map[constraint]int{}
	for _, fact := range f.Facts {
		detail := describePlace(fact)
		if c := fact.Cause; c != nil && slices.Contains([]restart.CauseKind{restart.CauseSpread, restart.CauseAntiAffinity, restart.CauseResource}, c.Kind) {
			key := constraint{c.Kind, c.Term, fact.Observed}
			if at, listed := positions[key]; listed { // one Pod is enough to explain a constraint
				details[at] = c.Detail
			} else {
				positions[key], details = len(details), append(details, c.Detail)
			}
		} else if detail != "" && !slices.Contains(details, detail) {
			details = append(details, detail)
		}
		if len(details) == MaxNames {
			break
		}
	}
	own := describePlace(f.Fact)
	return slices.DeleteFunc(slices.Compact(details), func(detail string) bool { return detail == own })
}

// describePlace describes the volume or the reserved node of a fact, or returns "".
func describePlace(f *diagnose.Fact) string {
	switch f.Kind {
	case diagnose.VolumeUnreachable:
		return f.Volume.String()
	case diagnose.OnReservedNode:
		return describeReservedNode(f)
	}
	return ""
}

func correct(text string) fix.Fix { return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text} }

func correctIn(object inventory.Object, text string) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text, Object: fixObject(object)}
}

// leaveDenyMode has no command, because leaving deny mode lifts the fence of the whole namespace.
var leaveDenyMode = fix.Fix{Kind: fix.Correct, Actor: fix.Admin,
	Text: "run it in a namespace that is in warn mode or in the chart value excludedNamespaces; an AffinityExemption does not help during an outage"}

func notGovernedAdvice(source, namespace string, inject bool) Advice {
	return newAdvice(fmt.Sprintf("%s has no effect, because namespace %s is not governed", source, namespace), governFix(namespace, inject))
}

// describeObjects names the first few objects.
func describeObjects(objects []inventory.Object) string {
	var names []string
	for _, o := range objects[:min(len(objects), MaxNames)] {
		names = append(names, o.Kind+" "+o.Namespace+"/"+o.Name)
	}
	return bounded.JoinTruncated(names, MaxNames, len(objects))
}

// DescribeMissing says how many Pods a workload is missing.
func DescribeMissing(pods int) string {
	switch pods {
	case 0:
		return "cannot create Pods"
	case 1:
		return "is missing 1 Pod"
	}
	return fmt.Sprintf("is missing %d Pods", pods)
}

func jobFixes(job *admit.Item) []fix.Fix {
	isTopLevel := job.Workload != nil && job.Workload.Object == job.Object
	if isTopLevel && len(job.Review.Verdict.Fixes) > 0 {
		return job.Review.Verdict.Fixes
	}
	f := correct("correct its manifest, delete the Job and create it again")
	if refs := job.Templates.Owner.Owners; len(refs) > 0 {
		f.Text = fmt.Sprintf("correct %s %s first, and then delete the Job, so that it is replaced", refs[0].Kind, refs[0].Name)
	}
	return []fix.Fix{withCost(f, "this discards the Job's progress")}
}

func describeObservedDenial(w *admit.Workload, denial *corev1.Event) Advice {
	effect := "it " + DescribeMissing(w.Missing)
	if w.Gated > 0 {
		effect = fmt.Sprintf("%d of its Pods stay gated", w.Gated)
	}
	return newAdvice(fmt.Sprintf("%s, and the server has denied them although the template passes. The last denial was: %s", effect, bounded.Shorten(denial.Message, 1024)),
		fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "if the cause was just fixed, wait for the controller's next attempt; otherwise look for another webhook or controller that changes the Pods"})
}

func describeOwnerless(pods []inventory.Object) Advice {
	problem := "the server recently denied it, and it has no owner that would show the failure"
	if len(pods) > 1 {
		problem += "; the same applies to " + describeObjects(pods[1:])
	}
	inspect := fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "read the denial and its fix"}
	return newAdvice(problem, fixbuilder.WithAffinityctl(inspect, "denials -n %s", pods[0].Namespace))
}

func describeQueue(q *diagnose.Queue) Advice {
	problem := fmt.Sprintf("Kueue adds the node labels and tolerations of a flavor of queue %s, which may be outside its class", q.Name)
	if len(q.Flavors) > 0 {
		problem = fmt.Sprintf("Kueue admitted it to flavor %s of queue %s, which constrains its Pods, and it holds that quota", strings.Join(q.Flavors, ", "), q.Name)
	}
	return newAdvice(problem, fix.Fix{Kind: fix.ChangeQueue, Actor: fix.User,
		Text: "use a queue whose flavors are inside its class, or add the class's nodeSelector to each Pod template that lacks it and recreate the workload"})
}
