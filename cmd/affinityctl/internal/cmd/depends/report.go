package depends

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// Report lists the Pods that depend on the Pods of an object.
type Report struct {
	Object     describe.ObjectName `json:"object"`
	Pods       int                 `json:"pods"` // number of scheduled Pods of the object
	Dependents []Dependent         `json:"dependents"`
	Notes      []string            `json:"notes,omitempty"` // the Pods that were not evaluated
}

// failure says why the object's Pods cannot safely go, or returns "".
func (r *Report) failure() string {
	stranded, uncertain := 0, 0
	for i := range r.Dependents {
		switch r.Dependents[i].Without {
		case placement.Fits:
		case placement.MayFit:
			uncertain++
		default:
			stranded++
		}
	}

	switch {
	case stranded > 0:
		return output.Plural(stranded, "dependent Pod") + " could not be scheduled again"
	case uncertain > 0:
		return output.Plural(uncertain, "dependent Pod") + " may not be scheduled again"
	case len(r.Notes) > 0:
		return "Some Pods that were not evaluated may not be scheduled again"
	}
	return ""
}

// Dependent is a Pod that must run next to one of the object's Pods.
type Dependent struct {
	Namespace string            `json:"namespace"`
	Pod       string            `json:"pod"`
	Node      string            `json:"node"`
	Requires  []string          `json:"requires"`          // requirements that the object's Pods satisfy; other Pods may satisfy them too
	Without   placement.Verdict `json:"without"`           // verdict if it were scheduled again without the object's Pods
	Why       []string          `json:"why,omitempty"`     // why nodes are ruled out
	Unknown   []string          `json:"unknown,omitempty"` // constraints that were not checked, and kinds that were not read
}
