package audit

import (
	"context"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/fixbuilder"
)

// This file finds the change that lets Pending Pods run. A change to a workload is offered only if the
// changed Pods pass admission and the scheduler's filters. One that gives up a constraint or a class is left
// to a person.

// maxTrials limits the changes of one kind that are tried for one workload.
const maxTrials = 16

// fixSearch holds the state of the search for one workload.
type fixSearch struct {
	*scan
	record *WorkloadRecord
	failed *Standing // the Pod or template that finds no node
	source *Standing // the template to change, or else the Pod
	limit  nodeLimit
}

// pendingFixes returns the best change for a Pod or template that finds no node. If it needs a person,
// the result is fallback.
func (s *scan) pendingFixes(ctx context.Context, st *Standing, c *Cause, fallback []fix.Fix) []fix.Fix {
	f := &fixSearch{scan: s, record: st.Workload, failed: st, source: st.Workload.template(), limit: s.diagnosis.limitOf(st.Object.Namespace, &st.evaluation.verdict)}
	if f.source == nil {
		f.source = st
	}
	if len(fallback) > 0 && fallback[0].Kind == fix.Inspect {
		return []fix.Fix{st.previewFix()}
	}
	if f.source.subject.needs == nil || s.scanner.state.Unread("", state.Node) != nil || st.unfit == nil && c.Kind != CauseVolume {
		return fallback
	}
	var found []fix.Fix
	switch c.Kind {
	case CauseRollout:
		found = slices.Concat(f.allowUnavailable(ctx), f.relaxInjectedSpread(ctx))
	case CauseTaint:
		found = f.tolerate(ctx, c.Term)
	case CauseCordon:
		found = f.uncordon()
	case CauseSpread:
		found = f.relaxSpread(ctx, c.Term)
	case CauseAntiAffinity:
		found = f.relaxInjectedSpread(ctx)
	case CauseVolume:
		found = slices.Concat(f.relaxInjectedSpread(ctx), f.otherClass(ctx))
	case CauseResource:
		if found = f.otherClass(ctx); found == nil {
			found = f.classWithResource(corev1.ResourceName(c.Term))
		}
	case CauseSelector:
		// The author chose the constraint, so it outranks a class that is only a default.
		if f.ownPod().Annotations[policy.ClassAnnotation] == "" && !f.ownerNamesClass() {
			found = slices.Concat(f.otherClass(ctx), f.removeConstraint(ctx))
		} else {
			found = slices.Concat(f.removeConstraint(ctx), f.otherClass(ctx))
		}
	}
	if len(found) == 0 || needsDecision(found[0].Kind) {
		return slices.Concat(found, fallback)
	}
	return found
}

// ownPod returns a copy of the Pod as its author wrote it.
func (f *fixSearch) ownPod() *corev1.Pod {
	pod := corePod(f.source.evaluation.request, nil).DeepCopy()
	affinityclass.RecordedInjection(pod.Annotations).Revert(pod)
	delete(pod.Annotations, affinityclass.InjectedAnnotation)
	return pod
}

func (f *fixSearch) ownerNamesClass() bool {
	return f.record.Owner != nil && f.record.Owner.Annotations[policy.ClassAnnotation] != ""
}

// runs reports whether all replicas would be admitted and scheduled if they were created like pod.
func (f *fixSearch) runs(ctx context.Context, pod *corev1.Pod) bool {
	request := *f.source.evaluation.request
	spec := &request.Pod.Spec
	request.Pod.Metadata.Annotations, spec.SchedulingGates = pod.Annotations, nil
	spec.Constraints, spec.Tolerations, spec.TopologySpreadConstraints = affinityclass.ConstraintsOf(&pod.Spec), pod.Spec.Tolerations, pod.Spec.TopologySpreadConstraints
	isDaemonSet := f.record.Object.key().GroupKind == daemonSetKind
	if isDaemonSet && request.Template != nil { // without a UID, it is injected as when it is applied
		request.Template = new(*request.Template)
		request.Template.Owner = new(*request.Template.Owner)
		request.Template.Owner.UID = ""
	}
	v := f.evaluator.verdictOnCreation(ctx, &request)
	if v.Wrong() && f.source.Reason != "" {
		return false
	}
	changed := *f.source
	changed.subject = new(*changed.subject)
	changed.subject.request = &request
	changed.evaluation, changed.replacement = &evaluation{request: &request, verdict: v, next: &v}, &changed
	changed.older = true // the running Pods no longer show the constraints of the template
	trial := *f.record
	trial.Standings = nil
	for _, st := range f.record.Standings {
		copied := *st
		copied.replacement, copied.older = &changed, true
		trial.Standings = append(trial.Standings, &copied)
	}
	plan := f.planRestart(&trial, func(*Standing) bool { return true })
	if len(plan.replicas) == 0 { // an idle workload, or a DaemonSet, which needs at least one node
		plan = f.planIdle(&changed)
	}
	return f.succeeds(ctx, plan)
}

