package helmrelease

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/webhook/internal/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/internal/verdict"
)

// This file finds the AffinityClass that a HelmRelease names in a ConfigMap or Secret through
// spec.valuesFrom.

// ErrNoValues is returned if a valuesFrom object, or its key, does not exist.
var ErrNoValues = errors.New("there is no such key")

// ValuesSource reads the ConfigMaps and Secrets that spec.valuesFrom refers to. Reads are live and
// never cached.
type ValuesSource interface {
	// Values returns the content of the key, or ErrNoValues.
	Values(ctx context.Context, namespace string, from ValuesReference) ([]byte, error)
}

// ValuesReference is an element of spec.valuesFrom.
type ValuesReference struct {
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	ValuesKey  string `json:"valuesKey"` // defaults to values.yaml
	TargetPath string `json:"targetPath"`
	Optional   bool   `json:"optional"`
	Literal    bool   `json:"literal,omitzero"` // the text for TargetPath keeps its quotes
}

// Key returns the key to read.
func (r *ValuesReference) Key() string {
	if r.ValuesKey == "" {
		return "values.yaml"
	}
	return r.ValuesKey
}

// Limits on what is read from one release's valuesFrom.
const (
	maxReferences = 16
	maxValuesText = 256 << 10            // bytes per reference
	maxValues     = 2 * bounded.Elements // across all references, as counted by bounded.YAMLValues
)

const classKey = "affinityClass"

// platformValues is the Secret in which Cozystack stores settings for a namespace's charts. It never
// names a class.
const platformValues = "cozystack-values"

// usesValuesFrom reports whether valuesFrom could decide the release's class: the release names none
// itself and inherits none. As in Helm, a name in the release's own values wins, even an empty one.
// The annotation wins too.
func (req *Request) usesValuesFrom(parent *parentage) bool {
	own, _ := req.Object.readValues()
	_, noted := req.Object.Metadata.Annotations[policy.ClassAnnotation]
	ref := req.classRef()
	return !noted && !patch.IsEmpty(req.Object.Spec.ValuesFrom) && !req.Object.remote() && parent.class == "" &&
		len(own.AffinityClass) == 0 && ref.Class == "" && !ref.Malformed()
}

// readValuesFrom looks for a class in valuesFrom, once per request. A source that cannot be read
// might name a class, so it is a denial if strict is set.
func (r *Reviewer) readValuesFrom(ctx context.Context, req *Request, parent *parentage, strict bool) *verdict.Denial {
	if req.taken != nil || !req.usesValuesFrom(parent) {
		return nil
	}
	var references []ValuesReference
	if err := bounded.Unmarshal(req.Object.Spec.ValuesFrom, &references, 0); err != nil || len(references) > maxReferences {
		return valuesUnread("spec.valuesFrom", fmt.Errorf("it must be a list of at most %d references: %w", maxReferences, err))
	}
	req.taken = &classref.Ref{}
	left := maxValues
	for i := range references {
		from := &references[i]
		if from.TargetPath != "" && from.TargetPath != classKey {
			continue
		}
		field := fmt.Sprintf("spec.valuesFrom[%d], %s %s/%s", i, from.Kind, req.Namespace, from.Name)
		if !slices.Contains(r.Deliveries.Reads(), from.Kind) {
			req.noteSkipped(from, field)
			continue
		}
		ref, err := r.readReference(ctx, req.Namespace, from, field, &left)
		switch {
		case err != nil && strict:
			req.taken = nil
			return valuesUnread(field, err)
		case err != nil:
			req.taken = &classref.Ref{Unread: field + " could not be read"}
		case ref != nil:
			req.taken = ref
		}
	}
	return nil
}

// Taken returns the class that a release names in valuesFrom. It is empty if none is named there, or
// if the release names a class itself.
func (r *Reviewer) Taken(ctx context.Context, req *Request) (string, error) {
	if d := r.readValuesFrom(ctx, req, &parentage{}, true); d != nil {
		return "", fmt.Errorf("%s: %w", d.Problem, d.Err)
	}
	switch {
	case req.taken == nil:
		return "", nil
	case req.taken.Unread != "":
		return "", errors.New(req.taken.Unread)
	}
	return req.taken.Class, nil
}

