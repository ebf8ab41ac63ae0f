package status

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/conclusion"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file builds the check "workloads" from a scan.

// isTemplateResult reports whether s is the result for a Pod template, and not for a Pod.
func isTemplateResult(s *scan.ObjectResult) bool { return s.Path != "" }

// results has the Result for each severity of the scan.
var results = map[diagnose.Severity]Result{diagnose.Note: Note, diagnose.Warning: Warning, diagnose.Problem: Problem}

// checkWorkloads returns the check on the scanned workloads. It also fills the report's Records,
// Conclusions, Pods, WorkloadsPending and Blocked.
func (r *Report) checkWorkloads(scanned *scan.Scan, podsUnread bool) Check {
	r.Records = scanned.Workloads
	r.Conclusions = conclusion.List(scanned.Workloads)
	r.countVerdicts(scanned)

	workloads := Check{Name: workloadsCheck, Result: OK}
	if conclusion.Fails(conclusion.Of(scanned.Workloads)...) {
		workloads.Result = Problem
	}
	r.addBlocked(&workloads, scanned)
	addProblems(&workloads, slices.Concat(scanned.Problems, scanned.Notes))
	addOtherConclusions(&workloads, scanned)
	r.addUnread(&workloads, scanned)

	r.hasRecentDenials = slices.ContainsFunc(workloads.Findings, isDeniedNow)

	workloads.Summary = conclusion.CountPods(r.Pods.Total, r.Pods.Verdicts)
	if podsUnread && r.Pods.Total == 0 {
		workloads.Summary = "the Pods could not be read"
	}
	if len(r.Blocked) > 0 {
		workloads.Summary = fmt.Sprintf("%d blocked; %s", len(r.Blocked), workloads.Summary)
	}
	if r.WorkloadsPending > 0 { // their Pods count as allowed
		workloads.Brief = fmt.Sprintf("%d with Pending Pods; %s", r.WorkloadsPending, workloads.Summary)
	}
	return workloads
}

// isDeniedNow reports whether a finding is about a recent denial of Pods that are still wanted. The creator of a Pod without
// an owner has seen its denial, and nothing shows that it wants the Pod.
func isDeniedNow(f Finding) bool {
	isOwnerless := f.Workload == inventory.Object{} && f.Object != nil && f.Object.Kind == state.Pod.Kind
	return f.Reason == string(diagnose.ReasonPodsDenied) && !isOwnerless
}

// countVerdicts fills r.Pods and r.WorkloadsPending.
func (r *Report) countVerdicts(scanned *scan.Scan) {
	for _, s := range scanned.Results {
		isPod := !isTemplateResult(s) && s.Object.Kind == state.Pod.Kind
		if isPod {
			r.Pods.Total++
			r.Pods.Count(s.Verdict)
		}

		if describe.CountsAsOutside(s) {
			r.Pods.Outside++
		}
	}

	for _, record := range scanned.Workloads {
		isListed := len(record.Results) > 0 // by "affinityctl workloads"
		if isListed && describe.CountsAsPending(record) {
			r.WorkloadsPending++
		}
	}
}

// newBlocked describes the workload that a verdict blocks. If the verdict is on a Pod,
// the entry names the Pod's workload and takes the number of missing Pods from it.
func newBlocked(s *scan.ObjectResult) Blocked {
	b := Blocked{Object: s.Object, Class: s.Class, Missing: s.Missing, Reason: s.Reason, Message: s.Message, Advice: s.Advice()}
	if !isTemplateResult(s) { // the template passes, but its Pods do not
		b.Object = s.Workload.Object
		b.Missing = s.Workload.Observed.Missing
		if s.Gated { // gated Pods exist, but do not run
			b.Missing += s.Workload.Observed.Gated
		}
	}
	if s.Release != nil {
		b.Release = s.Release.Namespace + "/" + s.Release.Name
	}
	return b
}

// addBlocked lists the workloads for which a verdict is a problem, and adds a finding for each.
func (r *Report) addBlocked(c *Check, scanned *scan.Scan) {
	for _, record := range scanned.Workloads {
		for _, f := range record.Findings {
			isAboutVerdict := f.Evaluated != nil
			if !isAboutVerdict || f.Severity != diagnose.Problem {
				continue
			}

			blocked := newBlocked(f.Evaluated)
			r.Blocked = append(r.Blocked, blocked)
			c.add(workloadFinding(record, blocked.Object, blocked.Reason, f.Conclusion()))
		}
	}

	// Workloads that lack Pods come first. min reduces Missing to 0 or 1, so that each group is sorted by name and
	// not by that count.
	slices.SortStableFunc(r.Blocked, func(a, b Blocked) int {
		return cmp.Or(
			cmp.Compare(min(b.Missing, 1), min(a.Missing, 1)),
			cmp.Compare(a.Object.Namespace, b.Object.Namespace),
			cmp.Compare(a.Object.Name, b.Object.Name))
	})
}

