package audit

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The reasons of a Problem.
const (
	// VolumeOutsideClass means that no node of the class can reach a bound volume.
	VolumeOutsideClass review.Reason = "VolumeOutsideClass"
	// PendingInClass means that a Pod is Pending because of its class, or would be if it were recreated.
	PendingInClass review.Reason = "PendingInClass"
	// MayStayPending means that a recreated Pod would find its class full, or would be kept Pending by
	// the constraints with which its author satisfies the class, or that the restart which moves a
	// workload into its class would stall for another reason.
	MayStayPending review.Reason = "MayStayPending"
	// PendingAnyway means that a Pod is Pending, and would be without its class either.
	PendingAnyway review.Reason = "PendingAnyway"
	// AwaitingNodePool means that a Pod finds no node, but that a node pool may add one.
	AwaitingNodePool review.Reason = "AwaitingNodePool"
	// PodsDenied means that the server has denied the Pods of a workload whose template passes.
	PodsDenied review.Reason = "PodsDenied"
	// NoNodeInClass means that a recreated Pod would stay Pending, because its class has no usable node.
	NoNodeInClass review.Reason = "NoNodeInClass"
	// ClassChangeRunning means that a release is being upgraded to a new class. It needs only time.
	ClassChangeRunning review.Reason = "ClassChangeRunning"
	// ClassChangeStuck means that the upgrade to a new class failed, was rolled back or is suspended.
	ClassChangeStuck review.Reason = "ClassChangeStuck"
	// SchemaClosed means that a chart's values schema rejects the values that carry a release's class.
	SchemaClosed review.Reason = "SchemaClosed"
	// JobBlocked means that a Job's Pods are denied, and that its template cannot be changed.
	JobBlocked review.Reason = "JobBlocked"
	// ClassIgnored means that a class annotation or label has no effect.
	ClassIgnored review.Reason = "ClassIgnored"
	// NoPodInRelease means that a release has a class, but no Pod leads to the release.
	NoPodInRelease review.Reason = "NoPodInRelease"
	// HookWithoutRelease means that a Helm hook has no Flux label, so its release's class does not apply.
	HookWithoutRelease review.Reason = "HookWithoutRelease"
	// ForeignPod means that a Pod runs on a node of an exclusive class that its namespace may not use.
	ForeignPod review.Reason = "ForeignPod"
	// SchedulingUnknown means that it could not be determined whether a new Pod would be scheduled.
	SchedulingUnknown review.Reason = "SchedulingUnknown"
	// WouldPreempt means that the scheduler would evict other Pods to make room for a new one.
	WouldPreempt review.Reason = "WouldPreempt"
	// PodsMissing means that a controller cannot create its Pods, for another reason than their class.
	PodsMissing review.Reason = "PodsMissing"
	// NotSpread means that running Pods are not spread as their class asks, and that a restart would spread them.
	NotSpread review.Reason = "NotSpread"
	// BlocksRecovery means that deny mode makes a workload depend on the server, which may itself need that
	// workload in order to start.
	BlocksRecovery review.Reason = "BlocksRecovery"
	// TemplateOutdated means that a class was edited after it was injected into the template of a DaemonSet.
	TemplateOutdated review.Reason = "TemplateOutdated"
)

// Severity says how much attention a finding needs.
type Severity string

// The severities.
const (
	SeverityNote    Severity = "note"    // the policy is not the cause
	SeverityWarning Severity = "warning" // it works, but may not do what was intended
	SeverityProblem Severity = "problem" // the policy keeps Pods from running
)

func severityOf(reason review.Reason) Severity {
	switch reason {
	case PendingInClass, VolumeOutsideClass, ClassChangeStuck, SchemaClosed, JobBlocked, PodsDenied:
		return SeverityProblem
	case PendingAnyway, AwaitingNodePool:
		return SeverityNote
	}
	return SeverityWarning
}

