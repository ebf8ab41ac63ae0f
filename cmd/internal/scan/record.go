package scan

import (
	"slices"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file defines the result of a scan. A Scan has a WorkloadRecord for each workload, and the record has an
// ObjectResult for each of the workload's Pods and Pod templates.
//
// A finding is anything that a scan reports, from a note to a denial. Every finding has the type Problem, whatever its
// severity. The lists of findings differ in what they include:
//
//	list                      notes   findings about a release   verdict summaries
//	Scan.Problems             no      yes                        no
//	Scan.Notes                only    yes                        no
//	WorkloadRecord.Problems   yes     yes                        no
//	WorkloadRecord.Findings   yes     no                         yes
//
// A verdict summary reports that a workload is denied, tolerated or outside its class. Other findings about denials,
// such as JobBlocked and PodsDenied, are in Scan.Problems too.

// Scan describes every workload: what is observed now, and what would happen if its Pods were
// created again.
type Scan struct {
	Workloads []*WorkloadRecord
	// Results has an entry for each Pod template and then for each Pod. It leaves out a template
	// that adds nothing to that of its controller.
	Results []*ObjectResult
	// Problems and Notes list the findings that verdicts do not show. Notes has those of diagnose.Note, which
	// the policy does not cause, and Problems has the rest. Both are sorted by reason and message, except that
	// the findings about Kueue come last.
	Problems, Notes []Problem
	// Unread lists what could not be read, so that a finding may have been missed.
	Unread []error

	admitted  *admit.Admission
	diagnosis *diagnose.Diagnosis
	lookups   *lookups
}

// WorkloadRecord is the result for one workload: a top-level owner below its release, or a Pod that
// has no owner. A Pod that another Pod or a Service owns is a workload of its own too.
type WorkloadRecord struct {
	Object inventory.Object
	// Owner has the workload's labels, and those of its annotations that affect a verdict or name the
	// tool that deployed it. It is nil if the workload could not be read.
	Owner   *lineage.Object
	Release *lineage.Object
	Classes []string // of all its Pods and templates

	Observed Observed
	// Conclusion reports whether the workload is all right. Reports print it, and decide nothing themselves.
	Conclusion Conclusion
	// Outcome is the part of the Conclusion that reports whether new Pods would run. A pending workload has
	// a finding in Problems only if the policy is a cause.
	Outcome diagnose.Outcome
	// Worst is the Pod or template with the worst prediction, preferably a template.
	Worst   *ObjectResult
	Results []*ObjectResult // its templates, then its Pods
	// Problems has the findings in Scan.Problems and Scan.Notes that name the workload or one of its Pods. Unlike
	// Scan.Problems, it therefore includes notes.
	Problems []*Problem
	// Findings has the entries of Problems that are about the workload itself and not about its release. It also has
	// the findings from the workload's verdicts, such as a denial. The most severe finding is first. Reports take the
	// reason and the severity from here.
	Findings []*Problem
	// Conversions has the classes whose nodes it selects by hand. It is set only if Scanner.Explains selects the workload.
	Conversions []advise.Conversion

	workload *admit.Workload
	advice   *advise.Explanations
}

// Readable returns the object by which a command can look the workload up. That is the workload itself, or one of its
// Pods or templates if it could not be read or has no namespace. It is zero if there is no such object.
func (r *WorkloadRecord) Readable() inventory.Object { return readableObject(r.workload) }

func readableObject(w *admit.Workload) inventory.Object {
	switch {
	case w.Owner != nil && w.Object.Namespace != "":
		return w.Object
	case len(w.Items) > 0:
		return w.Items[0].Object
	}
	return inventory.Object{}
}

// Includes reports whether an object that one of the Problems names is the workload, one of its
// Pods, or a workload that it controls.
func (r *WorkloadRecord) Includes(object inventory.Object) bool {
	return r.advice != nil && r.advice.Owners[object] == r.workload
}

// Advice returns the text and the fixes of the workload's most urgent finding.
func (r *WorkloadRecord) Advice() advise.Advice {
	// Search both lists: only Findings covers the verdicts, and only Problems covers the release.
	var worst *Problem
	for _, p := range slices.Concat(r.Findings, r.Problems) {
		if worst == nil || diagnose.CompareSeverities(p.Severity, worst.Severity) < 0 {
			worst = p
		}
	}

	// An Unknown verdict adds no finding to either list, but is more urgent than a note.
	hasOnlyNotes := worst == nil || worst.Severity == diagnose.Note
	if hasOnlyNotes {
		for _, st := range r.Results {
			// A verdict has a message only if something is wrong. A denial or a violation would have caused a finding,
			// so the verdict is Unknown, or it is only postponed until the Pod's scheduling gates are removed.
			isUnknown := st.Message != "" && st.Reason != review.Gated
			if isUnknown {
				return st.Advice()
			}
		}
	}

	if worst == nil {
		return advise.Advice{}
	}
	return worst.Advice
}

// Observed is the present state of a workload.
type Observed struct {
	Pods    int  // unfinished Pods
	Missing int  // Pods that its controller wants and does not have
	Pending int  // Pods for which the scheduler found no node
	Gated   int  // Pods that have scheduling gates
	Idle    bool // it is suspended, finished or scaled to zero, and has no Pods
	// Unschedulable is the scheduler's message in the status of the first Pending Pod.
	Unschedulable string
	// Denial is the latest Event about a denial, if the workload lacks Pods or has gated ones.
	Denial *corev1.Event
}

// ObjectResult is the result for a Pod or Pod template under the current policy.
type ObjectResult struct {
	Object             inventory.Object
	Path               string // path of the template; empty for a Pod
	Node               string
	compare.Assessment // the verdict, with its reason and message
	// Source says where the classes come from that are not the release's own.
	Source string
	// Outdated is true for a Pod that violates its class, if its replacement would not.
	Outdated bool
	// Missing is the number of Pods that the controller of a template wants and does not have.
	Missing int
	// Gated is true for a Pod that has scheduling gates. Its verdict is the one that it would get
	// when the gates are removed.
	Gated bool
	// Unschedulable is the scheduler's message in the status of a Pod for which it found no node.
	Unschedulable string
	Workload      *WorkloadRecord

	item      *admit.Item
	preferred *PreferredDefault
	hasNode   bool
}

// HasNode reports whether the scan has read the Node on which a Pod runs. A Pod can outlive its Node.
func (s *ObjectResult) HasNode() bool { return s.hasNode }

// Review returns the request that was evaluated, and the verdict that it gets if its namespace is
// governed. Similar Pods share both, so the request may have the name of another Pod.
func (s *ObjectResult) Review() (*review.Request, *review.Verdict) {
	return s.item.Review.Evaluated, s.item.Review.Verdict
}

// Advice explains the verdict on a Pod or template, or else why a Pod is outside its class. A Pod gets
// the advice of its template if both have the same reason, so the Pods of a workload agree.
func (s *ObjectResult) Advice() advise.Advice { return s.Workload.advice.OnItem(s.item) }

// RefusedOwner returns the kind of an owner that the server may not read, if that is the cause of the verdict.
// It returns "" if there is another cause, such as the caller's own RBAC permissions.
func (s *ObjectResult) RefusedOwner() string { return s.item.ForbiddenOwner() }

// HasIgnoredClass reports whether a class is named for its workload on an owner that the server may not read, or above it.
func (s *ObjectResult) HasIgnoredClass() bool { return s.item.Workload.IgnoredClass != nil }
