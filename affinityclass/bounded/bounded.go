// Package bounded takes what a stranger wrote within bounds. Of JSON it makes no more
// than a bound: what is read takes memory by its bytes and by at most so many elements
// of lists and maps, however little each of them takes in the text. Of YAML it reads no more
// aliases than repeat a bound. Of a text that is repeated to people it keeps the first
// characters. Of a quantity it tells whether it is too slow to be read.
//
// What nobody reads is passed over at no cost, but for the names of objects: a name that
// stands twice in one object is refused, and so all of an object are remembered.
package bounded

import (
	"bytes"
	"errors"
	"fmt"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
)

// Elements is how many elements of lists and maps are read of one object, all its lists
// and maps together. An object that names each of the 5,000 nodes of the largest cluster
// that Kubernetes is made for three times is read.
// Source: https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const Elements = 1 << 14

// Names is how many names may stand in objects within one another, whoever reads them.
// It leaves room for metadata.managedFields, which names again what an object has.
const Names = 4 * Elements

// elementSize is what an element may take while its list grows, in bytes: two and a
// quarter times the largest, which is a core/v1 WeightedPodAffinityTerm of 112. A name
// takes less.
const elementSize = 256

// TooMany says that a text has more elements, or more names, than are read.
type TooMany struct {
	// Place is where reading ended: a field, or the outermost list that it stands in,
	// such as spec.tolerations[16384].
	Place string
	// Names says that there are too many of them, whether or not somebody reads them.
	Names bool
}

func (e *TooMany) Error() string {
	if e.Names {
		return fmt.Sprintf("%s: no more than %d names are read of objects within one another; make them fewer", e.Place, Names)
	}
	return fmt.Sprintf("%s: of one object no more than %d elements of lists and maps are read; make them fewer", e.Place, Elements)
}

// Unmarshal is json.Unmarshal within the bound. The values that stand at a depth, of
// which 0 is the text itself and 2 the members of its members, are each an object of
// their own. The error is a TooMany, or json's.
func Unmarshal(text []byte, into any, depth int) error {
	if Values(text) <= Elements {
		return json.Unmarshal(text, into)
	}
	named := countNames(text)
	c := counter{depth: depth}
	err := json.Unmarshal(text, into, json.WithUnmarshalers(json.UnmarshalFromFunc(c.count)), jsontext.AllowDuplicateNames(named != nil))
	var (
		many *TooMany
		at   *json.SemanticError
	)
	switch {
	case errors.As(err, &many) && errors.As(err, &at):
		return &TooMany{Place: place(at.JSONPointer)}
	case named != nil:
		return named
	}
	return err
}

// Values is not less than how many values and names a text has, told without reading
// it: what stands between quotes is counted too.
func Values(text []byte) int {
	return 1 + bytes.Count(text, []byte{','}) + bytes.Count(text, []byte{'{'}) + bytes.Count(text, []byte{'['})
}

// Cost is what Unmarshal of a review, with an object and its old self, may take beside
// the text, in bytes.
func Cost(text []byte) int64 { return elementSize * int64(min(Values(text), Names+2*Elements)) }

// counter counts what is made of one object.
type counter struct{ depth, seen int }

// count is called before each value, and each name of a map, that becomes a Go value.
func (c *counter) count(dec *jsontext.Decoder, _ any) error {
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
	return errors.ErrUnsupported // go on as without us
}
