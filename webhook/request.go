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
)

const reviewAPIVersion, reviewKind = "admission.k8s.io/v1", "AdmissionReview"

// envelope is the part of an AdmissionReview that is read. Decoding passes over
// everything else without keeping it, and refuses a name that stands twice in
// one object: two readers of such a text could see two objects.
type envelope[T any] struct {
	APIVersion string      `json:"apiVersion"`
	Kind       string      `json:"kind"`
	Request    *request[T] `json:"request"`
}

// request is a review's request about an object of which T is the part judged.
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

	size int64  // bytes that it may take in memory
	body []byte // the undecoded AdmissionReview; valid until the response is sent
}

// of says whether the request is about the objects of a resource themselves.
func (r *request[T]) of(wanted resource) bool { return r.Resource == wanted && r.Subresource == "" }

// stores says whether it is a creation, or an update that has the object before.
func (r *request[T]) stores() bool {
	return r.Object != nil && (r.Operation == opCreate || r.Operation == opUpdate && r.OldObject != nil)
}

// objects are the one that is to be and the one before, where the operation has them.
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

// The operations that are judged.
const (
	opCreate = "CREATE"
	opUpdate = "UPDATE"
	opDelete = "DELETE"
)

var errNotAReview = errors.New("the body is not an " + reviewAPIVersion + " " + reviewKind + " with a request and a uid")

// decode reads one AdmissionReview. When it fails after the request's uid could
// be told, that uid comes with the error, so that the answer can be a review.
func decode[T any](body []byte) (*request[T], error) {
	var in envelope[T]
	if err := bounded.Unmarshal(body, &in, objectDepth); err != nil {
		return &request[T]{UID: uidOf(body)}, unread(err)
	}
	if in.APIVersion != reviewAPIVersion || in.Kind != reviewKind || in.Request == nil || in.Request.UID == "" {
		return &request[T]{}, errNotAReview
	}
	return in.Request, nil
}

// objectDepth is where a review has the object and its old self.
const objectDepth = 2

// unread says why a review cannot be read; a place in it is told as in the object.
func unread(err error) error {
	var many *bounded.TooMany
	if errors.As(err, &many) {
		place := strings.TrimPrefix(many.Place, "request.")
		return &bounded.TooMany{Place: strings.TrimPrefix(place, "object."), Names: many.Names}
	}
	return fmt.Errorf("decode %s: %w", reviewKind, err)
}

// uidOf reads the uid alone, whatever the rest of the text is; empty when even
// that cannot be read. It remembers no names: there may be too many of them.
func uidOf(body []byte) types.UID {
	var in struct {
		Request struct {
			UID types.UID `json:"uid"`
		} `json:"request"`
	}
	// It stands before the object. No fault of that may make the answer an HTTP error: where an
	// absent server is ignored, its author could choose not to be asked about.
	_ = json.Unmarshal(body, &in, jsontext.AllowDuplicateNames(true))
	return in.Request.UID
}
