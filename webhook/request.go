package webhook

import (
	"errors"
	"fmt"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

const reviewAPIVersion, reviewKind = "admission.k8s.io/v1", "AdmissionReview"

// requestEnvelope holds the fields of an AdmissionReview that the handlers read. Decoding skips all
// other fields. It rejects duplicate names, because two decoders could then see different objects.
type requestEnvelope[T any] struct {
	APIVersion string      `json:"apiVersion"`
	Kind       string      `json:"kind"`
	Request    *request[T] `json:"request"`
}

// request is an AdmissionRequest. T holds the fields of the object that are evaluated.
type request[T any] struct {
	UID         types.UID      `json:"uid"`
	Resource    resource       `json:"resource"`
	Subresource string         `json:"subResource"`
	Namespace   string         `json:"namespace"`
	Operation   string         `json:"operation"`
	UserInfo    review.Creator `json:"userInfo"`
	Object      *T             `json:"object"`
	OldObject   *T             `json:"oldObject"`
	DryRun      bool           `json:"dryRun"`
	Options     struct {
		FieldManager string `json:"fieldManager"`
	} `json:"options"`

	size int64  // the most memory that the request can take, in bytes
	body []byte // the undecoded AdmissionReview; valid until the response is sent
}

// isFor reports whether the request is for the given resource, and not for a subresource.
func (r *request[T]) isFor(wanted resource) bool { return r.Resource == wanted && r.Subresource == "" }

// isCreateOrUpdate reports whether the request is a CREATE or an UPDATE with the objects it needs.
func (r *request[T]) isCreateOrUpdate() bool {
	switch r.Operation {
	case opCreate:
		return r.Object != nil
	case opUpdate:
		return r.Object != nil && r.OldObject != nil
	}
	return false
}

func (r *request[T]) hasAnyObject() bool { return r.Object != nil || r.OldObject != nil }

// objects returns the new and the old object. Each is nil if the operation has none.
func (r *request[T]) objects() (object, old *T) {
	switch r.Operation {
	case opCreate:
		return r.Object, nil
	case opDelete:
		return nil, r.OldObject
	default:
		return r.Object, r.OldObject
	}
}

type resource struct {
	Group    string `json:"group"`
	Version  string `json:"version"`
	Resource string `json:"resource"`
}

// The admission operations that the handlers evaluate.
const (
	opCreate = "CREATE"
	opUpdate = "UPDATE"
	opDelete = "DELETE"
)

var errNotReview = errors.New("the body is not an " + reviewAPIVersion + " " + reviewKind + " with a request and a uid")

// decodeRequest decodes an AdmissionReview. On error it still returns a request. If decoding failed, that
// request has the UID if it could be read, so that the response can be an AdmissionReview.
func decodeRequest[T any](body []byte) (*request[T], error) {
	var in requestEnvelope[T]
	if err := decoded.Unmarshal(body, &in, objectDepth); err != nil {
		return &request[T]{UID: readUID(body)}, decodeError(err)
	}
	if in.APIVersion != reviewAPIVersion || in.Kind != reviewKind || in.Request == nil || in.Request.UID == "" {
		return &request[T]{}, errNotReview
	}
	return in.Request, nil
}

// objectDepth is the JSON nesting depth of object and oldObject in an AdmissionReview.
const objectDepth = 2

// decodeError wraps a decoding error. In a size error, it shortens the field path instead: request.object.spec
// becomes spec, and request.oldObject.spec becomes oldObject.spec.
func decodeError(err error) error {
	var many *bounded.TooMany
	if errors.As(err, &many) {
		place := strings.TrimPrefix(many.Place, "request.")
		return &bounded.TooMany{Place: strings.TrimPrefix(place, "object."), Names: many.Names}
	}
	return fmt.Errorf("decode %s: %w", reviewKind, err)
}

// readUID returns the request's UID, or "" if it cannot be read. It does not check for duplicate
// names, which would take memory for every name.
func readUID(body []byte) types.UID {
	var in struct {
		Request struct {
			UID types.UID `json:"uid"`
		} `json:"request"`
	}
	// Ignore the error: the UID precedes the object, so it is decoded even if the object is malformed.
	// Without the UID, the response would be an HTTP error. The author of a malformed object could then
	// bypass a webhook whose failurePolicy is Ignore.
	_ = json.Unmarshal(body, &in, jsontext.AllowDuplicateNames(true))
	return in.Request.UID
}