// Problem is a fault that a verdict does not show, such as a Pod that is admitted but cannot be
// scheduled.
type Problem struct {
	Reason  review.Reason `json:"reason"`
	Message string        `json:"message"` // the fault and its fix
	Objects []Object      `json:"objects"` // the affected objects
	Advice
	// Details lists further causes of the same kind, such as the volumes of other replicas.
	Details []string `json:"details,omitempty"`
	// Workload is the top-level owner of the Objects. It is zero for a finding about a release.
	Workload Object `json:"workload,omitzero"`
	// PreviousClasses lists the classes that a release had before a class change; "-" means none.
	PreviousClasses []string `json:"previousClasses,omitempty"`
	// Severity follows from the reason.
	Severity Severity `json:"severity,omitempty"`
	// Cause is set for Pods that find no node.
	Cause *Cause `json:"cause,omitempty"`
	// Standing is set in the Findings of a workload that come from a verdict. It is the Pod or template
	// that has the verdict.
	Standing *Standing `json:"-"`

	group   groupKey
	topic   string // separates the findings of one workload that have the same reason
	private bool   // the message names objects of another namespace
}

// Release returns the release that the problem belongs to as namespace/name, or "".
func (p *Problem) Release() string { return p.group.release }

// Diagnosis collects the Problems of Pods, workloads and releases for a Scan. Add Pods first, then
// workloads, then releases. It is not safe for concurrent use.
type Diagnosis struct {
	// Adopting treats namespaces as governed, so that their annotations count as effective.
	Adopting bool
	// Releases lists releases that deploy into the diagnosed namespaces, if the State does not hold them.
	Releases []*lineage.Object

	evaluator *Evaluator
	state     *state.State
	problems  []*Problem
	byMessage map[problemKey]*Problem
	listed    map[problemObject]bool
	unread    []error
	nodePools func(*corev1.Pod) []string // may be nil
	partial   bool                       // some Pods or workloads were not read
	// requireClassNodes checks the class of every Pod and workload for nodes. Otherwise only the Pods
	// that injection would move are checked, because a node pool may scale from zero.
	requireClassNodes bool
	// presentOnly skips what would go wrong only if an ungoverned namespace were governed.
	presentOnly bool
	// namespacesUnread is true for a snapshot without Namespaces, any of which may be governed.
	namespacesUnread bool

	claimed       map[types.NamespacedName]bool // claims that were checked through a Pod
	stranded      map[Object]string             // the first volume problem of each object
	unreadVolumes map[Object]error
	pendingAnyway map[Object]bool            // Pods whose replacement fits only because of its class
	reached       map[string]bool            // releases to which a Pod or built-in workload leads
	strays        map[string]*strayPods      // by namespace
	withPods      map[owners.Key]bool        // top-level owners that have a Pod
	changing      map[string]changingRelease // by release: class changes that AddRelease has not seen
	unchanged     map[string][]Object        // by release: Pods outside the class that it is changing to
}

type problemKey struct {
	group   groupKey
	reason  review.Reason
	message string
}

type problemObject struct {
	problem *Problem
	object  Object
}

// strayPods describes the Pods of one namespace that lead to no release.
type strayPods struct {
	classless []Object
	classes   map[string]bool // the classes that the others have
	unknown   bool            // the owners of some Pod could not be read
}

// NewDiagnosis returns an empty Diagnosis.
func (e *Evaluator) NewDiagnosis() *Diagnosis {
	return &Diagnosis{
		evaluator: e, state: e.state, byMessage: map[problemKey]*Problem{}, listed: map[problemObject]bool{}, claimed: map[types.NamespacedName]bool{},
		reached: map[string]bool{}, strays: map[string]*strayPods{}, unchanged: map[string][]Object{}, pendingAnyway: map[Object]bool{},
		withPods: map[owners.Key]bool{}, changing: map[string]changingRelease{}, stranded: map[Object]string{}, unreadVolumes: map[Object]error{},
	}
}

// Problems returns the problems that were found, sorted by reason and message.
func (d *Diagnosis) Problems() []Problem {
	found := make([]Problem, len(d.problems))
	for i, problem := range d.problems {
		found[i] = *problem
	}
	slices.SortStableFunc(found, func(a, b Problem) int {
		return cmp.Or(cmp.Compare(a.Reason, b.Reason), cmp.Compare(a.Message, b.Message))
	})
	return found
}

// Unread describes what could not be read, so that a problem may have been missed.
func (d *Diagnosis) Unread() (notes []string) {
	for _, err := range d.unread {
		notes = append(notes, err.Error())
	}
	return notes
}

func (d *Diagnosis) noteUnread(err error) {
	if !slices.ContainsFunc(d.unread, func(known error) bool { return known.Error() == err.Error() }) {
		d.unread = append(d.unread, err)
	}
}

