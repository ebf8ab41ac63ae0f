package audit

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// The parts of a PolicyReport that are written, by the CRD wgpolicyk8s.io/v1alpha2 of the
// Kubernetes policy working group, which publishes no Go module.
type (
	// PolicyReport is that of one namespace.
	PolicyReport struct {
		metav1.TypeMeta `json:",inline"`
		Metadata        reportMetadata `json:"metadata"`
		Summary         map[string]int `json:"summary"` // how many there are of each result
		Results         []policyResult `json:"results"`
	}
	reportMetadata struct {
		Name      string `json:"name"`
		Namespace string `json:"namespace"`
	}
	policyResult struct {
		Source     string            `json:"source"`
		Policy     string            `json:"policy"`
		Rule       review.Reason     `json:"rule"`
		Result     string            `json:"result"`
		Scored     bool              `json:"scored"`
		Message    string            `json:"message"`
		Resources  []reportResource  `json:"resources"`
		Timestamp  reportTime        `json:"timestamp"`
		Properties map[string]string `json:"properties,omitempty"`
	}
	reportResource struct {
		metav1.TypeMeta `json:",inline"`
		reportMetadata  `json:",inline"`
	}
	reportTime struct {
		Seconds int64 `json:"seconds"`
		Nanos   int32 `json:"nanos"`
	}
)

// PolicyReportKind is the kind of a PolicyReport.
var PolicyReportKind = schema.GroupVersionKind{Group: "wgpolicyk8s.io", Version: "v1alpha2", Kind: "PolicyReport"}

// mostResults are told in one report, which has to fit into etcd; its summary counts all.
const mostResults = 500

// PolicyReports is what was found, as objects of a name that are from a source: one for each
// namespace that was read, so that one of before does not outlive what it tells of. What passed
// is not in them, so how much did is not said; that something was not read is an error in it.
// They are for the people of these namespaces: the Report is redacted.
func (r *Report) PolicyReports(name, source string, now time.Time) []*PolicyReport {
	r.redact()
	reports, read := []*PolicyReport{}, r.read()
	result := policyResult{Source: source, Policy: "affinity", Scored: true, Timestamp: reportTime{Seconds: now.Unix()}}
	for _, namespace := range read {
		report := &PolicyReport{Metadata: reportMetadata{name, namespace}, Summary: map[string]int{"fail": 0, "warn": 0, "error": 0}, Results: []policyResult{}}
		report.SetGroupVersionKind(PolicyReportKind)
		if slices.Contains(r.Summary.unread, "") || slices.Contains(r.Summary.unread, namespace) {
			unread := result
			unread.Rule, unread.Result, unread.Message = Unread, "error", "not all could be read, so more may be wrong than is told here; affinityctl audit, or the log of the server, says what"
			report.add(&Release{}, unread, "v1", "Namespace", namespace, "")
		}
		reports = append(reports, report)
	}
	for i := range r.Releases {
		at, _ := slices.BinarySearch(read, r.Releases[i].Namespace)
		reports[at].tell(&r.Releases[i], result)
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
func (r *PolicyReport) tell(release *Release, result policyResult) {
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
		r.add(release, found, "v1", "Pod", f.Pod, f.Node)
	}
	for i := range release.Workloads {
		workload := &release.Workloads[i]
		found := result
		found.Rule, found.Result, found.Message = workload.Reason, resultOf(workload.Verdict), workload.Lacks()+": "+workload.Message
		r.add(release, found, "", workload.Kind, workload.Name, "")
	}
	if release.Underived == "" {
		return
	}
	result.Rule, result.Result, result.Message = review.ClassUnderived, "warn", "not given its class: "+release.Underived
	if release.Lost {
		result.Result = "fail"
	}
	_, name, _ := strings.Cut(release.Release, "/")
	r.add(release, result, lineage.HelmRelease.Group+"/v2", lineage.HelmRelease.Kind, name, "")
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
func (r *PolicyReport) add(release *Release, result policyResult, version, kind, name, node string) {
	result.Resources = []reportResource{{metav1.TypeMeta{APIVersion: version, Kind: kind}, reportMetadata{name, release.Namespace}}}
	result.Properties = map[string]string{"release": release.Release, "node": node}
	maps.DeleteFunc(result.Properties, func(_, value string) bool { return value == "" })
	r.Summary[result.Result]++
	if len(r.Results) < mostResults {
		result.Message = bounded.Shorten(result.Message, 1024)
		r.Results = append(r.Results, result)
	}
}
