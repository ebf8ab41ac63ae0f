package review

import (
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file exports the result of a review. Package verdict documents the fields and methods, and what each reason means.

// Kind is the outcome of a review.
type Kind = verdict.Kind

// The verdicts. Warned admits the object with a warning: it violates a class that is not enforced,
// or it could not be evaluated and that is no reason to deny it. Unknown means that the verdict
// could not be determined, and admits nothing.
const (
	NotGoverned = verdict.NotGoverned
	Allowed     = verdict.Allowed
	Warned      = verdict.Warned
	Denied      = verdict.Denied
	Unknown     = verdict.Unknown
)

// Reason identifies why a verdict was reached. The set is fixed, so it can be a metric label.
type Reason = policy.Reason

// The reasons, with the verdict that each has in deny mode. In warn and audit mode, a Pod is Warned
// instead of Denied or Unknown, except for the reasons about its binary affinity. The three owner
// reasons are also Warned in deny mode if no owner could change the verdict.
const (
	MirrorPod       = verdict.MirrorPod       // NotGoverned
	NodeAgent       = verdict.NodeAgent       // NotGoverned: the API server does not send it to the server
	NoRelease       = verdict.NoRelease       // NotGoverned
	NoClass         = verdict.NoClass         // NotGoverned
	Unchanged       = verdict.Unchanged       // NotGoverned: the update changes nothing relevant
	ContractKept    = verdict.ContractKept    // Allowed
	ContractBroken  = verdict.ContractBroken  // Denied 403, Warned, or Allowed in audit
	Exempt          = verdict.Exempt          // Allowed
	Gated           = verdict.Gated           // Allowed: evaluated when the last gate is removed
	RestoreWaits    = verdict.RestoreWaits    // Warned: a restored Pod waits behind a scheduling gate
	ClassChanging   = verdict.ClassChanging   // Allowed: satisfies the release's previous class during a change
	FenceKept       = verdict.FenceKept       // Allowed: has no class, and is inside the allowed nodes
	FenceBroken     = verdict.FenceBroken     // Denied 403, Warned, or Allowed in audit
	ClassReserved   = verdict.ClassReserved   // Denied 403, Warned, or Allowed in audit: could run on reserved nodes
	ClassInvalid    = verdict.ClassInvalid    // Denied 403
	ClassNotAllowed = verdict.ClassNotAllowed // Denied 403: a release, an application or a Tenant
	ClassOfParent   = verdict.ClassOfParent   // Denied 403: a child release names a different class than its parent
	ClassDerived    = verdict.ClassDerived    // Allowed: a release that has its derived fields
	ClassUnderived  = verdict.ClassUnderived  // Unknown 503: a release that lacks its derived fields
	ClassAwaited    = verdict.ClassAwaited    // Unknown 503: a Pod of a release whose class is not known yet
	PolicyChanged   = verdict.PolicyChanged   // Denied 429: a Pod that was mutated under an older policy
	ClassPermitted  = verdict.ClassPermitted  // Allowed: an application
	ClassMalformed  = verdict.ClassMalformed  // Denied 400
	ClassNotFound   = verdict.ClassNotFound   // Denied 409 for a Pod, else 403
	ClassesConflict = verdict.ClassesConflict // Denied 409, Warned, or Allowed in audit
	ClassWellFormed = verdict.ClassWellFormed // Allowed: an AffinityClass
	ClassUnused     = verdict.ClassUnused     // Allowed: the deletion of an AffinityClass
	ClassInUse      = verdict.ClassInUse      // Denied 409: the deletion of an AffinityClass
	TenantSound     = verdict.TenantSound     // Allowed: a Tenant
	TenantMalformed = verdict.TenantMalformed // Denied 400
	TenantInUse     = verdict.TenantInUse     // Denied 403: the deletion of a Tenant with children
	OwnerBroken     = verdict.OwnerBroken     // Denied 409 for a Pod, else 403
	OwnerForbidden  = verdict.OwnerForbidden  // Unknown 403
	OwnerUnreadable = verdict.OwnerUnreadable // Unknown 503
	BinaryMalformed = verdict.BinaryMalformed // Denied 400
	BinaryLost      = verdict.BinaryLost      // Unknown 503: a Pod lacks the terms for its binary affinity
	BinaryChanged   = verdict.BinaryChanged   // Allowed: an update of a Pod's binary affinity
	// The next three concern required binary affinity.
	RequireUnsatisfied   = verdict.RequireUnsatisfied   // Denied 409
	NeighboursForbidden  = verdict.NeighboursForbidden  // Unknown 403
	NeighboursUnreadable = verdict.NeighboursUnreadable // Unknown 503

	RuntimeClassUnread = verdict.RuntimeClassUnread // Unknown 503: a template whose RuntimeClass could change the verdict

	ValuesUnreadable = verdict.ValuesUnreadable // Unknown 503 or 403: valuesFrom might name a class

	ClassForbidden  = verdict.ClassForbidden  // Unknown 403
	ClassUnreadable = verdict.ClassUnreadable // Unknown 503
)

// RuntimeClassRejected is the reason for a template whose Pods the API server itself rejects, in every
// mode, because of their RuntimeClass. The verdict is Denied with code 403.
const RuntimeClassRejected = verdict.RuntimeClassRejected

// The types of the causes in a denial. The last three give the class, release and lineage that the
// verdict is based on, and are set on every Pod denial for which they are known.
const (
	CauseViolation = verdict.CauseViolation
	CauseClass     = verdict.CauseClass
	CauseNotFound  = verdict.CauseNotFound
	CauseReferrer  = verdict.CauseReferrer
	CauseOwner     = verdict.CauseOwner
	CauseBinary    = verdict.CauseBinary
	CauseOfClass   = verdict.CauseOfClass
	CauseOfRelease = verdict.CauseOfRelease
	CauseOfLineage = verdict.CauseOfLineage
)

// Verdict is the result of a review. Its main fields are:
//
//	Kind       Kind     // Allowed, Warned, Denied, NotGoverned or Unknown
//	Reason     Reason
//	Code       int32    // the HTTP status code of a denial
//	Problem    string   // the cause; empty if there is no problem
//	Fixes      []Fix    // the best one first
//	Message    string   // the object, Problem and the first of Fixes
//	Warnings   []string // for the user who sent the request
//	Violations []affinityclass.Violation
//	Facts      Facts
//
// Its method Admits reports whether the request is admitted, and HasViolation whether it has a problem, even a
// tolerated one:
//
//	v := reviewer.Pod(ctx, request)
//	if !v.Admits() {
//		return fmt.Errorf("%s: %s", v.Reason, v.Message)
//	}
//	if v.HasViolation() {
//		fmt.Println("admitted, although", v.Problem)
//	}
type Verdict = verdict.Verdict

// Fix is one change that resolves a problem: its kind, who can make it, and a command or a field.
type Fix = fix.Fix

// Facts holds what a verdict is based on, for logs, metrics, audit annotations and Events. Its main fields are:
//
//	Subject   Subject
//	Classes   []string                 // the method Class joins them with commas
//	Release   *lineage.Object          // nil if the Pod has none
//	Top       *Owner                   // the top-level owner, if the verdict has a Message
//	Exempt    string                   // the exemption that admitted the Pod
//	Injection *affinityclass.Injection // what would be injected, or nil
//	Err       error                    // a read that failed; do not show it to a tenant
type Facts = verdict.Facts

// Owner is an object that was reached through an owner reference. Its fields are APIVersion and Object,
// a *lineage.Object.
type Owner = verdict.Owner

// Subject identifies the reviewed object by its fields Kind, Namespace and Name.
type Subject = verdict.Subject

// Weighted describes a deprecated binary-affinity value with weights that was accepted.
type Weighted = verdict.Weighted

// PatchOp is one operation of a JSON patch (RFC 6902).
type PatchOp = patch.Op

// Malformed returns the denial of an object that fails schema validation, with one cause per error.
// It uses code 422, as the API server does before it calls any webhook.
func Malformed(subject Subject, reason Reason, broken field.ErrorList) Verdict {
	return verdict.Malformed(subject, reason, broken)
}
