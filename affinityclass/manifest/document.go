package manifest

import (
	"bytes"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"strings"

	fast "github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage"
)

// Document is one object read from a file.
type Document struct {
	File  string
	Index int // position among the file's objects, from 1; each List item counts as one
	Line  int // first line, from 1
	End   int // last line, or 0 if unknown, as for a List item

	JSON            []byte   // the object, with duplicate fields removed
	DuplicateFields []string // paths of the duplicate fields; the last occurrence of each was kept
	APIVersion      string
	Object          *lineage.Object
	// GenerateName is metadata.generateName.
	GenerateName string

	// Defaulted is true if the file gave no namespace and Object has the default one. The object
	// may in fact be cluster-scoped.
	Defaulted bool

	origin origin // for the line numbers of errors
}

// DisplayName returns the object's name or, if the API server will generate one, a pattern such as
// "migrate-*".
func (d *Document) DisplayName() string {
	if d.Object.Name == "" && d.GenerateName != "" {
		return d.GenerateName + "*"
	}
	return d.Object.Name
}

// Content decodes the object; integers become int64.
func (d *Document) Content() (map[string]any, error) {
	content := map[string]any{}
	if err := json.Unmarshal(d.JSON, &content); err != nil {
		return nil, d.WrapError(err)
	}
	return content, nil
}

// Error is an error at a position in a file.
type Error struct {
	File  string
	Index int
	Line  int
	Err   error
}

func (e *Error) Error() string {
	return fmt.Sprintf("%s: document %d, line %d: %v", e.File, e.Index, e.Line, e.Err)
}

func (e *Error) Unwrap() error { return e.Err }

// Errors for documents that are not valid objects or Lists.
var (
	ErrNoAPIVersion = errors.New("the object has no apiVersion")
	ErrNoKind       = errors.New("the object has no kind")
	ErrNotAnObject  = errors.New("the document is not an object")
	ErrPage         = errors.New("the list is incomplete (metadata.continue is set); fetch all of its pages")
	ErrNoList       = errors.New("the object has an items field but its kind is not a List; kubectl would apply the items instead of the object")
)

// header holds the fields that are decoded from every object. Like the API server, the decoder
// matches names case-sensitively.
type header struct {
	APIVersion string `json:"apiVersion"`
	Kind       string `json:"kind"`
	Metadata   struct {
		Name            string                  `json:"name"`
		GenerateName    string                  `json:"generateName"`
		Namespace       string                  `json:"namespace"`
		UID             types.UID               `json:"uid"`
		Labels          map[string]string       `json:"labels"`
		Annotations     map[string]string       `json:"annotations"`
		OwnerReferences []metav1.OwnerReference `json:"ownerReferences"`
		Continue        string                  `json:"continue"` // set on one page of a paginated list
	} `json:"metadata"`
	Items stdjson.RawMessage `json:"items"` // of a list

	// The largest fields are declared with a type that skips their values.
	Spec   bounded.Unread `json:"spec"`
	Status bounded.Unread `json:"status"`
	Data   bounded.Unread `json:"data"`
}

// decodeHeader tries the faster JSON decoder first. If that fails, it uses the API server's
// decoder, which either accepts the input or produces the familiar error message.
func decodeHeader(text []byte) (*header, error) {
	h := &header{}
	if fast.Unmarshal(text, h, jsontext.AllowDuplicateNames(true)) == nil {
		return h, nil
	}
	h = &header{} // discard what the failed attempt has decoded
	return h, json.Unmarshal(text, h)
}

// applyHeader validates the header and sets the fields of d that derive from it. defaultNamespace may be empty.
func (d *Document) applyHeader(h *header, defaultNamespace string) error {
	if h.APIVersion == "" {
		return d.WrapError(ErrNoAPIVersion)
	}
	gv, err := schema.ParseGroupVersion(h.APIVersion)
	if err != nil {
		return d.WrapError(fmt.Errorf("read apiVersion: %w", err))
	}
	if h.Kind == "" {
		return d.WrapError(ErrNoKind)
	}

	d.APIVersion = h.APIVersion
	d.GenerateName = h.Metadata.GenerateName
	d.Object = &lineage.Object{
		GroupKind:   schema.GroupKind{Group: gv.Group, Kind: h.Kind},
		Namespace:   h.Metadata.Namespace,
		Name:        h.Metadata.Name,
		UID:         h.Metadata.UID,
		Labels:      h.Metadata.Labels,
		Annotations: h.Metadata.Annotations,
		Owners:      h.Metadata.OwnerReferences,
	}

	if d.Object.Namespace == "" && defaultNamespace != "" && !isKnownClusterScoped(d.Object.GroupKind) {
		d.Object.Namespace = defaultNamespace
		d.Defaulted = true
	}
	return d.readRelease()
}

// readRelease sets Object.Release if the object is a HelmRelease.
func (d *Document) readRelease() error {
	if d.Object.GroupKind != lineage.HelmRelease {
		return nil
	}
	content, err := d.Content()
	if err != nil {
		return err
	}
	d.Object.Release = lineage.ReadRelease(content)
	return nil
}

// itemKind returns the kind of a typed list's items, such as Pod for PodList.
func itemKind(kind string) (item string, isList bool) { return strings.CutSuffix(kind, "List") }

// Served builds a Document from an object returned by an API server. Items of a list response have
// no apiVersion and kind, so those are added from kind. The text must not start with white space,
// and is copied. name is used as the file name in errors.
func Served(name string, kind schema.GroupVersionKind, text []byte) (*Document, error) {
	d := &Document{File: name, Index: 1, Line: 1, JSON: bytes.Clone(text)}
	h, err := decodeHeader(text)
	if err != nil {
		return nil, d.WrapError(err)
	}

	// Inserting the type into an empty object would leave a trailing comma. An object with a name is not empty.
	lacksType := h.APIVersion == "" && h.Kind == ""
	if lacksType && h.Metadata.Name != "" {
		h.APIVersion, h.Kind = kind.ToAPIVersionAndKind()
		// Insert the two fields after the opening brace.
		d.JSON = fmt.Appendf(nil, `{"apiVersion":%q,"kind":%q,%s`, h.APIVersion, h.Kind, text[1:])
	}
	return d, d.applyHeader(h, metav1.NamespaceNone)
}
