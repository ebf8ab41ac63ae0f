package manifest

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"io"
	"regexp"
	"strconv"

	"go.yaml.in/yaml/v3"
)

// value is one JSON value that is about to become objects.
type value struct {
	json  []byte
	line  int
	end   int                // its last line; 0 within a List
	lines func() map[int]int // of the items of a List; nil within one: its own line serves
	// What an item of a typed list leaves to the list.
	apiVersion, kind string
	twice            []string // paths of fields that stand twice
	depth            int      // how many Lists it is in
}

// values reads a text that begins at a line as a row of JSON values if it is that, else as
// one YAML document. A YAML flow mapping looks like JSON at first. With an error comes its
// line.
func values(text []byte, line int) (found []value, at int, err error) {
	if trimmed := bytes.TrimSpace(text); len(trimmed) > 0 && trimmed[0] == '{' {
		found, at, err := jsonValues(text, line)
		if err == nil {
			return found, 0, nil
		}
		if len(found) > 0 {
			return nil, at, err
		}
	}
	converted, twice, err := yamlOnce(text)
	if err == nil {
		err = leftOver(text)
	}
	if err != nil {
		at, err = yamlError(err)
		return nil, line + min(at, lastLine(text)), err // the parser may say one past the end
	}
	lines := func() map[int]int { return yamlLines(text, line) }
	return []value{{json: converted, line: line + firstLine(text), end: line + lastLine(text), lines: lines, twice: twice}}, 0, nil
}

// leftOver is an error where a text goes on after its first value, as by a row that is indented less
// than the first: the converter reads no further, and says nothing.
func leftOver(text []byte) error {
	decoder := yaml.NewDecoder(bytes.NewReader(text))
	err := decoder.Decode(&yaml.Node{})
	if err == nil {
		err = cmp.Or(decoder.Decode(&yaml.Node{}), errors.New("another document begins within a line"))
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func jsonValues(text []byte, line int) (found []value, at int, err error) {
	decoder := json.NewDecoder(bytes.NewReader(text))
	for {
		start := skip(text, int(decoder.InputOffset()))
		if start < len(text) && text[start] == '#' {
			// A comment after a value: the text is YAML.
			return nil, 0, errors.New("not JSON")
		}
		var raw json.RawMessage
		err := decoder.Decode(&raw)
		if errors.Is(err, io.EOF) {
			return found, 0, nil
		}
		at := line + bytes.Count(text[:start], []byte("\n"))
		if err != nil {
			return found, at, err
		}
		end := at + bytes.Count(raw, []byte("\n"))
		once, twice, err := jsonOnce(raw)
		if err != nil {
			return found, at, err
		}
		found = append(found, value{json: once, line: at, end: end, lines: func() map[int]int { return jsonLines(raw, at) }, twice: twice})
	}
}

// skip gives the offset of the next value at or after the offset.
func skip(text []byte, offset int) int {
	for offset < len(text) && bytes.IndexByte([]byte(" \t\r\n,"), text[offset]) >= 0 {
		offset++
	}
	return offset
}

// lastLine is the last line that holds anything, from 0.
func lastLine(text []byte) int {
	return bytes.Count(bytes.TrimRight(text, " \t\r\n"), []byte("\n"))
}

// firstLine is the line of the first content, from 0.
func firstLine(text []byte) int {
	before := 0
	for row := range bytes.Lines(text) {
		if holdsContent(row) {
			return before
		}
		before++
	}
	return 0
}

var yamlLine = regexp.MustCompile(`^.*?yaml: (?:line (\d+): )?`)

// yamlError takes the line, from 0, out of a message: it is the text's, not the
// file's.
func yamlError(err error) (int, error) {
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

// yamlLines finds the lines of the items of a List in a text that begins at a line. It is
// asked for Lists alone, since it reads the text once more.
func yamlLines(text []byte, line int) map[int]int {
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

// jsonLines does the same for a JSON object that begins at the line.
func jsonLines(object []byte, line int) map[int]int {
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
