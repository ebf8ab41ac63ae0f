package drain

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file defines the report of "affinityctl drain". The placeholder is an idle Pod that is created before a
// drain, to reserve capacity for the evicted Pods. A Machine is a Kairon virtual machine. The report answers two
// questions: which nodes fit the placeholder (Absorb and Excluded), and where the evicted Pods would go without
// one (Elsewhere). report_builder.go fills it in, and summary.go draws the conclusion.

// Report is the result of a simulated drain. Quantities are in canonical form.
type Report struct {
	Candidate     string                  `json:"candidate"`     // the node to drain
	WholeNode     bool                    `json:"wholeNode"`     // true if the placeholder has the size of the whole node
	Reschedulable []string                `json:"reschedulable"` // Pods that must move, as namespace/name
	Unreplaced    []disruption.Unreplaced `json:"unreplaced"`    // evicted Pods that need no place
	Placeholder   *disruption.Placeholder `json:"placeholder"`   // null when nothing is reserved
	Clamped       map[string]string       `json:"clamped"`       // requests that exceed the node's capacity and are not reserved
	Refused       []Refused               `json:"refused"`       // resources that cannot be reserved
	Blockers      []disruption.Blocker    `json:"blockers"`      // Pods that would be denied, return to the node, fail their Job, fit nowhere or may not be evicted
	// nodes that fit the placeholder, with a verdict for each Pod
	Absorb []Host `json:"absorb"`
	// nodes that do not fit the placeholder
	Excluded   []Excluded          `json:"excluded"`
	Elsewhere  []Elsewhere         `json:"elsewhere"`  // placement of each Pod on the existing nodes
	Machines   []Elsewhere         `json:"machines"`   // placement of each Machine; the placeholder reserves nothing for Machines
	Stranded   []Pod               `json:"stranded"`   // Pods and Machines that fit on neither an existing nor a new node
	NewNode    NewNode             `json:"newNode"`    // placement on a new node like the drained one
	Residuals  []Residual          `json:"residuals"`  // occupied nodes that still fit the placeholder
	Narrowing  []Narrowing         `json:"narrowing"`  // the cost of each required label
	Compare    Compare             `json:"compare"`    // both sizes of the placeholder side by side
	Budgets    []disruption.Budget `json:"budgets"`    // PodDisruptionBudgets that block or slow the drain
	Unmodelled []Unmodelled        `json:"unmodelled"` // what was not evaluated
	Unmanaged  []string            `json:"unmanaged"`  // Pods that no controller will recreate
	Notes      []string            `json:"notes"`      // missing input and assumptions
	// EmptyDir lists the evicted Pods that have an emptyDir volume, whose data the eviction deletes.
	EmptyDir []string `json:"emptyDir,omitempty"`

	Summary output.Summary `json:"-"`
	// Certain is true if nothing blocks the drain, every Pod fits, and everything that could block the drain was read.
	Certain bool `json:"-"`

	placeholderPod *corev1.Pod   // set with Placeholder
	overQuota      bool          // a ResourceQuota would reject the placeholder
	cautions       []output.Note // why the placeholder may not reserve room for the evicted Pods
	mode           surge.Mode
	modeClasses    []string // the AffinityClasses that selected the mode, if any
}

// Refused is a requested resource that the placeholder cannot reserve.
type Refused struct {
	Resource string `json:"resource"`
	Limit    string `json:"limit"`
	Reason   string `json:"reason"`
}

// Host is a node that fits the placeholder, with the result for each evicted Pod.
type Host struct {
	Node string `json:"node"`
	Pods []Pod  `json:"pods"`
}

// Pod is the result of placing one evicted Pod on a node together with the others.
type Pod struct {
	Pod     string      `json:"pod"`
	Verdict string      `json:"verdict"` // Accepted or Refused
	Stage   string      `json:"stage,omitempty"`
	Reason  string      `json:"reason,omitempty"`
	Class   surge.Class `json:"class,omitempty"`
	// Blocking is the conflicting Pod, and Term is the violated constraint.
	Blocking string `json:"blocking,omitempty"`
	Term     string `json:"term,omitempty"`
}

// Excluded is a node that does not fit the placeholder.
type Excluded struct {
	Node   string `json:"node"`
	Reason string `json:"reason"`
}

