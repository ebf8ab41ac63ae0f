package manifest

import (
	"errors"
	"io"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
)

// readSplit reads the input, splitting Lists larger than the given size.
func readSplit(in io.Reader, large int) ([]Document, error) {
	r := NewReader("f.yaml", in, DefaultNamespace("shop"))
	r.split.listThreshold = large
	var documents []Document
	for document, err := range r.All() {
		if err != nil {
			return documents, err
		}
		documents = append(documents, document)
	}
	return documents, nil
}

const (
	podA = "- apiVersion: v1\n  kind: Pod\n  metadata:\n    name: a\n    annotations:\n      text: |\n        - not an item\n\n        items:\n  spec:\n    containers:\n    - name: c\n"
	podB = "- apiVersion: v1\n  kind: Pod\n  metadata: {name: b}\n"
)

const (
	jsonA = `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","annotations":{"items":"[1,2"}}}`
	jsonB = "{\n\"apiVersion\": \"v1\", \"kind\": \"Pod\",\n\"metadata\": {\"name\": \"b\"}}"
)

func TestRead_SplitListMatchesWholeList(t *testing.T) {
	tests := []struct{ name, input string }{
		{"as kubectl prints it", "apiVersion: v1\nitems:\n" + podA + podB + "kind: List\nmetadata:\n  resourceVersion: \"\"\n"},
		{"with the kind first", "apiVersion: v1\nkind: List\nmetadata: {}\nitems:\n" + podA + podB},
		{"with its items indented", "apiVersion: v1\nkind: List\nitems:\n" + indent(podA) + "\n  # between\n" + indent(podB) + "metadata: {}\n"},
		{"with other documents around", "apiVersion: v1\nkind: Pod\nmetadata: {name: z}\n---\n# c\napiVersion: v1\nitems:\n" + podA + podB + "kind: List\n---\napiVersion: v1\nkind: Pod\nmetadata: {name: x}\n"},
		{"two of them", "apiVersion: v1\nitems:\n" + podA + "kind: List\n---\napiVersion: v1\nitems:\n" + podB + "kind: List\n...\n"},
		{"without a line end", "apiVersion: v1\nkind: List\nitems:\n" + podA + strings.TrimSuffix(podB, "\n")},
		{"with Windows line ends", strings.ReplaceAll("apiVersion: v1\nitems:\n"+podA+podB+"kind: List\n", "\n", "\r\n")},
		{"typed, with items that take its kind", "apiVersion: apps/v1\nkind: DeploymentList\nitems:\n- metadata: {name: a}\n- metadata: {name: b}\n"},
		{"with null and comments among its items", "apiVersion: v1\nkind: List\nitems:\n# one\n- null\n" + podB + "# two\n"},
		{"with a List in it", "apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: List\n  items:\n  - apiVersion: v1\n    kind: Pod\n    metadata: {name: a}\n" + podB},
		{"not a List: another kind with items", "apiVersion: example.org/v1\nkind: Basket\nitems:\n- a\n- b\n"},
		{"not a List: items in a block scalar", "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  text: |\n    items:\n    - a\n"},
		{"in JSON", "{\n  \"apiVersion\": \"v1\",\n  \"items\": [\n    " + jsonA + ",\n\n    " + jsonB + "\n  ],\n  \"kind\": \"List\",\n  \"metadata\": {}\n}\n"},
		{"in JSON, and others after it", "\n{\"kind\":\"List\",\"apiVersion\":\"v1\",\"items\":[" + jsonA + ",\n" + jsonB + "]}\n" + jsonA + "\n---\napiVersion: v1\nkind: Pod\nmetadata: {name: x}\n---\n" + jsonB},
		{"in JSON and typed", "{\"kind\":\"PodList\",\"apiVersion\":\"v1\",\"metadata\":{},\"items\":[\n{\"metadata\":{\"name\":\"a\"}},\n{\"metadata\":{\"name\":\"b\"}}]}\n"},
		{"in JSON and empty", "{\"apiVersion\":\"v1\",\"kind\":\"List\",\"metadata\":{\"resourceVersion\":\"\"},\"items\":[\n\n]\n}\n" + jsonA},
		{"not a List: a sequence of JSON objects", jsonA + "\n" + jsonB + jsonA + "\n\n" + jsonB + "\n" + jsonA + "\n---\n" + jsonB},
		{"not a List, in JSON", "{\"apiVersion\":\"example.org/v1\",\"kind\":\"Basket\",\"metadata\":{\"name\":\"a\"},\n\"items\":[\n1,2]\n}\n"},
		{"a flow mapping that only looks like JSON", "{apiVersion: v1, kind: List,\nitems: [{apiVersion: v1, kind: Pod, metadata: {name: a}}]\n}\n"},
		{"a flow sequence is not split", "apiVersion: v1\nkind: List\nitems: [{apiVersion: v1, kind: Pod, metadata: {name: a}}]\n"},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			whole, err := readSplit(strings.NewReader(tt.input), streamListBytes)
			if err != nil {
				t.Fatal(err)
			}
			for _, size := range []int{30, 60, 120} {
				cut, err := readSplit(iotest.OneByteReader(strings.NewReader(tt.input)), size)
				if err != nil {
					t.Fatalf("from %d bytes: %v", size, err)
				}
				// The last line of an item is known only when the List is split.
				ignored := []string{"End", "origin"}
				if strings.Contains(tt.name, "a List in it") {
					ignored = append(ignored, "Line") // splitting gives the inner item a more precise line
				}
				if diff := cmp.Diff(whole, cut, cmpopts.IgnoreFields(Document{}, ignored...)); diff != "" {
					t.Errorf("from %d bytes: whole (-), cut (+):\n%s", size, diff)
				}
			}
		})
	}
}

