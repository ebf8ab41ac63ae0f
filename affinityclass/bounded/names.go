package bounded

import (
	"bytes"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json/jsontext"
)

// checkNameLimit returns an error if the text exceeds the Names limit. It does not store the names,
// and leaves syntax errors for the decoder to report.
func checkNameLimit(text []byte) *TooMany {
	dec := jsontext.NewDecoder(bytes.NewBuffer(text), jsontext.AllowDuplicateNames(true))
	open := int64(0)
	for {
		kind, read := dec.StackIndex(dec.StackDepth())
		switch inside := kind == jsontext.KindBeginObject && read%2 == 0; {
		case inside && dec.PeekKind() == jsontext.KindEndObject:
			open -= read / 2
		case inside:
			open++
		}
		if open > Names {
			return &TooMany{formatPath(dec.StackPointer().Parent()), true}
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
