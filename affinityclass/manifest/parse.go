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
// parseValues takes one chunk from the splitter, and converts it to JSON values that remember their lines.
// textParser.add in reader.go then turns those values into Documents.

// rawValue is a JSON value that holds an object or a List.
type rawValue struct {
	json   []byte
	origin origin
	line   int                // its first line
	end    int                // its last line; 0 within a List
	lines  func() map[int]int // returns the first line of each List item; nil within a List
	// The type that an item inherits from a typed List.
	apiVersion, kind string
	duplicates       []string // paths of duplicate fields
	depth            int      // number of enclosing Lists
}

// isEmpty reports whether the value comes from an empty document.
func (v rawValue) isEmpty() bool { return bytes.Equal(bytes.TrimSpace(v.json), []byte("null")) }

// parseValues parses text as a sequence of JSON values or, failing that, as one YAML document. A YAML
// flow mapping also starts with a brace, so the first character does not decide. line is the line of the file at
// which text starts. errLine is the line of the file at which err was found.
func parseValues(text []byte, line int) (values []rawValue, errLine int, err error) {
	trimmed := bytes.TrimSpace(text)
	if !bytes.HasPrefix(trimmed, []byte("{")) {
		return parseYAMLValue(text, line)
	}

	values, errLine, err = parseJSONValues(text, line)
	if err == nil {
		return values, 0, nil
	}

	// The text is not valid JSON. Either parse it as YAML, or report the JSON error.
	stoppedAtComment := errLine == 0
	firstValueWasJSON := len(values) > 0
	switch {
	case stoppedAtComment: // {"a": 1} # comment
		return parseYAMLValue(text, line)
	case firstValueWasJSON: // {"a": 1} {"b": }, which cannot be one YAML document
		return nil, errLine, err
	case !jsonStart.Match(trimmed): // {a: 1}
		return parseYAMLValue(text, line)
	}

	// The text starts like JSON, but may still be YAML, as {"a": b} is. This trial conversion only selects the error:
	// if the text is neither, the JSON parser gives the more precise line.
	if _, _, yamlErr := convertYAML(text); yamlErr != nil {
		return nil, errLine, err
	}
	return parseYAMLValue(text, line)
}

// parseYAMLValue is parseValues for one YAML document.
func parseYAMLValue(text []byte, line int) (values []rawValue, errLine int, err error) {
	converted, duplicates, err := convertYAML(text)
	if errors.Is(err, ErrTooLarge) {
		return nil, line, err
	}
	if err == nil && mayHaveTrailingContent(text, converted) {
		err = checkTrailingContent(text)
	}
	if errors.Is(err, ErrLineEnds) {
		return nil, line, err
	}
	if err != nil {
		offset, cause := diagnoseYAML(text, err)
		return nil, line + offset, cause
	}

	return []rawValue{{
		json:       converted,
		origin:     origin{text, line},
		line:       line + firstLine(text),
		end:        line + lastLine(text),
		lines:      func() map[int]int { return yamlItemLines(text, line) },
		duplicates: duplicates,
	}}, 0, nil
}

// jsonStart matches text that is more likely JSON than a YAML flow mapping.
var jsonStart = regexp.MustCompile(`^\{\s*"`)

// mayHaveTrailingContent reports whether checkTrailingContent is needed. That check parses the text
// a second time, which would nearly double the cost of an ordinary manifest.
//
// A block mapping ends only at a line that is indented less than its first key, at a directive, or at
// a document marker. If the text has none of those, the converter has read all of it.
func mayHaveTrailingContent(text, converted []byte) bool {
	// The loop below can check only a mapping, and recognizes only the usual line ends.
	isMapping := converted[0] == '{' // JSON is never empty
	if !isMapping || hasUnusualLineBreak(text) {
		return true
	}

	rootIndent := -1 // the indentation of the first key, once it is found
	for line := range bytes.Lines(text) {
		isDirective := line[0] == '%'
		if isDirective || isMarker(line, "...") {
			return true
		}
		content := bytes.TrimLeft(line, " ")
		indent := len(line) - len(content)

		if rootIndent >= 0 {
			outdented := indent < rootIndent && len(bytes.TrimRight(content, "\r\n")) > 0
			if outdented || isMarker(line, "---") {
				return true
			}
		} else if hasContent(line) {
			if !isASCIILetter(content[0]) {
				return true // not a plain key, so possibly not a block mapping
			}
			rootIndent = indent
		}
	}
	return rootIndent < 0 // no key was found, so the layout is unknown
}

