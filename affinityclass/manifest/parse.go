package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strconv"

	"github.com/go-json-experiment/json/jsontext"
	"go.yaml.in/yaml/v3"
)

// This file parses the text of a manifest into Kubernetes objects.

// rawValue is a JSON value that holds an object or a List.
type rawValue struct {
	json   []byte
	origin origin
	line   int
	end    int                // its last line; 0 within a List
	lines  func() map[int]int // returns the first line of each List item; nil within a List
	// The type that an item inherits from a typed List.
	apiVersion, kind string
	duplicates       []string // paths of duplicate fields
	depth            int      // number of enclosing Lists
}

// parseValues parses text as a sequence of JSON values or, failing that, as one YAML document. A YAML
// flow mapping also starts with a brace. line is the first line of text, and at is the line of the error.
func parseValues(text []byte, line int) (found []rawValue, at int, err error) {
	if trimmed := bytes.TrimSpace(text); len(trimmed) > 0 && trimmed[0] == '{' {
		found, at, err := parseJSONValues(text, line)
		if err == nil {
			return found, 0, nil
		}
		if len(found) > 0 {
			return nil, at, err
		}
		if jsonStart.Match(trimmed) && at > 0 {
			if _, _, yamlErr := convertYAML(text); yamlErr != nil {
				return nil, at, err // the JSON parser gives the more precise line
			}
		}
	}
	converted, duplicates, err := convertYAML(text)
	if errors.Is(err, ErrTooLarge) {
		return nil, line, err
	}
	if err == nil && mayHaveTrailingContent(text, converted) {
		err = checkTrailingContent(text)
	}
	if err != nil {
		at, err = diagnoseYAML(text, err)
		return nil, line + at, err
	}
	lines := func() map[int]int { return yamlItemLines(text, line) }
	return []rawValue{{json: converted, origin: origin{text, line}, line: line + firstLine(text), end: line + lastLine(text), lines: lines, duplicates: duplicates}}, 0, nil
}

// jsonStart matches text that is more likely JSON than a YAML flow mapping.
var jsonStart = regexp.MustCompile(`^\{\s*"`)

// mayHaveTrailingContent reports whether checkTrailingContent is needed. That check parses the text
// a second time, which would nearly double the cost of an ordinary manifest.
//
// A block mapping ends only at a line that is indented less than its first key, at a directive, or at
// a document marker. If the text has none of those, the converter has read all of it.
func mayHaveTrailingContent(text, converted []byte) bool {
	if converted[0] != '{' || hasUnusualLineBreak(text) {
		return true
	}
	rootIndent := -1
	for line := range bytes.Lines(text) {
		content := bytes.TrimLeft(line, " ")
		indent := len(line) - len(content)
		switch {
		case line[0] == '%' || isMarker(line, "..."):
			return true
		case rootIndent >= 0 && (isMarker(line, "---") || indent < rootIndent && len(bytes.TrimRight(content, "\r\n")) > 0):
			return true
		case rootIndent < 0 && hasContent(line):
			if first := content[0]; (first < 'a' || first > 'z') && (first < 'A' || first > 'Z') {
				return true // not a plain key, so possibly not a block mapping
			}
			rootIndent = indent
		}
	}
	return rootIndent < 0
}

// hasUnusualLineBreak reports whether text has a YAML line break other than \n or \r\n.
func hasUnusualLineBreak(text []byte) bool {
	return bytes.Count(text, []byte("\r")) != bytes.Count(text, []byte("\r\n")) ||
		bytes.Contains(text, []byte("\u0085")) || bytes.Contains(text, []byte("\u2028")) || bytes.Contains(text, []byte("\u2029"))
}

