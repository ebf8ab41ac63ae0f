package scan

import (
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Kinds extracts Pod templates from built-in workloads and custom resources. Its Custom field lists
// the supported custom kinds and the paths of their scheduling fields. It is safe for concurrent use.
type Kinds struct{ Custom *workload.Table }

// KnownKinds returns Kinds with the built-in table of operators.
func KnownKinds() *Kinds { return &Kinds{workload.Operators()} }

// Requests returns the admission requests for an object: one for a Pod or a built-in workload, one
// per role for a custom resource, and none for an object that produces no Pods.
func (k *Kinds) Requests(document *manifest.Document) ([]*review.Request, error) {
	return inventory.Kinds(*k).Requests(document)
}

// Templates is the compact form of a workload: its Pod templates, the progress of its controller and
// the fields that the owner walk needs. A cache can store it to serve many evaluations.
type Templates struct {
	Owner   manifest.Document // without its JSON
	compact *inventory.Controller
}

// Templates reduces a document to its compact form. An object that another known workload controls
// is evaluated through that workload, so its templates are omitted unless it is missing Pods.
func (k *Kinds) Templates(d *manifest.Document) *Templates {
	compact := inventory.Kinds(*k).Reduce(d)
	// Clearing JSON would not be enough: a Document also refers to the text that it was parsed from.
	return &Templates{compact: compact, Owner: manifest.Document{
		File: d.File, Index: d.Index, Line: d.Line, End: d.End, DuplicateFields: d.DuplicateFields,
		APIVersion: d.APIVersion, Object: compact.Owner, GenerateName: d.GenerateName, Defaulted: d.Defaulted,
	}}
}

// Requests returns a copy of the admission request for each Pod template.
func (t *Templates) Requests() ([]*review.Request, error) {
	if t.compact.Err != nil {
		return nil, t.compact.Err
	}
	requests := make([]*review.Request, len(t.compact.Requests))
	for i, request := range t.compact.Requests {
		requests[i] = new(*request) // the Evaluator writes to it
	}
	return requests, nil
}