func isASCIILetter(b byte) bool {
	isLower := 'a' <= b && b <= 'z'
	isUpper := 'A' <= b && b <= 'Z'
	return isLower || isUpper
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
		// A second value must not exist, so the only good result is io.EOF. The splitter has cut the text at each
		// marker that starts a line, so a second document follows a line end that the splitter does not know.
		err = cmp.Or(decoder.Decode(&yaml.Node{}), ErrLineEnds)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

// parseJSONValues is parseValues for a sequence of JSON values. text must not be empty.
//
// On an error, it also returns the values before the error. The exception is a YAML comment, for which it returns no
// values and an errLine of 0.
func parseJSONValues(text []byte, line int) (values []rawValue, errLine int, err error) {
	// The fast path is for one object without duplicate fields, as an item of a List usually is.
	if text[0] == '{' && text[len(text)-1] == '}' && jsontext.Value(text).IsValid() {
		return []rawValue{newJSONValue(text, line)}, 0, nil
	}

	decoder := json.NewDecoder(bytes.NewReader(text))
	previousStart := 0
	for {
		start := skipSeparators(text, int(decoder.InputOffset()))
		if start < len(text) && text[start] == '#' {
			// A comment after a value: the text is YAML. Return no values, so that parseValues tries YAML.
			return nil, 0, errors.New("not JSON")
		}

		var raw json.RawMessage
		err := decoder.Decode(&raw)
		if errors.Is(err, io.EOF) {
			return values, 0, nil
		}
		// Advance line to the start of this value.
		line += bytes.Count(text[previousStart:start], []byte("\n"))
		previousStart = start
		if err != nil {
			return values, line + syntaxErrorLine(text[start:]), err
		}

		unique, duplicates, err := dedupeJSON(raw)
		if err != nil {
			return values, line, err
		}
		value := newJSONValue(raw, line)
		value.json = unique
		value.duplicates = duplicates
		values = append(values, value)
	}
}

// newJSONValue returns the rawValue for the text of one JSON value that starts at line.
func newJSONValue(text []byte, line int) rawValue {
	return rawValue{
		json:   text,
		origin: origin{text, line},
		line:   line,
		end:    line + lastLine(text),
		lines:  func() map[int]int { return jsonItemLines(text, line) },
	}
}

// syntaxErrorLine returns the line index, from 0, of the first JSON syntax error in text, or 0 if there is none.
func syntaxErrorLine(text []byte) int {
	err := json.Unmarshal(text, new(json.RawMessage))
	if syntax, ok := errors.AsType[*json.SyntaxError](err); ok {
		return lastLine(text[:syntax.Offset])
	}
	return 0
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

// yamlLine matches the start of a YAML error, such as "yaml: line 3: ", and captures the line number if there is one.
var yamlLine = regexp.MustCompile(`^.*?yaml: (?:line (\d+): )?`)

// splitYAMLError splits a YAML error into its line index, from 0, and its message. That line is
// relative to the document, not the file.
func splitYAMLError(err error) (int, error) {
	match := yamlLine.FindStringSubmatch(err.Error())
	if match == nil {
		return 0, err
	}

	message := errors.New(err.Error()[len(match[0]):])
	line, parseErr := strconv.Atoi(match[1])
	if parseErr != nil || line < 1 {
		return 0, message
	}
	return line - 1, message
}

// yamlItemLines returns the first line of each item of a YAML List that starts at line. It parses the
// text again, so it is called only for Lists.
func yamlItemLines(text []byte, line int) map[int]int {
	root := parseYAMLNode(text)
	if root == nil {
		return nil
	}

	lines := map[int]int{}
	mapping := root.Content // keys and values alternate
	for i := 0; i+1 < len(mapping); i += 2 {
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
		_, linesBefore, err := items.next()
		if err != nil { // io.EOF after the last item
			return lines
		}
		item := len(lines)
		lines[item] = line + linesBefore
	}
}
