package review

import (
	"net/http"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
)

// Kind is the closed set of verdicts.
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

// Reason says in one word why a verdict was reached; a closed set, so that it
// can be a metric's label.
type Reason = policy.Reason

// The reasons, with the verdict that each has in deny mode. In warn and audit mode, a Pod is Warned
// instead of Denied or Unknown, except for the reasons about its binary affinity. The three owner
// reasons are also Warned in deny mode if no owner could change the verdict.
const (
	MirrorPod       Reason = "MirrorPod"       // NotGoverned
	NoRelease       Reason = "NoRelease"       // NotGoverned
	NoClass         Reason = "NoClass"         // NotGoverned
	Unchanged       Reason = "Unchanged"       // NotGoverned: an update of nothing that is judged
	ContractKept    Reason = "ContractKept"    // Allowed
	ContractBroken  Reason = "ContractBroken"  // Denied 403, Warned, or Allowed in audit
	Exempt          Reason = "Exempt"          // Allowed
	Gated           Reason = "Gated"           // Allowed: judged when the last gate goes
	ClassChanging   Reason = "ClassChanging"   // Allowed: by a class that the release had until its change is done
	FenceKept       Reason = "FenceKept"       // Allowed: no class, and inside the tenant's
	FenceBroken     Reason = "FenceBroken"     // Denied 403, Warned, or Allowed in audit
	ClassInvalid    Reason = "ClassInvalid"    // Denied 403
	ClassNotAllowed Reason = "ClassNotAllowed" // Denied 403: on a release, an application or a Tenant
	ClassOfParent   Reason = "ClassOfParent"   // Denied 403: a child release that names another
	ClassDerived    Reason = "ClassDerived"    // Allowed: a release, with what was set on it
	ClassUnderived  Reason = "ClassUnderived"  // Unknown 503: a release without what had been set on it
	ClassAwaited    Reason = "ClassAwaited"    // Unknown 503: a Pod of a release whose class is not known yet
	ClassPermitted  Reason = "ClassPermitted"  // Allowed: an application
	ClassMalformed  Reason = "ClassMalformed"  // Denied 400
	ClassNotFound   Reason = "ClassNotFound"   // Denied 409 for a Pod, else 403
	ClassesConflict Reason = "ClassesConflict" // Denied 409, Warned, or Allowed in audit
	ClassWellFormed Reason = "ClassWellFormed" // Allowed: an AffinityClass
	ClassUnused     Reason = "ClassUnused"     // Allowed: the deletion of an AffinityClass
	ClassInUse      Reason = "ClassInUse"      // Denied 409: the deletion of an AffinityClass
	TenantSound     Reason = "TenantSound"     // Allowed: a Tenant
	TenantMalformed Reason = "TenantMalformed" // Denied 400
	TenantInUse     Reason = "TenantInUse"     // Denied 403: the deletion of a Tenant with children
	OwnerBroken     Reason = "OwnerBroken"     // Denied 409 for a Pod, else 403
	OwnerForbidden  Reason = "OwnerForbidden"  // Unknown 403
	OwnerUnreadable Reason = "OwnerUnreadable" // Unknown 503
	BinaryMalformed Reason = "BinaryMalformed" // Denied 400
	BinaryLost      Reason = "BinaryLost"      // Unknown 503: a Pod without the terms of what it requires
	BinaryChanged   Reason = "BinaryChanged"   // Allowed: an update of a Pod's binary value
	// The next three answer for what a Pod requires of its neighbours.
	RequireUnsatisfied   Reason = "RequireUnsatisfied"   // Denied 409
	NeighboursForbidden  Reason = "NeighboursForbidden"  // Unknown 403
	NeighboursUnreadable Reason = "NeighboursUnreadable" // Unknown 503

	ValuesUnreadable Reason = "ValuesUnreadable" // Unknown 503, or 403: a release that may name its class there

	ClassForbidden  Reason = "ClassForbidden"  // Unknown 403
	ClassUnreadable Reason = "ClassUnreadable" // Unknown 503
)

// Verdict is the answer to a Request.
type Verdict struct {
	Kind   Kind
	Reason Reason
	// Code is the HTTP code of a denial, for Warned the one that a denial would
	// have had; 0 when the Pod is allowed.
	Code       int32
	Message    string // what is wrong and what to do, when anything is
	Causes     []metav1.StatusCause
	Violations []affinityclass.Violation
	// Warnings for the user who sent the request, within the API server's bounds.
	Warnings []string
	// Repeated is how many of the Warnings, the last, say Message or Violations again.
	Repeated int
	Facts    Facts
}

// Facts are what the verdict rests on, for logs, metrics, audit and Events.
type Facts struct {
	Subject Subject
	Classes []string // several when several releases were reached
	Action  string   // what a broken contract means here: the class's action and the namespace's mode
	Exempt  string   // the exemption that let the Pod pass, and its reason
	// Release is the release accepted as the Pod's; nil when there is none.
	Release *lineage.Object
	// Top is the last owner below the chain's first release, which people look at
	// when Pods are missing. Top and Chain are filled in only where something is wrong.
	Top   *Owner
	Chain string
	// Labels are the Pod's labels as an exemption's podSelector sees them. Like Top and Chain,
	// they are set only if something is wrong.
	Labels map[string]string
	// Weighted is set where a value with weights was accepted.
	Weighted *Weighted
	Hops     int
	DryRun   bool
	// Tolerated is why a Pod that was let in with a warning would have been denied for
	// what it requires of its neighbours; empty for all others.
	Tolerated Reason
	// Err is the cause of an Unknown, or of one that was tolerated, for the log alone: it may name what a tenant
	// must not learn.
	Err error
}

// Class is the class for people: names joined by commas.
func (f *Facts) Class() string { return strings.Join(f.Classes, ",") }

// Owner is an object that an owner reference named and that was found under it.
type Owner struct {
	APIVersion string // as the reference has it
	Object     *lineage.Object
}

// Subject is the judged object as it is shown to people.
type Subject struct {
	Kind, Namespace, Name string
}

// title is the object in a message.
func (s Subject) title() string {
	if s.Namespace == "" {
		return s.Kind + " " + s.Name
	}
	return s.Kind + " " + s.Namespace + "/" + s.Name
}

// Admits says whether the request may pass.
func (v *Verdict) Admits() bool { return v.Kind != Denied && v.Kind != Unknown }

// Wrong says whether something is to be told: a denial, or a contract that is
// broken and tolerated.
func (v *Verdict) Wrong() bool { return v.Message != "" }

// Told is the message for who hears of it afterwards, as by an Event: it begins with what
// became of the request, unless that was refused.
func (v *Verdict) Told() string {
	switch {
	case v.Kind == Warned:
		return "let in with a warning: " + v.Message
	case v.Admits() && v.Reason == Gated:
		return "let in until its last scheduling gate goes: " + v.Message
	case v.Admits():
		return "let in, and only recorded: " + v.Message
	}
	return v.Message
}

// StatusReason is the API machinery's reason for the verdict's code.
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
