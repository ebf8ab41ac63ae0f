package depends

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
)

// Report is who requires to be with the Pods of an object, with its JSON.
type Report struct {
	Object     lineagecmd.ObjectName `json:"object"`
	Pods       int                   `json:"pods"` // of the object, placed
	Dependents []Dependent           `json:"dependents"`
	Notes      []string              `json:"notes,omitempty"`
}

// Dependent is a Pod that requires one of the object's Pods as a neighbour.
type Dependent struct {
	Namespace string            `json:"namespace"`
	Pod       string            `json:"pod"`
	Node      string            `json:"node"`
	Requires  []string          `json:"requires"`          // of these Pods; others may meet it as well
	Without   placement.Verdict `json:"without"`           // what a start anew would come to if they were gone
	Why       []string          `json:"why,omitempty"`     // nodes that would not do
	Unknown   []string          `json:"unknown,omitempty"` // what the answer had to do without
}
