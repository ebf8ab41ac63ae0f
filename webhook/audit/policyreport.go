package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policyreport"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// mostResults are told in one report, which has to fit into etcd; its summary counts all.
const mostResults = 500

// PolicyReports is what was found, as objects of a name that are from a source: one for each
// namespace that was read, so that one of before does not outlive what it tells of. What passed
// is not in them, so how much did is not said; that something was not read is an error in it.
// They are for the people of these namespaces: the Report is redacted.
func (r *Report) PolicyReports(name, source string, now time.Time) []*policyreport.Report {
	r.redact()
	reports, read := []*policyreport.Report{}, r.read()
	result := policyreport.Result{Source: source, Policy: "affinity", Scored: true, Timestamp: policyreport.Timestamp{Seconds: now.Unix()}}
	for _, namespace := range read {
		report := &policyreport.Report{Metadata: policyreport.Metadata{Name: name, Namespace: namespace}, Summary: map[string]int{"fail": 0, "warn": 0, "error": 0}, Results: []policyreport.Result{}}
		report.SetGroupVersionKind(policyreport.GroupVersionKind)
		if slices.Contains(r.Summary.unread, "") || slices.Contains(r.Summary.unread, namespace) {
			unread := result
			unread.Rule, unread.Result, unread.Message = Unread, "error", "some objects could not be read, so this report may be incomplete; run affinityctl audit or see the server log for details"
			addResult(report, &Release{}, unread, "v1", "Namespace", namespace, "")
		}
		reports = append(reports, report)
	}
	for i := range r.Releases {
		at, _ := slices.BinarySearch(read, r.Releases[i].Namespace)
		addReleaseResults(reports[at], &r.Releases[i], result)
	}
	return reports
}

// read are the namespaces that were read, sorted, and those of what was found.
func (r *Report) read() []string {
	names := slices.Clone(r.Namespaces)
	if r.Namespace != "" {
		names = []string{r.Namespace}
	}
	for i := range r.Releases {
		names = append(names, r.Releases[i].Namespace)
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// tell adds what is wrong with a release: its Pods, those that it lacks, and itself.
func addReleaseResults(r *policyreport.Report, release *Release, result policyreport.Result) {
	result.Policy = cmp.Or(release.Class, result.Policy)
	for i := range release.Findings {
		f := &release.Findings[i]
		found := result
		found.Rule, found.Result, found.Message = f.Reason, resultOf(f.Verdict), f.Sentence()
		if f.Reason == review.Exempt {
			found.Result = "skip"
		} else if f.Outside {
			found.Result = "fail"
		}
		addResult(r, release, found, "v1", "Pod", f.Pod, f.Node)
	}
	for i := range release.Workloads {
		workload := &release.Workloads[i]
		found := result
		found.Rule, found.Result, found.Message = workload.Reason, resultOf(workload.Verdict), workload.Lacks()+": "+workload.Message
		addResult(r, release, found, "", workload.Kind, workload.Name, "")
	}
	if release.Underived == "" {
		return
	}
	result.Rule, result.Result, result.Message = review.ClassUnderived, "warn", "class not received: "+release.Underived
	if release.Lost {
		result.Result = "fail"
	}
	_, name, _ := strings.Cut(release.Release, "/")
	addResult(r, release, result, lineage.HelmRelease.Group+"/v2", lineage.HelmRelease.Kind, name, "")
}

func resultOf(verdict review.Kind) string {
	switch verdict {
	case review.Warned:
		return "warn"
	case review.Unknown:
		return "error"
	}
	return "fail"
}

// add is told of an object of the release's namespace; version and node may be empty.
func addResult(r *policyreport.Report, release *Release, result policyreport.Result, version, kind, name, node string) {
	result.Resources = []policyreport.Resource{{
		TypeMeta: metav1.TypeMeta{APIVersion: version, Kind: kind},
		Metadata: policyreport.Metadata{Name: name, Namespace: release.Namespace},
	}}
	result.Properties = map[string]string{"release": release.Release, "node": node}
	maps.DeleteFunc(result.Properties, func(_, value string) bool { return value == "" })
	r.Summary[result.Result]++
	if len(r.Results) < mostResults {
		result.Message = bounded.Shorten(result.Message, 1024)
		r.Results = append(r.Results, result)
	}
}