// readReference returns the class that one valuesFrom entry names, or nil.
func (r *Reviewer) readReference(ctx context.Context, namespace string, from *ValuesReference, field string, left *int) (*classref.Ref, error) {
	text, err := r.Values.Values(ctx, namespace, *from)
	switch {
	case errors.Is(err, ErrNoValues) && from.Optional:
		return nil, nil
	case errors.Is(err, ErrNoValues):
		return &classref.Ref{Unread: field + " does not exist"}, nil
	case err != nil:
		return nil, err
	}
	if from.TargetPath != "" && !from.Literal {
		text = trimQuotes(text)
	}
	class, there, err := findClassInValues(text, from.TargetPath, left)
	if err != nil && from.Kind == secretKind {
		err = errors.New("it does not contain a YAML object") // the original error may quote the Secret
	}
	if err != nil || !there {
		return nil, err
	}
	ref := classref.Read(field+": "+classKey, class)
	if from.Kind == secretKind {
		ref.Hide()
	}
	return &ref, nil
}

// trimQuotes removes the quotes around a targetPath value, as Flux does.
func trimQuotes(text []byte) []byte {
	if len(text) < 2 || text[0] != text[len(text)-1] || text[0] != '"' && text[0] != '\'' {
		return text
	}
	return bytes.Trim(text, `"'`)
}

// noteSkipped records an entry that is not read but might name a class.
func (req *Request) noteSkipped(from *ValuesReference, field string) {
	if from.Name != platformValues {
		req.skipped = field
	}
}

const secretKind = "Secret"

// findClassInValues returns the class in a values document, and whether the key is present. It
// subtracts the number of decoded values from *left.
func findClassInValues(text []byte, path string, left *int) (class jsontext.Value, there bool, err error) {
	switch {
	case len(text) > maxValuesText:
		return nil, false, fmt.Errorf("it has %d bytes, and the limit is %d", len(text), maxValuesText)
	case path != "":
		class, err = json.Marshal(string(text))
		return class, true, err
	}
	values := bounded.YAMLValues(text)
	switch {
	case values <= *left:
		*left -= values
	case !bytes.Contains(text, []byte(classKey)):
		return nil, false, nil
	default:
		return nil, false, fmt.Errorf("all references together exceed the limit of %d values", maxValues)
	}
	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return nil, false, err
	}
	fields, ok := bounded.Fields(converted)
	if !ok {
		return nil, false, errors.New("it is not a YAML object")
	}
	class, there = fields[classKey]
	return class, there, nil
}

// valuesUnread is the verdict when a valuesFrom source that might name a class could not be read.
func valuesUnread(field string, err error) *verdict.Denial {
	d := &verdict.Denial{Reason: verdict.ValuesUnreadable, Cause: verdict.CauseClass, Field: "spec.valuesFrom", Problem: bounded.Shorten(field, message.MaxQuotedLength*2)}
	return d.Unread(err, verdict.ByUser(useAnnotationAdvice), verdict.ValuesUnreadable)
}

// useAnnotationAdvice is a fix that works for every chart, whatever its values schema.
const useAnnotationAdvice = "name the class in the annotation " + policy.ClassAnnotation + `, "" for none`

// missingClassWarnings warns about a release that has no class because valuesFrom was not read, or
// that has none in a restricted namespace.
func (d *derivation) missingClassWarnings(title string) []string {
	req, say := d.req, ""
	switch {
	case req.taken != nil && req.taken.Unread != "" && d.derived.Awaited():
		say = message.Quoted(req.taken.Unread) + ", and may name the AffinityClass: until it can be read, deny mode rejects the release's Pods"
	case req.taken != nil && req.taken.Unread != "":
		say = message.Quoted(req.taken.Unread) + ", and may name the AffinityClass: until it can be read, the release keeps its current class, if any"
	case d.derived.Class == "" && req.skipped != "" && (req.Old == nil || !patch.SameJSON(req.Old.Spec.ValuesFrom, req.Object.Spec.ValuesFrom)):
		say = message.Quoted(req.skipped) + ", is not read, so an AffinityClass named there is ignored; " + useAnnotationAdvice
	case d.derived.Class == "" && d.tenancy.Restricted && !req.Object.remote() && req.Object.derived().Class == "":
		say = "the release has no AffinityClass, so its Pods must select an allowed class themselves; set a class in " + classref.ValuesField
	default:
		return nil
	}
	return []string{message.Clip(title + ": " + say)}
}

// hiddenClass is the verdict for a value in a Secret that matches no cached class. The value could
// be anything, so it is neither shown nor sent to the API server. A class that was just created
// reaches the cache soon.
func hiddenClass(r *classref.Ref) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Unknown, Reason: verdict.ValuesUnreadable, Code: http.StatusServiceUnavailable, Cause: verdict.CauseClass, Field: "spec.valuesFrom",
		Problem: r.Field + ": it is not the name of a known AffinityClass", Fixes: verdict.ByUser(useAnnotationAdvice)}
}
