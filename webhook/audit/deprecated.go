package audit

import (
	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Decision is the former name of Evaluator.
//
// Deprecated: Use Evaluator.
type Decision = Evaluator

// NewDecision calls NewEvaluator.
//
// Deprecated: Use NewEvaluator.
func NewDecision(s *state.State, begin review.Begin, kinds *Kinds, options Options) *Evaluator {
	return NewEvaluator(s, begin, kinds, options)
}

// PolicyReport is the PolicyReport of one namespace.
//
// Deprecated: Use policyreport.Report.
type PolicyReport = policyreport.Report

// PolicyReportKind identifies the PolicyReport resource.
//
// Deprecated: Use policyreport.GroupVersionKind.
var PolicyReportKind = policyreport.GroupVersionKind

// ReportName is the name and the source of the PolicyReports that the server writes.
//
// Deprecated: Use policyreport.Name.
const ReportName = policyreport.Name
