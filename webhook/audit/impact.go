package audit

import (
	"cmp"
	"context"
	"crypto/sha256"
	"slices"

	"github.com/go-json-experiment/json"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/webhook/audit/internal/assumed"
	"github.com/cozystack/affinityclass/webhook/audit/internal/nodelimit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file predicts the effect of a change by comparing the scans before and after it.

// Change is a proposed write: the new version of an object, or its deletion if Gone is true.
type Change struct {
	Kind   schema.GroupKind
	Object client.Object
	Gone   bool
}

// Reject records that the API server would reject a part of the change.
func (sc *Scanner) Reject(why string) { sc.rejected = append(sc.rejected, why) }

// results holds one side of a comparison. Each subject has a Stand for every candidate creator, or
// only one if its creator is known.
type results struct {
	stands    map[*subject][]Stand
	releases  map[Object]Stand
	unread    map[*subject]error // why it is not known whether its volumes are outside its class
	delivered map[string]*affinityclass.Class
}

// Foretell applies the changes to the State and reports the results that differ afterwards. It
// fails if ctx ends or a change is invalid.
func (sc *Scanner) Foretell(ctx context.Context, evaluator *Evaluator, changes ...Change) (*ImpactReport, error) {
	sc.subjects = slices.DeleteFunc(sc.subjects, func(s *subject) bool { return s.templates != nil && s.templates.controlled })
	sc.addAppliedSubjects()
	accounts := sc.candidateCreators(changes)
	nodesChange := slices.ContainsFunc(changes, func(c Change) bool { return c.Kind == state.Node })
	before, err := sc.scanFor(ctx, evaluator, accounts, nil, nodesChange)
	if err != nil {
		return nil, err
	}
	changed, err := sc.applyChanges(ctx, evaluator, changes)
	if err != nil {
		return nil, err
	}
	if err := sc.replaceAppliedSubjects(ctx, changed); err != nil {
		return nil, err
	}
	after, err := sc.scanFor(ctx, changed, accounts, before.delivered, nodesChange)
	if err != nil {
		return nil, err
	}
	return sc.compare(accounts, before, after), nil
}

// candidateCreators returns the creators that can lead to different verdicts: assumed.AnyUser, followed by
// every user that an exemption names before or after the changes.
func (sc *Scanner) candidateCreators(changes []Change) []string {
	found := []string{assumed.AnyUser}
	for _, exemption := range sc.state.Policy().Exemptions() {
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

// scanFor scans all subjects, and once more for each further account those whose creator is not known.
func (sc *Scanner) scanFor(ctx context.Context, evaluator *Evaluator, accounts []string, delivered map[string]*affinityclass.Class, nodesChange bool) (*results, error) {
	found := &results{map[*subject][]Stand{}, map[Object]Stand{}, map[*subject]error{}, map[string]*affinityclass.Class{}}
	subjects := sc.subjects
	for n, account := range accounts {
		creator := *evaluator
		creator.otherCreator = exampleUsername(account)
		s := sc.newScan(&creator)
		s.delivered, s.changing, s.nodesChange, s.unlisted = delivered, true, nodesChange, true
		if err := s.run(ctx, subjects); err != nil {
			return nil, err
		}
		s.addStands(ctx, found)
		if n == 0 {
			s.addReleaseStands(ctx, found)
			subjects = slices.DeleteFunc(slices.Clone(subjects), func(s *subject) bool { return !evaluator.isCreatorOpen(s.request) })
		}
	}
	return found, ctx.Err()
}

// addStands adds the result of every Pod and template.
func (s *scan) addStands(ctx context.Context, found *results) {
	for _, record := range s.Workloads {
		record.unsaved = slices.ContainsFunc(s.scanner.applied, func(a appliedObject) bool { return owners.KeyOf(a.applied.Object) == record.Object.key() })
		var pending *Advice // of the first Pod that has one, for the templates
		waiting, fixes := "", map[CauseKind][]review.Fix{}
		workload := record.Object // a copy, so that the result does not keep the scan in memory
		for _, st := range slices.Backward(record.Standings) {
			stand, v := st.Stand, &st.evaluation.verdict
			limit := s.diagnosis.limitOf(st.Object.Namespace, v)
			if st.Reason == "" {
				stand = Stand{Verdict: st.Verdict, Message: st.Message}
			} else if stand.hints = s.hintsOf(limit); st.Node != "" && st.subject.request.Template == nil {
				stand.Reserved = s.evaluator.reservedFor(st.Object.Namespace, st.Node, v)
			}
			stand.pendingAdvice, stand.waiting = s.whyPending(ctx, st, limit, fixes)
			if st.isPod() {
				pending, waiting = cmp.Or(stand.pendingAdvice, pending), cmp.Or(stand.waiting, waiting)
			} else {
				stand.pendingAdvice, stand.waiting = cmp.Or(stand.pendingAdvice, pending), cmp.Or(stand.waiting, waiting)
			}
			s.addUnsafeToStand(&stand, st)
			if stand.workload = &workload; stand.pendingAdvice != nil {
				stand.Pending = stand.pendingAdvice.sentence()
			}
			if st.Message != "" {
				stand.advice = new(st.Advice())
			}
			found.stands[st.subject] = append(found.stands[st.subject], stand)
			if err := s.diagnosis.unreadVolumes[st.Object]; err != nil {
				found.unread[st.subject] = err
			}
		}
		if release := record.Release; release != nil && !policy.Underived(release) {
			found.delivered[releaseName(release)] = s.classOfRelease(release)
		}
	}
}

// addUnsafeToStand records that a new Pod would preempt others, or may not fit.
func (s *scan) addUnsafeToStand(stand *Stand, st *Standing) {
	if st.victims != "" {
		stand.unsafeAdvice = new(preemptionAdvice(st))
		stand.Preempts = stand.unsafeAdvice.Problem
	}
	if st.doubt == "" || stand.pendingAdvice != nil {
		return
	}
	stand.Unknown, stand.unsafeAdvice = doubtAdvice(st).Problem, cmp.Or(stand.unsafeAdvice, new(doubtAdvice(st)))
	if st.replacement != nil {
		spec, _ := json.Marshal(s.newPod(replica{of: st}, withPolicy).Spec, json.Deterministic(true)) // plain data
		stand.doubted = sha256.Sum256(spec)
	}
	if s.nodesChange && s.delivered != nil { // the same Pod meets other nodes after the change
		stand.doubted[0]++
	}
}

// whyPending explains why a new Pod would stay Pending, or else for which autoscaler it would have to wait.
// fixes caches the fixes of the workload.
func (s *scan) whyPending(ctx context.Context, st *Standing, limit nodelimit.Limit, fixes map[CauseKind][]review.Fix) (pending *Advice, waiting string) {
	withFixes := func(why Advice, c *Cause) *Advice {
		if _, known := fixes[c.Kind]; !known {
			fixes[c.Kind] = s.pendingFixes(ctx, st, c, why.Fixes)
		}
		return &Advice{why.Problem, fixes[c.Kind]}
	}
	u := st.unfit
	switch {
	case s.diagnosis.stranded[st.Object] != "":
		return withFixes(advise(s.diagnosis.stranded[st.Object], moveData), newCause(CauseVolume, limit)), ""
	case u == nil && st.replacement == nil && st.Reason != "" && !st.Idle && s.evaluator.lacksNodes(limit) && !s.diagnosis.hasPool(limit):
		return new(describeCause(newCause(CauseNoNode, limit), limit)), ""
	case u == nil:
		return nil, ""
	}
	c, why := s.evaluator.causeOf(u, limit), advise("no node fits: "+u.reason.Summary())
	if !limit.IsEmpty() || len(c.Rivals) > 0 || c.Kind == CauseQuota || c.Kind == CauseRollout {
		why = describeCause(c, limit)
	}
	if u.noDaemonNodes {
		why.Problem = "the DaemonSet would run on no node: " + why.Problem
	}
	if scaling := s.diagnosis.describeScaling(u.pod, limit, c); scaling != "" {
		return nil, scaling
	}
	return withFixes(why, c), ""
}

// addReleaseStands evaluates each release that has a class as if it were created now.
func (s *scan) addReleaseStands(ctx context.Context, found *results) {
	for _, release := range s.scanner.Releases() {
		if release.Release.Remote || release.Release.Terminating || policy.OfRelease(release).Class == "" {
			continue
		}
		v, ungoverned := s.evaluator.ungovernedVerdict(release.Namespace)
		if !ungoverned {
			v = s.evaluator.Anew(ctx, release)
		}
		stand := standOf(&v)
		stand.advice = new(AdviceOf(&v))
		if stand.Release = release; !ungoverned {
			stand.hints = s.hintsOf(nodelimit.Of(s.evaluator.state.Policy(), release.Namespace, &v))
		}
		found.releases[releaseObject(release)] = stand
	}
}

// absentStand is the result for an object that does not exist, or a release that has no class.
var absentStand = Stand{Verdict: review.NotGoverned, absent: true}

// compare builds the report from the results before and after a change.
func (sc *Scanner) compare(accounts []string, before, after *results) *ImpactReport {
	r := &ImpactReport{Changes: []ImpactChange{}, Rejected: sc.rejected, Caveats: sc.caveats}
	var changes []*ImpactChange // pointers, because the structs are expensive to move while sorting
	add := func(object Object, path, hintsEffect string, was, is []Stand) bool {
		r.Summary.Judged++
		found := changesByCreator(accounts, was, is)
		for _, change := range found {
			change.Object, change.Path, change.Release = object, path, releaseName(cmp.Or(change.After.Release, change.Before.Release))
			if changed := change.Before.changedHints(&change.After); changed != "" {
				change.Effect = "the class changes its " + changed + "; " + hintsEffect
			}
			if change.Before.waiting == "" {
				change.Effect = cmp.Or(change.After.waiting, change.Effect)
			}
			changes = append(changes, &change)
		}
		return len(found) > 0
	}
	for _, s := range sc.subjects {
		was, is, path := before.stands[s], after.stands[s], ""
		if is == nil || !sc.isListed(s.object.Namespace) {
			continue
		}
		if was == nil {
			was = []Stand{absentStand}
		}
		if s.templates != nil {
			path = s.request.Template.Path
		}
		changed := add(s.object, path, "running Pods stay where they are", was, is)
		if err := after.unread[s]; err != nil && (changed || before.unread[s] == nil) {
			sc.noteUnread("", err)
		}
	}
	for object := range before.releases {
		if _, stays := after.releases[object]; !stays {
			after.releases[object] = absentStand
		}
	}
	for object, is := range after.releases {
		add(object, "", "Flux upgrades the release if its chart receives the class", []Stand{cmp.Or(before.releases[object], absentStand)}, []Stand{is})
	}
	slices.SortStableFunc(changes, func(a, b *ImpactChange) int {
		return cmp.Or(cmp.Compare(a.Release, b.Release), cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Kind, b.Object.Kind), cmp.Compare(a.Object.Name, b.Object.Name))
	})
	r.Changes, r.Notes = slices.Grow(r.Changes, len(changes)), sc.Notes()
	for _, change := range changes {
		r.add(*change)
	}
	return r
}
