package manifest_test

import (
	"errors"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding/unicode"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

func TestRead_Encodings(t *testing.T) {
	const (
		first  = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
		second = "apiVersion: v1\nkind: Pod\nmetadata: {name: é}\n"
		both   = first + "---\n" + second
	)
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy, text string) string {
		encoded, err := unicode.UTF16(order, mark).NewEncoder().String(text)
		if err != nil {
			t.Fatal(err)
		}
		return encoded
	}
	windows := strings.ReplaceAll(both, "\n", "\r\n")
	for name, input := range map[string]string{
		"UTF-16 from PowerShell":     utf16(unicode.LittleEndian, unicode.UseBOM, windows),
		"UTF-16, big-endian":         utf16(unicode.BigEndian, unicode.UseBOM, both),
		"UTF-16 without a mark":      utf16(unicode.LittleEndian, unicode.IgnoreBOM, windows),
		"two UTF-16 files joined":    utf16(unicode.LittleEndian, unicode.UseBOM, first) + utf16(unicode.LittleEndian, unicode.UseBOM, "---\n"+second),
		"a mark in a later document": "\ufeff" + first + "---\n\ufeff" + second,
		"a mark before a marker":     first + "\ufeff---\n" + second,
		"CR line ends":               strings.ReplaceAll(both, "\n", "\r"),
		"mixed line ends":            strings.ReplaceAll(first, "\n", "\r") + "---\r\n" + second,
		"Latin-1 in a comment":       first + "--- # caf\xe9\n" + second,
	} {
		t.Run(name, func(t *testing.T) {
			for _, in := range []io.Reader{strings.NewReader(input), iotest.OneByteReader(strings.NewReader(input))} {
				documents, err := manifest.Read("f.yaml", in)
				if diff := cmp.Diff([]string{"1:1 Pod a", "2:5 Pod é"}, summarize(documents)); err != nil || diff != "" {
					t.Fatalf("error %v; wanted (-), got (+):\n%s", err, diff)
				}
			}
		})
	}
}

// endless repeats a text forever, and counts the bytes that were read.
type endless struct {
	text string
	read int
}

func (e *endless) Read(p []byte) (int, error) {
	n := copy(p, e.text[e.read%len(e.text):])
	e.read += n
	return n, nil
}

func TestRead_RejectsLargeObjectEarly(t *testing.T) {
	word := strings.Repeat("a", 1000)
	for name, tt := range map[string]struct{ start, repeated string }{
		"one line":       {"apiVersion: v1\nkind: ConfigMap\ndata: ", word},
		"many lines":     {"apiVersion: v1\nkind: ConfigMap\ndata: |\n", "  " + word + "\n"},
		"JSON":           {`{"apiVersion":"v1","kind":"ConfigMap","data":"`, word},
		"a List item":    {"apiVersion: v1\nkind: List\nitems:\n- kind: ConfigMap\n  data: |\n", "    " + word + "\n"},
		"a JSON item":    {`{"apiVersion":"v1","kind":"List","items":[{"data":"`, word},
		"a List's field": {"apiVersion: v1\nitems:\n" + strings.Repeat("- null #"+word+"\n", 2000) + "kind: |\n", "  " + word + "\n"},
	} {
		t.Run(name, func(t *testing.T) {
			rest := &endless{text: tt.repeated}
			_, err := manifest.Read("f", io.MultiReader(strings.NewReader(tt.start), io.LimitReader(rest, 4*manifest.MaxObjectBytes)))
			if !errors.Is(err, manifest.ErrTooLarge) || rest.read > 2*manifest.MaxObjectBytes {
				t.Errorf("got %.200v after %d bytes", err, rest.read)
			}
		})
	}
}

func TestRead_RejectsDenseObject(t *testing.T) {
	text := "apiVersion: v1\nkind: ConfigMap\ndata: [" + strings.Repeat("a,", manifest.MaxObjectBytes/4) + "]\n"
	if _, err := manifest.Read("f", strings.NewReader(text)); !errors.Is(err, manifest.ErrTooLarge) {
		t.Errorf("got %v", err)
	}
}

func TestRead_LimitAppliesToEachJSONValue(t *testing.T) {
	object := `{"apiVersion":"v1","kind":"ConfigMap","data":{"a":"` + strings.Repeat("a", 100_000) + `"}}` + "\n"
	count := manifest.MaxObjectBytes/len(object) + 10
	for lastLine, input := range map[int]string{
		count:     strings.Repeat(object, count),
		count + 2: "---\n" + `{"apiVersion":"v1","kind":"List","items":[` + "\n" + strings.Repeat(object+",", count-1) + object + "]}",
	} {
		documents, err := manifest.Read("f", strings.NewReader(input))
		if err != nil || len(documents) != count || documents[count-1].Line != lastLine {
			t.Errorf("%.20q: got %d of %d objects, error %v", input, len(documents), count, err)
		}
	}
}

func TestIsForeign(t *testing.T) {
	for input, want := range map[string]bool{
		"name: ci\non: push\njobs: {}\n":                                    true,
		`{"string": "v1.37.0"}`:                                             true,
		"apiVersion: v2\nname: web\nversion: 0.1.0\n":                       true,
		"- {op: replace, path: /spec, value: {}}\n":                         true,
		"controller:\n  kind: Deployment\n  metadata: {}\n":                 true,
		"// a comment\n{\"editor.tabSize\": 2,}\n":                          true,
		"machine: {}\n---\napiVersion: v1alpha1\nkind: HostnameConfig\n":    true,
		"apiVersion: skaffold/v4beta6\nkind: Config\nmetadata: {name: a}\n": true,
		"apiVersion: v1beta1\nkind: CronJob\nspec: {}\n":                    false,
		"apiVersion: v1alpha1\nkind: A\n---\napiVersion: v1\nkind: Pod\n":   false,
		"# nothing\n":                                           false,
		"apiVersion: v1\nkind: Pod\n":                           false,
		`{"apiVersion":"v1","kind":"Pod"}`:                      false,
		`{"apiVersion":"v1" "kind":"Pod"}`:                      false,
		`{"metadata":{},"items":[]}`:                            false,
		"apiversion: v1\nKind: Pod\n":                           false,
		"metadata: {name: a}\nspec: {}\n":                       false,
		"  apiVersion: v1\n  kind: Pod\n":                       false,
		"Pulled: a\n---\n{apiVersion: v1, kind: Pod}\n":         false,
		strings.Repeat("# a\n", 2000) + "kind: Pod\nspec: {}\n": false,
	} {
		if got, err := manifest.IsForeign(strings.NewReader(input)); got != want || err != nil {
			t.Errorf("%.60q: got %t, %v; want %t", input, got, err, want)
		}
	}
}
