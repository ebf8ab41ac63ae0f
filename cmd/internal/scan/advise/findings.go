package advise

import (
	"fmt"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
)

// describe returns the text of a finding, and its fixes unless fixesForNoNode chooses those. The cases are grouped like the
// kinds in package diagnose.
func (a *adviser) describe(f *diagnose.Finding) Advice {
	it := f.Item
	object := f.Objects[0]
	switch f.Kind {
	// A new Pod finds no node.
	case diagnose.VolumeUnreachable:
		return describeObstacle(a.Diagnosis, f.Fact)
	case diagnose.NoFit, diagnose.ClassFull, diagnose.Queued, diagnose.OwnConstraints, diagnose.CannotMove, diagnose.CannotStart,
		diagnose.CannotRestart, diagnose.NextRolloutStalls, diagnose.EmptyClass, diagnose.EmptyClassWhileRunning, diagnose.LacksResource,
		diagnose.RolloutStalled:
		return describeObstacle(a.Diagnosis, f.Fact).About(describeSymptom(f.Fact) + ": ")

	// A new Pod may lack room.
	case diagnose.AwaitsAutoscaler, diagnose.RoomInDoubt, diagnose.PreemptsForNow:
		return ofCapacity(f.Fact)

	// A restart is not known to be safe.
	case diagnose.Displaces, diagnose.MayDisplace:
		rival := describeObjects([]inventory.Object{f.Restart.Displaces.Object})
		problem := fmt.Sprintf("%s may have no room both for it and for %s, which needs the same nodes", f.Limit, rival)
		return newAdvice(problem, makeRoom(&diagnose.Fact{Item: it, Limit: f.Limit}))
	case diagnose.Preempts:
		return OfPreemption(it, a.LimitOf(it), f.Restart)
	case diagnose.InDoubt, diagnose.InDoubtWhileIdle:
		return OfUnknownRestart(f.Restart)

	// A Pod is Pending now.
	case diagnose.PendingWithoutClass:
		return describePendingAnyway(f.Fact)
	case diagnose.PendingUntilRecreated, diagnose.PendingUntilChange:
		if removal := describeRemoval(it); removal != "" {
			return newAdvice("Pending: "+removal, fixbuilder.KeepInjection)
		}
		w := targetOf(a.Cluster, it)
		return newAdvice(a.describeStaleInjection(it), a.replacePending(w, unschedulablePods(w.Workload)))
	case diagnose.Stale, diagnose.StaleOutside:
		return a.adviseOnStale(f)
	case diagnose.DriverMissing:
		problem := fmt.Sprintf("its volume cannot be mounted, because node %s lacks the CSI driver %s", f.Node, f.Cause.Term)
		return newAdvice(problem, RunDriver("that driver", "there"))
	case diagnose.AwaitsVolume:
		problem := fmt.Sprintf("Pod %s is Pending, and its claim %s has no volume yet", it.Object.Name, f.Claim)
		return newAdvice(problem, fix.Fix{Kind: fix.Inspect, Actor: fix.User,
			Text: "if that lasts, read the Events of the claim, and check the provisioner of its StorageClass"})

	// Events show that Pods were not created.
	case diagnose.DeniedDespiteTemplate:
		return describeObservedDenial(it.Workload, f.Event)
	case diagnose.DeniedUnknownOwner, diagnose.DeniedRecently:
		problem := fmt.Sprintf("the server denied one of its Pods at %s: %s", f.Event.LastTimestamp.UTC().Format(time.RFC3339), f.Event.Message)
		return newAdvice(problem, correctIn(object, "make the change that the denial names, unless that was done since"))
	case diagnose.DeniedWithoutOwner:
		return describeOwnerless(f.Objects)
	case diagnose.CreateFailed:
		return newAdvice(fmt.Sprintf("it %s. Its controller reports: %s", DescribeMissing(it.Workload.Missing), f.Failure))
	case diagnose.CreateFailedEarlier:
		const format = "it %s, and its template passes now. Its controller is in backoff after this error: %s"
		return newAdvice(fmt.Sprintf(format, DescribeMissing(it.Workload.Missing), f.Failure), endBackoff(targetOf(a.Cluster, it)))

	// A class annotation or label has no effect.
	case diagnose.KeyIgnored, diagnose.ReleaseKeyMistake:
		if f.Mistake == nil { // no fix is known, and Source already describes the ignored key
			return newAdvice(f.Source)
		}
		return newAdvice(f.Mistake.Problem, f.Mistake.Fix)
	case diagnose.NamespaceExcluded:
		problem := fmt.Sprintf("annotation %s has no effect, because namespace %s is excluded from the webhook", policy.ClassAnnotation, object.Namespace)
		return newAdvice(problem, correct("remove the annotation"))
	case diagnose.NamespaceUngoverned:
		suggestInjection := it.Review.Verdict.HasViolation() // the verdict has a denial or a tolerated violation
		return notGovernedAdvice(f.Source, object.Namespace, suggestInjection)

	// The result depends on another admission plugin.
	case diagnose.NeedsAssumedConstraint, diagnose.NeedsAddedConstraint, diagnose.LimitedByAddedConstraint,
		diagnose.ConflictsWithInjection, diagnose.RejectedByPlugin, diagnose.AnnotationInactive:
		return describePlugins(f.Fact)

	// Other faults of a workload.
	case diagnose.OnReservedNode:
		return newAdvice(describeReservedNode(f.Fact), reservedNodeFixes(a.Cluster, a.restarts, f.Fact)...)
	case diagnose.JobDenied:
		problem := fmt.Sprintf("the Pods of Job %s are denied, and its template cannot be changed", it.TemplateOf.Owner.Name)
		return newAdvice(problem, a.jobFixes(it)...)
	case diagnose.HookUnlabelled:
		return newAdvice("a Helm hook has no Flux label, so the class of its release does not apply to it",
			correct("in the chart, give the hook the label "+lineage.LabelFluxName+" with the name of its HelmRelease"))
	case diagnose.Skewed:
		problem := fmt.Sprintf("its Pods lack the spread of %s over %s: their skew is %d, and maxSkew is %d", f.Limit, f.Spread.Key, f.Spread.Skew, f.Spread.MaxSkew)
		return newAdvice(problem, a.restarts.fixFor(targetOf(a.Cluster, it)))
	case diagnose.SingleDomain:
		return a.describeSingleDomain(f.Fact)
	case diagnose.NodeAgentInDeny:
		return newAdvice("in deny mode, a new node does not get this node agent while the admission server is down. If nodes need the agent to run Pods, the server may be unable to start again", leaveDenyMode)
	case diagnose.CertManagerInDeny:
		return newAdvice("in deny mode, cert-manager gets no new Pod while the admission server is down. If it issues the server's certificate and that expires, neither can recover", leaveDenyMode)
	case diagnose.TemplateOutdated:
		if it.DaemonNodes.Reservations.AwaitsNodes {
			return a.adviseOnReservations(it)
		}
		return newAdvice(describeOutdatedTemplate(it.DaemonNodes), a.restarts.fixFor(targetOf(a.Cluster, it)))
	case diagnose.NoDaemonNodes:
		return describeNoDaemonNodes(f.Fact)
	case diagnose.QueuedByKueue:
		return describeQueue(f.Queue)

	// Faults of a release.
	case diagnose.ReleaseUngoverned:
		source := "annotation " + policy.ClassAnnotation + " of HelmRelease " + object.Name
		const suggestInjection = false
		return notGovernedAdvice(source, f.Release.TargetNamespace(), suggestInjection)
	case diagnose.ClassChanging, diagnose.ClassChangeStuck:
		return describeClassChange(f.Release, f.Group.Class)
	case diagnose.SchemaClosed:
		return describeClosedSchema(f.Release.Object, f.Group.Class)
	case diagnose.ReleaseUnreached:
		return describeUnreached(f.Release.Pods, f.Group.Class)
	}
	return Advice{} // OnItem explains the findings that a verdict shows
}