// checkTrailingContent fails if text continues after its first value, for example with a line that is
// indented less than the first. The YAML converter would silently ignore the rest.
func checkTrailingContent(text []byte) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	err := decoder.Decode(&yaml.Node{})
	if err == nil {
		err = cmp.Or(decoder.Decode(&yaml.Node{}), errors.New("unexpected second YAML document; put each --- on its own line"))
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func parseJSONValues(text []byte, line int) (found []rawValue, at int, err error) {
	if text[0] == '{' && text[len(text)-1] == '}' && jsontext.Value(text).IsValid() { // as an item of a List usually is
		lines := func() map[int]int { return jsonItemLines(text, line) }
		return []rawValue{{json: text, origin: origin{text, line}, line: line, end: line + lastLine(text), lines: lines}}, 0, nil
	}
	decoder := json.NewDecoder(bytes.NewReader(text))
	counted := 0 // line is the line of this offset
	for {
		start := skipSeparators(text, int(decoder.InputOffset()))
		if start < len(text) && text[start] == '#' {
			// A comment after a value: the text is YAML.
			return nil, 0, errors.New("not JSON")
		}
		var raw json.RawMessage
		err := decoder.Decode(&raw)
		if errors.Is(err, io.EOF) {
			return found, 0, nil
		}
		line += bytes.Count(text[counted:start], []byte("\n"))
		counted = start
		at := line
		if err != nil {
			if syntax, ok := errors.AsType[*json.SyntaxError](json.Unmarshal(text[start:], new(json.RawMessage))); ok {
				at += lastLine(text[start : start+int(syntax.Offset)])
			}
			return found, at, err
		}
		end := at + bytes.Count(raw, []byte("\n"))
		unique, duplicates, err := dedupeJSON(raw)
		if err != nil {
			return found, at, err
		}
		found = append(found, rawValue{json: unique, origin: origin{raw, at}, line: at, end: end, lines: func() map[int]int { return jsonItemLines(raw, at) }, duplicates: duplicates})
	}
}

// skipSeparators returns the offset of the next value at or after offset.
func skipSeparators(text []byte, offset int) int {
	for offset < len(text) && bytes.IndexByte([]byte(" \t\r\n,"), text[offset]) >= 0 {
		offset++
	}
	return offset
}

// lastLine returns the index of the last non-blank line, from 0.
func lastLine(text []byte) int {
	return bytes.Count(bytes.TrimRight(text, " \t\r\n"), []byte("\n"))
}

// firstLine returns the index of the first line with content, from 0.
func firstLine(text []byte) int {
	before := 0
	for row := range bytes.Lines(text) {
		if hasContent(row) {
			return before
		}
		before++
	}
	return 0
}

var yamlLine = regexp.MustCompile(`^.*?yaml: (?:line (\d+): )?`)

// splitYAMLError splits a YAML error into its line index, from 0, and its message. That line is
// relative to the document, not the file.
func splitYAMLError(err error) (int, error) {
	match := yamlLine.FindStringSubmatch(err.Error())
	if match == nil {
		return 0, err
	}
	message := errors.New(err.Error()[len(match[0]):])
	line, wrong := strconv.Atoi(match[1])
	if wrong != nil || line < 1 {
		return 0, message
	}
	return line - 1, message
}

// yamlItemLines returns the first line of each item of a YAML List that starts at line. It parses the
// text again, so it is called only for Lists.
func yamlItemLines(text []byte, line int) map[int]int {
	var root yaml.Node
	if yaml.Unmarshal(text, &root) != nil || len(root.Content) == 0 {
		return nil
	}
	lines := map[int]int{}
	for i, mapping := 0, root.Content[0].Content; i+1 < len(mapping); i += 2 {
		if mapping[i].Value != "items" {
			continue
		}
		for item, node := range mapping[i+1].Content {
			lines[item] = line + node.Line - 1
		}
	}
	return lines
}

// jsonItemLines is yamlItemLines for a JSON List.
func jsonItemLines(object []byte, line int) map[int]int {
	lines := map[int]int{}
	items := newJSONItems(bytes.NewReader(object))
	items.open()
	for {
		_, at, err := items.next()
		if err != nil {
			return lines
		}
		lines[len(lines)] = line + at
	}
}
