package advise

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/repair"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// This file chooses the changes that package repair tries for Pending Pods.

// fixesForCause proposes the changes that remove the Cause of a fact. They come from three sources:
//
//   - Package repair tries changes, such as a toleration or another class.
//   - leaveDefault takes a default class away from the workload.
//   - fallback has the caller's general advice for the cause, such as adding a node. Nothing has tried it.
func (a *adviser) fixesForCause(f *diagnose.Fact, fallback []fix.Fix) []fix.Fix {
	if f.Cause.LacksDriver { // the nodes are at fault, and not the workload
		return fallback
	}

	// describeCause proposes an inspection only for a cause that it has no advice on. Replace all advice with
	// previewFix, which is the same inspection with the command that runs it.
	if f.Item.Workload != nil && len(fallback) > 0 && fallback[0].Kind == fix.Inspect {
		return []fix.Fix{previewFix(a.Cluster, f.Item)}
	}

	var found []fix.Fix
	if a.canSearch(f) {
		found = a.searchByCause(f, f.Item.TemplateOrSelf())
	}
	if len(found) > 0 && !needsDecision(found[0].Kind) { // it gives up nothing, so it needs no alternative
		return found
	}
	if !hasKind(found, fix.ChooseClass) {
		found = append(found, a.leaveDefault(f)...)
	}

	// To add another kind of node, such as one with a GPU or another architecture, would change what the class means to
	// all its workloads. That is advised only if the workload has no other class to go to.
	needsOtherKindOfNode := f.Cause.Kind == restart.CauseSelector || f.Cause.Kind == restart.CauseResource
	if needsOtherKindOfNode && (hasKind(found, fix.ChooseClass) || hasKind(found, fix.CreateClass)) {
		return found
	}
	return slices.Concat(found, fallback)
}

// canSearch reports whether the simulation can reproduce the failure of a fact, and an edit of the constraints could end it.
func (a *adviser) canSearch(f *diagnose.Fact) bool {
	if f.Item.Workload == nil { // only its volumes are checked (see admit.Storage), so there is nothing to edit
		return false
	}

	canSimulate := f.Item.TemplateOrSelf().HasFullSpec() && a.Cluster.UnreadNodes() == nil
	// A volume outside the class is found without a simulation, so it has no Failure.
	modelShowsFault := f.Restart.Failure != nil || f.Cause.Kind == restart.CauseVolume
	// If an old Pod holds the volume that a new Pod needs, only the update strategy Recreate helps.
	needsRecreate := f.Cause.Kind == restart.CauseRollout && f.Cause.VolumeInUse
	return canSimulate && modelShowsFault && !needsRecreate
}

func hasKind(fixes []fix.Fix, kind fix.Kind) bool {
	return slices.ContainsFunc(fixes, func(f fix.Fix) bool { return f.Kind == kind })
}

// searchByCause tries the changes that can remove the cause of a fact. source is the template to change, or else
// the Pod.
func (a *adviser) searchByCause(f *diagnose.Fact, source *admit.Item) []fix.Fix {
	search := a.newSearch(f, source)
	switch f.Cause.Kind {
	case restart.CauseRollout:
		return slices.Concat(allowUnavailable(a.trials, targetOf(a.Cluster, source)), search.RelaxInjectedSpread())
	case restart.CauseTaint:
		return search.Tolerate(blockingTaints(f)...)
	case restart.CauseSpread:
		return search.RelaxSpread(f.Cause.Term)
	case restart.CauseAntiAffinity:
		return search.RelaxInjectedSpread()
	case restart.CauseVolume:
		return slices.Concat(search.RelaxInjectedSpread(), search.OtherClass())
	case restart.CauseResource:
		isDevice := strings.Contains(f.Cause.Term, "/")
		if isDevice && len(f.Cause.Taints) == 0 && f.Limit.HasClasses() { // usually another class has it, even if none is free now
			fitting := search.FittingClasses()
			if full := a.chooseFullClass(f, search); len(fitting) == 0 && full != nil {
				return full
			}
			return search.Choose(fitting)
		}
		return search.OtherClass()
	case restart.CauseSelector:
		return search.ClassOrConstraint()
	}
	return nil
}

