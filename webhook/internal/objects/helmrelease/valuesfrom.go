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
	"github.com/cozystack/affinityclass/webhook/fix/classref"
	"github.com/cozystack/affinityclass/webhook/internal/message"
	"github.com/cozystack/affinityclass/webhook/internal/patch"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// This file finds the AffinityClass that a HelmRelease names in a ConfigMap or Secret through
// spec.valuesFrom. Start reading at readValuesFrom. It calls readReference for each entry, which reads the object
// and passes its text to findClassInValues.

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

// classKey is the top-level key of a chart's values that names the class.
const classKey = "affinityClass"

// platformValues is the Secret in which Cozystack stores settings for a namespace's charts. It never
// names a class.
const platformValues = "cozystack-values"

// usesValuesFrom reports whether valuesFrom could decide the release's class: the release names none
// itself, inherits none, and does not deploy to a remote cluster.
func (req *Request) usesValuesFrom(parent *parentage) bool {
	if patch.IsEmpty(req.Object.Spec.ValuesFrom) || req.Object.remote() || parent.class != "" {
		return false
	}

	// As in Helm, a name in the release's own values wins, even an empty one. The annotation wins too.
	own, _ := req.Object.readValues()
	hasOwnValue := len(own.AffinityClass) > 0 // the field is raw JSON, so an empty name counts
	_, annotated := req.Object.Metadata.Annotations[policy.ClassAnnotation]
	ref := req.classRef()
	return !hasOwnValue && !annotated && ref.IsEmpty()
}

// readValuesFrom looks for a class in valuesFrom, once per request, and stores the result in req.valuesFromClass.
//
// An object that cannot be read might name a class. If strict is set, readValuesFrom returns a denial for it.
// Otherwise it records the object in req.valuesFromClass.Unread, which a later entry may override.
func (r *Reviewer) readValuesFrom(ctx context.Context, req *Request, parent *parentage, strict bool) *verdict.Denial {
	if req.valuesFromClass != nil || !req.usesValuesFrom(parent) {
		return nil
	}

	// Two limits apply. Unmarshal stops decoding at bounded.Elements elements, and maxReferences is checked afterwards.
	// Both errors name maxReferences, because it is the lower limit and the one that the user must meet.
	var references []ValuesReference
	err := bounded.Unmarshal(req.Object.Spec.ValuesFrom, &references, bounded.WholeText)
	if err != nil {
		return valuesUnread("spec.valuesFrom", fmt.Errorf("it must be a list of at most %d references: %w", maxReferences, err))
	}
	if len(references) > maxReferences {
		return tooManyReferences(len(references))
	}

	// A later entry overrides an earlier one.
	valuesFromClass := &classref.Ref{}
	valuesLeft := maxValues
	for i := range references {
		from := &references[i]
		if from.TargetPath != "" && from.TargetPath != classKey {
			continue // it sets another value
		}

		field := fmt.Sprintf("spec.valuesFrom[%d], %s %s/%s", i, from.Kind, req.Namespace, from.Name)
		if !slices.Contains(r.Deliveries.Reads(), from.Kind) { // the server is not configured to read this kind
			req.noteSkipped(from, field)
			continue
		}

		ref, err := r.readReference(ctx, req, from, field, &valuesLeft)
		switch {
		case err != nil && strict:
			return valuesUnread(field, err)
		case err != nil:
			valuesFromClass = &classref.Ref{Unread: field + " could not be read"}
		case ref != nil:
			valuesFromClass = ref
		}
	}

	req.valuesFromClass = valuesFromClass
	return nil
}

// ClassFromValues returns the class that a release names in valuesFrom. It is empty if none is named there, or
// if the release names a class itself.
func (r *Reviewer) ClassFromValues(ctx context.Context, req *Request) (string, error) {
	const strict = true
	noParent := &parentage{}
	if d := r.readValuesFrom(ctx, req, noParent, strict); d != nil {
		return "", fmt.Errorf("%s: %w", d.Problem, d.Err)
	}
	switch {
	case req.valuesFromClass == nil:
		return "", nil
	case req.valuesFromClass.Unread != "":
		return "", errors.New(req.valuesFromClass.Unread)
	}
	return req.valuesFromClass.Class, nil
}

// readReference returns the class that one valuesFrom entry names, or nil if it names none. field describes the entry
// for messages. *valuesLeft is the decoding budget of all entries, from which this entry's share is subtracted.
//
// A required entry that does not exist is not an error, because the object may be created after the release. The
// result is then a Ref with only Unread set.
func (r *Reviewer) readReference(ctx context.Context, req *Request, from *ValuesReference, field string, valuesLeft *int) (*classref.Ref, error) {
	text, err := r.Values.Values(ctx, req.Namespace, *from)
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
	class, found, err := findClassInValues(text, from.TargetPath, valuesLeft)
	if err != nil && from.Kind == secretKind {
		err = errors.New("it does not contain a YAML object") // the original error may quote the Secret
	}
	if err != nil || !found {
		return nil, err
	}

	ref := classref.Read(field+": "+classKey, class)
	readsAnyKey := from.TargetPath != ""
	if from.Kind == secretKind || req.HideValues && readsAnyKey {
		ref.Hide()
	}
	return &ref, nil
}

