package audit

import "github.com/cozystack/affinityclass/webhook/audit"

// Report is the answer of audit.
type Report struct{ *audit.Report }

// MisplacedReport are the Pods and Machines on nodes that they could not enter now.
type MisplacedReport struct {
	Placed []Misplaced `json:"placed"`          // by whom they belong to
	Notes  []string    `json:"notes,omitempty"` // what could not be told
}

// Misplaced is one of them.
type Misplaced struct {
	Owner     string   `json:"owner"` // the application, else the controller; empty for none
	Kind      string   `json:"kind"`
	Namespace string   `json:"namespace"`
	Name      string   `json:"name"`
	Node      string   `json:"node"`
	Why       []string `json:"why"`
}