// allowUnavailable lets a Deployment delete an old Pod before its replacement runs.
func (f *fixSearch) allowUnavailable(ctx context.Context) []fix.Fix {
	plan := f.planRestart(f.record, func(*Standing) bool { return true })
	if f.record.Object.key().GroupKind != deploymentKind || plan.strategy.MaxUnavailable > 0 {
		return nil
	}
	if plan.strategy.MaxUnavailable = 1; !f.succeeds(ctx, plan) {
		return nil
	}
	const field = "spec.strategy.rollingUpdate.maxUnavailable"
	return []fix.Fix{f.record.withCommand(fix.Fix{
		Kind: fix.Correct, Actor: fix.User, Text: "set " + field + " to 1, so that an old Pod stops first",
		Object: f.record.Object.fixObject(), Field: field, Patch: fix.MergePatch(map[string]any{field: 1}),
	})}
}

// edit returns the fix that changes the workload's Pods into pod, if they would then run.
func (f *fixSearch) edit(ctx context.Context, kind fix.Kind, text string, pod *corev1.Pod) []fix.Fix {
	fields, w := changedFields(f.ownPod(), pod), f.record.target()
	if len(fields) == 0 || !f.runs(ctx, pod) {
		return nil
	}
	found := w.Edit(fix.Fix{Kind: kind, Actor: fix.User, Text: text, Field: w.Path(slices.Min(slices.Collect(maps.Keys(fields))))}, fields)
	if w.Kind == state.Pod.Kind {
		found.Text += ", and create the Pod again"
	}
	return []fix.Fix{f.record.withCommand(found)}
}

// changedFields returns the values of a merge patch from one Pod to another, by path.
func changedFields(from, to *corev1.Pod) map[string]any {
	fields := map[string]any{}
	compare := func(path string, before, after any) {
		if !reflect.DeepEqual(before, after) {
			fields[path] = after
		}
	}
	compareKeys := func(path string, before, after map[string]string) {
		changes := map[string]any{}
		for key := range before {
			changes[key] = nil
		}
		for key, value := range after {
			if old, had := before[key]; had && old == value {
				delete(changes, key)
			} else {
				changes[key] = value
			}
		}
		compare(path, map[string]any{}, changes)
	}
	compareKeys("metadata.annotations", from.Annotations, to.Annotations)
	compareKeys("spec.nodeSelector", from.Spec.NodeSelector, to.Spec.NodeSelector)
	compare("spec.affinity.nodeAffinity.requiredDuringSchedulingIgnoredDuringExecution", requiredNodeAffinity(from), requiredNodeAffinity(to))
	compare("spec.tolerations", append([]corev1.Toleration{}, from.Spec.Tolerations...), append([]corev1.Toleration{}, to.Spec.Tolerations...))
	compare("spec.topologySpreadConstraints", from.Spec.TopologySpreadConstraints, to.Spec.TopologySpreadConstraints)
	return fields
}

func requiredNodeAffinity(pod *corev1.Pod) *corev1.NodeSelector {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return nil
	}
	return pod.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution
}

// selectedNodes returns the nodes that the node constraints of the Pending Pod select.
func (f *fixSearch) selectedNodes() []*corev1.Node {
	required := nodeaffinity.GetRequiredNodeAffinity(f.failed.unfit.pod)
	return slices.DeleteFunc(slices.Clone(f.evaluator.nodes()), func(node *corev1.Node) bool {
		matches, _ := required.Match(node) // invalid terms match no node
		return !matches || !f.limit.has(node)
	})
}

