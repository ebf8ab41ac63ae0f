package verdict

import (
	"net/http"
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// A review is the evaluation of one admission request. The comments in this file use these terms:
//
//   - A class is an AffinityClass: a set of nodes on which a Pod must stay.
//   - A release is a Flux HelmRelease. Its Pods get its class.
//   - The allowed nodes of a namespace are those of all its allowed classes. Every Pod must stay on them.
//   - The mode of a namespace is deny, warn or audit.
//   - Binary affinity is an annotation that places a Pod near, or away from, Pods with a given tag.

// Kind is the outcome of a review.
type Kind string

// The verdicts.
//
//reference:table verdicts
const (
	// Allowed means that the object is admitted. In `audit` mode, this includes violations.
	Allowed Kind = "Allowed"

	// Warned means that the object is admitted with a warning.
	//
	// It violates a rule that is not enforced, or it could not be evaluated and that is no reason to deny it.
	Warned Kind = "Warned"

	// Denied means that the object is rejected.
	//
	// Before it denies an object, the server confirms the verdict with data from the API server instead of its cache.
	Denied Kind = "Denied"

	// Unknown means that the verdict could not be determined, so the object is rejected.
	Unknown Kind = "Unknown"

	// NotGoverned means that no class applies, and the namespace is not restricted. Text reports show it as
	// `no class`.
	NotGoverned Kind = "NotGoverned"
)

// Verdict is the result of a review.
type Verdict struct {
	Kind   Kind
	Reason Reason
	// Code is the HTTP status code of a denial. For Warned, it is the code that the denial would
	// have had. It is 0 for Allowed.
	Code       int32
	Message    string    // the object, Problem and the first of Fixes; empty if there is no problem
	Problem    string    // the cause alone
	Fixes      []fix.Fix // the best one first
	Causes     []metav1.StatusCause
	Violations []affinityclass.Violation
	// Warnings are for the user who sent the request, and fit the API server's limits.
	Warnings []string
	// Repeated is the number of trailing Warnings that repeat Message or Violations.
	Repeated int
	Facts    Facts
}

// Facts holds what a verdict is based on, for logs, metrics, audit annotations and Events.
type Facts struct {
	Subject Subject
	Classes []string // more than one if the Pod belongs to several releases
	Action  string   // the milder of the class's action and the namespace's mode
	Exempt  string   // name and reason of the exemption that admitted the Pod
	// Release is the Pod's release, or nil.
	Release *lineage.Object
	// Top is the top-level owner below the first release, where users look when Pods are missing.
	// Top and Chain are set if the verdict has a Message. Top is also set with KeptOff and Weighted.
	Top   *Owner
	Chain string
	// Labels are the Pod's labels as an exemption's podSelector sees them. They are set together
	// with Top and Chain.
	Labels map[string]string
	// Sources says where each class comes from, for the classes that are not a release's.
	Sources map[string]string
	// ClassOwner is the owner whose annotation names the Pod's class, or nil. For the Job of a CronJob, it is the CronJob.
	ClassOwner *lineage.Object
	// DefaultClass is true if the Pod has a default class, because neither it nor its release has another.
	DefaultClass bool
	// OptOut is the Pod, workload or owner whose empty class annotation declines the cluster's default, or nil.
	OptOut *lineage.Object
	// KeptOff is set if injection keeps an admitted Pod off reserved nodes, and no other current node suits it.
	KeptOff *KeptOff
	// TemplateAvoids lists the classes whose reserved nodes an earlier injection has excluded in a DaemonSet's template.
	TemplateAvoids []string
	// Injection is what the mutating webhook would add to a Pod that has not passed it yet, or nil.
	// InjectionPatch is the same as a patch of the Pod.
	Injection      *affinityclass.Injection
	InjectionPatch []patch.Op
	// Reverted is an earlier injection that the mutating webhook would remove before it adds Injection, or nil.
	Reverted *affinityclass.Injection
	// Ignored describes the labels and annotations that have no effect. They are warnings too.
	Ignored []string
	// NoNode holds the warnings that no current node suits an admitted Pod.
	NoNode []string
	// Mistakes are the unknown and misplaced keys among Ignored, with their fixes.
	Mistakes []Mistake
	// Weighted is set if a deprecated binary-affinity value with weights was accepted.
	Weighted *Weighted
	Hops     int // the number of owners on the chain above the object
	DryRun   bool
	// ReservedNodesOnly is set if the verdict comes from the rule for reserved nodes alone, which also
	// applies in namespaces that are not governed.
	ReservedNodesOnly bool
	// Tolerated is the reason for which required binary affinity would have denied the Pod, if it
	// was admitted with a warning instead.
	Tolerated Reason
	// Err is the failed read behind an Unknown or Warned verdict. It is for the log only, because it
	// may contain details that a tenant must not see.
	Err error
}

// Class returns the class names, joined by commas.
func (f *Facts) Class() string { return strings.Join(f.Classes, ",") }

// Owner is an object that was reached through an owner reference.
type Owner struct {
	APIVersion string // from the owner reference
	Object     *lineage.Object
}

// Subject identifies the reviewed object.
type Subject struct {
	Kind, Namespace, Name string
}

// Title formats a subject for a message.
func (s Subject) Title() string {
	if s.Namespace == "" {
		return s.Kind + " " + s.Name
	}
	return s.Kind + " " + s.Namespace + "/" + s.Name
}

// Answer is the recorded form of a verdict.
type Answer struct {
	Verdict  Kind     `json:"verdict"`
	Reason   Reason   `json:"reason"`
	Code     int32    `json:"code,omitempty"`
	Message  string   `json:"message,omitempty"`
	Warnings []string `json:"warnings,omitempty"`
	Class    string   `json:"class,omitempty"`
	Exempt   string   `json:"exempt,omitempty"`
}

// Answer returns the verdict in its recorded form.
func (v *Verdict) Answer() Answer {
	return Answer{v.Kind, v.Reason, v.Code, v.Message, v.Warnings, v.Facts.Class(), v.Facts.Exempt}
}

// Admits reports whether the request is admitted.
func (v *Verdict) Admits() bool { return v.Kind != Denied && v.Kind != Unknown }

// HasViolation reports whether the verdict has a problem to report: a denial, or a violation that was
// tolerated.
func (v *Verdict) HasViolation() bool { return v.Message != "" }

// EventMessage returns the message for an Event. If the request was admitted, the message starts by
// saying so.
func (v *Verdict) EventMessage() string {
	text := message.Printable(v.Message)
	switch {
	case v.Kind == Warned:
		return "admitted with a warning: " + text
	case v.Admits() && v.Reason == Gated:
		return "admitted until its last scheduling gate is removed: " + text
	case v.Admits():
		return "admitted and audited: " + text
	}
	return text
}

// StatusReason returns the Kubernetes status reason for the verdict's code.
func (v *Verdict) StatusReason() metav1.StatusReason {
	switch v.Code {
	case http.StatusBadRequest:
		return metav1.StatusReasonBadRequest
	case http.StatusForbidden:
		return metav1.StatusReasonForbidden
	case http.StatusConflict:
		return metav1.StatusReasonConflict
	case http.StatusTooManyRequests:
		return metav1.StatusReasonTooManyRequests
	case http.StatusServiceUnavailable:
		return metav1.StatusReasonServiceUnavailable
	default:
		return ""
	}
}

// Weighted describes a deprecated binary-affinity value with weights that was accepted.
type Weighted struct {
	Message string // includes the value to write instead
	// Self is the Pod or workload that has the value. It receives the Event if there is no release
	// or owner.
	Self Owner
	// Once is a key for deduplicating Events. For a Pod it identifies the controller, which creates many
	// identical Pods. For a workload it identifies the generation, which a client may send again after a
	// conflict. If it is empty, every request is reported.
	Once string
}

// KeptOff describes the reservation that leaves an admitted Pod no node.
type KeptOff struct {
	Class   string // the class that reserves the nodes which suit the Pod
	Message string // for an Event; includes the fix
}

// Outside returns a function that reports whether a node is outside the Pod's class or its tenant's
// allowed nodes. During a class change, only the allowed nodes are checked. The function returns false if the answer is
// not known: for a nil node, and for every node if the allowed nodes could not be determined.
func (v *Verdict) Outside(policies *policy.Snapshot, namespace string) func(*corev1.Node) bool {
	// The allowed nodes depend only on the namespace and its Tenant. They can therefore be checked despite an Unknown verdict,
	// if the failure concerns only the Pod's class and the Tenant is not missing.
	nsPolicy := policies.NamespacePolicy(namespace)
	onlyClassIsUnknown := v.Reason == OwnerForbidden || v.Reason == OwnerUnreadable || v.Reason == ClassAwaited
	allowedAreUnaffected := onlyClassIsUnknown && !nsPolicy.Missing
	allowedAreUnknown := v.Kind == Unknown && !allowedAreUnaffected

	// A node agent is never sent to the webhook, so neither a class nor a restriction applies to it.
	if v.Reason == NodeAgent || allowedAreUnknown {
		return func(*corev1.Node) bool { return false }
	}

	// A node must be in at least one allowed class, and in every class of the Pod.
	var allowedClasses, podClasses []*affinityclass.Class
	if nsPolicy.Restricted {
		allowedClasses = policies.ExistingClasses(nsPolicy.Allowed)
	}
	if v.Reason != ClassChanging { // during a change, the Pod may still run in its previous class
		podClasses = policies.ExistingClasses(v.Facts.Classes)
	}

	return func(node *corev1.Node) bool {
		if node == nil {
			return false
		}
		has := func(class *affinityclass.Class) bool { return class.Has(node) }
		lacks := func(class *affinityclass.Class) bool { return !class.Has(node) }
		outsideAllowed := nsPolicy.Restricted && !slices.ContainsFunc(allowedClasses, has)
		return outsideAllowed || slices.ContainsFunc(podClasses, lacks)
	}
}
