package audit

import (
	"context"
	"fmt"
	"slices"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Impact predicts the effect of a policy change. It evaluates Pods, templates and releases before
// and after the change, each time as if they were being created. It is not safe for concurrent use.
type Impact struct {
	state    *state.State
	kinds    *Kinds
	subjects []*subject
	last     Pod       // the Pod added last; a field so that comparing Pods does not allocate
	kin      *feed.Kin // group of the last subject, if similar Pods may share its request
	notes    []string
	only     string // the namespace to report on; empty for all
	problems []Problem

	controlled []*Templates // workloads of which only the volumes are checked
	listed     string       // the only namespace whose objects were added; empty if there is no such limit
	partial    bool         // some Pods or workloads were not read
	podsUnread bool

	applied  []appliedObject
	rejected []string
	caveats  []string
	mu       sync.Mutex // guards notes while subjects are evaluated in parallel
}

// NewImpact returns an Impact. The State must keep complete objects for namespaces, nodes and every
// kind that will be changed.
func NewImpact(s *state.State, kinds *Kinds) *Impact { return &Impact{state: s, kinds: kinds} }

// Note records something that could not be read, which makes the report incomplete.
func (i *Impact) Note(unread string) {
	i.mu.Lock()
	defer i.mu.Unlock()
	if !slices.Contains(i.notes, unread) {
		i.notes = append(i.notes, unread)
	}
}

// NoteUnreadObjects is like Note for Pods or workloads of a kind that could not be read. A release
// may then have Pods that were not seen.
func (i *Impact) NoteUnreadObjects(kind schema.GroupKind, unread string) {
	i.partial, i.podsUnread = true, i.podsUnread || kind == state.Pod
	i.Note(unread)
}

// PodsUnread reports whether some Pods could not be read.
func (i *Impact) PodsUnread() bool { return i.podsUnread || i.state.Unread("", state.Pod) != nil }

// ListedIn records that only the Pods and workloads of one namespace are added. "" means all.
func (i *Impact) ListedIn(namespace string) { i.listed = namespace }

// Reject records that the API server would reject a part of the change.
func (i *Impact) Reject(why string) { i.rejected = append(i.rejected, why) }

// Unread adds a note for each of the kinds that could not be read in the namespace. "" means all
// namespaces.
func (i *Impact) Unread(namespace string, kinds ...schema.GroupKind) {
	for _, kind := range kinds {
		if missing := i.state.Unread(namespace, kind); missing != nil {
			i.Note(missing.Error())
		}
	}
}

// Foretell applies the changes to the State and reports the verdicts that differ afterwards. It
// fails if ctx ends or a change is invalid.
func (i *Impact) Foretell(ctx context.Context, evaluator *Evaluator, changes ...Change) (*ImpactReport, error) {
	i.selectSubjects(ctx, evaluator)
	accounts, affected := i.candidateCreators(changes), affectedBy(i.state, changes)
	if len(i.applied) > 0 {
		affected = i.orApplied(affected)
	}
	evaluators := evaluator.forCreators(accounts)
	before, again := make([][]Stand, len(i.subjects)), make([]bool, len(i.subjects))
	i.forEachGroup(ctx, func(from, to int) {
		again[from] = i.evaluateGroup(ctx, evaluators, i.subjects[from:to], before[from:to], affected)
	})
	changed, err := i.applyChanges(ctx, evaluator, changes)
	if err != nil {
		return nil, err
	}
	evaluators = changed.forCreators(accounts)
	after := slices.Clone(before)
	i.forEachGroup(ctx, func(from, to int) {
		if again[from] {
			i.evaluateGroup(ctx, evaluators, i.subjects[from:to], after[from:to], alwaysAffected)
		}
	})
	if ctx.Err() != nil {
		return nil, ctx.Err() // the evaluation is incomplete
	}
	return i.buildReport(accounts, before, after), nil
}

// selectSubjects drops the templates that a controller's template stands for, and adds the releases
// and the applied workloads. Each claim is left on one kind of subject: its Pods, or else its template.
func (i *Impact) selectSubjects(ctx context.Context, evaluator *Evaluator) {
	i.subjects = slices.DeleteFunc(i.subjects, func(s *subject) bool { return s.templates != nil && s.templates.controlled })
	for _, release := range i.Releases() {
		if !release.Release.Remote && !release.Release.Terminating && policy.OfRelease(release).Class != "" {
			i.subjects = append(i.subjects, &subject{object: releaseObject(release), release: release})
		}
	}
	i.addAppliedSubjects(ctx, evaluator)
	claimed := map[types.NamespacedName]bool{}
	for _, s := range i.subjects {
		for _, claim := range s.claims {
			key := types.NamespacedName{Namespace: s.object.Namespace, Name: claim}
			claimed[key] = claimed[key] || s.templates == nil
		}
	}
	for _, s := range i.subjects {
		if s.templates != nil && len(s.claims) > 0 {
			s.claims = slices.DeleteFunc(slices.Clone(s.claims), func(claim string) bool {
				return claimed[types.NamespacedName{Namespace: s.object.Namespace, Name: claim}]
			})
		}
	}
}

// forCreators returns one Evaluator for each account that may create the Pods.
func (e *Evaluator) forCreators(accounts []string) []*Evaluator {
	evaluators := make([]*Evaluator, len(accounts))
	for n, account := range accounts {
		evaluators[n] = e.withCreator(exampleUsername(account))
	}
	return evaluators
}

// candidateCreators returns the creators that can lead to different verdicts: anyUser, followed by
// every user that an exemption names before or after the changes.
func (i *Impact) candidateCreators(changes []Change) []string {
	found := []string{anyUser}
	for _, exemption := range i.state.Policy().Exemptions() {
		found = append(found, exemption.Usernames()...)
	}
	for _, change := range changes {
		if exemption, ok := change.Object.(*v1alpha1.AffinityExemption); ok {
			found = append(found, exemption.Spec.Usernames...)
		}
	}
	slices.Sort(found[1:])
	return slices.Compact(found)
}

// evaluateGroup evaluates subjects that share one request, and stores in found one result per
// subject and creator. It reports whether the change may affect the group.
//
// To save work, it tries the exempt creators only if the first verdict has a problem, and checks
// nodes only for a group that can appear in the report.
func (i *Impact) evaluateGroup(ctx context.Context, evaluators []*Evaluator, group []*subject, found [][]Stand, affected affectedFunc) bool {
	v := i.evaluateSubject(ctx, evaluators[0], group[0])
	anywhere := standOf(&v)
	again, clean := affected(group, &anywhere), anywhere.rank() == review.Clean
	var standFor func(*subject) Stand
	if again || !clean {
		standFor = i.standsBySubject(ctx, evaluators[0], group[0], &v, again)
	}
	for at, s := range group {
		stand := anywhere
		if standFor != nil {
			stand = standFor(s)
		}
		if at > 0 && stand == found[at-1][0] {
			found[at] = found[at-1] // most Pods of one template have the same result
		} else {
			found[at] = []Stand{stand}
		}
	}
	if clean && (!again || !anywhere.Injected) || group[0].release != nil { // exempt Pods are not injected
		return again
	}
	for _, evaluator := range evaluators[1:] {
		standFor := i.standsBySubject(ctx, evaluator, group[0], new(i.evaluateSubject(ctx, evaluator, group[0])), again)
		for at, s := range group {
			found[at] = append(slices.Clip(found[at]), standFor(s))
		}
	}
	return again
}

func (i *Impact) evaluateSubject(ctx context.Context, evaluator *Evaluator, s *subject) review.Verdict {
	if v, ungoverned := i.ungovernedVerdict(evaluator, s.object.Namespace); ungoverned {
		return v
	}
	if s.absent {
		return review.Verdict{Kind: review.NotGoverned}
	}
	if s.release != nil {
		return evaluator.Anew(ctx, s.release)
	}
	if s.request.Template != nil && len(s.request.Pod.Spec.SchedulingGates) == 0 { // exemptions do not cover Pods with scheduling gates
		s.request.Maker = controllerKind(s.request)
	}
	return evaluator.Verdict(ctx, s.request)
}

// ungovernedVerdict returns a verdict without a reason, and true, if the namespace is not governed
// or could not be read.
func (i *Impact) ungovernedVerdict(evaluator *Evaluator, namespace string) (review.Verdict, bool) {
	if _, known := state.Object[*corev1.Namespace](i.state, state.Namespace, types.NamespacedName{Name: namespace}); !known {
		return review.Verdict{Kind: review.Unknown, Message: "cannot determine whether its namespace is governed: Namespace " + namespace + " was not read"}, true
	}
	_, governed := evaluator.Mode(namespace)
	return review.Verdict{Kind: review.NotGoverned}, !governed
}

func standOf(v *review.Verdict) Stand {
	return Stand{Verdict: v.Kind, Reason: v.Reason, Code: v.Code, Class: v.Facts.Class(), Message: v.Message, Injected: v.Facts.Injection != nil, Release: v.Facts.Release}
}

// standsBySubject converts a verdict into a function that returns the Stand of any subject that shares
// the request of first. Volumes are read only if the change may affect those subjects.
func (i *Impact) standsBySubject(ctx context.Context, evaluator *Evaluator, first *subject, v *review.Verdict, affected bool) func(*subject) Stand {
	shared := standOf(v)
	if shared.absent = first.absent; v.Reason == "" {
		return func(*subject) Stand { return shared }
	}
	limit := evaluator.limitOf(first.object.Namespace, v)
	if shared.hints = limit.hints(); first.request == nil {
		return func(*subject) Stand { return shared }
	}
	outside := outsideChecker(i.state, first.object.Namespace, v)
	if affected = affected && !limit.isEmpty(); affected {
		shared.Pending = evaluator.whyNoNode(limit)
	}
	return func(s *subject) Stand {
		stand := shared
		if s.node != "" && s.request.Template == nil { // a new template replaces the Pod
			stand.Outside, stand.Reserved = outside(s.node), evaluator.reservedFor(s.object.Namespace, s.node, v)
		}
		if !affected || len(s.claims) == 0 {
			return stand
		}
		if node := nodeNamed(i.state, s.node); node == nil || !limit.has(node) {
			stranded, err := evaluator.strandedVolumes(ctx, s.object.Namespace, s.claims, limit)
			if err != nil {
				i.Note(err.Error())
			}
			if len(stranded) > 0 {
				stand.Pending = stranded[0]
			}
		}
		return stand
	}
}

// NoteTaken adds a note for each release in an ungoverned namespace that may name its class through
// valuesFrom. Those references are resolved only once the namespace is governed.
func (i *Impact) NoteTaken(namespace string) {
	if known, _ := i.state.Policy().Namespace(namespace); known.Mode != "" {
		return
	}
	for _, release := range i.state.Releases().Releases([]string{namespace}) {
		if len(release.Release.TakesFrom) > 0 && policy.OfRelease(release).Class == "" {
			i.Note(fmt.Sprintf("%s may name a class through valuesFrom, which was not read", release))
		}
	}
}
