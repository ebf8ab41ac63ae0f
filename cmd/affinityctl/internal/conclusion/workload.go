package conclusion

import (
	"path"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// Workload is the conclusion about one workload, as the reports list it in JSON.
type Workload struct {
	Object audit.Object `json:"object"`
	audit.Conclusion
}

// List returns the conclusion about each workload.
func List(records []*audit.WorkloadRecord) []Workload {
	return output.MapSlice(records, func(r *audit.WorkloadRecord) Workload { return Workload{r.Object, r.Conclusion} })
}

// Name names an object, such as "Deployment shop/web".
func Name(object audit.Object) string {
	return object.Kind + " " + path.Join(object.Namespace, object.Name)
}

// Title names a workload, and says how many Pods it lacks.
func Title(record *audit.WorkloadRecord) string {
	if record.Observed.Missing == 0 {
		return Name(record.Object)
	}
	noun := "Pod"
	if record.Object.Kind == "Deployment" && record.Observed.Pods > 0 { // its old Pods may all be running
		noun = "new Pod"
	}
	return Name(record.Object) + " is missing " + output.Plural(record.Observed.Missing, noun)
}

// IsUnverified reports whether new Pods would be admitted and nothing is known against them, but the scan could not
// show that they would be scheduled.
func IsUnverified(c audit.Conclusion) bool {
	return c.Result == audit.ResultUnknown && c.Severity == audit.SeverityNote
}

// NeedsEntry reports whether a report has more to say about a workload than its headline and its notes do.
func NeedsEntry(record *audit.WorkloadRecord) bool {
	isQuiet := record.Conclusion.Result == audit.ResultRuns || IsUnverified(record.Conclusion)
	return !isQuiet || len(record.Findings) > 0
}

// UnverifiedNote names the unverified workloads that need no entry, with the cause for the first. Missing input
// usually affects many at once. It returns "" if there are none.
func UnverifiedNote(records []*audit.WorkloadRecord) string {
	var unverified []*audit.WorkloadRecord
	for _, record := range records {
		if IsUnverified(record.Conclusion) && !NeedsEntry(record) {
			unverified = append(unverified, record)
		}
	}
	if len(unverified) == 0 {
		return ""
	}

	names := output.MapSlice(unverified, func(r *audit.WorkloadRecord) string { return Name(r.Object) })
	return output.Some(names, audit.Shown) + ": " + unverified[0].Conclusion.Problem
}

// MayLackRoom reports whether a conclusion is the warning about capacity.
func MayLackRoom(c audit.Conclusion) bool { return c.Result == audit.ResultCapacity }