// add records a problem. Objects with the same message share one Problem.
func (d *Diagnosis) add(group groupKey, reason review.Reason, advice Advice, objects ...Object) *Problem {
	message := advice.sentence()
	key := problemKey{group, reason, message}
	if d.byMessage[key] == nil {
		d.byMessage[key] = &Problem{Reason: reason, Severity: severityOf(reason), Message: message, Advice: advice, group: group}
		d.problems = append(d.problems, d.byMessage[key])
	}
	problem := d.byMessage[key]
	if entry := (problemObject{problem, objects[0]}); !d.listed[entry] { // a resource has a template for each role
		d.listed[entry] = true
		problem.Objects = append(problem.Objects, objects...)
	}
	return problem
}

// AddPod looks for the problems of an existing Pod with the given verdict. It reports whether one of
// its volumes is outside its class, so that the Pod must not be recreated.
func (d *Diagnosis) AddPod(ctx context.Context, pod *Pod, v *review.Verdict) (stranded bool) {
	object := pod.object()
	d.AddIgnored(object, v, pod.Metadata.Annotations)
	if d.evaluator.Never(pod.Namespace) {
		return false
	}
	d.countPod(pod, v)
	d.recordClassChange(pod.Namespace, v)
	if v.Facts.Top != nil {
		d.withPods[topKey(v)] = true
	}
	if class := d.evaluator.reservedFor(pod.Namespace, pod.Node, v); class != "" && (d.isGoverned(pod.Namespace) || !pod.runsOnEveryNode()) {
		d.addForeign(pod, v, class)
	}
	d.markClaimed(pod)
	limit := d.limitOf(pod.Namespace, v)
	if !limit.IsEmpty() && pod.Node != "" && (d.requireClassNodes || d.evaluator.PredatesInjection(&pod.Pod, v)) {
		d.addNoNode(object, v, limit)
	}
	node := nodeNamed(d.state, pod.Node)
	if limit.IsEmpty() || node != nil && limit.Has(node) {
		return false
	}
	if node == nil && pod.Node != "" && (v.Reason == review.ContractKept || v.Reason == review.FenceKept) && !d.evaluator.PredatesInjection(&pod.Pod, v) {
		return false // its node was not read, but its own constraints put it inside
	}
	if release := v.Facts.Release; node != nil && release != nil && isChangingClass(release) {
		d.unchanged[releaseName(release)] = append(d.unchanged[releaseName(release)], object)
	}
	stranded = d.addStranded(ctx, object, v, limit, pod.claims)
	if !stranded && pod.Node == "" && pod.unschedulable != "" && v.Admits() {
		d.addPending(pod, v, limit)
	}
	return stranded
}

// addForeign reports a Pod on a node of an exclusive class, with the first step that keeps its
// replacement away.
func (d *Diagnosis) addForeign(pod *Pod, v *review.Verdict, name string) {
	advice := advise(fmt.Sprintf("node %s is reserved for class %q, which namespace %s may not use", pod.Node, name, pod.Namespace),
		fix.Fix{Kind: fix.Recreate, Actor: fix.User, Text: "delete the Pod"})
	class, _ := d.state.Policy().Class(name) // reservedFor has found it
	switch taint := TaintFix(class, []*corev1.Node{nodeNamed(d.state, pod.Node)}); {
	case len(v.Fixes) > 0 && v.Fixes[0].Kind != fix.TaintNodes:
		advice.Fixes = v.Fixes
	case taint.Command != "":
		taint.Text += ", and then recreate the Pod"
		advice.Fixes[0] = taint
	}
	d.add(groupOf(pod.Namespace, v), ForeignPod, advice, pod.object()).Details = []string{advice.Problem}
}

// markClaimed keeps the claims of a Pod from being checked again through its workload.
func (d *Diagnosis) markClaimed(pod *Pod) {
	for _, claim := range pod.claims {
		d.claimed[types.NamespacedName{Namespace: pod.Namespace, Name: claim}] = true
	}
}

// limitOf returns the nodes to check a Pod against. A release that has received its class applies it
// even in a namespace that is not governed.
func (d *Diagnosis) limitOf(namespace string, v *review.Verdict) nodelimit.Limit {
	if d.presentOnly && !d.isGoverned(namespace) && (v.Facts.Release == nil || policy.Underived(v.Facts.Release)) {
		return nodelimit.Limit{}
	}
	return nodelimit.Of(d.state.Policy(), namespace, v)
}

