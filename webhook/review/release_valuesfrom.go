package review

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// ErrNoValues says that an object, or the key in it, does not exist.
var ErrNoValues = errors.New("there is no such key")

// ValuesSource reads what releases take values from, live: nothing of it is remembered.
type ValuesSource interface {
	// Values is the text under the key of a ConfigMap or a Secret. The error is ErrNoValues
	// where there is none.
	Values(ctx context.Context, namespace string, from ValuesReference) ([]byte, error)
}

// ValuesReference is an element of spec.valuesFrom.
type ValuesReference struct {
	Kind       string `json:"kind"`
	Name       string `json:"name"`
	ValuesKey  string `json:"valuesKey"` // empty: values.yaml
	TargetPath string `json:"targetPath"`
	Optional   bool   `json:"optional"`
}

// Key is the key that is read.
func (r *ValuesReference) Key() string {
	if r.ValuesKey == "" {
		return "values.yaml"
	}
	return r.ValuesKey
}

// Bounds of what is read of a release's references.
const (
	maxReferences = 16
	maxValuesText = 256 << 10            // bytes of each
	maxValues     = 2 * bounded.Elements // of all together, by bounded.YAMLValues
)

const classKey = "affinityClass"

// platformValues is where Cozystack keeps in each namespace what its charts are to know: it
// names no class.
const platformValues = "cozystack-values"

// takes says whether a release may name its class in what it takes values from: it names
// none by itself, and has none of its parent. Helm puts the release's own values above those,
// an empty name too; one in the annotation is as good.
func (req *ReleaseRequest) takes(parent *parentage) bool {
	own, _ := req.Object.readValues()
	_, noted := req.Object.Metadata.Annotations[policy.ClassAnnotation]
	ref := req.classRef()
	return !noted && !empty(req.Object.Spec.ValuesFrom) && !req.Object.remote() && parent.class == "" &&
		len(own.AffinityClass) == 0 && ref.class == "" && !ref.malformed()
}

// takeClass finds the class that a release names in what it takes values from, once. What
// cannot be read may name one: where strict is set, that is a denial.
func (r *Reviewer) takeClass(ctx context.Context, req *ReleaseRequest, parent *parentage, strict bool) *denial {
	if req.taken != nil || !req.takes(parent) {
		return nil
	}
	var references []ValuesReference
	if err := bounded.Unmarshal(req.Object.Spec.ValuesFrom, &references, 0); err != nil || len(references) > maxReferences {
		return valuesUnread("spec.valuesFrom", fmt.Errorf("it is no list of at most %d references: %w", maxReferences, err))
	}
	req.taken = &classRef{}
	left := maxValues
	for i := range references {
		from := &references[i]
		if from.TargetPath != "" && from.TargetPath != classKey {
			continue
		}
		field := fmt.Sprintf("spec.valuesFrom[%d], %s %s/%s", i, from.Kind, req.Namespace, from.Name)
		if !slices.Contains(r.options.Deliveries.Reads(), from.Kind) {
			req.skip(from, field)
			continue
		}
		ref, err := r.take(ctx, req.Namespace, from, field, &left)
		switch {
		case err != nil && strict:
			req.taken = nil
			return valuesUnread(field, err)
		case err != nil:
			req.taken = &classRef{unread: field + " could not be read"}
		case ref != nil:
			req.taken = ref
		}
	}
	return nil
}

// Taken is the class that a release names in what it takes values from, as it stands there;
// empty where none is named. What the release names by itself, or is a part of, comes first.
func (r *Reviewer) Taken(ctx context.Context, req *ReleaseRequest) (string, error) {
	if d := r.takeClass(ctx, req, &parentage{}, true); d != nil {
		return "", fmt.Errorf("%s: %w", d.what, d.err)
	}
	switch {
	case req.taken == nil:
		return "", nil
	case req.taken.unread != "":
		return "", errors.New(req.taken.unread)
	}
	return req.taken.class, nil
}

// take reads the class that one reference names; nil where it names none.
func (r *Reviewer) take(ctx context.Context, namespace string, from *ValuesReference, field string, left *int) (*classRef, error) {
	text, err := r.options.Values.Values(ctx, namespace, *from)
	switch {
	case errors.Is(err, ErrNoValues) && from.Optional:
		return nil, nil
	case errors.Is(err, ErrNoValues):
		return &classRef{unread: field + " does not exist"}, nil
	case err != nil:
		return nil, err
	}
	class, there, err := classIn(text, from.TargetPath, left)
	if err != nil && from.Kind == secretKind {
		err = errors.New("it holds no values in YAML") // which the error may quote
	}
	if err != nil || !there {
		return nil, err
	}
	ref := readClassName(field+": "+classKey, class)
	if from.Kind == secretKind {
		ref.hide()
	}
	return &ref, nil
}

// skip notes a reference that is not read, and may name a class.
func (req *ReleaseRequest) skip(from *ValuesReference, field string) {
	if from.Name != platformValues {
		req.skipped = field
	}
}

const secretKind = "Secret"

// classIn is the class that a text of values names, and whether it has the key at all. Its
// values are taken of those that are left to be read.
func classIn(text []byte, path string, left *int) (class jsontext.Value, there bool, err error) {
	switch {
	case len(text) > maxValuesText:
		return nil, false, fmt.Errorf("it has %d bytes, and no more than %d are looked at", len(text), maxValuesText)
	case path != "":
		class, err = json.Marshal(string(text))
		return class, true, err
	}
	switch values := bounded.YAMLValues(text); {
	case values <= *left:
		*left -= values
	case !bytes.Contains(text, []byte(classKey)):
		return nil, false, nil
	default:
		return nil, false, fmt.Errorf("no more than %d values are looked at of all references together", maxValues)
	}
	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return nil, false, err
	}
	fields, ok := bounded.Fields(converted)
	if !ok {
		return nil, false, errors.New("it is no object")
	}
	class, there = fields[classKey]
	return class, there, nil
}

// valuesUnread answers where a release may name a class in what could not be read.
func valuesUnread(field string, err error) *denial {
	d := &denial{reason: ValuesUnreadable, cause: CauseClass, field: "spec.valuesFrom", what: bounded.Shorten(field, longestQuoted*2)}
	return d.unread(err, "it may name the AffinityClass: "+nameItself, ValuesUnreadable)
}

// nameItself is what any release can do, whatever the schema of its chart refuses.
const nameItself = "name the class in the annotation " + policy.ClassAnnotation + `, "" for none`

// unnamed warns of a release that has no class of its own because what may name one is not
// there, or is not read.
func (d *derivation) unnamed(title string) []string {
	req, say := d.req, ""
	switch {
	case req.taken != nil && req.taken.unread != "" && d.derived.Awaited():
		say = quoted(req.taken.unread) + ", and may name the AffinityClass: until that is known, no Pod of the release is let in"
	case req.taken != nil && req.taken.unread != "":
		say = quoted(req.taken.unread) + ", and may name the AffinityClass: until that is known, the release keeps the one that it has, or none"
	case d.derived.Class == "" && req.skipped != "" && (req.Old == nil || !sameJSON(req.Old.Spec.ValuesFrom, req.Object.Spec.ValuesFrom)):
		say = quoted(req.skipped) + ", is not read: an AffinityClass that is named there does not count; " + nameItself
	case d.derived.Class == "" && d.tenancy.Restricted && !req.Object.remote():
		say = "it names no AffinityClass, so its Pods have to keep to the tenant's by themselves; name one in " + valuesField
	default:
		return nil
	}
	return []string{clip(title + ": " + say)}
}
