package depends

import (
	"github.com/cozystack/affinityclass/affinityclass/placement"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
)

// Report lists the Pods that depend on the Pods of an object.
type Report struct {
	Object     lineagecmd.ObjectName `json:"object"`
	Pods       int                   `json:"pods"` // number of scheduled Pods of the object
	Dependents []Dependent           `json:"dependents"`
	Notes      []string              `json:"notes,omitempty"`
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
