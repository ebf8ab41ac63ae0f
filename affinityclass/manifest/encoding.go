package manifest

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"unicode/utf8"

	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// NewTextReader returns a reader of in as UTF-8. Like kubectl, it decodes UTF-16 that starts with a byte
// order mark, and drops the mark.
//
// Other input passes unchanged. A UTF-8 decoder would replace invalid bytes, which could then not be reported.
func NewTextReader(in io.Reader) io.Reader {
	return transform.NewReader(in, unicode.BOMOverride(transform.Nop))
}

// ErrLineEnds is the error for YAML documents that are separated by line ends other than LF and CRLF. The YAML
// parser also accepts CR, U+0085, U+2028 and U+2029, but kubectl, Helm and kustomize split documents only at LF.
var ErrLineEnds = errors.New("the file has line ends other than LF or CRLF, so its documents cannot be separated; save it with LF or CRLF line ends")

var (
	errZeroByte    = errors.New("the line contains a zero byte, as UTF-32 and UTF-16 without a byte order mark do; save the file as UTF-8")
	errInvalidUTF8 = errors.New("the line is not valid UTF-8; save the file as UTF-8")
)

// CheckText returns an error, with its line, if YAML text has an unsupported encoding, or line ends
// that would hide a document. It is for files such as Helm values; a Reader makes its own checks.
func CheckText(text []byte) error {
	line := 0
	for row := range bytes.Lines(text) {
		line++
		switch {
		case bytes.IndexByte(row, 0) >= 0:
			return fmt.Errorf("line %d: %w", line, errZeroByte)
		case !utf8.Valid(row):
			return fmt.Errorf("line %d: %w", line, errInvalidUTF8)
		case bytes.Contains(row, []byte("---")) && hasUnusualLineBreak(bytes.TrimRight(row, "\r\n")):
			return fmt.Errorf("line %d: %w", line, ErrLineEnds)
		}
	}
	return nil
}

// parseUTF8 is parseValues for text that may not be valid UTF-8. Invalid bytes are an error in a key or a value,
// which replacing them would change. They are accepted in a comment, as they are by kubectl.
func parseUTF8(text []byte, line int) (values []rawValue, errLine int, err error) {
	if utf8.Valid(text) {
		return parseValues(text, line)
	}

	replacement := []byte(string(utf8.RuneError))
	values, errLine, err = parseValues(bytes.ToValidUTF8(text, replacement), line)
	for _, value := range values {
		if bytes.Contains(value.json, replacement) {
			return nil, line + firstInvalidLine(text), errInvalidUTF8
		}
	}
	return values, errLine, err
}

// firstInvalidLine returns the index, from 0, of the first line with content that is not valid UTF-8.
func firstInvalidLine(text []byte) int {
	index := 0
	for row := range bytes.Lines(text) {
		if hasContent(row) && !utf8.Valid(row) {
			return index
		}
		index++
	}
	return 0
}