// countPod records whether a Pod leads to a release.
func (d *Diagnosis) countPod(pod *Pod, v *review.Verdict) {
	if v.Facts.Release != nil {
		d.reached[ReleaseOf(v)] = true
		return
	}
	strays := d.straysOf(pod.Namespace)
	switch {
	case v.Facts.Err != nil || v.Reason == Unread:
		strays.unknown = true
	case len(v.Facts.Classes) > 0:
		for _, class := range v.Facts.Classes {
			strays.classes[class] = true
		}
	case pod.hook:
		d.addHook(pod.object(), v)
	case v.Reason != review.MirrorPod && v.Reason != review.Exempt:
		strays.classless = append(strays.classless, pod.object())
	}
}

func (d *Diagnosis) straysOf(namespace string) *strayPods {
	if d.strays[namespace] == nil {
		d.strays[namespace] = &strayPods{classes: map[string]bool{}}
	}
	return d.strays[namespace]
}

// AddTemplate looks for the problems of a workload, given the verdict on one of its templates.
func (d *Diagnosis) AddTemplate(ctx context.Context, t *Templates, v *review.Verdict) {
	object, owner := ObjectOf(&t.Owner), t.Owner.Object
	if !t.controlled {
		d.AddIgnored(object, v, owner.Annotations)
	}
	if d.evaluator.Never(owner.Namespace) {
		return
	}
	d.recordClassChange(owner.Namespace, v)
	switch {
	case v.Facts.Release != nil && (workload.Path(owner.GroupKind) != "" || !v.Admits()): // an operator may not link its Pods to its resource
		d.reached[ReleaseOf(v)] = true
	case v.Facts.Release == nil && t.hook && len(v.Facts.Classes) == 0 && v.Facts.Err == nil:
		d.addHook(object, v)
	}
	if owner.GroupKind == jobKind && t.status.Missing > 0 && violatesClass(v.Kind, v.Reason) && d.isGoverned(owner.Namespace) {
		f := fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "correct its manifest, delete the Job and create it again", Command: object.fixObject().Kubectl("delete")}
		if len(owner.Owners) > 0 {
			f.Text = fmt.Sprintf("correct %s %s first, and then delete the Job, so that it is replaced", owner.Owners[0].Kind, owner.Owners[0].Name)
		}
		d.add(groupOf(owner.Namespace, v), JobBlocked, advise(fmt.Sprintf("the Pods of Job %s are denied, and its template cannot be changed", owner.Name), f), object)
	}
	if limit := d.limitOf(owner.Namespace, v); !limit.IsEmpty() && d.requireClassNodes && !t.status.Idle {
		d.addNoNode(object, v, limit)
	}
	d.addUnmountedClaims(ctx, t, v)
}

// AddControlled checks the volumes of a workload for which Requests returns nothing because its
// controller stands for it, such as the StatefulSet of an operator. It ignores other workloads.
func (d *Diagnosis) AddControlled(ctx context.Context, t *Templates) {
	if t.storage != nil && !d.evaluator.Never(t.Owner.Object.Namespace) {
		d.addUnmountedClaims(ctx, t, new(d.evaluator.Verdict(ctx, new(*t.storage))))
	}
}

// addUnmountedClaims checks the claims of a workload that no Pod uses now.
func (d *Diagnosis) addUnmountedClaims(ctx context.Context, t *Templates, v *review.Verdict) {
	namespace := t.Owner.Object.Namespace
	limit := d.limitOf(namespace, v)
	if limit.IsEmpty() {
		return
	}
	retained, err := d.evaluator.retainedClaims(ctx, t)
	// A workload that has Pods is checked through them, so a snapshot need not include its claims.
	if err != nil && (!d.withPods[topKey(v)] && !d.withPods[t.key()] || d.Adopting && apierrors.IsForbidden(err)) {
		d.unreadVolumes[ObjectOf(&t.Owner)] = unreadVolumes(err)
		d.noteUnread(unreadVolumes(err))
	}
	claims := slices.DeleteFunc(slices.Concat(t.claims, retained), func(claim string) bool {
		return d.claimed[types.NamespacedName{Namespace: namespace, Name: claim}]
	})
	slices.Sort(claims)
	d.addStranded(ctx, ObjectOf(&t.Owner), v, limit, slices.Compact(claims))
}

