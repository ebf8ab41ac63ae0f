// Package bounded limits the memory and CPU time that untrusted input can consume.
//
//   - [Unmarshal] decodes JSON with a limit on the number of list and map elements, since a tiny
//     element in the text can become a large Go value.
//   - [YAMLToJSON] limits alias expansion.
//   - [Shallow] and [Shape] filter JSON streams by depth and by field.
//   - [SlowQuantity] and [IsExpensiveQuantity] detect quantities that are slow to parse.
//   - [Shorten] and [JoinTruncated] limit text that is copied into messages.
//
// Fields that are not decoded use no memory, except for their names: the decoder keeps the names
// of each open object in order to reject duplicates.
package bounded

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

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
		return fmt.Sprintf("%s: no more than %d names are read of objects within one another; make them fewer", e.Place, Names)
	}
	return fmt.Sprintf("%s: of one object no more than %d elements of lists and maps are read; make them fewer", e.Place, Elements)
}

// Unmarshal is json.Unmarshal with the Elements and Names limits. The Elements limit applies
// separately to each value at the given depth: 0 is the whole text, and 2 is each member of its
// members. The error is a *TooMany or a JSON error.
func Unmarshal(text []byte, into any, depth int) error {
	if Values(text) <= Elements {
		return json.Unmarshal(text, into)
	}
	named := checkNameLimit(text)
	c := elementCounter{depth: depth}
	err := json.Unmarshal(text, into, json.WithUnmarshalers(json.UnmarshalFromFunc(c.count)), jsontext.AllowDuplicateNames(named != nil))
	var (
		many *TooMany
		at   *json.SemanticError
	)
	switch {
	case errors.As(err, &many) && errors.As(err, &at):
		return &TooMany{Place: formatPath(at.JSONPointer)}
	case named != nil:
		return named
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
type elementCounter struct{ depth, seen int }

// count is called before each value or map key is decoded.
func (c *elementCounter) count(dec *jsontext.Decoder, _ any) error {
	depth := dec.StackDepth()
	if depth == c.depth {
		c.seen = 0
	}
	kind, read := dec.StackIndex(depth)
	if kind == jsontext.KindBeginArray || kind == jsontext.KindBeginObject && read%2 == 0 {
		c.seen++
	}
	if c.seen > Elements {
		return &TooMany{}
	}
	return errors.ErrUnsupported // fall back to the default decoding
}