// trimQuotes removes the quotes around a targetPath value, as Flux does.
func trimQuotes(text []byte) []byte {
	if len(text) < 2 {
		return text
	}

	first, last := text[0], text[len(text)-1]
	startsWithQuote := first == '"' || first == '\''
	if !startsWithQuote || last != first {
		return text
	}
	return bytes.Trim(text, `"'`)
}

// noteSkipped records an entry that is not read but might name a class.
func (req *Request) noteSkipped(from *ValuesReference, field string) {
	if from.Name != platformValues {
		req.skippedEntry = field
	}
}

const secretKind = "Secret"

// findClassInValues returns the class in a values document, and whether the key is present. With a targetPath, the
// whole text is the class. It subtracts the number of decoded values from *valuesLeft.
func findClassInValues(text []byte, targetPath string, valuesLeft *int) (class jsontext.Value, found bool, err error) {
	if len(text) > maxValuesText {
		return nil, false, fmt.Errorf("it has %d bytes, and the limit is %d", len(text), maxValuesText)
	}
	if targetPath != "" {
		class, err = json.Marshal(string(text))
		return class, true, err
	}

	// A document that is too large to decode is an error only if it mentions the key.
	values := bounded.YAMLValues(text)
	if values > *valuesLeft {
		if !bytes.Contains(text, []byte(classKey)) {
			return nil, false, nil
		}
		return nil, false, fmt.Errorf("all references together exceed the limit of %d values", maxValues)
	}
	*valuesLeft -= values

	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return nil, false, err
	}
	fields, ok := bounded.Fields(converted)
	if !ok {
		return nil, false, errors.New("it is not a YAML object")
	}
	class, found = fields[classKey]
	return class, found, nil
}

// valuesUnread is the verdict when a valuesFrom source that might name a class could not be read.
func valuesUnread(field string, err error) *verdict.Denial {
	d := &verdict.Denial{Reason: verdict.ValuesUnreadable, Cause: verdict.CauseClass, Field: "spec.valuesFrom"}
	// The last argument is the reason for a Forbidden error, which is the same here as for any other error.
	return d.Unread(bounded.Shorten(field, message.MaxQuotedLength*2), err, verdict.ByUser(useAnnotationAdvice), verdict.ValuesUnreadable)
}

// tooManyReferences is the verdict when valuesFrom exceeds maxReferences. It replaces the text of valuesUnread,
// which suggests that a later attempt may succeed.
func tooManyReferences(count int) *verdict.Denial {
	d := valuesUnread("spec.valuesFrom", errors.New("too many references"))
	d.Problem = fmt.Sprintf("spec.valuesFrom has %d references, and the affinity webhook reads at most %d", count, maxReferences)
	return d
}

// useAnnotationAdvice is a fix that works for every chart, whatever its values schema.
const useAnnotationAdvice = "name the class in the annotation " + policy.ClassAnnotation + `, "" for none`

// missingClassWarnings warns about a release that has no class because valuesFrom was not read, or
// that has none in a restricted namespace.
func (d *derivation) missingClassWarnings(title string) []string {
	req := d.req
	warn := func(text string) []string { return []string{message.Clip(title + ": " + text)} }

	if req.valuesFromClass != nil && req.valuesFromClass.Unread != "" {
		effect := "the release keeps its current class, if any"
		if d.derived.Awaited() { // the object has been missing since the release was created
			effect = "deny mode rejects the release's Pods"
		}
		return warn(message.Quoted(req.valuesFromClass.Unread) + ", and may name the AffinityClass: until it can be read, " + effect)
	}
	if d.derived.Class != "" {
		return nil
	}

	// A skipped entry is reported only when the release is created or its valuesFrom changes.
	if req.skippedEntry != "" && (req.Old == nil || !patch.SameJSON(req.Old.Spec.ValuesFrom, req.Object.Spec.ValuesFrom)) {
		return warn(message.Quoted(req.skippedEntry) + ", is not read, so an AffinityClass named there is ignored; " + useAnnotationAdvice)
	}

	// This review derived no class, but the release may still have one: outside a tenant, a platform may set the class
	// label itself, and derive leaves that label alone. req.Object.derived reads the label.
	if d.nsPolicy.Restricted && !req.Object.remote() && req.Object.derived().Class == "" {
		return warn("the release has no AffinityClass, so its Pods must select an allowed class themselves; set a class in " + classref.ValuesField)
	}
	return nil
}

// hiddenClass is the verdict for a confidential value that matches no cached class. The value could
// be anything, so it is neither shown nor sent to the API server. A class that was just created
// reaches the cache soon.
func hiddenClass(r *classref.Ref) *verdict.Denial {
	return &verdict.Denial{Kind: verdict.Unknown, Reason: verdict.ValuesUnreadable, Code: http.StatusServiceUnavailable, Cause: verdict.CauseClass, Field: "spec.valuesFrom",
		Problem: r.Field + ": it is not the name of a known AffinityClass", Fixes: verdict.ByUser(useAnnotationAdvice)}
}
