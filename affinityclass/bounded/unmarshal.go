package bounded

import (
	"bytes"
	"errors"
	"fmt"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// This file decodes JSON with a limit on the number of list and map elements, so that a small input
// cannot use a large amount of memory.

// Elements is the maximum number of list and map elements decoded from one object, in total. It
// is enough to name each of 5,000 nodes, the Kubernetes maximum, three times.
// Source: https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const Elements = 1 << 14

// Names is the maximum number of field names in JSON objects that are open at the same time,
// whether or not they are decoded. It allows for metadata.managedFields, which repeats the names.
const Names = 4 * Elements

// elementSize is the most bytes that one element can use while its slice grows: 2.25 times the
// largest element type, core/v1 WeightedPodAffinityTerm (112 bytes). A name uses less.
const elementSize = 256

// TooMany is the error for input that exceeds Elements or Names.
type TooMany struct {
	// Place is the path at which decoding stopped: a field, or the outermost list that contains
	// it, such as spec.tolerations[16384].
	Place string
	// Names is true if the Names limit was exceeded, and false for the Elements limit.
	Names bool
}

func (e *TooMany) Error() string {
	if e.Names {
		return fmt.Sprintf("%s: nested objects exceed the limit of %d field names; remove some fields", e.Place, Names)
	}
	return fmt.Sprintf("%s: the object exceeds the limit of %d list and map elements; remove some", e.Place, Elements)
}

// WholeText is the depth at which Unmarshal counts all elements of a text together.
const WholeText = 0

// Unmarshal is json.Unmarshal with the Elements and Names limits. The Elements limit applies
// separately to each value at the given depth. For example, with depth 2 it applies
// to request.object and request.oldObject of an AdmissionReview separately. The error is a *TooMany or a JSON error.
func Unmarshal(text []byte, into any, depth int) error {
	if Values(text) <= Elements {
		return json.Unmarshal(text, into)
	}

	// Names limits the field names because the decoder stores them to reject duplicates. A text with too many
	// names is still decoded, because it may exceed Elements as well, and that error takes precedence. The
	// duplicate check is then turned off, so that the names are not stored.
	tooManyNames := checkNameLimit(text)
	counter := elementCounter{depth: depth}
	err := json.Unmarshal(text, into,
		json.WithUnmarshalers(json.UnmarshalFromFunc(counter.count)),
		jsontext.AllowDuplicateNames(tooManyNames != nil))

	_, tooManyElements := errors.AsType[*TooMany](err)
	if located, ok := errors.AsType[*json.SemanticError](err); ok && tooManyElements {
		return &TooMany{Place: formatPath(located.JSONPointer)}
	}
	if tooManyNames != nil {
		return tooManyNames
	}
	return err
}

// Values returns a cheap upper bound on the number of values and names in JSON text. It does not
// parse the text, so punctuation inside strings is counted too.
func Values(text []byte) int {
	return 1 + bytes.Count(text, []byte{','}) + bytes.Count(text, []byte{'{'}) + bytes.Count(text, []byte{'['})
}

// Cost returns the most memory, in bytes, that Unmarshal can allocate for an AdmissionReview with
// an object and an old object. It does not include the text itself.
func Cost(text []byte) int64 { return elementSize * int64(min(Values(text), Names+2*Elements)) }

// elementCounter counts the elements decoded from one object.
type elementCounter struct {
	depth int // the depth at which a new object starts
	seen  int
}

// count is called before each value or map key is decoded.
func (c *elementCounter) count(dec *jsontext.Decoder, _ any) error {
	depth := dec.StackDepth()
	if depth == c.depth {
		c.seen = 0
	}

	kind, tokensRead := dec.StackIndex(depth)
	isMapKey := kind == jsontext.KindBeginObject && tokensRead%2 == 0 // keys and values alternate
	if kind == jsontext.KindBeginArray || isMapKey {
		c.seen++
	}
	if c.seen > Elements {
		return &TooMany{} // Unmarshal adds the Place
	}
	return errors.ErrUnsupported // fall back to the default decoding
}

// checkNameLimit returns an error if the text exceeds the Names limit. It does not store the names,
// and leaves syntax errors for the decoder to report.
func checkNameLimit(text []byte) *TooMany {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	var openNames int64 // the names in all objects that are open
	for {
		// In an object, names and values alternate. After a value comes a name or the closing brace.
		kind, tokensRead := dec.StackIndex(dec.StackDepth())
		if kind == jsontext.KindBeginObject && tokensRead%2 == 0 {
			if dec.PeekKind() == jsontext.KindEndObject {
				openNames -= tokensRead / 2 // all names of the object that ends
			} else {
				openNames++
			}
		}

		if openNames > Names {
			return &TooMany{Place: formatPath(dec.StackPointer().Parent()), Names: true}
		}
		if _, err := dec.ReadToken(); err != nil {
			return nil
		}
	}
}

// formatPath converts a JSON pointer to a field path, cut off after the first list index.
func formatPath(at jsontext.Pointer) string {
	var text strings.Builder
	for token := range at.Tokens() {
		if _, err := strconv.Atoi(token); err == nil && text.Len() > 0 {
			text.WriteString("[" + token + "]")
			break
		}
		if text.Len() > 0 {
			text.WriteByte('.')
		}
		text.WriteString(token)
	}
	return text.String()
}

// Unread is a field type that discards its JSON value. Declaring a large field as Unread is faster
// than omitting it, because the decoder skips unknown fields token by token. Syntax errors are
// still detected. Tag the field omitzero to leave it out when encoding.
type Unread struct{}

// UnmarshalJSON discards the value.
func (*Unread) UnmarshalJSON([]byte) error { return nil }
