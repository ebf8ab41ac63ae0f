package ui

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/go-json-experiment/json/jsontext"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Limits on a manifest that is submitted to the UI, after YAML aliases are expanded. The commands
// trust their input files, but a form is untrusted input.
const (
	maxInputBytes = 4 << 20
	// maxInputValues is more than an ordinary manifest of maxInputBytes has. Decoding takes hundreds of bytes for each value.
	maxInputValues = 300_000
	// maxEstimatedValues applies before the values can be counted. The estimate includes the punctuation in strings.
	maxEstimatedValues = 1 << 20
)

// maxFormBytes limits the size of a request body. The encoding of a form turns one byte into as many as three, and a
// line break into six.
const maxFormBytes = 3*maxInputBytes + 1<<20

// largeFormBytes is the size from which only a few forms are read at once.
const largeFormBytes = 1 << 20

// checkManifestSize rejects a form whose manifest is too large, even before its aliases are expanded.
func checkManifestSize(form links) error {
	if len(form.Has("manifest")) > maxInputBytes {
		return errManifestTooLarge
	}
	return nil
}

var errManifestTooLarge = &httpError{
	status: http.StatusRequestEntityTooLarge,
	why:    fmt.Sprintf("the manifest is larger than %d MiB: use the command line instead", maxInputBytes>>20),
}

var errTooManyValues = fmt.Errorf("the manifest has more than %d values: use the command line instead", maxInputValues)

// parsing lets one unchecked manifest be parsed at a time, because that can take hundreds of MiB.
var parsing sync.Mutex

// checkInputLimits rejects a manifest that exceeds the limits, or has a quantity that is slow to parse.
// The reader does not decompress, so a compressed manifest fails with a parse error.
func checkInputLimits(text string) error {
	if text == "" {
		return nil
	}
	if bounded.YAMLValues([]byte(text)) > maxEstimatedValues {
		return errTooManyValues
	}
	parsing.Lock()
	defer parsing.Unlock()

	var total inputSize
	for d, err := range readManifest(text) {
		if err != nil {
			return err
		}
		if err := total.add(d.JSON); err != nil {
			return err
		}
		if total.bytes > maxInputBytes {
			return fmt.Errorf("the manifest expands to more than %d bytes: use the command line instead", maxInputBytes)
		}
		if total.values > maxInputValues {
			return errTooManyValues
		}
	}
	return nil
}

// inputSize is the size of parsed objects.
type inputSize struct {
	values int
	bytes  int // of the strings, without the escapes that JSON adds
}

// resourceFields are the fields that hold, at any depth, the quantities that the commands calculate with.
var resourceFields = sets.New("resources", "allocatedResources", "requests", "limits", "overhead", "allocatable", "capacity",
	"maximumVolumeSize", "sizeLimit", "hard", "used", "resourcePolicy", "recommendation")

// add adds the size of a JSON object. It fails at a quantity that would take minutes, which
// cannot be cancelled. No ordinary text is slow to parse, so that is rejected anywhere. But a commit hash such as
// 4e81925 is slow to calculate with, so that is rejected only in resourceFields.
func (s *inputSize) add(object []byte) error {
	decoder := jsontext.NewDecoder(bytes.NewReader(object), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	for {
		parent, tokensRead := decoder.StackIndex(decoder.StackDepth())
		token, err := decoder.ReadToken()
		if errors.Is(err, io.EOF) {
			return nil
		}
		if err != nil {
			return err
		}
		text := token.String()
		if token.Kind() == jsontext.KindString {
			s.bytes += len(text)
		}
		isKey := parent == jsontext.KindBeginObject && tokensRead%2 == 0 // keys and values alternate
		if isKey || token.Kind() == jsontext.KindEndArray {
			continue
		}
		s.values++

		if !bounded.IsExpensiveQuantity(text) {
			continue
		}
		fields := slices.Collect(decoder.StackPointer().Tokens())
		if bounded.SlowQuantity([]byte(strings.TrimSpace(text))) || resourceFields.HasAny(fields...) {
			return fmt.Errorf("%s: %q is too large or too precise for a quantity",
				bounded.Shorten(strings.Join(fields, "."), 200), bounded.Shorten(text, 40))
		}
	}
}
