package scan

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file converts audit results to PolicyReport objects.

// maxResults limits the results in one PolicyReport so that it fits in etcd. The summary still
// counts all of them.
const maxResults = 500

// PolicyReports converts the Report into PolicyReports with the given name and source. It returns
// one for every namespace that was read, even without findings, so that stale results are
// overwritten. Passing Pods are neither listed nor counted. Incomplete input appears as an error
// result.
//
// The users of a namespace can read its PolicyReport, so this method first redacts r in place.
func (r *Report) PolicyReports(name, source string, now time.Time) []*policyreport.Report {
	r.redact()
	common := policyreport.Result{Source: source, Policy: "affinity", Scored: true, Timestamp: policyreport.Timestamp{Seconds: now.Unix()}}

	// Cover the namespaces that were read or have findings.
	namespaces := slices.Clone(r.Namespaces)
	if r.Namespace != "" {
		namespaces = []string{r.Namespace}
	}
	for i := range r.Releases {
		namespaces = append(namespaces, r.Releases[i].Namespace)
	}
	slices.Sort(namespaces)
	namespaces = slices.Compact(namespaces)

	reports := []*policyreport.Report{}
	for _, namespace := range namespaces {
		report := &policyreport.Report{
			Metadata: policyreport.Metadata{Name: name, Namespace: namespace},
			Summary:  map[string]int{"fail": 0, "warn": 0, "error": 0},
			Results:  []policyreport.Result{},
		}
		report.SetGroupVersionKind(policyreport.GroupVersionKind)
		reports = append(reports, report)

		allAreIncomplete := slices.Contains(r.Summary.unread, metav1.NamespaceAll)
		if allAreIncomplete || slices.Contains(r.Summary.unread, namespace) {
			unread := common
			unread.Rule = string(inventory.ReasonUnread)
			unread.Result = "error"
			unread.Message = "some objects could not be read, so this report may be incomplete; run affinityctl audit or see the server log for details"
			noRelease := &Release{} // a Namespace is cluster-scoped, so the result names neither a release nor a namespace
			addResult(report, noRelease, unread, "v1", "Namespace", namespace, "")
		}
	}

	// namespaces includes the namespace of every release, and reports is in the same order.
	for i := range r.Releases {
		at, _ := slices.BinarySearch(namespaces, r.Releases[i].Namespace)
		addReleaseResults(reports[at], &r.Releases[i], common)
	}
	return reports
}

// warningReasons are the reasons of the Problems that a PolicyReport lists as "warn". All others are "fail".
var warningReasons = []review.Reason{diagnose.ReasonClassChangeRunning, diagnose.ReasonPodsMissing, diagnose.ReasonNotSpread, diagnose.ReasonTemplateOutdated}

// addReleaseResults adds the results for a release's Pods, its missing Pods and the release itself. common has the
// fields that all results share.
func addReleaseResults(r *policyreport.Report, release *Release, common policyreport.Result) {
	common.Policy = cmp.Or(release.Class, common.Policy)
	newResult := func(rule review.Reason, status, message string) policyreport.Result {
		result := common
		result.Rule = string(rule)
		result.Result = status
		result.Message = message
		return result
	}

	for i := range release.Findings {
		f := &release.Findings[i]
		result := newResult(f.Reason, resultOf(f.Verdict), f.Sentence())
		if f.Reason == review.Exempt {
			result.Result = "skip"
		} else if f.Outside {
			result.Result = "fail"
		}
		addResult(r, release, result, "v1", "Pod", f.Pod, f.Node)
	}

	for i := range release.Workloads {
		workload := &release.Workloads[i]
		result := newResult(workload.Reason, resultOf(workload.Verdict), workload.Lacks()+": "+workload.Message)
		if workload.Idle && result.Result == "fail" { // it is suspended or scaled to zero, so no Pod is denied yet
			result.Result = "warn"
		}
		addResult(r, release, result, "", workload.Kind, workload.Name, "")
	}

	for i := range release.Problems {
		problem := &release.Problems[i]
		result := newResult(problem.Reason, "fail", problem.Message)
		if slices.Contains(warningReasons, problem.Reason) {
			result.Result = "warn"
		}
		for _, object := range problem.Objects {
			if object.Namespace == release.Namespace { // a release can deploy into another namespace
				addResult(r, release, result, object.APIVersion, object.Kind, object.Name, "")
			}
		}
	}

	// Underived explains why the release has not received the class that it names. Lost means that the class is
	// missing or invalid, so that deny mode rejects the Pods of the release.
	if release.Underived != "" {
		result := newResult(review.ClassUnderived, "warn", "class not received: "+release.Underived)
		if release.Lost {
			result.Result = "fail"
		}
		_, name, _ := strings.Cut(release.Release, "/") // namespace/name
		addResult(r, release, result, lineage.HelmRelease.Group+"/v2", lineage.HelmRelease.Kind, name, "")
	}
}

// resultOf returns the PolicyReport result for a verdict that shows a problem.
func resultOf(verdict review.Kind) string {
	switch verdict {
	case review.Warned:
		return "warn"
	case review.Unknown:
		return "error"
	}
	return "fail"
}

// addResult adds a result for an object in the release's namespace. version and node may be empty.
func addResult(r *policyreport.Report, release *Release, result policyreport.Result, version, kind, name, node string) {
	result.Resources = []policyreport.Resource{{
		TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: kind},
		Metadata: policyreport.Metadata{Name: name, Namespace: release.Namespace},
	}}
	result.Properties = map[string]string{"release": release.Release, "node": node}
	maps.DeleteFunc(result.Properties, func(_, value string) bool { return value == "" })

	r.Summary[result.Result]++
	if len(r.Results) < maxResults {
		result.Message = bounded.Shorten(result.Message, 1024)
		r.Results = append(r.Results, result)
	}
}

// redact removes what the users of a namespace must not see. The message of an Unknown verdict can
// name accounts or quote an error from a read made with the auditor's permissions. A release in
// another namespace can be a parent of the release that deploys here, so its name is removed too.
func (r *Report) redact() {
	const redactedMessage = "run affinityctl why KIND/NAME for details"
	for n := range r.Releases {
		release := &r.Releases[n]
		if !strings.HasPrefix(release.Release, release.Namespace+"/") {
			release.Release = ""
		}

		for i := range release.Findings {
			if f := &release.Findings[i]; f.Verdict == review.Unknown {
				f.Message = redactedMessage
			}
		}

		for i := range release.Problems {
			p := &release.Problems[i]
			if p.private { // the message names objects of another namespace
				p.Message = "run affinityctl audit for details"
			} else if recommended := fix.Recommend(p.Fixes).Joined(); recommended.Actor == fix.Admin { // the command may name nodes
				p.Message = p.Problem + "; " + recommended.Instruction()
			}
		}

		for i := range release.Workloads {
			if w := &release.Workloads[i]; w.Verdict == review.Unknown {
				w.Message = redactedMessage
			}
		}
	}
}
