package review

import (
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file exports the result of a review.

// Kind is the outcome of a review.
type Kind = verdict.Kind

// The verdicts.
const (
	NotGoverned = verdict.NotGoverned
	Allowed     = verdict.Allowed
	Warned      = verdict.Warned
	Denied      = verdict.Denied
	Unknown     = verdict.Unknown
)

// Reason identifies why a verdict was reached. The set is fixed, so it can be a metric label.
type Reason = verdict.Reason

// The reasons.
const (
	MirrorPod       = verdict.MirrorPod
	NodeAgent       = verdict.NodeAgent
	NoRelease       = verdict.NoRelease
	NoClass         = verdict.NoClass
	Unchanged       = verdict.Unchanged
	ContractKept    = verdict.ContractKept
	ContractBroken  = verdict.ContractBroken
	Exempt          = verdict.Exempt
	Gated           = verdict.Gated
	RestoreWaits    = verdict.RestoreWaits
	ClassChanging   = verdict.ClassChanging
	FenceKept       = verdict.FenceKept
	FenceBroken     = verdict.FenceBroken
	ClassReserved   = verdict.ClassReserved
	ClassInvalid    = verdict.ClassInvalid
	ClassNotAllowed = verdict.ClassNotAllowed
	ClassOfParent   = verdict.ClassOfParent
	ClassDerived    = verdict.ClassDerived
	ClassUnderived  = verdict.ClassUnderived
	ClassAwaited    = verdict.ClassAwaited
	PolicyChanged   = verdict.PolicyChanged
	ClassPermitted  = verdict.ClassPermitted
	ClassMalformed  = verdict.ClassMalformed
	ClassNotFound   = verdict.ClassNotFound
	ClassesConflict = verdict.ClassesConflict
	ClassWellFormed = verdict.ClassWellFormed
	ClassUnused     = verdict.ClassUnused
	ClassInUse      = verdict.ClassInUse
	TenantSound     = verdict.TenantSound
	TenantMalformed = verdict.TenantMalformed
	TenantInUse     = verdict.TenantInUse
	OwnerBroken     = verdict.OwnerBroken
	OwnerForbidden  = verdict.OwnerForbidden
	OwnerUnreadable = verdict.OwnerUnreadable
	BinaryMalformed = verdict.BinaryMalformed
	BinaryLost      = verdict.BinaryLost
	BinaryChanged   = verdict.BinaryChanged

	RequireUnsatisfied   = verdict.RequireUnsatisfied
	NeighboursForbidden  = verdict.NeighboursForbidden
	NeighboursUnreadable = verdict.NeighboursUnreadable

	RuntimeClassUnread = verdict.RuntimeClassUnread

	ValuesUnreadable = verdict.ValuesUnreadable

	ClassForbidden  = verdict.ClassForbidden
	ClassUnreadable = verdict.ClassUnreadable

	RuntimeClassRejected = verdict.RuntimeClassRejected
)

// Verdict is the result of a review. Its method Admits reports whether the request is admitted, and
// HasViolation whether it has a problem, even a tolerated one:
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

// Facts holds what a verdict is based on, for logs, metrics, audit annotations and Events.
type Facts = verdict.Facts

// PatchOp is one operation of a JSON patch (RFC 6902).
type PatchOp = patch.Op