// untolerated returns the taints that keep the Pending Pod off a node.
func (f *fixSearch) untolerated(node *corev1.Node) []corev1.Taint {
	return slices.DeleteFunc(slices.Clone(node.Spec.Taints), func(t corev1.Taint) bool {
		return t.Effect == corev1.TaintEffectPreferNoSchedule || schedulinghelpers.TolerationsTolerateTaint(logr.Discard(), f.failed.unfit.pod.Spec.Tolerations, &t, false)
	})
}

// isSystemTaint reports whether a taint marks a node that is unhealthy, starting, leaving or part of the
// control plane. Tolerating it would be bad advice.
func isSystemTaint(t corev1.Taint) bool {
	return slices.ContainsFunc([]string{
		"node.kubernetes.io/", "node.cloudprovider.kubernetes.io/", "node-role.kubernetes.io/control-plane", "karpenter.sh/", "ToBeDeletedByClusterAutoscaler",
	}, func(prefix string) bool { return strings.HasPrefix(t.Key, prefix) })
}

// tolerate adds the tolerations for a node that has the taint. They belong in the class if it is
// injected and all its nodes have the taint, because no other workload can run in it either.
func (f *fixSearch) tolerate(ctx context.Context, taint string) []fix.Fix {
	nodes := f.selectedNodes()
	at := slices.IndexFunc(nodes, func(node *corev1.Node) bool {
		return hasTaint(node, taint) && !slices.ContainsFunc(f.untolerated(node), isSystemTaint)
	})
	if at < 0 {
		return nil
	}
	var added []corev1.Toleration
	for _, t := range f.untolerated(nodes[at]) {
		added = append(added, corev1.Toleration{Key: t.Key, Value: t.Value, Effect: t.Effect})
	}
	what, pod := "that toleration", f.ownPod()
	if len(added) > 1 {
		what = fmt.Sprintf("tolerations for their %d taints", len(added))
	}
	pod.Spec.Tolerations = append(pod.Spec.Tolerations, added...)
	found := f.edit(ctx, fix.AddToleration, "add "+what, pod)
	if kind := f.record.Object.key().GroupKind; found == nil || !f.injects() || f.limit.fence || len(f.limit.classes) != 1 || kind == daemonSetKind || kind == state.Pod ||
		slices.ContainsFunc(f.evaluator.nodes(), func(node *corev1.Node) bool { return f.limit.has(node) && !hasTaint(node, taint) }) {
		return found
	}
	class := f.limit.classes[0]
	var all []any
	for _, t := range class.Scheduling().Tolerations {
		all = append(all, t)
	}
	for _, t := range added {
		all = append(all, t)
	}
	inClass := fix.Fix{Kind: fix.TolerateInClass, Actor: fix.Admin, Text: "add " + what + " to the class", Field: "spec.tolerations",
		Object: fix.Object{Group: state.AffinityClass.Group, Kind: state.AffinityClass.Kind, Name: class.Name()}}
	inClass.Patch = fix.MergePatch(map[string]any{inClass.Field: all})
	inClass.Command = inClass.Object.PatchCommand(inClass.Patch)
	return append([]fix.Fix{f.record.thenReplacePending(inClass)}, found...)
}

func (f *fixSearch) injects() bool {
	namespace, _ := f.scanner.state.Policy().Namespace(f.record.Object.Namespace)
	return namespace.Inject && f.source.Reason != "" || f.source.Injected
}

// uncordon names a cordoned node that has no other taint against the Pod. With volumes, it is not known
// here which node the Pod needs.
func (f *fixSearch) uncordon() []fix.Fix {
	for _, node := range f.selectedNodes() {
		tainted := slices.ContainsFunc(f.untolerated(node), func(t corev1.Taint) bool { return t.Key != corev1.TaintNodeUnschedulable })
		if node.Spec.Unschedulable && !tainted && len(f.failed.subject.claims) == 0 {
			object := fix.Object{Kind: state.Node.Kind, Name: node.Name}
			found := fix.Fix{Kind: fix.Uncordon, Actor: fix.Admin, Text: uncordonText, Object: object}
			if object.Kubectl("get") != "" { // the name is safe to paste
				found.Command = "kubectl uncordon " + node.Name
			}
			return []fix.Fix{found}
		}
	}
	return nil
}