// describeSingleDomain does not offer minDomains as the fix, because Pods stay Pending if no other domain can get a node.
func (a *adviser) describeSingleDomain(f *diagnose.Fact) Advice {
	problem := fmt.Sprintf("%s spreads it over %s, but all its Pods are in %s", f.Limit, f.Spread.Key, f.Spread.Domain)
	switch {
	case f.Spread.RestartHelps:
		return newAdvice(problem, a.restarts.fixFor(targetOf(a.Cluster, f.Item)))
	case len(f.Item.Claims) > 0:
		return newAdvice(problem + ", where their volumes may keep them")
	}
	return newAdvice(problem, fix.Fix{Kind: fix.AddNodes, Actor: fix.Admin,
		Text: "add a node in another domain to the class; an autoscaler may remove it again unless the spread has minDomains"})
}

// constraintCauses are the causes for which one Pod is enough to explain a constraint of the whole workload.
var constraintCauses = []restart.CauseKind{restart.CauseSpread, restart.CauseAntiAffinity, restart.CauseResource}

// detailsOf returns what the facts of a finding add to its text: each volume and reserved node, and the
// scheduler's summary for the last Pod that fails on each constraint. A finding merges the facts of several Pods,
// but its text describes only one, f.Fact. The volume or node of that one is therefore left out.
func detailsOf(f *diagnose.Finding) []string {
	type constraint struct {
		kind     restart.CauseKind
		term     string
		observed bool
	}
	positions := map[constraint]int{} // in details

	var details []string
	for _, fact := range f.Facts {
		c := fact.Cause
		// If the cause has Taints, its Detail is about a node without the resource, and would contradict the text.
		failsOnConstraint := c != nil && slices.Contains(constraintCauses, c.Kind) && len(c.Taints) == 0 && !fact.Remedy.Excluded
		if failsOnConstraint {
			// Keep one detail for each constraint. That of a later Pod overwrites that of an earlier one.
			key := constraint{c.Kind, c.Term, fact.Observed}
			if at, listed := positions[key]; listed {
				details[at] = c.Detail
			} else {
				positions[key] = len(details)
				details = append(details, c.Detail)
			}
		} else if place := describePlace(fact); place != "" && !slices.Contains(details, place) {
			details = append(details, place)
		}

		if len(details) == MaxNames {
			break
		}
	}

	inText := describePlace(f.Fact)
	return slices.DeleteFunc(slices.Compact(details), func(detail string) bool { return detail == inText })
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

// correct returns a fix that asks the user for a change, and has only text.
func correct(text string) fix.Fix { return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text} }

