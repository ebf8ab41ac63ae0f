package adopt

import (
	"slices"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
)

// This file determines what keeps a namespace from taking its next step: from ungoverned to audit mode, then to warn
// mode, and then to deny mode. nextMode, in adopt.go, uses three conditions from here:
//
//   - mayStrandPods stops every step, even the first one to audit mode.
//   - blocked includes mayStrandPods, and stops the steps to warn and deny mode.
//   - mayBlockRecovery stops only the step to deny mode.

// hasDenials reports whether anything is denied or could not be evaluated. Missing counts the Pods that do not
// exist and would be denied.
func hasDenials(s *scan.Summary) bool { return s.Denied+s.Unknown+s.Missing > 0 || s.Unread() }

// blocked reports whether deny mode might reject something, now or while releases are upgraded, or
// whether a class keeps a Pod from running.
func (r *Report) blocked() bool {
	summary := &r.Audit.Summary
	// Underived counts the releases that name a class and have not received it. That is normal until the
	// namespace is governed.
	lacksDerivedClass := r.isGoverned() && summary.Underived > 0
	awaitsOwnRelease := len(r.Awaited) > 0 // a release is getting its class, or is being upgraded
	classChangeIsStuck := summary.Problems[diagnose.ReasonClassChangeStuck] > 0
	releasesUnsettled := awaitsOwnRelease || lacksDerivedClass || classChangeIsStuck || r.awaitsOtherNamespace()

	return releasesUnsettled || hasDenials(summary) || r.hasDeniedWorkload() || r.mayStrandPods()
}

// hasDeniedWorkload reports whether the scan concludes that a workload is denied. An Event can show a denial
// even if every verdict admits the workload.
func (r *Report) hasDeniedWorkload() bool {
	return slices.ContainsFunc(r.Audit.Workloads, func(w *scan.WorkloadRecord) bool {
		return w.Conclusion.Result == diagnose.ResultDenied && !isRejectedAnyway(w.Conclusion)
	})
}

// awaitsOtherNamespace reports whether a release in another namespace is changing the class of Pods
// in this one. Awaited lists only the namespace's own releases.
func (r *Report) awaitsOtherNamespace() bool {
	return slices.ContainsFunc(r.Audit.Releases, func(release scan.Release) bool {
		return slices.ContainsFunc(release.Problems, func(p scan.Problem) bool {
			// The first object of a class change is its HelmRelease.
			return p.Reason == diagnose.ReasonClassChangeRunning && p.Objects[0].Namespace != r.Audit.Namespace
		})
	})
}

// mayStrandPods reports whether a recreated Pod might be unable to run in any mode.
func (r *Report) mayStrandPods() bool {
	return r.Audit.Summary.Unread() || r.hasProblem(r.stopsPods) || r.hasRiskyRestart()
}

// stopsPods reports whether a finding keeps new Pods from running in any mode.
func (r *Report) stopsPods(c scan.Conclusion) bool {
	if c.Reason == diagnose.ReasonNoNodeInClass {
		return !r.allowEmptyClass
	}
	return c.Result == diagnose.ResultPending || isRejectedForClass(c)
}

// isRejectedForClass reports whether another admission plugin rejects a Pod because of the policy.
func isRejectedForClass(c scan.Conclusion) bool {
	return c.Reason == diagnose.ReasonRejectedByAdmission && c.ByPolicy
}

// isRejectedAnyway reports whether a quota or another admission plugin rejects a Pod with or without its class.
func isRejectedAnyway(c scan.Conclusion) bool {
	return c.Reason == diagnose.ReasonRejectedByAdmission && !c.ByPolicy
}

// hasRiskyRestart reports whether a restart is not known to be safe, for a reason that --force overrides.
func (r *Report) hasRiskyRestart() bool {
	return !r.force && (r.hasProblem(isRisk) || countCapacityWarnings(r.entries()) != "")
}

// isRisk reports whether a finding means that a restart may fail or preempt other Pods.
func isRisk(c scan.Conclusion) bool {
	return c.Result == diagnose.ResultMayStayPending || c.Result == diagnose.ResultPreempts || c.Result == diagnose.ResultUnknown || isRejectedAnyway(c)
}

// hasProblem reports whether matches accepts one of the findings that have the severity of a problem.
func (r *Report) hasProblem(matches func(scan.Conclusion) bool) bool {
	for i := range r.Audit.Releases {
		for _, p := range r.Audit.Releases[i].Problems {
			if c := p.Conclusion(); conclusion.Fails(c) && matches(c) {
				return true
			}
		}
	}
	return false
}

// mayBlockRecovery reports whether deny mode could keep the server from recovering after an outage, unless
// --force accepts that.
func (r *Report) mayBlockRecovery() bool {
	return !r.force && r.Audit.Summary.Problems[diagnose.ReasonBlocksRecovery] > 0
}

// hasEmptyClass reports whether a class has no nodes, unless the user has allowed that.
func (r *Report) hasEmptyClass() bool {
	return !r.allowEmptyClass && r.Audit.Summary.Problems[diagnose.ReasonNoNodeInClass] > 0
}

// releasesWithLostClass returns the releases whose class is missing or not allowed.
func (r *Report) releasesWithLostClass() (names []string) {
	for i := range r.Audit.Releases {
		if release := &r.Audit.Releases[i]; release.Lost {
			names = append(names, release.Release)
		}
	}
	return names
}
