package webhook

import (
	"encoding/json"
	"net/http"
	"slices"

	jsonv2 "github.com/go-json-experiment/json"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/review"
)

// responseEnvelope is an AdmissionReview with only the response fields that the handlers set.
type responseEnvelope struct {
	APIVersion string   `json:"apiVersion"`
	Kind       string   `json:"kind"`
	Response   response `json:"response"`
}

type response struct {
	UID              types.UID         `json:"uid"`
	Allowed          bool              `json:"allowed"`
	Status           *metav1.Status    `json:"status,omitempty"`
	Patch            []byte            `json:"patch,omitempty"` // base64 in JSON
	PatchType        string            `json:"patchType,omitempty"`
	Warnings         []string          `json:"warnings,omitempty"`
	AuditAnnotations *auditAnnotations `json:"auditAnnotations,omitempty"`

	// isDeniedElsewhere is true if another entry of the server will deny the request, which then gets no preview.
	isDeniedElsewhere bool
}

// auditAnnotations are added to the API server's audit log, each key prefixed with the webhook's
// name.
type auditAnnotations struct {
	Verdict review.Kind   `json:"verdict"`
	Reason  review.Reason `json:"reason"`
	Class   string        `json:"class,omitempty"`
	Release string        `json:"release,omitempty"`
	Exempt  string        `json:"exempt,omitempty"`
	// Message describes the problem with an object that was admitted anyway.
	Message string `json:"message,omitempty"`
}

func verdictResponse(uid types.UID, v *review.Verdict) response {
	r := response{UID: uid, Allowed: v.Admits(), Warnings: v.Warnings, AuditAnnotations: newAuditAnnotations(v)}
	if !r.Allowed {
		r.Status = &metav1.Status{
			Status: metav1.StatusFailure, Code: v.Code, Reason: v.StatusReason(), Message: v.Message,
			Details: &metav1.StatusDetails{Kind: v.Facts.Subject.Kind, Name: v.Facts.Subject.Name, Causes: v.Causes},
		}
	}

	// The API server turns this field into the header Retry-After, without which client-go does not retry.
	if v.Reason == review.PolicyChanged {
		r.Status.Details.RetryAfterSeconds = 1
	}
	return r
}

func newAuditAnnotations(v *review.Verdict) *auditAnnotations {
	a := &auditAnnotations{Verdict: v.Kind, Reason: v.Reason, Class: v.Facts.Class(), Exempt: v.Facts.Exempt}
	if v.Admits() {
		a.Message = v.Message
	}
	if release := v.Facts.Release; release != nil {
		a.Release = release.Namespace + "/" + release.Name
	}
	return a
}

// patchResponse admits an object with a JSON patch.
func patchResponse(config *Config, uid types.UID, ops []review.PatchOp) response {
	resp := response{UID: uid, Allowed: true}
	if len(ops) == 0 {
		return resp
	}

	patch, err := jsonv2.Marshal(ops, jsonv2.Deterministic(true))
	if err != nil {
		config.Log.Error(err, "could not encode the patch; admitting the object unchanged", "uid", uid)
		return resp
	}
	resp.Patch = patch
	resp.PatchType = "JSONPatch"
	return resp
}

// denialResponse denies a request without a verdict. code must be at least 400: the API server
// treats a denial with a lower code as a webhook error.
func denialResponse(uid types.UID, code int32, reason metav1.StatusReason, text string) response {
	return response{UID: uid, Status: &metav1.Status{
		Status: metav1.StatusFailure, Code: code, Reason: reason, Message: text,
	}}
}

// makePrintable replaces the control characters in a denial. It repeats what the author of an object wrote, and
// reaches the terminals of other users through Events and status conditions.
func makePrintable(status *metav1.Status) {
	status.Message = message.Printable(status.Message)
	details := status.Details
	if details == nil {
		return
	}

	details.Kind, details.Name = message.Printable(details.Kind), message.Printable(details.Name)
	details.Causes = slices.Clone(details.Causes) // they belong to the verdict
	for i := range details.Causes {
		cause := &details.Causes[i]
		cause.Field, cause.Message = message.Printable(cause.Field), message.Printable(cause.Message)
	}
}

func writeResponse(w http.ResponseWriter, r response) error {
	w.Header().Set("Content-Type", jsonMediaType)
	body, err := json.Marshal(responseEnvelope{APIVersion: reviewAPIVersion, Kind: reviewKind, Response: r})
	if err != nil {
		return err
	}
	_, err = w.Write(body)
	return err
}
