package denials

import (
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Report lists recent denials and warnings, newest first.
type Report struct {
	Namespace string   `json:"namespace,omitempty"` // the namespace that was read; empty for all
	Denials   []Denial `json:"denials"`
	Notes     []string `json:"notes,omitempty"` // what is missing from the files
	// StateError says why the objects could not be evaluated again, which leaves all states unknown.
	StateError string `json:"stateError,omitempty"`

	indexes map[denialKey]int // in Denials
	listed  map[listedObject]bool
}

// denialKey identifies the Events that one Denial combines.
type denialKey struct{ namespace, reason, message string }

// listedObject is an entry in the Objects of a Denial.
type listedObject struct {
	denial denialKey
	name   string
}

// Denial is one message, with the objects that have an Event for it.
type Denial struct {
	Namespace string   `json:"namespace"`
	Release   string   `json:"release"` // the HelmRelease that has the Event; empty if there is none
	Objects   []string `json:"objects"` // kind/name of the other objects
	Reason    string   `json:"reason"`
	Message   string   `json:"message"` // the problem and how to fix it
	Count     int32    `json:"count"`
	First     string   `json:"first"` // in RFC 3339 format
	Last      string   `json:"last"`
	// Verdict is Denied if the server rejected a request, and Warned for any other Event.
	Verdict review.Kind `json:"verdict,omitempty"`
	State   State       `json:"state,omitempty"`
	// Advice is set if the problem is current. It reflects the cluster as it is now.
	advise.Advice

	// Workload is the workload of the first of the Objects, for the links of the web UI. It is nil if none was found,
	// as for a Pod that was never created. ReleaseExists reports the same for the Release.
	Workload      *scan.WorkloadRecord `json:"-"`
	ReleaseExists bool                 `json:"-"`

	groups map[string]string // the API group of each of the Objects, if its Event has one
}

// State reports whether the problem behind an Event still exists: Current, Resolved or Unknown.
type State string

// The states, in the order of the table.
const (
	Current      State = "Current"  // a Pod of one of the objects would get the same reason now
	StateUnknown State = "Unknown"  // the objects could not be evaluated again, or still lack Pods
	Resolved     State = "Resolved" // the workloads have no problem now, or were deleted
)

// add merges an Event into the denial that has the same namespace, reason and message.
func (r *Report) add(e *corev1.Event) {
	short := func(text string) string { return strings.ReplaceAll(bounded.Shorten(text, maxTextLength), "\n", " ") }
	key := denialKey{namespace: e.Namespace, reason: short(e.Reason), message: short(e.Message)}
	at, known := r.indexes[key]
	if !known {
		at = len(r.Denials)
		r.indexes[key] = at
		r.Denials = append(r.Denials, Denial{
			Namespace: e.Namespace,
			Objects:   []string{},
			Reason:    key.reason,
			Message:   key.message,
			Verdict:   source.EventVerdict(e),
			State:     StateUnknown,
			groups:    map[string]string{},
		})
	}
	d := &r.Denials[at]

	d.Count = max(d.Count, e.Count) // one denial creates an Event on each object, so do not sum

	// Times in UTC and RFC 3339 format can be compared as strings.
	d.Last = max(d.Last, e.LastTimestamp.UTC().Format(time.RFC3339))
	first := e.FirstTimestamp.UTC().Format(time.RFC3339)
	if d.First == "" || first < d.First {
		d.First = first
	}

	// Record the object that has the Event.
	if e.InvolvedObject.Kind == "HelmRelease" {
		d.Release = short(e.InvolvedObject.Name)
		return
	}
	name := short(e.InvolvedObject.Kind + "/" + e.InvolvedObject.Name)
	object := listedObject{denial: key, name: name}
	if !r.listed[object] {
		r.listed[object] = true
		d.Objects = append(d.Objects, name)
	}
	if version := e.InvolvedObject.APIVersion; version != "" {
		d.groups[name] = groupOf(short(version))
	}
}

func groupOf(apiVersion string) string { return schema.FromAPIVersionAndKind(apiVersion, "").Group }

// mergeByWorkload keeps only the newest message of each workload and reason, because a message may name
// one Pod or node. The denials must be sorted, newest first.
func (r *Report) mergeByWorkload() {
	type workloadKey struct {
		namespace, objects, reason string
		verdict                    review.Kind
	}

	index := map[workloadKey]int{} // in merged
	merged := r.Denials[:0]
	for _, d := range r.Denials {
		key := workloadKey{d.Namespace, strings.Join(d.Objects, ","), d.Reason, d.Verdict}
		// A denial that only a HelmRelease has names no workload, so its key would match unrelated denials.
		hasWorkload := len(d.Objects) > 0
		if at, known := index[key]; known && hasWorkload {
			merged[at].Count += d.Count // unlike in add, these are different denials
			merged[at].First = min(merged[at].First, d.First)
			continue
		}
		index[key] = len(merged)
		merged = append(merged, d)
	}
	r.Denials = merged
}
