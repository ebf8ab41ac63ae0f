package ui

import (
	"bytes"
	"fmt"
	"net/http"

	"github.com/go-json-experiment/json/jsontext"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// Limits on a manifest that is submitted to the UI, after YAML aliases are expanded. The commands
// trust their input files, but a form is untrusted input.
const (
	maxInputValues = 32_768
	maxInputBytes  = 4 << 20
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

// checkInputLimits rejects a manifest that exceeds the limits, or has a quantity that is expensive to parse.
// The reader does not decompress, so a compressed manifest fails with a parse error.
func checkInputLimits(text string) error {
	if bounded.YAMLValues([]byte(text)) > maxInputValues {
		return fmt.Errorf("the manifest may expand to more than %d values: use the command line instead", maxInputValues)
	}

	size := 0
	for d, err := range readManifest(text) {
		if err != nil {
			return err
		}
		size += len(d.JSON)
		if size > maxInputBytes {
			return fmt.Errorf("the manifest expands to more than %d bytes: use the command line instead", maxInputBytes)
		}
		if expensive := findExpensiveQuantity(d.JSON); expensive != "" {
			return fmt.Errorf("%q is too expensive to parse as a quantity: use the command line instead", bounded.Shorten(expensive, 40))
		}
	}
	return nil
}

// findExpensiveQuantity returns the first JSON token that would be expensive to parse as a quantity, or "". It
// does not know which fields hold quantities, so it checks every token.
func findExpensiveQuantity(object []byte) string {
	values := jsontext.NewDecoder(bytes.NewReader(object), jsontext.AllowDuplicateNames(true), jsontext.AllowInvalidUTF8(true))
	for {
		value, err := values.ReadToken()
		if err != nil { // io.EOF after the last token
			return ""
		}
		if text := value.String(); bounded.IsExpensiveQuantity(text) {
			return text
		}
	}
}
