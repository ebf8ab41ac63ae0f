package review

import (
	"errors"
	"net/http"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/validation/field"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// The types of a denial's causes. The last three are on every denial of a Pod that
// knows them: what it rests on.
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

// What to do about what could not be read.
const (
	tryAgain    = "this may say nothing about the Pod itself: try again"
	askAgain    = "this may say nothing about the object itself: try again"
	restoreRole = "have the platform admin restore the webhook's ClusterRole"
)

// denial is what makes one denial differ from another. Only that of a Pod may be a
// conflict: other objects are applied server-side, where a 409 reads as another
// manager's field.
type denial struct {
	kind   Kind // Denied, or Unknown, which admits as little and proves nothing
	reason Reason
	code   int32
	what   string           // what is wrong, wanted and found
	todo   string           // what to do about it, if that is not said yet
	cause  metav1.CauseType // of what as a whole; empty where causes tell of its parts
	field  string
	causes []metav1.StatusCause
	broken []affinityclass.Violation
	err    error // of an Unknown, for the log
}

// of makes a verdict on an object its denial. It is the one writer of messages:
// "<object>: <what>; <what to do>".
func (d *denial) of(v Verdict, title string) Verdict {
	v.Kind, v.Reason, v.Code, v.Facts.Err = d.kind, d.reason, d.code, d.err
	v.Message, v.Violations, v.Causes = title+": "+d.what, d.broken, d.causes
	if d.todo != "" {
		v.Message += "; " + d.todo
	}
	if d.cause != "" {
		v.Causes = append(v.Causes, metav1.StatusCause{Type: d.cause, Field: d.field, Message: d.what})
	}
	return v
}

// deny is the denial of the object that a verdict is on.
func (v Verdict) deny(d *denial) Verdict { return d.of(v, v.Facts.Subject.title()) }

// causesOf are the causes of a form that is broken.
func causesOf(errs field.ErrorList) (causes []metav1.StatusCause) {
	for _, err := range errs {
		causes = append(causes, metav1.StatusCause{Type: metav1.CauseType(err.Type), Field: err.Field, Message: err.ErrorBody()})
	}
	return causes
}

// unread completes the denial for what could not be read: not denied, since nothing
// was proven, and not allowed. What is forbidden does not pass by itself.
func (d *denial) unread(err error, todo string, forbidden Reason) *denial {
	d.kind, d.err = Unknown, err
	if apierrors.IsForbidden(err) {
		d.reason, d.code, d.todo = forbidden, http.StatusForbidden, restoreRole
		d.what += " may not be read by the affinity webhook"
		return d
	}
	d.code, d.todo = http.StatusServiceUnavailable, todo
	d.what += " could not be read now"
	return d
}

// policyUnread answers where classes or tenants could not be read: where nothing is
// remembered of the namespace, or before a denial.
func policyUnread(err error) *denial {
	d := &denial{reason: ClassUnreadable, cause: CauseClass, what: unreadOf(err, "AffinityClass or Tenant")}
	return d.unread(err, askAgain, ClassForbidden)
}

// unreadOf is what could not be read, where the error knows.
func unreadOf(err error, otherwise string) string {
	var unread *policy.Unread
	if errors.As(err, &unread) {
		return unread.What
	}
	return otherwise
}

// Malformed is the denial of an object that breaks rules of its own form, with the code
// of the API server, which says it before any webhook is asked. Each rule is a cause.
func Malformed(subject Subject, reason Reason, broken field.ErrorList) Verdict {
	v := Verdict{Facts: Facts{Subject: subject}}
	return v.deny(&denial{kind: Denied, reason: reason, code: http.StatusUnprocessableEntity,
		what: broken.ToAggregate().Error(), causes: causesOf(broken)})
}
