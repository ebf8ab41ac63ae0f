package denials

import (
	"context"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file determines whether the problem behind an Event still exists.

// setStates evaluates the objects of the denials again. If that fails, their states stay unknown.
func (r *Report) setStates(ctx context.Context, src *source.Source) error {
	_, found, err := src.Scan(ctx, source.InventoryOptions{})
	if err != nil {
		return err
	}
	now := presentVerdicts{byNamespace: map[string][]*audit.Standing{}, byRelease: map[[2]string][]*audit.Standing{}, unread: found.Unread}
	for _, s := range found.Standings {
		now.byNamespace[s.Object.Namespace] = append(now.byNamespace[s.Object.Namespace], s)
		if s.Release != nil {
			key := [2]string{s.Release.Namespace, s.Release.Name}
			now.byRelease[key] = append(now.byRelease[key], s)
		}
	}
	now.fromCluster = len(src.Files) == 0
	for i := range r.Denials {
		r.Denials[i].State = now.stateOf(&r.Denials[i])
	}
	return nil
}

// presentVerdicts holds the verdicts that Pods and templates would get now.
type presentVerdicts struct {
	byNamespace map[string][]*audit.Standing
	byRelease   map[[2]string][]*audit.Standing
	unread      []error // what could not be read
	fromCluster bool    // a snapshot may omit an object that exists
}

// stateOf returns Current if any object of the denial still has a problem, and Resolved only if all
// of them are known to have none. It sets the advice of a current denial.
func (p *presentVerdicts) stateOf(d *Denial) State {
	var states []State
	for _, object := range d.Objects {
		states = append(states, p.objectState(d, object))
	}
	if len(d.Objects) == 0 {
		states = append(states, p.releaseState(d))
	}
	switch {
	case slices.Contains(states, Current):
		return Current
	case slices.Contains(states, StateUnknown):
		return StateUnknown
	}
	return Resolved
}

// objectState evaluates the workload that an Event is about. The Pods of a custom resource may come
// from templates that are not known, so its problem is never reported as resolved.
func (p *presentVerdicts) objectState(d *Denial, object string) State {
	kind, name, _ := strings.Cut(object, "/")
	group, hasGroup := d.groups[object]
	isObject := func(o audit.Object) bool {
		sameGroup := !hasGroup || o.APIVersion == "" || groupOf(o.APIVersion) == group
		return sameGroup && o.Kind == kind && o.Name == name
	}
	found, lacksPods := false, false
	for _, s := range p.byNamespace[d.Namespace] {
		same := isObject(s.Object)
		child := isObject(s.Workload.Object) // one of its Pods, ReplicaSets or Jobs
		switch {
		case (same || child) && repeats(d, s):
			d.Advice = s.Advice()
			return Current
		case child && d.Verdict == review.Denied && s.Workload.Observed.Denial != nil && s.Workload.Observed.Denial.Reason == d.Reason:
			d.Advice = s.Workload.Advice()
			return Current
		case same && s.Message != "":
			return StateUnknown // it has another problem, which may hide this one
		}
		found = found || same
		lacksPods = lacksPods || (same || child) && s.Missing+s.Workload.Observed.Gated > 0 // the Pods that are sent may differ from the template
	}
	at := slices.IndexFunc(workload.BuiltIn(), func(r workload.Resource) bool { return r.Kind == kind && (!hasGroup || r.Group == group) })
	if at < 0 || lacksPods || !source.IsVerdictReason(d.Reason) || dependsOnCreation(d.Reason) {
		return StateUnknown
	}
	unlisted := slices.ContainsFunc(p.unread, func(err error) bool { return source.UnavailableResource(err) == workload.BuiltIn()[at].Plural })
	if found || p.fromCluster && !unlisted { // an object that was deleted has no problem
		return Resolved
	}
	return StateUnknown
}

// releaseState evaluates an Event that only a HelmRelease has. It may be about a hook or an update
// of the release, which are not stored, so the absence of a problem proves nothing.
func (p *presentVerdicts) releaseState(d *Denial) State {
	standings := p.byRelease[[2]string{d.Namespace, d.Release}]
	if at := slices.IndexFunc(standings, func(s *audit.Standing) bool { return repeats(d, s) }); at >= 0 {
		d.Advice = standings[at].Advice()
		return Current
	}
	return StateUnknown
}

// repeats reports whether the server would record the denial's reason again for s.
func repeats(d *Denial, s *audit.Standing) bool {
	ownFailure := s.Verdict == review.Unknown && s.Reason == review.OwnerForbidden && s.RefusedOwner() == ""
	return s.Message != "" && string(s.Reason) == d.Reason && !ownFailure
}

// dependsOnCreation reports whether a reason is about the Pod that a controller sent, which its
// template does not show.
func dependsOnCreation(reason string) bool {
	return reason == string(review.OwnerBroken) || reason == string(review.BinaryLost)
}