// AddIgnored reports the class annotations and labels that have no effect on an object. AddPod and
// AddTemplate include this, which is all that applies to an object that does not exist yet.
func (d *Diagnosis) AddIgnored(object Object, v *review.Verdict, annotations map[string]string) {
	group := groupOf(object.Namespace, v)
	for _, m := range v.Facts.Mistakes {
		_, key, _ := strings.Cut(m.Field, "metadata.") // the same in a template and in its Pods
		d.add(group, ClassIgnored, advise(m.Problem, m.Fix), object).topic = key
	}
	for _, message := range v.Facts.Ignored[min(len(v.Facts.Mistakes), len(v.Facts.Ignored)):] {
		d.add(group, ClassIgnored, advise(message), object).topic = message
	}
	if len(v.Facts.Sources) == 0 && annotations[policy.ClassAnnotation] == "" || d.isGoverned(object.Namespace) || d.namespacesUnread {
		return
	}
	if d.evaluator.Never(object.Namespace) {
		d.add(group, ClassIgnored, advise(fmt.Sprintf("annotation %s has no effect, because namespace %s is excluded from the webhook", policy.ClassAnnotation, object.Namespace),
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "remove the annotation"}), object)
		return
	}
	for _, class := range slices.Sorted(maps.Keys(v.Facts.Sources)) {
		d.add(group, ClassIgnored, notGovernedAdvice(v.Facts.Sources[class], object.Namespace, v.Wrong()), object)
	}
}

func notGovernedAdvice(source, namespace string, inject bool) Advice {
	return advise(fmt.Sprintf("%s has no effect, because namespace %s is not governed", source, namespace), governFix(namespace, inject))
}

func (d *Diagnosis) isGoverned(namespace string) bool {
	return d.evaluator.isGoverned(namespace, d.Adopting)
}

func (e *Evaluator) isGoverned(namespace string, adopting bool) bool {
	settings, _ := e.state.Policy().Namespace(namespace)
	return settings.Mode != "" || adopting && !e.Never(namespace)
}

// addHook reports a Helm hook without a release or class, if a release with a class deploys into its
// namespace.
func (d *Diagnosis) addHook(object Object, v *review.Verdict) {
	hasClass := func(release *lineage.Object) bool { return policy.OfRelease(release).Class != "" }
	if d.isGoverned(object.Namespace) && slices.ContainsFunc(append(d.state.Releases().Deploying(object.Namespace), d.Releases...), hasClass) {
		d.add(groupOf(object.Namespace, v), HookWithoutRelease, advise("a Helm hook has no Flux label, so the class of its release does not apply to it",
			fix.Fix{Kind: fix.Correct, Actor: fix.User, Text: "in the chart, give the hook the label " + lineage.LabelFluxName + " with the name of its HelmRelease"}), object)
	}
}

// addStranded reports the claims whose volumes cannot be reached from the allowed nodes, and returns
// whether there are any.
func (d *Diagnosis) addStranded(ctx context.Context, object Object, v *review.Verdict, limit nodelimit.Limit, claims []string) bool {
	messages, err := d.evaluator.strandedVolumes(ctx, object.Namespace, claims, limit)
	if err != nil {
		d.unreadVolumes[object] = err
		d.noteUnread(err)
	}
	for _, message := range messages {
		problem := d.add(groupOf(object.Namespace, v), VolumeOutsideClass, advise(message, moveData), object)
		problem.Cause, problem.Details = newCause(CauseVolume, limit), []string{message}
		d.stranded[object] = messages[0]
	}
	return len(messages) > 0
}

// reservedFor returns the exclusive class that a node belongs to, if a Pod with this verdict may not
// use that class. Otherwise it returns "".
func (e *Evaluator) reservedFor(namespace, node string, v *review.Verdict) string {
	policies := e.state.Policy()
	mayRunAnywhere := v.Reason == review.Exempt || v.Reason == review.MirrorPod || v.Reason == review.NodeAgent
	if len(policies.Exclusive()) == 0 || mayRunAnywhere || unreadTenants(e.state, namespace) != nil {
		return ""
	}
	object := nodeNamed(e.state, node)
	for _, class := range policies.Exclusive() {
		if object != nil && class.Has(object) && !policies.Tenancy(namespace).Entitles(class.Name()) {
			return class.Name()
		}
	}
	return ""
}

// nodeNamed returns a node of the State, or nil.
func nodeNamed(s *state.State, name string) *corev1.Node {
	node, _ := state.Object[*corev1.Node](s, state.Node, types.NamespacedName{Name: name})
	return node
}