// hasDefaultClass reports whether a Pod or template has a class that nobody named for it.
func hasDefaultClass(it *admit.Item) bool {
	facts := it.Current().Facts()
	if facts.DefaultClass {
		return true
	}

	// Its release may have got a default class. With a second class, somebody has named that one for the Pod.
	return len(facts.Classes) == 1 && fixbuilder.HasDefaultClass(facts.Release)
}

// leaveDefault returns the fixes that take a default class away from a workload, if that class lacks the nodes
// which the workload's constraints, volumes or requests need. Otherwise it returns nil.
func (a *adviser) leaveDefault(f *diagnose.Fact) []fix.Fix {
	failsWithoutClass := f.Restart.Failure != nil && f.Restart.Failure.Blame == restart.BlameOther
	if !f.Cause.LacksSuitableNodes() || failsWithoutClass || !hasDefaultClass(f.Item) {
		return nil
	}

	// In a restricted namespace, offer the fixes only if the default comes from a release and the namespace allows
	// several classes. Such a namespace limits a Pod to its allowed classes even without a default, so only another
	// allowed class can help. searchByCause tries those classes for any other default, but package repair never
	// changes the class of a release.
	namespace := f.Item.Object.Namespace
	comesFromRelease := !f.Item.Current().Facts().DefaultClass // the other case of hasDefaultClass
	nsPolicy := a.Cluster.State.Policy().NamespacePolicy(namespace)
	hasUntriedClasses := comesFromRelease && len(nsPolicy.Allowed) > 1
	if !nsPolicy.Restricted || hasUntriedClasses {
		return fixbuilder.LeaveDefault(namespace, comesFromRelease, targetOf(a.Cluster, f.Item).thenReplacePending)
	}
	return nil
}

// newSearch returns the repair.Search for the workload of a fact. source is the template to change, or else the Pod.
// The Search accepts an edit whose outcome is unknown. offerPatch later keeps its patch only if the Pods would run.
func (a *adviser) newSearch(f *diagnose.Fact, source *admit.Item) *repair.Search {
	c := a.Cluster
	w := targetOf(c, source)
	namespaceInjects := c.Settings(w.Object.Namespace).Inject && source.Governed

	search := &repair.Search{
		Target:     w.editable(),
		Owner:      w.Owner,
		Release:    w.Release,
		Classes:    source.Facts().Classes,
		Limit:      f.Limit,
		ClassOwner: source.Facts().ClassOwner,
		Own:        ownPod(source),
		Injection:  f.Item.Current().NextInjection(),
		Injects:    namespaceInjects || source.Injected,
		LacksGrant: f.Remedy.Forbidden != nil,
		Nodes:      a.StartedNodes(), // so that no fix tolerates a startup taint
		Policy:     c.State.Policy(),
		Runs:       func(pod *corev1.Pod) bool { return a.tryEdit(source, pod) != restart.Pending },
		MayOffer: func(class *affinityclass.Class) bool {
			return a.knowsVolumes(w.Workload) && a.MayOffer(source, class)
		},
		Sort: func(classes []*affinityclass.Class) []*affinityclass.Class {
			return a.CurrentFirst(w.Workload, classes)
		},
		ThenReplacePending: w.thenReplacePending,
		NodeBeforeChange:   c.NodeBeforeChange,
	}
	for _, it := range w.Items {
		search.Tolerated = append(search.Tolerated, it.AsStored().PlacementSpec().Tolerations...)
	}
	if f.Restart.Failure != nil {
		search.Pending = f.Restart.Failure.Pod
	}
	return search
}

// allowUnavailable returns the fix that lets a Deployment delete an old Pod before its replacement runs. It returns
// nil if the rollout would stall even then.
func allowUnavailable(trials Trials, w target) []fix.Fix {
	if w.Kind != inventory.Deployment || w.Template() == nil || !trials.FitsWithOneUnavailable(w.Workload) {
		return nil
	}

	const field = "spec.strategy.rollingUpdate.maxUnavailable"
	f := correctIn(w.Object, "set "+field+" to 1, so that an old Pod stops first")
	f.Text += w.editable().Source // says where to make the change, if a tool would revert a direct edit
	f.Field = field

	cost := "each rollout then runs with one Pod fewer"
	if w.Status().Wanted == 1 {
		cost = "it is then down during each rollout"
	}
	return []fix.Fix{withCost(f, cost)}
}
