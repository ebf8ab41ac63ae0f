package denials

import (
	"context"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file determines whether the problem behind an Event still exists. It scans the cluster again. A denial is Current
// if an ObjectResult has the same reason. It is Resolved only if the scan could have shown that reason, and does not.

// hasViolation reports whether the verdict on a Pod or template objects to something, even if it admits the Pod.
func hasViolation(s *scan.ObjectResult) bool { return s.Message != "" }

// setStates evaluates the objects of the denials again. If that fails, their states stay unknown.
func (r *Report) setStates(ctx context.Context, src *source.Source) error {
	shared, err := src.ScanIncluding(ctx, r.Namespace)
	if err != nil {
		return err
	}

	found := shared.Scan
	now := presentVerdicts{
		byNamespace: map[string][]*scan.ObjectResult{},
		byRelease:   map[types.NamespacedName][]*scan.ObjectResult{},
		unread:      found.Unread,
		fromCluster: len(src.Files) == 0,
	}
	for _, s := range found.Results {
		now.byNamespace[s.Object.Namespace] = append(now.byNamespace[s.Object.Namespace], s)
		if s.Release != nil {
			key := types.NamespacedName{Namespace: s.Release.Namespace, Name: s.Release.Name}
			now.byRelease[key] = append(now.byRelease[key], s)
		}
	}

	for i := range r.Denials {
		d := &r.Denials[i]
		d.State = now.stateOf(d)
		d.Workload = now.workloadOf(d)
		release, _ := shared.Inventory.State().Releases().Release(d.Namespace, d.Release)
		d.ReleaseExists = release != nil
	}
	return nil
}

// presentVerdicts holds the verdicts that Pods and templates would get now.
type presentVerdicts struct {
	byNamespace map[string][]*scan.ObjectResult
	byRelease   map[types.NamespacedName][]*scan.ObjectResult
	unread      []error // what could not be read
	fromCluster bool    // a snapshot may omit an object that exists
}

// workloadOf returns the workload that is, or controls, the first object of a denial, or nil.
func (p *presentVerdicts) workloadOf(d *Denial) *scan.WorkloadRecord {
	if len(d.Objects) == 0 {
		return nil
	}
	isFirst := func(o inventory.Object) bool { return o.Kind+"/"+o.Name == d.Objects[0] }
	for _, s := range p.byNamespace[d.Namespace] {
		if isFirst(s.Object) || isFirst(s.Workload.Object) {
			return s.Workload
		}
	}
	return nil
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

// objectState evaluates the workload that an Event is about. object has the form KIND/NAME. If the problem
// is current, objectState also sets d.Advice. The Pods of a custom resource may come from templates that
// are not known, so its problem is never reported as resolved.
func (p *presentVerdicts) objectState(d *Denial, object string) State {
	kind, name, _ := strings.Cut(object, "/")
	group, hasGroup := d.groups[object]
	isObject := func(o inventory.Object) bool {
		// The Event or the scan may not record the API group, and the kind and name then have to do.
		sameGroup := !hasGroup || o.APIVersion == "" || groupOf(o.APIVersion) == group
		return sameGroup && o.Kind == kind && o.Name == name
	}

	// Look for the problem in the object, and in its Pods, ReplicaSets and Jobs.
	exists := false
	lacksPods := false
	for _, s := range p.byNamespace[d.Namespace] {
		isSame := isObject(s.Object)
		isChild := isObject(s.Workload.Object)
		if !isSame && !isChild {
			continue
		}

		observed := s.Workload.Observed.Denial
		switch {
		case repeats(d, s):
			d.Advice = s.Advice()
			return Current
		// The verdict does not show the problem, but the scan has observed a denial with the same reason.
		case isChild && d.Verdict == review.Denied && observed != nil && observed.Reason == d.Reason:
			d.Advice = s.Workload.Advice()
			return Current
		case isStillKeptOff(d, s):
			d.Advice = s.Workload.Advice()
			return Current
		case isSame && hasViolation(s):
			return StateUnknown // it has another problem, which may hide this one
		}

		exists = exists || isSame
		missingOrGatedPods := s.Missing + s.Workload.Observed.Gated
		lacksPods = lacksPods || missingOrGatedPods > 0
	}

	// The scan shows no problem. That proves nothing in three cases:
	//   - The kind is not built in, so its templates may not be known.
	//   - A scan cannot produce the reason of the denial.
	//   - Pods are missing or gated. The Pods that a controller sends may differ from its template.
	at := slices.IndexFunc(workload.BuiltIn(), func(r workload.Resource) bool { return r.Kind == kind && (!hasGroup || r.Group == group) })
	isBuiltIn := at >= 0
	reason := review.Reason(d.Reason)
	scanShowsReason := reason.IsProblem() && !reason.DependsOnCreation()
	if !isBuiltIn || !scanShowsReason || lacksPods {
		return StateUnknown
	}

	// An object that was deleted has no problem.
	if exists || p.listedAll(workload.BuiltIn()[at].Plural) {
		return Resolved
	}
	return StateUnknown
}

// listedAll reports whether every object of a resource was read, so that a missing one was deleted.
func (p *presentVerdicts) listedAll(resource string) bool {
	return p.fromCluster && !slices.ContainsFunc(p.unread, func(err error) bool { return source.UnavailableResource(err) == resource })
}

// releaseState evaluates an Event that only a HelmRelease has. It may be about a hook or an update
// of the release, which are not stored, so the absence of a problem proves nothing.
func (p *presentVerdicts) releaseState(d *Denial) State {
	results := p.byRelease[types.NamespacedName{Namespace: d.Namespace, Name: d.Release}]
	if at := slices.IndexFunc(results, func(s *scan.ObjectResult) bool { return repeats(d, s) }); at >= 0 {
		d.Advice = results[at].Advice()
		return Current
	}
	return StateUnknown
}

// repeats reports whether the server would record the denial's reason again for s.
func repeats(d *Denial, s *scan.ObjectResult) bool {
	// OwnerForbidden can also come from the RBAC permissions of the user who runs this command. That says
	// nothing about the server, so it counts only if RefusedOwner names a kind that the server may not read.
	onlyUserIsForbidden := s.Verdict == review.Unknown && s.Reason == review.OwnerForbidden && s.RefusedOwner() == ""
	return hasViolation(s) && string(s.Reason) == d.Reason && !onlyUserIsForbidden
}

// isStillKeptOff reports whether a warning about reserved nodes still applies to an admitted Pod or template. After a
// grant, it applies until the Pending Pods are replaced.
func isStillKeptOff(d *Denial, s *scan.ObjectResult) bool {
	conclusion := s.Workload.Conclusion
	_, v := s.Review()
	hasNoNode := v.Facts.KeptOff != nil || (conclusion.Result == diagnose.ResultPending && conclusion.ByPolicy)
	return d.Verdict == review.Warned && d.Reason == string(review.ClassReserved) && hasNoNode
}
