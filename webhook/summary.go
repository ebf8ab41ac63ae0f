package webhook

import (
	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/validation"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// A requestSummary holds the few fields that identify a request and its object. It has no
// lists or maps, so it can be read from a request that is truncated or too large to decode.
type requestSummary struct {
	UID       types.UID `json:"uid"`
	Namespace string    `json:"namespace"`
	Operation string    `json:"operation"`
	DryRun    bool      `json:"dryRun"`
	Object    struct {
		APIVersion string          `json:"apiVersion"`
		Kind       string          `json:"kind"`
		Metadata   metadataSummary `json:"metadata"`
	} `json:"object"`

	complete bool // the whole request was read, so an empty field was really absent
}

type metadataSummary struct {
	Name        string    `json:"name"`
	UID         types.UID `json:"uid"`
	Annotations *struct {
		Binary present `json:"affinity.cozystack.io/binary"`
	} `json:"annotations"`
	Owner mainOwner `json:"ownerReferences"`

	complete bool // the metadata was read to its end
}

// summarize reads body up to its end or its first error.
func summarize(body []byte) *requestSummary {
	var in struct {
		Request requestSummary `json:"request"`
	}
	// Detecting duplicate names would take memory for every name in the request.
	in.Request.complete = json.Unmarshal(body, &in, jsontext.AllowDuplicateNames(true)) == nil
	return &in.Request
}

// binaryAffinity reports whether the object has the binary affinity annotation, and whether
// enough of the request was read to know that.
func (s *requestSummary) binaryAffinity() (found, known bool) {
	annotations := s.Object.Metadata.Annotations
	found = annotations != nil && bool(annotations.Binary)
	return found, found || s.complete || s.Object.Metadata.complete
}

// eventTarget returns the object on which to record an Event about the request, or nil if there
// is none. For a Pod with an owner reference it is that owner, so that the Events of all replicas
// are aggregated. The owner need not exist or be readable: the Event stays in the Pod's namespace.
func (s *requestSummary) eventTarget() *verdict.Owner {
	meta := &s.Object.Metadata
	ref := metav1.OwnerReference{APIVersion: s.Object.APIVersion, Kind: s.Object.Kind, Name: meta.Name, UID: meta.UID}
	if s.Object.Kind == "Pod" && meta.Owner.Name != "" {
		ref = metav1.OwnerReference(meta.Owner)
	}
	if ref.Kind == "" || ref.Name == "" {
		return nil
	}

	apiVersion := shortName(ref.APIVersion)
	return &verdict.Owner{APIVersion: apiVersion, Object: &lineage.Object{
		GroupKind: schema.FromAPIVersionAndKind(apiVersion, shortName(ref.Kind)).GroupKind(),
		Namespace: shortName(s.Namespace), Name: shortName(ref.Name), UID: types.UID(shortName(string(ref.UID))),
	}}
}

// shortName truncates an untrusted name. The API server does not limit the fields of an owner
// reference, and the Event recorder caches them.
func shortName(name string) string {
	return bounded.Shorten(name, validation.DNS1123SubdomainMaxLength)
}

// UnmarshalJSONFrom decodes the metadata and notes whether it was complete.
func (m *metadataSummary) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	type fields metadataSummary // without this method
	err := json.UnmarshalDecode(dec, (*fields)(m))
	m.complete = err == nil
	return err
}

// present records that a JSON field exists, and skips its value.
type present bool

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (p *present) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	*p = true
	return dec.SkipValue()
}

// mainOwner keeps one entry of a list of owner references: the controller, or else the first.
type mainOwner metav1.OwnerReference

// UnmarshalJSONFrom implements json.UnmarshalerFrom.
func (o *mainOwner) UnmarshalJSONFrom(dec *jsontext.Decoder) error {
	if dec.PeekKind() != jsontext.KindBeginArray {
		return dec.SkipValue()
	}
	if _, err := dec.ReadToken(); err != nil {
		return err
	}

	var ref metav1.OwnerReference // reused, because the list may be very long
	for dec.PeekKind() != jsontext.KindEndArray {
		ref = metav1.OwnerReference{}
		if err := json.UnmarshalDecode(dec, &ref); err != nil {
			return err
		}
		isController := ref.Controller != nil && *ref.Controller
		if isController || o.Name == "" {
			*o = mainOwner(ref)
		}
	}

	_, err := dec.ReadToken()
	return err
}
