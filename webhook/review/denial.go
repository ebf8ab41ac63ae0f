package review

import (
	"errors"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/internal/fix"
)

// This file builds denials: their messages and their machine-readable causes.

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

// byUser, byAdmin and retry return a fix that has no command or patch.
func byUser(text string) []Fix  { return []Fix{{Kind: fix.Correct, Actor: fix.User, Text: text}} }
func byAdmin(text string) []Fix { return []Fix{{Kind: fix.Correct, Actor: fix.Admin, Text: text}} }
func retry() []Fix              { return []Fix{{Kind: fix.Retry, Actor: fix.User, Text: "try again"}} }

// denial holds the parts of a verdict that rejects a request. Only a Pod denial may use code 409:
// other objects are applied server-side, where a 409 looks like a field ownership conflict.
type denial struct {
	kind    Kind // Denied, or Unknown if the verdict could not be determined
	reason  Reason
	code    int32
	problem string
	fixes   []Fix            // the best one first
	cause   metav1.CauseType // type of the single cause; empty if causes lists several
	field   string
	causes  []metav1.StatusCause
	broken  []affinityclass.Violation
	missing string // the named class, if it does not exist
	err     error  // the cause of an Unknown verdict, for the log
}

// apply turns a verdict into this denial. Every message has the form "<object>: <problem>; <fix>".
func (d *denial) apply(v Verdict, title string) Verdict {
	v.Kind, v.Reason, v.Code, v.Facts.Err = d.kind, d.reason, d.code, d.err
	v.Message, v.Violations, v.Causes = title+": "+d.problem, d.broken, d.causes
	v.Problem, v.Fixes = d.problem, d.fixes
	if d.cause != "" {
		v.Causes = append(v.Causes, metav1.StatusCause{Type: d.cause, Field: d.field, Message: d.problem})
	}
	for i, f := range d.fixes {
		if i == 0 {
			v.Message += "; " + f.String()
		} else {
			v.Causes = append(v.Causes, metav1.StatusCause{Type: causeFix, Message: f.String()})
		}
	}
	return v
}

// deny turns the verdict into a denial of its subject.
func (v Verdict) deny(d *denial) Verdict { return d.apply(v, v.Facts.Subject.title()) }

// causesOf converts validation errors to status causes.
func causesOf(errs field.ErrorList) (causes []metav1.StatusCause) {
	for _, err := range errs {
		causes = append(causes, metav1.StatusCause{Type: metav1.CauseType(err.Type), Field: err.Field, Message: err.ErrorBody()})
	}
	return causes
}

// unread completes a denial for a failed read. The verdict is Unknown, because nothing was proven. A
// Forbidden error gets code 403 and its own reason, because retrying does not help.
func (d *denial) unread(err error, fixes []Fix, forbidden Reason) *denial {
	d.kind, d.err = Unknown, err
	if apierrors.IsForbidden(err) {
		d.reason, d.code, d.fixes = forbidden, http.StatusForbidden, byAdmin("restore the webhook's ClusterRole")
		d.problem += " may not be read by the affinity webhook"
		return d
	}
	d.code, d.fixes = http.StatusServiceUnavailable, fixes
	d.problem += " could not be read now"
	return d
}

// policyUnread is the verdict when classes or tenants could not be read, either for a namespace that
// is not cached or to confirm a denial.
func policyUnread(err error) *denial {
	d := &denial{reason: ClassUnreadable, cause: CauseClass, problem: unreadSubject(err, "AffinityClass or Tenant")}
	return d.unread(err, retry(), ClassForbidden)
}

// unreadSubject returns what could not be read, if the error names it.
func unreadSubject(err error, otherwise string) string {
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
	return v.deny(&denial{kind: Denied, reason: reason, code: http.StatusUnprocessableEntity,
		problem: broken.ToAggregate().Error(), causes: causesOf(broken)})
}

func fixObject(o *lineage.Object) fix.Object {
	return fix.Object{Group: o.Group, Kind: o.Kind, Namespace: o.Namespace, Name: o.Name}
}
