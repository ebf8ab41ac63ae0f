package conclusion

import (
	"path"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/cmd/internal/scan/diagnose"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Workload is the conclusion about one workload, as the reports list it in JSON.
type Workload struct {
	Object inventory.Object `json:"object"`
	scan.Conclusion
}

// List returns the conclusion about each workload.
func List(records []*scan.WorkloadRecord) []Workload {
	return output.MapSlice(records, func(r *scan.WorkloadRecord) Workload { return Workload{r.Object, r.Conclusion} })
}

// Name names an object, such as "Deployment shop/web".
func Name(object inventory.Object) string {
	return object.Kind + " " + path.Join(object.Namespace, object.Name)
}

// Title names a workload, and says how many Pods it lacks.
func Title(record *scan.WorkloadRecord) string {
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
func IsUnverified(c scan.Conclusion) bool {
	return c.Result == diagnose.ResultUnknown && c.Severity == diagnose.Note
}

// NeedsEntry reports whether a report has more to say about a workload than its headline and its notes do.
func NeedsEntry(record *scan.WorkloadRecord) bool {
	isQuiet := record.Conclusion.Result == diagnose.ResultRuns || IsUnverified(record.Conclusion)
	return !isQuiet || len(record.Findings) > 0
}

// UnverifiedNote names the unverified workloads that need no entry, with the cause for the first. Missing input
// usually affects many at once. It returns "" if there are none.
func UnverifiedNote(records []*scan.WorkloadRecord) string {
	var unverified []*scan.WorkloadRecord
	for _, record := range records {
		if IsUnverified(record.Conclusion) && !NeedsEntry(record) {
			unverified = append(unverified, record)
		}
	}
	if len(unverified) == 0 {
		return ""
	}

	names := output.MapSlice(unverified, func(r *scan.WorkloadRecord) string { return Name(r.Object) })
	return output.Some(names, advise.MaxNames) + ": " + unverified[0].Conclusion.Problem
}

// MayLackRoom reports whether a conclusion is the warning about capacity.
func MayLackRoom(c scan.Conclusion) bool { return c.Result == diagnose.ResultCapacity }
