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
	"github.com/cozystack/affinityclass/webhook/internal/lookup"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
)

// A review is the evaluation of one admission request. The comments in this file use these terms:
//
//   - A class is an AffinityClass: a set of nodes on which a Pod must stay.
//   - A release is a Flux HelmRelease. Its Pods get its class.
//   - The fence of a namespace is the nodes of all classes in its allow-list. Every Pod must stay inside it.
//   - The mode of a namespace is deny, warn or audit.
//   - Binary affinity is an annotation that places a Pod near, or away from, Pods with a given tag.

// Kind is the outcome of a review.
type Kind string

// The verdicts. Warned admits the object with a warning: it violates a class that is not enforced,
// or it could not be evaluated and that is no reason to deny it. Unknown means that the verdict
// could not be determined, and admits nothing.
const (
	NotGoverned Kind = "NotGoverned"
	Allowed     Kind = "Allowed"
	Warned      Kind = "Warned"
	Denied      Kind = "Denied"
	Unknown     Kind = "Unknown"
)

// Reason identifies why a verdict was reached. The set is fixed, so it can be a metric label.
type Reason = policy.Reason

// The reasons, with the verdict that each has in deny mode. In warn and audit mode, a Pod is Warned
// instead of Denied or Unknown, except for the reasons about its binary affinity. The three owner
// reasons are also Warned in deny mode if no owner could change the verdict.
const (
	MirrorPod       Reason = "MirrorPod"       // NotGoverned: a node's mirror of a static Pod
	NodeAgent       Reason = "NodeAgent"       // NotGoverned: the API server does not send it to the webhook
	NoRelease       Reason = "NoRelease"       // NotGoverned: a Pod with neither a release nor a class
	NoClass         Reason = "NoClass"         // NotGoverned: no class applies
	Unchanged       Reason = "Unchanged"       // NotGoverned: the update changes nothing relevant
	ContractKept    Reason = "ContractKept"    // Allowed: satisfies its classes
	ContractBroken  Reason = "ContractBroken"  // Denied 403, Warned, or Allowed in audit: could run outside its class
	Exempt          Reason = "Exempt"          // Allowed: an AffinityExemption covers it
	Gated           Reason = "Gated"           // Allowed: evaluated when the last gate is removed
	ClassChanging   Reason = "ClassChanging"   // Allowed: satisfies the release's previous class during a change
	FenceKept       Reason = "FenceKept"       // Allowed: has no class, and is inside the fence
	FenceBroken     Reason = "FenceBroken"     // Denied 403, Warned, or Allowed in audit: could run outside the fence
	ClassReserved   Reason = "ClassReserved"   // Denied 403, Warned, or Allowed in audit: could run on an exclusive class's nodes
	ClassInvalid    Reason = "ClassInvalid"    // Denied 403: the class exists, but has no valid selector
	ClassNotAllowed Reason = "ClassNotAllowed" // Denied 403: a release, application or Tenant names a class outside the allow-list
	ClassOfParent   Reason = "ClassOfParent"   // Denied 403: a child release names a different class than its parent
	ClassDerived    Reason = "ClassDerived"    // Allowed: a release has the fields that the mutating webhook derives from its class
	ClassUnderived  Reason = "ClassUnderived"  // Unknown 503: a release lacks those fields
	ClassAwaited    Reason = "ClassAwaited"    // Unknown 503: a Pod of a release whose class is not known yet
	ClassPermitted  Reason = "ClassPermitted"  // Allowed: an application may use the class that it names
	ClassMalformed  Reason = "ClassMalformed"  // Denied 400: an invalid class name or delivery setting
	ClassNotFound   Reason = "ClassNotFound"   // Denied 409 for a Pod, else 403
	ClassesConflict Reason = "ClassesConflict" // Denied 409, Warned, or Allowed in audit: its classes have no node in common
	ClassWellFormed Reason = "ClassWellFormed" // Allowed: an AffinityClass
	ClassUnused     Reason = "ClassUnused"     // Allowed: the deletion of an AffinityClass
	ClassInUse      Reason = "ClassInUse"      // Denied 409: the deletion of an AffinityClass
	TenantSound     Reason = "TenantSound"     // Allowed: a Tenant
	TenantMalformed Reason = "TenantMalformed" // Denied 400: its name maps to no namespace
	TenantInUse     Reason = "TenantInUse"     // Denied 403: the deletion of a Tenant with children
	OwnerBroken     Reason = "OwnerBroken"     // Denied 409 for a Pod, else 403: a missing owner, or an invalid chain of owners
	OwnerForbidden  Reason = "OwnerForbidden"  // Unknown 403: an owner cannot be read, and a retry does not help
	OwnerUnreadable Reason = "OwnerUnreadable" // Unknown 503: an owner cannot be read now
	BinaryMalformed Reason = "BinaryMalformed" // Denied 400: an invalid binary-affinity annotation
	BinaryLost      Reason = "BinaryLost"      // Unknown 503: a Pod lacks the terms for its binary affinity
	BinaryChanged   Reason = "BinaryChanged"   // Allowed: an update of a Pod's binary affinity
	// The next three concern required binary affinity.
	RequireUnsatisfied   Reason = "RequireUnsatisfied"   // Denied 409: the required tags leave the Pod no node
	NeighboursForbidden  Reason = "NeighboursForbidden"  // Unknown 403: the webhook may not read the nodes or Pods
	NeighboursUnreadable Reason = "NeighboursUnreadable" // Unknown 503: the check failed for another reason

	RuntimeClassUnread Reason = "RuntimeClassUnread" // Unknown 503: a template whose RuntimeClass could change the verdict

	ValuesUnreadable Reason = "ValuesUnreadable" // Unknown 503 or 403: valuesFrom might name a class

	ClassForbidden  Reason = "ClassForbidden"  // Unknown 403: the webhook may not read a class, Tenant, release or node
	ClassUnreadable Reason = "ClassUnreadable" // Unknown 503: such an object cannot be read now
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
	// Top and Chain are set only if the verdict has a Message.
	Top   *Owner
	Chain string
	// Labels are the Pod's labels as an exemption's podSelector sees them. They are set together
	// with Top and Chain.
	Labels map[string]string
	// Sources says where each class comes from, for the classes that are not a release's.
	Sources map[string]string
	// DefaultClass is true if the Pod has a default class, because neither it nor its release has another.
	DefaultClass bool
	// Injection is what the mutating webhook would add to a Pod that has not passed it yet, or nil.
	// InjectionPatch is the same as a patch of the Pod.
	Injection      *affinityclass.Injection
	InjectionPatch []patch.Op
	// Reverted is an earlier injection that is removed from such a Pod first, or nil.
	Reverted *affinityclass.Injection
	// Ignored describes the labels and annotations that have no effect. They are warnings too.
	Ignored []string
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
func Title(s Subject) string {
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

// Wrong reports whether the verdict has a problem to report: a denial, or a violation that was
// tolerated.
func (v *Verdict) Wrong() bool { return v.Message != "" }

// EventMessage returns the message for an Event. If the request was admitted, the message starts by
// saying so.
func (v *Verdict) EventMessage() string {
	switch {
	case v.Kind == Warned:
		return "admitted with a warning: " + v.Message
	case v.Admits() && v.Reason == Gated:
		return "admitted until its last scheduling gate is removed: " + v.Message
	case v.Admits():
		return "admitted and audited: " + v.Message
	}
	return v.Message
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
	case http.StatusServiceUnavailable:
		return metav1.StatusReasonServiceUnavailable
	default:
		return ""
	}
}

// RuntimeClassRejected is the reason for a template whose Pods the API server itself rejects, in every
// mode, because of their RuntimeClass. The verdict is Denied with code 403.
const RuntimeClassRejected Reason = "RuntimeClassRejected"

// Weighted describes a deprecated binary-affinity value with weights that was accepted.
type Weighted struct {
	Message string // includes the value to write instead
	// Self is the Pod or workload that has the value. It receives the Event if there is no release
	// or owner.
	Self Owner
	// Once is a key for deduplicating Events: the controller that creates many identical Pods, or a
	// workload's generation, which a client may retry after a conflict. If it is empty, every
	// request is reported.
	Once string
}

// Outside returns a function that reports whether a node is outside the Pod's class or its tenant's
// fence. During a class change, only the fence is checked. The function returns false if the answer is not known:
// for a nil node, and for every node if the fence could not be determined.
func (v *Verdict) Outside(policies *policy.Snapshot, namespace string) func(*corev1.Node) bool {
	// An Unknown verdict has one of two causes. If an owner or a release's class could not be determined, only the Pod's
	// class is unknown. The fence depends on the namespace alone, so it can still be checked, unless the namespace's
	// Tenant is missing. After any other failure, the fence is not trusted either.
	tenancy := policies.Tenancy(namespace)
	onlyClassIsUnknown := v.Reason == OwnerForbidden || v.Reason == OwnerUnreadable || v.Reason == ClassAwaited
	fenceIsUnknown := v.Kind == Unknown && (!onlyClassIsUnknown || tenancy.Missing)
	// A node agent is never sent to the webhook, so neither a class nor the fence applies to it.
	if v.Reason == NodeAgent || fenceIsUnknown {
		return func(*corev1.Node) bool { return false }
	}

	// A node must be in at least one class of the fence, and in every class of the Pod.
	var fenceClasses, podClasses []*affinityclass.Class
	if tenancy.Restricted {
		fenceClasses = lookup.ExistingClasses(policies, tenancy.Allowed)
	}
	if v.Reason != ClassChanging { // during a change, the Pod may still run in its previous class
		podClasses = lookup.ExistingClasses(policies, v.Facts.Classes)
	}

	return func(node *corev1.Node) bool {
		if node == nil {
			return false
		}
		has := func(class *affinityclass.Class) bool { return class.Has(node) }
		lacks := func(class *affinityclass.Class) bool { return !class.Has(node) }
		outsideFence := tenancy.Restricted && !slices.ContainsFunc(fenceClasses, has)
		return outsideFence || slices.ContainsFunc(podClasses, lacks)
	}
}
