package verdict

import (
	"errors"
	"fmt"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/fix"
	"github.com/cozystack/affinityclass/webhook/internal/message"
)

// The types of the causes in a denial. The last three give the class, release and lineage that the
// verdict is based on, and are set on every Pod denial for which they are known.
const (
	CauseViolation metav1.CauseType = "AffinityClassViolation"
	CauseClass     metav1.CauseType = "AffinityClassUnusable"
	CauseNotFound  metav1.CauseType = "ClassNotFound"
	CauseReferrer  metav1.CauseType = "Referrer"
	CauseOwner     metav1.CauseType = "OwnerReference"
	CauseBinary    metav1.CauseType = "BinaryAffinity"
	CauseOfClass   metav1.CauseType = "AffinityClass"
	CauseOfRelease metav1.CauseType = "HelmRelease"
	CauseOfLineage metav1.CauseType = "Lineage"
)

// causeFix is the type of the causes that list the fixes which the message leaves out.
const causeFix metav1.CauseType = "AlternativeFix"

// ByUser returns a fix for the user that has no command or patch.
func ByUser(text string) []fix.Fix {
	return []fix.Fix{{Kind: fix.Correct, Actor: fix.User, Text: text}}
}

// ByAdmin is like ByUser for a fix that needs an admin.
func ByAdmin(text string) []fix.Fix {
	return []fix.Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: text}}
}

// Retry returns the fix for a temporary failure.
func Retry() []fix.Fix { return []fix.Fix{{Kind: fix.Retry, Actor: fix.User, Text: "try again"}} }

// Denial holds the parts of a verdict that rejects a request. Only a Pod denial may use code 409:
// other objects are applied server-side, where a 409 looks like a field ownership conflict.
type Denial struct {
	Kind    Kind // Denied, or Unknown if the verdict could not be determined
	Reason  Reason
	Code    int32
	Problem string
	Fixes   []fix.Fix        // the most specific first; Apply sorts them with fix.Order
	Cause   metav1.CauseType // if set, Apply adds a cause of this type, with Field and Problem, after Causes
	Field   string           // used only with Cause
	Causes  []metav1.StatusCause
	Broken  []affinityclass.Violation // becomes the Violations of the verdict
	Missing string                    // the named class, if it does not exist
	Err     error                     // the cause of an Unknown verdict, for the log
}

// Apply turns a verdict into this denial. Every message has the form "<object>: <problem>; <fix>".
func (d *Denial) Apply(v Verdict, title string) Verdict {
	v.Kind = d.Kind
	v.Reason = d.Reason
	v.Code = d.Code
	v.Problem = d.Problem
	v.Fixes = fix.Order(d.Fixes)
	v.Violations = d.Broken
	v.Facts.Err = d.Err

	v.Causes = d.Causes
	if d.Cause != "" {
		v.Causes = append(v.Causes, metav1.StatusCause{Type: d.Cause, Field: d.Field, Message: d.Problem})
	}

	// The message has only the recommended fix. The others become causes.
	recommendation := fix.Recommend(v.Fixes)
	v.Message = fix.Clauses(title+": "+d.Problem, recommendation.Joined().String())
	for _, f := range recommendation.Others {
		v.Causes = append(v.Causes, metav1.StatusCause{Type: causeFix, Message: f.String()})
	}
	return v
}

// Deny returns the verdict as a denial of its subject.
func (v Verdict) Deny(d *Denial) Verdict { return d.Apply(v, v.Facts.Subject.Title()) }

// CausesOf converts validation errors to status causes.
func CausesOf(errs field.ErrorList) (causes []metav1.StatusCause) {
	for _, err := range errs {
		causes = append(causes, metav1.StatusCause{Type: metav1.CauseType(err.Type), Field: err.Field, Message: err.ErrorBody()})
	}
	return causes
}

// Unread completes a denial for a failed read. It edits d in place, and returns it. The verdict is Unknown,
// because nothing was proven. what names the objects that were read.
//
// A Forbidden error gets code 403, the reason forbidden and a fix for an admin, because retrying does not help.
// Any other error gets code 503 and the given fixes, and keeps d.Reason.
func (d *Denial) Unread(what string, err error, fixes []fix.Fix, forbidden Reason) *Denial {
	d.Kind = Unknown
	d.Err = err

	if apierrors.IsForbidden(err) {
		d.Reason = forbidden
		d.Code = http.StatusForbidden
		d.Problem = what + " may not be read by the affinity webhook"
		d.Fixes = ByAdmin("restore the webhook's ClusterRole")
		return d
	}

	d.Code = http.StatusServiceUnavailable
	d.Problem = what + " could not be read now"
	d.Fixes = fixes
	return d
}

// PolicyUnread is the verdict when classes or tenants could not be read, either for a namespace that
// is not cached or to confirm a denial.
func PolicyUnread(err error) *Denial {
	d := &Denial{Reason: ClassUnreadable, Cause: CauseClass}
	return d.Unread(UnreadSubject(err, "AffinityClass or Tenant"), err, Retry(), ClassForbidden)
}

// UnreadSubject returns what could not be read, if the error names it.
func UnreadSubject(err error, otherwise string) string {
	var unread *policy.Unread
	if errors.As(err, &unread) {
		return unread.What
	}
	return otherwise
}

// Malformed returns the denial of an object that fails schema validation, with one cause per error.
// It uses code 422, as the API server does before it calls any webhook.
func Malformed(subject Subject, reason Reason, broken field.ErrorList) Verdict {
	v := Verdict{Facts: Facts{Subject: subject}}
	return v.Deny(&Denial{Kind: Denied, Reason: reason, Code: http.StatusUnprocessableEntity,
		Problem: broken.ToAggregate().Error(), Causes: CausesOf(broken)})
}

// OwnersField is the path of the owner references.
const OwnersField = "metadata.ownerReferences"

// BrokenOwner is the denial for a missing owner or an invalid chain. All dangling references get the
// same message, so that it does not reveal which objects exist.
func BrokenOwner(outcome lineage.Broken, code int32, todo string) *Denial {
	return &Denial{Kind: Denied, Reason: OwnerBroken, Code: code, Cause: CauseOwner, Field: OwnersField,
		Problem: string(outcome.Why), Fixes: ByUser(todo)}
}

// UnreadOwner is the verdict for an owner that could not be read. The message names the kind, which
// the tenant wrote, and never the error.
func UnreadOwner(outcome lineage.Unknown) *Denial {
	return &Denial{Kind: Unknown, Reason: OwnerUnreadable, Code: http.StatusServiceUnavailable, Cause: CauseOwner, Field: OwnersField,
		Problem: fmt.Sprintf("its owner, a %s, could not be read now", OwnerKind(outcome)), Fixes: Retry(), Err: outcome.Err}
}

// OwnerKind returns the kind in an owner reference, truncated. The API server does not limit its
// length, and the message is repeated in Events.
func OwnerKind(outcome lineage.Unknown) string {
	return message.Quoted(outcome.Hop.Ref.GroupKind.String())
}

// FixObject identifies an object in a fix.
func FixObject(o *lineage.Object) fix.Object {
	return fix.Object{Group: o.Group, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}

// CodeForUpdate returns the status code with which to deny an update, given the code of its verdict. A forced
// apply would delete the object after code 409 or 422.
func CodeForUpdate(code int32) int32 {
	if code == http.StatusConflict || code == http.StatusUnprocessableEntity {
		return http.StatusForbidden
	}
	return code
}
