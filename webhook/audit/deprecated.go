package audit

import "github.com/cozystack/affinityclass/affinityclass/policyreport"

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
