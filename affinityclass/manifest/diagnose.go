package manifest

import (
	"bytes"
	"cmp"
	stdjson "encoding/json"
	"errors"
	"fmt"
	"reflect"
	"regexp"
	"slices"
	"sort"
	"strconv"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	"go.yaml.in/yaml/v3"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// This file finds the line and the cause of an error, where parsers and decoders report neither well.
// It handles two kinds of error. For a YAML syntax error, diagnoseYAML parses prefixes of the text to find
// the line, and looks there for common mistakes. For a value of the wrong type, WrapError finds the value in
// the object's JSON, and then the same path in the original YAML, which has the line numbers.

// maxDiagnosedBytes is the largest text that is parsed again to locate an error.
const maxDiagnosedBytes = 1 << 20

// diagnoseYAML returns the line index, from 0, and the cause of a YAML syntax error in text.
func diagnoseYAML(text []byte, parseErr error) (int, error) {
	reported, err := splitYAMLError(parseErr)
	reported = min(reported, lastLine(text)) // the parser may report one line past the end
	if len(text) > maxDiagnosedBytes {
		return reported, err
	}
	if line, cause := findToolOutput(text); cause != nil {
		return line, cause
	}

	lines := slices.Collect(bytes.Lines(text))
	at := firstFailingLine(lines, reported, err.Error())
	if at >= len(lines) {
		return at, err
	}

	// If a no-break space follows the colon of a key, the parser fails only at the next key. So check the previous
	// line too.
	for i := max(0, at-1); i <= at; i++ {
		if bytes.ContainsRune(lines[i], '\u00a0') {
			return i, errors.New("the line contains a no-break space (U+00A0); use ordinary spaces")
		}
	}
	return at, cmp.Or(explainLine(lines[at], text), err)
}

// explainLine returns the cause of a syntax error in a line of text, or nil if it is not a common mistake.
func explainLine(line, text []byte) error {
	indent := line[:len(line)-len(bytes.TrimLeft(line, " \t"))]
	isJSON := bytes.HasPrefix(bytes.TrimSpace(text), []byte("{"))
	switch {
	case bytes.ContainsRune(indent, '\t') && !isJSON:
		return errors.New("the line is indented with a tab; YAML allows only spaces")
	case bytes.HasPrefix(line, []byte("<<<<<<< ")):
		return errors.New("the file has an unresolved merge conflict")
	case bytes.Contains(line, []byte("{{")):
		return errors.New("the line contains a template expression ({{); render the template first")
	case bytes.HasPrefix(line, []byte("```")):
		return errors.New("the line is a Markdown code fence; remove it")
	default:
		return nil
	}
}

// firstFailingLine returns the first line at which the text so far fails with the message. The parser
// reports the line where it gave up, which may be before or after the mistake, or no line at all.
func firstFailingLine(lines [][]byte, reported int, message string) int {
	from := 0
	if strings.Contains(message, "expected ','") || strings.Contains(message, "expected node content") {
		// A prefix that ends inside valid brackets also fails in this way, so the search could stop at an
		// earlier, correct line. Start at the reported line instead.
		from = reported
	}

	// Binary search for the shortest prefix of the text that fails in the same way.
	found := from + sort.Search(len(lines)-from, func(n int) bool {
		_, _, err := convertYAML(bytes.Join(lines[:from+n+1], nil))
		if err == nil {
			return false
		}
		_, cause := splitYAMLError(err)
		return cause.Error() == message
	})
	if found == len(lines) { // no prefix fails in that way
		return reported
	}
	return found
}

// toolOutputs are lines that tools print beside the manifests, and that end up in a redirected file.
var toolOutputs = []struct {
	line  *regexp.Regexp
	cause error
}{
	{
		regexp.MustCompile(`(?m)^(?:Pulled: \S+|Digest: sha256:[0-9a-f]+)\r?$`),
		errors.New(`the "Pulled:" and "Digest:" lines that Helm prints for an OCI chart are not a Kubernetes object; remove them, or run helm pull before helm template`),
	},
	{
		regexp.MustCompile(`(?m)^NAME: \S+\r?\nLAST DEPLOYED: `),
		errors.New("the release summary that helm install prints is not a Kubernetes object; use helm template or helm get manifest"),
	},
	{
		regexp.MustCompile(`(?m)^(?:\x1b\[[0-9;]*m)*(?:WARNING|Warning): `),
		errors.New("the line is a warning from the program that wrote the file; remove it, and do not redirect standard error to the file"),
	},
}

// findToolOutput returns the index of a line that is one of the toolOutputs, and its explanation. The
// cause is nil if there is no such line.
func findToolOutput(text []byte) (line int, cause error) {
	for _, output := range toolOutputs {
		if at := output.line.FindIndex(text); at != nil {
			return bytes.Count(text[:at[0]], []byte("\n")), output.cause
		}
	}
	return 0, nil
}

// origin is the text from which an object, or the List that contains it, was parsed.
type origin struct {
	text []byte
	line int // the line in the file where text starts
}

// WrapError returns err as an *Error at the position of the object, unless it already is one. If err
// reports a value of the wrong type, the result has the line of that value.
func (d *Document) WrapError(err error) error {
	if _, ok := errors.AsType[*Error](err); ok {
		return err
	}

	located := &Error{File: d.File, Index: d.Index, Line: d.Line, Err: err}
	bad, found := findMistypedValue(d.JSON, err)
	if !found {
		return located
	}

	// Prefer the value as the author wrote it: YAML's "yes" has become true in the JSON.
	written := bad.text
	if node := d.findNode(bad.path); node != nil {
		located.Line = d.origin.line + node.Line - 1
		written = cmp.Or(node.Value, written)
	}
	const maxValueLength = 64
	if message := bad.explain(bounded.Shorten(written, maxValueLength)); message != "" {
		located.Err = explainedError{message, err}
	}
	return located
}

// explainedError replaces the message of an error.
type explainedError struct {
	message string
	cause   error
}

func (e explainedError) Error() string { return e.message }
func (e explainedError) Unwrap() error { return e.cause }

// mistypedValue is a JSON value that a decoder rejected because of its type.
type mistypedValue struct {
	path       []string
	kind       jsontext.Kind
	text       string
	wantString bool
}

// explain returns a message for a common mistake with quotes or variables, or "" for any other.
func (v mistypedValue) explain(written string) string {
	// A jsontext.Kind is the first character of a token, with '0' for every number.
	isBoolean := v.kind == 't' || v.kind == 'f'
	isNumber := v.kind == '0'
	isString := v.kind == '"'

	path := formatPath(v.path)
	switch {
	case v.wantString && isBoolean:
		return fmt.Sprintf("%s must be a string, but %s without quotes is a boolean; write %q", path, written, written)
	case v.wantString && isNumber:
		return fmt.Sprintf("%s must be a string, but %s without quotes is a number; write %q", path, written, written)
	case isString && strings.Contains(written, "${"):
		return fmt.Sprintf("%s is %q, but it must not be a string; substitute variables first", path, written)
	default:
		return ""
	}
}

// findMistypedValue finds the value in object that a decoding error is about. The decoder may have
// been given only a part of the object, so positions in the error are matched, not trusted.
func findMistypedValue(object []byte, err error) (mistypedValue, bool) {
	want, matches := parseTypeError(err)
	if want == nil || len(object) > maxDiagnosedBytes {
		return mistypedValue{}, false
	}

	decoder := jsontext.NewDecoder(bytes.NewReader(object), jsontext.AllowDuplicateNames(true))
	for decoder.StackDepth() < maxDiagnosedDepth {
		token, err := decoder.ReadToken()
		if err != nil {
			break
		}

		// In an object, names and values alternate.
		parent, tokensRead := decoder.StackIndex(decoder.StackDepth())
		isFieldName := parent == '{' && tokensRead%2 == 1
		if isFieldName {
			continue
		}

		at := decoder.StackPointer()
		if matches(at, token.Kind(), decoder.InputOffset()) {
			return mistypedValue{
				path:       slices.Collect(at.Tokens()),
				kind:       token.Kind(),
				text:       token.String(),
				wantString: want.Kind() == reflect.String,
			}, true
		}
	}
	return mistypedValue{}, false
}

// tokenMatcher reports whether a token, given by its path, kind and end offset, is the one that an error is about.
type tokenMatcher func(at jsontext.Pointer, kind jsontext.Kind, end int64) bool

// parseTypeError returns the Go type that a JSON decoder wanted, and a matcher for the token that it found
// instead. The type is nil if err is not a type error of one of the two decoders in use.
func parseTypeError(err error) (reflect.Type, tokenMatcher) {
	// This decoder reports a path, which may start below the root of the object. An empty path would match any token.
	if e, ok := errors.AsType[*json.SemanticError](err); ok && e.JSONPointer != "" {
		return e.GoType, func(at jsontext.Pointer, kind jsontext.Kind, _ int64) bool {
			return kind == e.JSONKind && strings.HasSuffix(string(at), string(e.JSONPointer))
		}
	}

	// The standard decoder reports an offset, which is valid only if it was given the whole object. The name of the
	// field guards against another token that happens to end at that offset.
	if e, ok := errors.AsType[*stdjson.UnmarshalTypeError](err); ok {
		field := "/" + e.Field[strings.LastIndexByte(e.Field, '.')+1:]
		return e.Type, func(at jsontext.Pointer, _ jsontext.Kind, end int64) bool {
			return end == e.Offset && strings.Contains(string(at), field)
		}
	}
	return nil, nil
}

// maxDiagnosedDepth ends the search in deeply nested input, where each step is expensive.
const maxDiagnosedDepth = 64

// formatPath joins field names and list indexes, as in spec.containers[0].name.
func formatPath(steps []string) string {
	var b strings.Builder
	for _, step := range steps {
		if _, err := strconv.Atoi(step); err == nil {
			b.WriteString("[" + step + "]")
		} else {
			b.WriteString("." + step)
		}
	}

	const maxPathLength = 512
	return bounded.Shorten(strings.TrimPrefix(b.String(), "."), maxPathLength)
}

// findNode returns the YAML node at a path in the object, or nil if it is not in the original text.
func (d *Document) findNode(path []string) *yaml.Node {
	if len(d.origin.text) > maxDiagnosedBytes {
		return nil
	}
	node := parseYAMLNode(d.origin.text)
	if node == nil {
		return nil
	}

	// If the text is a List, continue in the item that starts at the object's line.
	if items := childNode(node, "items"); items != nil {
		at := slices.IndexFunc(items.Content, func(item *yaml.Node) bool { return d.origin.line+item.Line-1 == d.Line })
		if at >= 0 {
			node = items.Content[at]
		}
	}

	for _, step := range path {
		node = childNode(node, step)
		if node == nil {
			return nil
		}
	}
	return node
}