// Elsewhere is the result of scheduling an evicted Pod or Machine on the existing nodes.
type Elsewhere struct {
	Pod     string `json:"pod"`
	Verdict string `json:"verdict"` // Placed, MayBePlaced (some constraints were not checked, it preempts others, or it may return), Contended or Nowhere
	Node    string `json:"node,omitempty"`
	// Preempts lists the Pods of a lower priority that the scheduler would evict from Node.
	Preempts []string `json:"preempts,omitempty"`
	// Possible lists the nodes that could fit a Contended Pod if the other Pods were placed
	// differently.
	Possible []string    `json:"possible,omitempty"`
	Reasons  []string    `json:"reasons,omitempty"`
	Class    surge.Class `json:"class,omitempty"`
	// Refusals explains why each node rejects the Pod, ordered by stage and node.
	Refusals []Refusal `json:"refusals,omitempty"`
}

// NewNode is the result of placing the evicted Pods on an empty node like the drained one.
type NewNode struct {
	Takes   int   `json:"takes"`   // number of Pods that fit together
	Refused []Pod `json:"refused"` // Pods that do not fit
	// Types has the same result for the other instance types in the node's NodePool. It is set only
	// if some Pod does not fit on a node of the same type.
	Types []NewType `json:"types,omitempty"`
}

// NewType is the result for a new node of another instance type, modelled on an existing node.
type NewType struct {
	Type    string `json:"type"`
	Node    string `json:"node"`
	Takes   int    `json:"takes"`
	Refused []Pod  `json:"refused"`
}

// Refusal explains why a node rejects a Pod.
type Refusal struct {
	Node     string      `json:"node"`
	Stage    string      `json:"stage"`
	Reason   string      `json:"reason"`
	Blocking string      `json:"blocking,omitempty"` // the conflicting Pod
	Term     string      `json:"term,omitempty"`     // the violated constraint
	Class    surge.Class `json:"class"`
}

// Residual explains why a node that already runs Pods still fits a whole-node placeholder.
type Residual struct {
	Host   string `json:"node"`
	Name   string `json:"name"`
	Detail string `json:"detail"`
}

// Narrowing describes the nodes that are excluded if the placeholder requires a label.
type Narrowing struct {
	Label    string   `json:"label"`
	Value    string   `json:"value"`
	Required bool     `json:"required"`
	BoundBy  string   `json:"boundBy,omitempty"` // the evicted Pod that requires the label
	Excluded []string `json:"excluded"`
	Hosts    int      `json:"hosts"` // number of nodes that remain
	Price    string   `json:"price"`
}

// Compare holds the results for both placeholder sizes.
type Compare struct {
	DrainSized Size `json:"drainSized"`
	WholeNode  Size `json:"wholeNode"`
}

// Size is the result for one placeholder size.
type Size struct {
	Requests map[string]string `json:"requests"`           // null when nothing is reserved
	Absorb   int               `json:"absorb"`             // number of nodes that fit the placeholder
	Excluded int               `json:"excluded"`           // number of nodes that do not
	Unplaced []string          `json:"unplaced"`           // Pods rejected by at least one node that fits the placeholder
	Extra    map[string]string `json:"extra"`              // amount reserved beyond the Pods' requests
	Headroom *Headroom         `json:"headroom,omitempty"` // set only if there is a limit, from --limit or the NodePool
}

// Headroom reports whether the placeholder stays within a limit. It is based on current usage, which
// may change before the placeholder is created.
type Headroom struct {
	Verdict surge.Headroom    `json:"verdict"`
	Short   map[string]string `json:"short,omitempty"`
}

// Unmodelled lists the constraints of a Pod that were not checked.
type Unmodelled struct {
	Pod    string   `json:"pod"`
	What   []string `json:"what"`             // features of the Pod that no filter evaluates
	Unread []string `json:"unread,omitempty"` // kinds that are needed but were not read
}

// Values of Pod.Verdict.
const (
	VerdictAccepted = "Accepted"
	VerdictRefused  = "Refused"
)

// OnlyMachines reports whether only Machines must move. A placeholder reserves nothing for them.
func (r *Report) OnlyMachines() bool { return len(r.Reschedulable) == 0 && len(r.Machines) > 0 }