// correctIn is like correct, and names the object to change.
func correctIn(object inventory.Object, text string) fix.Fix {
	return fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: text, Object: fixObject(object)}
}

// leaveDenyMode has no command, because leaving deny mode lifts the restriction of the whole namespace.
var leaveDenyMode = fix.Fix{Kind: fix.Correct, Actor: fix.Admin,
	Text: "run it in a namespace that is in warn mode or in the chart value excludedNamespaces; an AffinityExemption does not help during an outage"}

func notGovernedAdvice(source, namespace string, suggestInjection bool) Advice {
	return newAdvice(fmt.Sprintf("%s has no effect, because namespace %s is not governed", source, namespace), governFix(namespace, suggestInjection))
}

// describeObjects names the first few objects.
func describeObjects(objects []inventory.Object) string {
	const maxObjects = 3 // fewer than MaxNames, because each has a kind and a namespace
	var names []string
	for _, o := range objects[:min(len(objects), maxObjects)] {
		names = append(names, o.Kind+" "+o.Namespace+"/"+o.Name)
	}
	return bounded.JoinTruncated(names, maxObjects, len(objects))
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

// jobFixes returns the fixes for a Job whose Pods are denied. The template of a Job is immutable.
func (a *adviser) jobFixes(job *admit.Item) []fix.Fix {
	// The fixes of the verdict edit the top-level workload, so they suit only a Job that is that workload itself.
	isTopLevel := job.Workload != nil && job.Workload.Object == job.Object
	if isTopLevel && len(job.Review.Verdict.Fixes) > 0 {
		return a.proposeForVerdict(job)
	}

	f := correct("correct its manifest, delete the Job and create it again")
	if refs := job.TemplateOf.Owner.Owners; len(refs) > 0 {
		f.Text = fmt.Sprintf("correct %s %s first, and then delete the Job, so that it is replaced", refs[0].Kind, refs[0].Name)
	}
	return []fix.Fix{f.WithRisk("this discards the Job's progress")}
}

func describeObservedDenial(w *admit.Workload, denial *corev1.Event) Advice {
	effect := "it " + DescribeMissing(w.Missing)
	if w.Gated > 0 {
		effect = fmt.Sprintf("%d of its Pods stay gated", w.Gated)
	}

	quote := bounded.Shorten(denial.Message, 1024)
	if slices.ContainsFunc(w.Items, func(it *admit.Item) bool { return it.Verdict == review.Unknown }) {
		return newAdvice(effect + ". The server's last denial was: " + quote)
	}

	problem := effect + ", and the server has denied them although the template passes. The last denial was: " + quote
	const next = "if the cause was just fixed, wait for the controller's next attempt; otherwise look for another webhook or controller that changes the Pods"
	return newAdvice(problem, fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: next})
}

func describeOwnerless(pods []inventory.Object) Advice {
	var others string
	if len(pods) > 1 {
		others = "the same applies to " + describeObjects(pods[1:])
	}
	problem := fix.Clauses("the server recently denied it, and it has no owner that would show the failure", others)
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

func describeOutdatedTemplate(nodes *admit.DaemonNodes) string {
	var effects []string
	if nodes.Lost > 0 {
		effects = append(effects, fmt.Sprintf("loses %d node(s)", nodes.Lost))
	}
	if nodes.Gained > 0 {
		effects = append(effects, fmt.Sprintf("gains %d node(s)", nodes.Gained))
	}
	return "its template predates the policy, so the DaemonSet " + strings.Join(effects, " and ") + " at its next rollout"
}
