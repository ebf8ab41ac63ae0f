package advise

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// search tries edits of one workload whose Pods find no node. Each of its methods tries one kind of edit, and returns nil
// if the Pods would still be denied or find no node. It accepts an edit whose outcome is unknown. offerPatch later keeps
// the patch only if the Pods would run.
type search struct {
	*adviser
	fact     *diagnose.Fact
	source   *admit.Item // the template to change, or else the Pod
	workload target
	own      *corev1.Pod // the Pod of source as its author wrote it
	nsPolicy *policy.NamespacePolicy
}

// maxTrials limits the edits of one kind that are tried for one workload.
const maxTrials = 16

func (a *adviser) newSearch(f *diagnose.Fact, source *admit.Item) *search {
	return &search{
		adviser: a, fact: f, source: source, workload: targetOf(a.Cluster, source), own: ownPod(source),
		nsPolicy: a.Cluster.Policy().NamespacePolicy(source.Object.Namespace),
	}
}

// searchFor returns a search for a Pod or template that has no fact.
func (a *adviser) searchFor(it *admit.Item) *search {
	return a.newSearch(&diagnose.Fact{Item: it, Limit: a.LimitOf(it)}, it.TemplateOrSelf())
}

// byCause tries the edits that can remove the cause of the fact.
func (s *search) byCause() []fix.Fix {
	c := s.fact.Cause
	switch c.Kind {
	case restart.CauseRollout:
		return slices.Concat(s.allowUnavailable(), s.relaxInjectedSpread())
	case restart.CauseTaint:
		return s.tolerate()
	case restart.CauseSpread:
		return slices.Concat(s.correctSpreadKey(c.Term), s.relaxSpread(c.Term))
	case restart.CauseAntiAffinity:
		return s.relaxInjectedSpread()
	case restart.CauseVolume:
		return slices.Concat(s.relaxInjectedSpread(), s.otherClass())
	case restart.CauseSelector:
		return s.classOrConstraint()
	case restart.CauseResource:
		if len(c.Taints) > 0 {
			if classes := s.otherClass(); classes != nil { // an admin has made a class for those nodes
				return classes
			}
			return s.tolerate()
		}
		if isDevice := strings.Contains(c.Term, "/"); !isDevice || !s.fact.Limit.HasClasses() {
			return s.otherClass()
		}
		// Usually another class has the device, even if none is free now.
		fitting := s.fittingClasses()
		if full := s.chooseFullClass(); len(fitting) == 0 && full != nil {
			return full
		}
		return s.choose(fitting)
	}
	return nil
}

// classOrConstraint resolves a conflict between the Pod's own node constraints and its class. There are two ways:
// remove a constraint, or choose another class. An exclusive class is offered only if no removal helps, because its
// nodes are reserved.
func (s *search) classOrConstraint() []fix.Fix {
	const onPlatform = true
	removal := s.removeConstraint(!onPlatform)
	switch {
	case s.selectsEmptyClass() && !s.Cluster.PredictsChange(): // its author wants those nodes
		return nil
	case !s.fact.Limit.HasClasses():
		return removal
	case removal == nil:
		return slices.Concat(s.otherClass(), s.removeConstraint(onPlatform))
	}

	// A first class keeps what the author wrote, so it is listed first. fix.Order moves one that replaces a class.
	return slices.Concat(s.nameOneOf(slices.DeleteFunc(s.otherClasses(), isExclusive)), removal)
}

// allowUnavailable returns the fix that lets a Deployment delete an old Pod before its replacement runs.
func (s *search) allowUnavailable() []fix.Fix {
	w := s.workload
	if w.Kind != inventory.Deployment || w.Template() == nil || !s.trials.FitsWithOneUnavailable(w.Workload) {
		return nil
	}

	const field = "spec.strategy.rollingUpdate.maxUnavailable"
	f := correctIn(w.Object, "set "+field+" to 1, so that an old Pod stops first")
	f.Field, f.Source, f.Risk = field, w.editable().Source, "each rollout then runs with one Pod fewer"
	if w.Status().Wanted == 1 {
		f.Risk = "it is then down during each rollout"
	}
	return []fix.Fix{f}
}

// runs reports whether all replicas could run if they were created like pod.
func (s *search) runs(pod *corev1.Pod) bool { return s.tryEdit(s.source, pod) != restart.Pending }

// injects reports whether the server would inject a class that the workload names.
func (s *search) injects() bool {
	return s.source.Injected || s.source.Governed && s.Cluster.Settings(s.workload.Object.Namespace).Inject
}

// ownClasses returns the classes that the Pod has. If its limit is ByNamespace, it has none.
func (s *search) ownClasses() []*affinityclass.Class {
	if s.fact.Limit.ByNamespace {
		return nil
	}
	return s.fact.Limit.Classes
}

// edit completes a fix that changes the workload's Pods into pod, if they would then run. pod differs from s.own only
// in field, and value is the merge patch for that field.
func (s *search) edit(f fix.Fix, pod *corev1.Pod, field string, value any) []fix.Fix {
	if !s.runs(pod) {
		return nil
	}

	editable := s.workload.editable()
	f.Actor, f.Field = fix.User, editable.Path(field)
	f = editable.Edit(f, map[string]any{field: value})
	if s.workload.isPod() {
		f.Then = fixbuilder.RecreatePod
	}
	return []fix.Fix{f}
}