// addOtherConclusions adds two kinds of finding that addBlocked and addProblems leave out:
//
//   - verdicts that block no Pod now;
//   - Pods that find no node or are rejected, for a reason that may not be the policy.
func addOtherConclusions(c *Check, scanned *scan.Scan) {
	for _, record := range scanned.Workloads {
		for _, f := range record.Findings {
			isAboutVerdict := f.Evaluated != nil
			if isAboutVerdict && f.Severity != diagnose.Problem {
				c.add(workloadFinding(record, record.Object, f.Reason, f.Conclusion()))
			}
		}

		reason := record.Conclusion.Reason
		isStopped := reason == corev1.PodReasonUnschedulable || reason == diagnose.ReasonRejectedByAdmission
		if isStopped && !slices.ContainsFunc(record.Findings, func(f *scan.Problem) bool { return f.Reason == reason }) {
			note := record.Conclusion
			note.Severity = diagnose.Note // the workload's other findings are listed with their own severities
			c.add(workloadFinding(record, record.Object, note.Reason, note))
		}
	}
}

func workloadFinding(record *scan.WorkloadRecord, object inventory.Object, reason review.Reason, point scan.Conclusion) Finding {
	subject := conclusion.Title(record) + ": " + conclusion.Phrase(point) + ": "
	f := advisedFinding(results[point.Severity], string(reason), subject, point.Advice)
	f.Object = &object
	f.Workload = record.Object
	return f
}

// addProblems adds the faults that verdicts do not show. One without a severity is a warning. Each problem must
// name at least one object.
func addProblems(c *Check, problems []scan.Problem) {
	for _, p := range problems {
		subject := conclusion.Name(cmp.Or(p.Workload, p.Objects[0])) + ": "
		f := advisedFinding(cmp.Or(results[p.Severity], Warning), string(p.Reason), subject, p.Advice)
		f.Object = &p.Objects[0]
		f.Workload = p.Workload
		if len(p.Objects) > 1 {
			f.Objects = p.Objects
		}
		c.add(f)
	}
}

// addUnread reports what was not evaluated. What the user may not read, or the snapshot lacks, is
// named once and without the API server's messages.
func (r *Report) addUnread(c *Check, scanned *scan.Scan) {
	auditCommand := "affinityctl audit " + r.namespaceFlag()

	// recordUnavailable collects the resource that an error names, if the user may not read it or the
	// snapshot lacks it. It reports whether it did.
	var unavailable []string
	isMissingFromSnapshot := false
	recordUnavailable := func(err error) bool {
		resource := source.UnavailableResource(err)
		if resource != "" {
			unavailable = append(unavailable, resource)
		}
		if errors.Is(err, state.ErrNotInFiles) {
			isMissingFromSnapshot = true
		}
		return resource != ""
	}

	for _, err := range scanned.Unread {
		if !recordUnavailable(err) {
			c.add(Finding{Result: Unknown, Reason: reasonUnread, Message: err.Error(), command: auditCommand})
		}
	}

	var unknown []*scan.ObjectResult
	for _, s := range scanned.Results {
		// RefusedOwner names a kind of owner that the server may not read. checkOwners reports those Pods.
		if s.Verdict != review.Unknown || s.RefusedOwner() != "" {
			continue
		}
		_, verdict := s.Review()
		if !recordUnavailable(verdict.Facts.Err) {
			unknown = append(unknown, s)
		}
	}
	if len(unknown) > 0 {
		c.add(Finding{Result: Unknown, Reason: reasonVerdictUnknown, Object: &unknown[0].Object, command: auditCommand,
			Message: fmt.Sprintf("could not determine the verdict on %s: %s", describeObjects(unknown), unknown[0].Message)})
	}

	// The unverified workloads are named only if there is no unavailable resource to report in their place.
	if len(unavailable) == 0 {
		if note := conclusion.UnverifiedNote(scanned.Workloads); note != "" {
			c.add(Finding{Result: NotChecked, Reason: string(diagnose.ReasonSchedulingUnknown), Message: note})
		}
		return
	}

	cause := "resources that you may not read"
	if isMissingFromSnapshot {
		cause = "resources that the snapshot lacks"
	}
	slices.Sort(unavailable)
	f := Finding{Result: NotChecked, Reason: reasonUnread, Message: "anything that depends on " + cause + ": " + output.JoinShort(slices.Compact(unavailable))}
	// Without the Deployments, or without some verdicts, this check may miss a blocked workload. The server's
	// Events still show what it denied.
	mayMissDenials := slices.Contains(unavailable, "deployments") || r.Pods.Unknown > 0
	if mayMissDenials {
		f.command = "affinityctl denials " + r.namespaceFlag()
	}
	c.add(f)
}

func (r *Report) namespaceFlag() string {
	if r.coversAllNamespaces() {
		return "-A"
	}
	return output.ShellWords("-n", r.Namespace)
}

// maxNamed is the number of objects that a finding names before it counts the rest.
const maxNamed = 3

// describeObjects names the first few objects, workloads before their Pods.
func describeObjects(results []*scan.ObjectResult) string {
	results = slices.Clone(results)
	// The Path of a Pod is empty, so the descending order puts the templates first.
	slices.SortStableFunc(results, func(a, b *scan.ObjectResult) int { return cmp.Compare(b.Path, a.Path) })
	return output.Some(output.MapSlice(results, func(s *scan.ObjectResult) string { return conclusion.Name(s.Object) }), maxNamed)
}