// API servers and jq -c write a List on a single line.
func TestRead_StreamsSingleLineList(t *testing.T) {
	const items = 40_000
	list := `{"apiVersion":"v1","items":[` + strings.Repeat(jsonA+",", items-1) + jsonA + `],"kind":"List"}`
	other := `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"name":"c"},"data":{"a":"` + strings.Repeat("a", 2*streamListBytes) + `"}}`
	in := strings.NewReader("# a dump\n---\n" + jsonA + "\n---\n" + other + "\n...\n" + list + "\n" + jsonA)
	var lines []int
	for document, err := range NewReader("f.json", in).All() {
		if err != nil {
			t.Fatal(err)
		}
		if lines = append(lines, document.Line); len(lines) == 3 && in.Len() < len(list)/2 {
			t.Errorf("at its first item no more than %d bytes are left of a List of %d", in.Len(), len(list))
		}
	}
	if len(lines) != items+3 || lines[2] != 7 || lines[items+1] != 7 || lines[items+2] != 8 {
		t.Errorf("%d objects, at the lines %v", len(lines), slices.Compact(lines))
	}
}

func TestRead_SplitListErrors(t *testing.T) {
	tests := []struct {
		name, input string
		prefix      string
		cause       error // nil for an error of the parser
	}{
		{"an item that does not parse", "apiVersion: v1\nitems:\n" + podB + "- a: b\n   c: d\n  e: f\nkind: List\n", "f.yaml: document 2, line 7: ", nil},
		{"something else with items", "apiVersion: v1\nitems:\n" + podB + "kind: Basket\n", "f.yaml: document 2, line 1: ", ErrNoList},
		{"JSON that ends too soon", "{\"apiVersion\":\"v1\",\n\"items\":[\n" + jsonA + ",\n", "f.yaml: document 2, line 3: read: unexpected EOF", nil},
		{"JSON that does not parse", "{\"apiVersion\":\"v1\",\n\"items\":[\n" + jsonA + ",\n{]}", "f.yaml: document 2, line 4: read: invalid character", nil},
		{"something else with items in JSON", "{\"apiVersion\":\"v1\",\n\"items\":[\n" + jsonA + "],\n\"kind\":\"Basket\"}", "f.yaml: document 2, line 1: ", ErrNoList},
		{"no kind", "apiVersion: v1\nitems:\n" + podB, "f.yaml: document 2, line 1: ", ErrNoKind},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			_, err := readSplit(strings.NewReader(tt.input), 30)
			if err == nil || !strings.HasPrefix(err.Error(), tt.prefix) {
				t.Errorf("got %v, want the prefix %q", err, tt.prefix)
			}
			if tt.cause != nil && !errors.Is(err, tt.cause) {
				t.Errorf("got %v, want the cause %v", err, tt.cause)
			}
		})
	}
}

func indent(text string) string {
	var b strings.Builder
	for line := range strings.Lines(text) {
		b.WriteString("  " + line)
	}
	return b.String()
}

// FuzzCut checks that splitting a List gives the same objects as parsing it whole, or an error. No
// object may be dropped silently.
func FuzzCut(f *testing.F) {
	f.Add("apiVersion: v1\nitems:\n" + podA + podB + "kind: List\n---\n" + podA)
	f.Add("{\"apiVersion\":\"v1\",\n\"items\":[\n" + jsonA + ",\n" + jsonB + "],\n\"kind\":\"List\"}\n" + jsonA)
	f.Add("apiVersion: v1\nkind: List\nitems:\n  - &a {apiVersion: v1, kind: Pod}\n  - *a\nitems:\n- {}\n")
	f.Fuzz(func(t *testing.T, input string) {
		whole, wholeErr := readSplit(strings.NewReader(input), streamListBytes)
		cut, cutErr := readSplit(strings.NewReader(input), 30)
		if wholeErr != nil && cutErr == nil {
			t.Fatalf("the whole List fails (%v), but its items do not", wholeErr)
		}
		if cutErr != nil {
			return
		}
		same := cmpopts.IgnoreFields(Document{}, "End", "Line", "origin")
		if diff := cmp.Diff(whole, cut, same); diff != "" {
			t.Fatalf("whole (-), cut (+):\n%s", diff)
		}
	})
}

func TestRead_RejectsTrailingContent(t *testing.T) {
	for _, text := range []string{"  apiVersion: v1\n  kind: Pod\nspec: {}\n", jsonA + " # and another\n" + jsonB} {
		if found, err := Read("f.yaml", strings.NewReader(text)); err == nil {
			t.Errorf("%q is read as %d objects", text, len(found))
		}
	}
}