// relaxSpread makes the spread over a key a preference. A Pod's own constraint replaces that of its
// class, so the other workloads keep theirs.
func (f *fixSearch) relaxSpread(ctx context.Context, key string) []fix.Fix {
	pod := f.ownPod()
	relaxed := corev1.TopologySpreadConstraint{TopologyKey: key, MaxSkew: 1, LabelSelector: &metav1.LabelSelector{MatchLabels: pod.Labels}}
	var others []corev1.TopologySpreadConstraint
	for _, c := range pod.Spec.TopologySpreadConstraints {
		if c.TopologyKey == key {
			relaxed = c
		} else {
			others = append(others, c)
		}
	}
	relaxed.WhenUnsatisfiable, relaxed.MinDomains = corev1.ScheduleAnyway, nil
	pod.Spec.TopologySpreadConstraints = append(others, relaxed)
	return f.edit(ctx, fix.RelaxSpread, "if its Pods need not be spread over "+key+", set that spread to ScheduleAnyway", pod)
}

// relaxInjectedSpread is like relaxSpread for a hard spread of the class. It can rule out the nodes that another
// Pod's anti-affinity or the free volumes leave.
func (f *fixSearch) relaxInjectedSpread(ctx context.Context) []fix.Fix {
	injection := f.failed.evaluation.next.Facts.Injection
	if injection == nil {
		return nil
	}
	for _, c := range injection.TopologySpread {
		if c.WhenUnsatisfiable == corev1.DoNotSchedule {
			return f.relaxSpread(ctx, c.TopologyKey)
		}
	}
	return nil
}

// removeConstraint removes the nodeSelector pairs that no node of the class has, or else one other
// constraint, but none on the platform. It leaves those of a queued workload, because Kueue may have
// written them.
func (f *fixSearch) removeConstraint(ctx context.Context) []fix.Fix {
	if f.record.Owner != nil && f.record.Owner.Labels["kueue.x-k8s.io/queue-name"] != "" {
		return []fix.Fix{{Kind: fix.ChangeQueue, Actor: fix.User, Text: "use a queue whose flavors have nodes in its class"}}
	}
	own := f.ownPod()
	keys := slices.Sorted(maps.Keys(own.Spec.NodeSelector))
	unmatched := slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
		return slices.ContainsFunc(f.evaluator.nodes(), func(node *corev1.Node) bool {
			return node.Labels[key] == own.Spec.NodeSelector[key] && f.limit.has(node)
		})
	})
	candidates := [][]string{unmatched}
	if len(unmatched) == 0 {
		candidates = slices.Collect(slices.Chunk(keys[:min(len(keys), maxTrials)], 1))
	}
	for _, removed := range candidates {
		if slices.ContainsFunc(removed, fixbuilder.IsPlatformLabel) {
			continue
		}
		pod := f.ownPod()
		for _, key := range removed {
			delete(pod.Spec.NodeSelector, key)
		}
		text := "if it can run without such a node, remove " + strings.Join(removed, ", ") + " from its nodeSelector"
		if found := f.edit(ctx, fix.RemoveConstraint, text, pod); found != nil {
			return found
		}
	}
	required := requiredNodeAffinity(own)
	if required == nil || slices.ContainsFunc(required.NodeSelectorTerms, requiresPlatform) {
		return nil
	}
	own.Spec.Affinity.NodeAffinity.RequiredDuringSchedulingIgnoredDuringExecution = nil
	return f.edit(ctx, fix.RemoveConstraint, "if it can run without such a node, remove its required node affinity", own)
}

func requiresPlatform(term corev1.NodeSelectorTerm) bool {
	return slices.ContainsFunc(term.MatchExpressions, func(r corev1.NodeSelectorRequirement) bool { return fixbuilder.IsPlatformLabel(r.Key) })
}

// otherClasses returns the other classes that the workload may name. A release's class also applies to its other
// workloads, so it is left alone.
func (f *fixSearch) otherClasses() []*affinityclass.Class {
	if f.limit.isEmpty() || f.record.Release != nil && policy.OfRelease(f.record.Release).Class != "" {
		return nil
	}
	policies := f.scanner.state.Policy()
	usable := classref.Usable(policies.Tenancy(f.record.Object.Namespace), policies)
	return slices.DeleteFunc(usable, func(class *affinityclass.Class) bool { return slices.Contains(f.record.Classes, class.Name()) })
}

