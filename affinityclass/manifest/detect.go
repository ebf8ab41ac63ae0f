package manifest

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/runes"
	"golang.org/x/text/transform"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file tells manifests from other YAML and JSON files.

// IsForeign reports whether a stream has content, but no document that looks like a Kubernetes object.
// Examples are CI workflows, Helm values and JSON patches.
//
// A document looks like an object if it has two of the top-level fields of an object or a List, in
// any case. A manifest with a misspelled field, a syntax error or an unsupported encoding is therefore
// not foreign, and reading it reports the mistake.
//
// The configuration of a tool such as Talos or Skaffold is foreign although it has two such fields. It is
// recognized by an apiVersion that Kubernetes cannot have, together with the lack of both spec and items.
func IsForeign(in io.Reader) (bool, error) {
	// Without zero bytes and invalid bytes, the field names are visible in an unsupported encoding too.
	unreadable := runes.Predicate(func(r rune) bool { return r == 0 || r == utf8.RuneError })
	text := bufio.NewReaderSize(transform.NewReader(NewTextReader(in), runes.Remove(unreadable)), sniffBytes)
	start, err := text.Peek(sniffBytes)
	if err != nil && !errors.Is(err, io.EOF) {
		return false, err
	}

	// Most manifests are recognized from their start, without parsing.
	if countObjectFields(topLevelField, start) >= minObjectFields && !toolVersionLine.Match(start) {
		return false, nil
	}

	split := newSplitter(text)
	hasDocument := false
	for {
		piece, err := split.next()
		switch {
		case errors.Is(err, io.EOF):
			return hasDocument, nil
		case errors.Is(err, ErrTooLarge): // it cannot be parsed, so decide by the field names at its start
			return countObjectFields(anyField, start) < minObjectFields, nil
		case piece.list != nil: // an item of a large List, which the splitter streams
			return false, nil
		case err != nil && split.list != nil: // a mistake in a large List, which reading it reports
			return false, nil
		case err != nil:
			return false, err
		}

		isObject, isEmpty := classifyDocument(piece.text)
		if isObject {
			return false, nil
		}
		hasDocument = hasDocument || !isEmpty
	}
}

const (
	sniffBytes      = 4 << 10 // how much text is searched for field names before parsing
	minObjectFields = 2
	objectFields    = `(?i:(apiVersion|kind|metadata|spec|items))`
	// toolVersion matches a version other than v1 without an API group, and Skaffold's versions.
	toolVersion = `(?:v\d+(?:alpha|beta)\d+|skaffold/\w+)`
)

var (
	topLevelField = regexp.MustCompile(`(?m)^["']?` + objectFields + `["']?:`)
	anyField      = regexp.MustCompile(`(?m)(?:^|[{,\s\x{85}\x{2028}\x{2029}])["']?` + objectFields + `["']?\s*:`)

	toolVersionLine  = regexp.MustCompile(`(?m)^apiVersion: *["']?` + toolVersion)
	toolVersionValue = regexp.MustCompile(`^"` + toolVersion + `"$`)
)

// countObjectFields returns the number of different field names that the pattern finds in text.
func countObjectFields(pattern *regexp.Regexp, text []byte) int {
	const maxMatches = 1000 // limits the work on a large document
	names := map[string]bool{}
	for _, match := range pattern.FindAllSubmatch(text, maxMatches) {
		names[strings.ToLower(string(match[1]))] = true
	}
	return len(names)
}

// classifyDocument reports whether a document has minObjectFields of the top-level fields of an object, and
// whether the parser finds it empty.
func classifyDocument(text []byte) (isObject, isEmpty bool) {
	const firstLine = 1
	values, _, err := parseValues(text, firstLine)
	if err != nil { // a manifest with a syntax error still has the field names
		return countObjectFields(anyField, text) >= minObjectFields, false
	}
	if len(values) == 1 && values[0].isEmpty() {
		return false, true
	}

	for _, value := range values {
		fields, _ := bounded.Fields(value.json) // a value that is not an object has no fields
		isToolConfig := fields["spec"] == nil && fields["items"] == nil && toolVersionValue.Match(fields["apiVersion"])
		if isToolConfig {
			continue
		}

		// Write the names as YAML keys, so that the same pattern applies as to unparsed text.
		var names bytes.Buffer
		for name := range fields {
			names.WriteString(name + ":\n")
		}
		if countObjectFields(topLevelField, names.Bytes()) >= minObjectFields {
			return true, false
		}
	}
	return false, false
}
