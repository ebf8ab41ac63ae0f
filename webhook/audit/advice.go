package audit

import (
	"cmp"
	"fmt"
	"slices"

	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file chooses the one cause and fix that reports show for a Pod, a template or a workload.

// Advice is the cause of a problem, and the changes that resolve it. It is zero if there is no problem.
type Advice struct {
	Problem string       `json:"problem,omitempty"`
	Fixes   []review.Fix `json:"fixes,omitempty"` // the best one first
}

// AdviceOf returns the cause and the fixes of a verdict.
func AdviceOf(v *review.Verdict) Advice {
	if !v.Wrong() {
		return Advice{}
	}
	return Advice{cmp.Or(v.Problem, v.Message), v.Fixes}
}

func advise(problem string, fixes ...fix.Fix) Advice { return Advice{problem, fixes} }

// sentence returns the cause and the best fix on one line.
func (a Advice) sentence() string {
	if len(a.Fixes) == 0 {
		return a.Problem
	}
	return a.Problem + "; " + a.Fixes[0].String()
}

// Advice explains the verdict on a Pod or template, or else why a Pod is outside its class. A Pod gets
// the advice of its template if both have the same reason, so the Pods of a workload agree.
func (s *Standing) Advice() Advice {
	switch {
	case s.Message == "" && s.Reason != "" && (s.Outside || s.Outdated || s.Reason == review.Exempt):
		return s.outsideAdvice()
	case s.Message == "" || s.Reason == "":
		return advise(s.Message)
	}
	record, from := s.Workload, s
	if t := record.template(); t != nil && s.isPod() && !s.Gated && t.Reason == s.Reason && t.Verdict == s.Verdict && t.Message != "" {
		from = t
	}
	advice := AdviceOf(&from.evaluation.verdict)
	// Admission reads no volumes, and its fix would leave these Pods Pending.
	if p := record.problem(VolumeOutsideClass); p != nil && (s.Reason == review.ContractBroken || s.Reason == review.FenceBroken) {
		return Advice{advice.Problem + ", and " + p.Problem, p.Fixes}
	}
	if p := record.problem(ForeignPod); p != nil && violatesClass(s.evaluation.verdict.Kind, s.Reason) && p.Fixes[0].Kind != fix.Recreate {
		return Advice{advice.Problem, p.Fixes} // a denial does not take its running Pods off the reserved nodes
	}
	advice.Fixes = slices.Clone(advice.Fixes)
	for i, f := range advice.Fixes {
		if s.subject.request.Stored && !s.Gated && f.Patch != "" && f.Object == s.Object.fixObject() {
			f.Text += ", and create the Pod again" // its constraints are immutable
		}
		advice.Fixes[i] = record.withLostNodes(record.withCommand(f))
	}
	return advice
}

// withLostNodes adds to a fix that it takes a running DaemonSet off some nodes. The Pods of other workloads
// only move.
func (r *WorkloadRecord) withLostNodes(f fix.Fix) fix.Fix {
	appliesClass := slices.Contains([]fix.Kind{fix.NameClass, fix.ChooseClass, fix.AddConstraints, fix.RemoveConstraint, fix.Recreate}, f.Kind)
	if appliesClass && r.Object.key().GroupKind == daemonSetKind && r.hasPodOutside() {
		f.Text += ", which removes its Pods from the nodes outside the class"
	}
	return f
}

// adviceOn returns the advice for an entry of an audit, which also evaluates namespaces that are not
// governed. During an adoption, the last fix of a denied Pod is an exemption.
func (a *Audit) adviceOn(st *Standing, v *review.Verdict) Advice {
	if st.Reason == "" {
		return AdviceOf(v)
	}
	advice := st.Advice()
	if a.Adopting && st.isPod() && !st.Gated && violatesClass(v.Kind, v.Reason) {
		best := advice.Fixes[:min(len(advice.Fixes), 1)]
		others := slices.DeleteFunc(slices.Clone(advice.Fixes[len(best):]), func(f fix.Fix) bool { return f.Kind == fix.Exempt })
		advice.Fixes = slices.Concat(best, others, []fix.Fix{st.exemption()})
	}
	return advice
}

// outsideAdvice explains why an admitted Pod is on a node outside its class, or may be.
func (s *Standing) outsideAdvice() Advice {
	record, problem := s.Workload, "it was created before its class applied"
	switch {
	case s.Reason == review.Exempt:
		return advise("an AffinityExemption allows it outside its class or tenant fence")
	case s.Reason == review.ClassChanging:
		return advise("it satisfies a previous class of its release, which is accepted until the release is Ready")
	case !s.Outdated:
		problem = "its constraints satisfy the class, but its node is outside the class"
	}
	if t := record.template(); t != nil && t != s && t.Message != "" && t.Reason != review.Gated {
		return Advice{problem + "; do not delete it yet, because its template must be fixed first", t.Advice().Fixes}
	}
	if p := record.problem(VolumeOutsideClass, PendingInClass, NoNodeInClass, MayStayPending); p != nil {
		return Advice{problem + "; do not delete it yet, because a replacement would stay Pending", p.Fixes}
	}
	if p := record.problem(WouldPreempt); p != nil {
		return Advice{problem + "; do not delete it yet, because a replacement would evict other Pods", p.Fixes}
	}
	if at := slices.IndexFunc(record.Standings, func(st *Standing) bool { return st.isPod() && st.isUnschedulable() && !st.Outdated }); at >= 0 {
		pending := record.Standings[at]
		return advise(fmt.Sprintf("%s; a restart would not help, because the new Pod %s is Pending", problem, pending.Object.Name), pending.previewFix())
	}
	return advise(problem, record.recreate(func(st *Standing) bool { return st.Outside || st.Outdated }))
}

// Advice returns the most urgent problem of the workload and its fixes.
func (r *WorkloadRecord) Advice() Advice {
	// A problem of its release is not among the Findings.
	var worst *Problem
	for _, p := range slices.Concat(r.Findings, r.Problems) {
		if worst == nil || p.Severity.rank() > worst.Severity.rank() {
			worst = p
		}
	}
	if worst == nil || worst.Severity == SeverityNote {
		if at := slices.IndexFunc(r.Standings, func(st *Standing) bool { return st.Message != "" && st.Reason != review.Gated }); at >= 0 {
			return r.Standings[at].Advice() // its verdict is unknown
		}
	}
	if worst == nil {
		return Advice{}
	}
	return worst.Advice
}

// problem returns the workload's first finding that has one of the reasons, or nil.
func (r *WorkloadRecord) problem(reasons ...review.Reason) *Problem {
	if at := slices.IndexFunc(r.Problems, func(p *Problem) bool { return slices.Contains(reasons, p.Reason) }); at >= 0 {
		return r.Problems[at]
	}
	return nil
}

// template returns the Pod template of a built-in workload, or nil.
func (r *WorkloadRecord) template() *Standing {
	for _, st := range r.Standings {
		if st.isPod() {
			break
		}
		if st.Object == r.Object && st.subject.needs != nil {
			return st
		}
	}
	return nil
}