// otherClass finds the other classes in which the Pods would run. It chooses one only if the namespace's
// allow-list leaves no other.
func (f *fixSearch) otherClass(ctx context.Context) (found []fix.Fix) {
	var names []string
	others := f.otherClasses()
	for _, class := range others[:min(len(others), maxTrials)] {
		if fixes := f.nameClass(ctx, class); fixes != nil {
			names, found = append(names, class.Name()), fixes
		}
	}
	restricted := f.scanner.state.Policy().Tenancy(f.record.Object.Namespace).Restricted
	if len(names) == 1 && restricted && len(others) <= maxTrials {
		return found
	}
	return f.chooseAmong(names, "")
}

// classWithResource lists the classes whose nodes have a resource that the Pod's class lacks, although it would
// not run there now.
func (f *fixSearch) classWithResource(resource corev1.ResourceName) []fix.Fix {
	provides := func(has func(*corev1.Node) bool) bool {
		return slices.ContainsFunc(f.evaluator.nodes(), func(node *corev1.Node) bool { return has(node) && !node.Status.Allocatable.Name(resource, "").IsZero() })
	}
	if provides(f.limit.has) {
		return nil // it needs more than a node has
	}
	var names []string
	for _, class := range f.otherClasses() {
		if provides(class.Has) {
			names = append(names, class.Name())
		}
	}
	return f.chooseAmong(names, "; it may have to wait for a free "+string(resource))
}

// chooseAmong returns the fix that leaves the choice of a class to a person, or nil if there are no names.
func (f *fixSearch) chooseAmong(names []string, caveat string) []fix.Fix {
	if len(names) == 0 {
		return nil
	}
	w := f.record.target()
	choice := w.ChooseClass(w.NameClass(names[0], f.ownPod().Annotations[policy.ClassAnnotation] != "", false), names)
	choice.Text = fmt.Sprintf("if it may leave %s, %s", f.limit, choice.Text)
	if !f.injects() {
		choice.Text += "; also select the nodes of that class"
	}
	choice.Text += caveat
	return []fix.Fix{choice}
}

// nameClass returns the fix that moves the workload to a class, if its Pods would run there.
func (f *fixSearch) nameClass(ctx context.Context, class *affinityclass.Class) []fix.Fix {
	pod, text := f.ownPod(), fmt.Sprintf("use class %q", class.Name())
	onOwner := pod.Annotations[policy.ClassAnnotation] == "" && f.record.Object.Kind != state.Pod.Kind
	metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, class.Name())
	if !f.injects() {
		platform := platformOf(pod)
		for _, old := range f.limit.classes {
			removeClass(pod, old, true)
		}
		added, err := affinityclass.Inject(pod, class)
		if err != nil {
			return nil
		}
		if added != nil {
			(&affinityclass.Injection{NodeSelector: added.NodeSelector, NodeAffinity: added.NodeAffinity, Tolerations: added.Tolerations}).Apply(pod)
			text, onOwner = text+" and select its nodes", false
		}
		// The old class may select the platform too, so that constraint may be the author's own.
		after := platformOf(pod)
		if slices.ContainsFunc(platform, func(constraint string) bool { return !slices.Contains(after, constraint) }) {
			return nil
		}
	}
	found := f.edit(ctx, fix.NameClass, text, pod)
	if found != nil && onOwner { // this restarts no running Pod
		return []fix.Fix{f.record.thenReplacePending(f.record.target().NameClass(class.Name(), false, f.ownerNamesClass()))}
	}
	return found
}

// platformOf returns the node constraints of a Pod on its platform, as text.
func platformOf(pod *corev1.Pod) (constraints []string) {
	for key, value := range pod.Spec.NodeSelector {
		if fixbuilder.IsPlatformLabel(key) {
			constraints = append(constraints, key+"="+value)
		}
	}
	if required := requiredNodeAffinity(pod); required != nil {
		for _, term := range required.NodeSelectorTerms {
			for _, r := range term.MatchExpressions {
				if fixbuilder.IsPlatformLabel(r.Key) {
					constraints = append(constraints, r.String())
				}
			}
		}
	}
	return constraints
}
