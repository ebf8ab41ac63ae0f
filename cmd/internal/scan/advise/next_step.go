package advise

import (
	"cmp"
	"slices"
	"strings"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/cmd/internal/nextpod"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/restart"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
)

// withNextStep completes the advice for a Pod that is Pending now, if it has no fix. It offers a preview. A user who
// may not read Nodes gets what the scheduler's message, the verdict and the classes suggest, and last the command
// to send to an admin.
func (a *adviser) withNextStep(it *admit.Item, advice Advice) Advice {
	if len(advice.Fixes) > 0 || !it.IsUnschedulable() {
		return advice
	}

	c := a.Cluster
	unread := c.UnreadNodes()
	if unread == nil {
		return advice.withFixes(previewFix(c, it))
	}
	if !apierrors.IsForbidden(unread) {
		return advice
	}

	var guesses []fix.Fix
	reservedClass := a.nameReservedClass(it)
	switch rejection := restart.ParseRejection(it.Unschedulable, nodelimit.Limit{}); {
	case rejection.ByClaim:
		guesses = []fix.Fix{correct("create its PersistentVolumeClaim; if that exists, its Events say why it cannot be used")}
	case rejection.ByOtherPods:
		guesses = []fix.Fix{correct("relax the Pod affinity, anti-affinity or spread that the scheduler names, or run fewer replicas")}
	case rejection.ByRequests && reservedClass == nil: // otherwise the request is for a device, and no smaller one would fit
		w := targetOf(c, it)
		lower := fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "lower its requests", Field: w.editable().Path("spec.containers")}.If("if it can run with less")
		guesses = []fix.Fix{w.thenReplacePending(lower)}
	default:
		guesses = slices.Concat(a.correctKnownMistakes(it), a.nameSelectedClass(it))
	}
	if !hasKind(guesses, fix.ChooseClass) && !hasKind(guesses, fix.NameClass) {
		guesses = append(reservedClass, guesses...)
	}

	ask := fix.Fix{Kind: fix.Inspect, Actor: fix.User, Text: "send this command to an admin, who can see the nodes"}
	advice.Fixes = append(fix.Order(guesses), fixbuilder.WithAffinityctl(ask, "why pod/%s -n %s", it.Object.Name, it.Object.Namespace))
	return advice
}

// correctKnownMistakes returns the fixes for a violation or an ignored key, either of which can cost a Pod its class.
func (a *adviser) correctKnownMistakes(it *admit.Item) (fixes []fix.Fix) {
	w := targetOf(a.Cluster, it)
	source := cmp.Or(w.Template(), it)
	v := source.Review.Verdict

	if source.HasComplaint() && v.Admits() {
		fixes = a.fixesForPendingViolator(source, v)
	}
	for _, m := range v.Facts.Mistakes {
		m.Fix.Remark, m.Fix.Field = "its "+m.Problem, m.Field
		fixes = append(fixes, w.thenReplacePending(m.Fix))
	}
	return fixes
}

// nameSelectedClass returns the fix for a Pending Pod that has the selector of a class, but not its tolerations.
func (a *adviser) nameSelectedClass(it *admit.Item) []fix.Fix {
	if !isKeptOffByTaint(it) {
		return nil
	}

	pod := it.ExistingPod()
	own := nextpod.WithoutInjection(pod)
	own.Spec.Tolerations = pod.Spec.Tolerations
	policies := a.Cluster.State.Policy()
	selected := slices.DeleteFunc(classref.Usable(policies.NamespacePolicy(pod.Namespace), policies), func(class *affinityclass.Class) bool {
		hasSelector := len(class.Check(affinityclass.ConstraintsOf(&own.Spec))) == 0
		added, _ := affinityclass.Inject(own, class) // nil after a conflict
		addsToleration := added != nil && len(added.Tolerations) > len(added.ReplacedTolerations)
		return !hasSelector || !addsToleration || slices.Contains(it.Workload.Classes, class.Name())
	})
	if len(selected) == 0 {
		return nil
	}
	return a.chooseUntried(it, selected, "it has the selector of such a class, but not its tolerations")
}

func isKeptOffByTaint(it *admit.Item) bool {
	return it.Governed && restart.ParseRejection(it.Unschedulable, nodelimit.Limit{}).ByTaint
}

// chooseUntried returns the fix that names one of the classes. No trial is possible, so it ends with a remark on the evidence.
func (a *adviser) chooseUntried(it *admit.Item, classes []*affinityclass.Class, remark string) []fix.Fix {
	fixes := a.searchFor(it).choose(classes)
	for i := range fixes {
		fixes[i].Remark = fix.Clauses(fixes[i].Remark, remark)
	}
	return fixes
}

// nameReservedClass returns the fix for a Pending Pod that requests a device, and can reach none of the pools that are
// reserved for its namespace. Without the Nodes, nothing shows which pool has the device.
func (a *adviser) nameReservedClass(it *admit.Item) []fix.Fix {
	pod := it.ExistingPod()
	devices := fixbuilder.DevicesOf(&pod.Spec)
	if len(devices) == 0 || !isKeptOffByTaint(it) {
		return nil
	}

	policies := a.Cluster.State.Policy()
	granted := slices.DeleteFunc(classref.Usable(policies.NamespacePolicy(pod.Namespace), policies), func(class *affinityclass.Class) bool {
		return len(class.ExclusiveTaints()) == 0
	})
	limit := a.LimitOf(it)
	isNamed := func(class *affinityclass.Class) bool {
		return !limit.ByNamespace && slices.Contains(limit.Classes, class)
	}
	reached := affinityclass.ConstraintsOf(&pod.Spec).ReachedClasses(granted, pod.Spec.Tolerations)
	if len(granted) == 0 || len(reached) > 0 || slices.ContainsFunc(granted, isNamed) {
		return nil
	}

	return a.chooseUntried(it, granted, "this helps only if they have "+strings.Join(devices, " and "))
}
