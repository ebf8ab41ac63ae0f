package manifest_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"
	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/encoding/unicode/utf32"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

func encode(t *testing.T, to encoding.Encoding, text string) string {
	t.Helper()
	encoded, err := to.NewEncoder().String(text)
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

// unusualLineBreaks are the line breaks that the YAML parser knows besides LF and CRLF.
var unusualLineBreaks = []string{"\r", "\u0085", "\u2028", "\u2029"}

func TestRead_Encodings(t *testing.T) {
	const (
		first  = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
		second = "apiVersion: v1\nkind: Pod\nmetadata: {name: é}\n"
		both   = first + "---\n" + second
	)
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy, text string) string {
		return encode(t, unicode.UTF16(order, mark), text)
	}
	windows := strings.ReplaceAll(both, "\n", "\r\n")
	for name, input := range map[string]string{
		"UTF-16 from PowerShell":     utf16(unicode.LittleEndian, unicode.UseBOM, windows),
		"UTF-16, big-endian":         utf16(unicode.BigEndian, unicode.UseBOM, both),
		"two UTF-16 files joined":    utf16(unicode.LittleEndian, unicode.UseBOM, first) + utf16(unicode.LittleEndian, unicode.UseBOM, "---\n"+second),
		"a mark in a later document": "\ufeff" + first + "---\n\ufeff" + second,
		"a mark before a marker":     first + "\ufeff---\n" + second,
		"CRLF":                       windows,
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

func TestRead_RejectsUnsupportedText(t *testing.T) {
	const (
		pod      = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
		two      = pod + "---\n" + pod
		zeroByte = "the line contains a zero byte"
		notUTF8  = "the line is not valid UTF-8"
		lineEnds = "save it with LF or CRLF line ends"
	)
	littleEndian := unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM)
	bigEndian := unicode.UTF16(unicode.BigEndian, unicode.IgnoreBOM)
	powerShell := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	latin1Pod := `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"caf` + "\xe9" + `"}}`
	padding := `{"apiVersion":"v1","kind":"Pod","data":"` + strings.Repeat("a", 2<<20) + `"}`

	type test struct {
		input string
		line  int
		want  string
	}
	tests := map[string]test{
		"UTF-16 without a mark":                   {encode(t, littleEndian, two), 1, zeroByte},
		"UTF-16 without a mark, big-endian":       {encode(t, bigEndian, two), 1, zeroByte},
		"UTF-16 without a mark, one comment line": {encode(t, littleEndian, "# a\r"+strings.ReplaceAll(pod, "\n", "\r")), 1, zeroByte},
		"UTF-16 without a mark, long header":      {encode(t, littleEndian, strings.Repeat("# a\n", 2000)+pod), 1, zeroByte},
		"UTF-16 appended to UTF-8":                {"# a\n" + encode(t, powerShell, pod), 2, zeroByte},
		"UTF-32":                                  {encode(t, utf32.UTF32(utf32.LittleEndian, utf32.UseBOM), two), 1, zeroByte},
		"UTF-32, big-endian":                      {encode(t, utf32.UTF32(utf32.BigEndian, utf32.UseBOM), two), 1, zeroByte},
		"UTF-32 without a mark":                   {encode(t, utf32.UTF32(utf32.LittleEndian, utf32.IgnoreBOM), two), 1, zeroByte},
		"Latin-1 in a value":                      {"# caf\xe9\n" + pod + "data: caf\xe9\n", 5, notUTF8},
		"Latin-1 after a UTF-8 mark":              {"\ufeff" + pod + "caf\xe9: a\n", 4, notUTF8},
		"Latin-1 in JSON":                         {latin1Pod, 1, notUTF8},
		"Latin-1 in a large List":                 {`{"kind":"List","items":[` + padding + ",\n" + latin1Pod + "]}", 2, notUTF8},
		"mixed line ends":                         {strings.ReplaceAll(pod, "\n", "\r") + "---\r\n" + pod, 1, lineEnds},
		"an object on the line of an end marker":  {"... {apiVersion: v1, kind: Pod}\n", 1, "did not find expected node content"},
	}
	for _, lineBreak := range unusualLineBreaks {
		tests[fmt.Sprintf("%+q line ends", lineBreak)] = test{strings.ReplaceAll(two, "\n", lineBreak), 1, lineEnds}
		tests[fmt.Sprintf("%+q line ends after a comment", lineBreak)] = test{strings.ReplaceAll("# a\n"+two, "\n", lineBreak), 1, lineEnds}
	}

	for name, tt := range tests {
		t.Run(name, func(t *testing.T) {
			_, err := manifest.Read("f.yaml", strings.NewReader(tt.input))
			located, ok := errors.AsType[*manifest.Error](err)
			if !ok || located.File != "f.yaml" || located.Line != tt.line || !strings.Contains(err.Error(), tt.want) {
				t.Errorf("got error %v; want %q on line %d of f.yaml", err, tt.want, tt.line)
			}
			if foreign, err := manifest.IsForeign(strings.NewReader(tt.input)); foreign || err != nil {
				t.Errorf("IsForeign = %t, %v; want false, so that a directory reports the error", foreign, err)
			}
		})
	}
}

func TestRead_CommentEndsAtUnusualLineBreak(t *testing.T) {
	const pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
	for _, lineBreak := range unusualLineBreaks {
		for _, start := range []string{"# a\n", "--- # a\n", "---\n# a\n", "%YAML 1.1\n---\n"} {
			input := strings.ReplaceAll(start+pod, "\n", lineBreak)
			if documents, err := manifest.Read("f.yaml", strings.NewReader(input)); len(documents) != 1 || err != nil {
				t.Errorf("%+q: got %d objects and error %v; want 1 object", input, len(documents), err)
			}
			if foreign, err := manifest.IsForeign(strings.NewReader(input)); foreign || err != nil {
				t.Errorf("%+q: IsForeign = %t, %v; want false", input, foreign, err)
			}
		}
	}
}

func TestRead_KeepsReplacementCharacter(t *testing.T) {
	documents, err := manifest.Read("f.yaml", strings.NewReader("apiVersion: v1\nkind: Pod\nmetadata: {name: a\ufffd}\n"))
	if err != nil || len(documents) != 1 || documents[0].Object.Name != "a\ufffd" {
		t.Errorf("got %v and error %v", summarize(documents), err)
	}
}

func TestCheckText(t *testing.T) {
	for text, want := range map[string]string{
		"a: é\r\n---\r\nb: c\r\n":   "",
		"# a\rb: c\r":               "",
		"a: b\n\x00":                "line 2: the line contains a zero byte",
		"a: b\nc: caf\xe9\n":        "line 2: the line is not valid UTF-8",
		"a: b\r---\rc: d\r":         "line 1: the file has line ends other than",
		"a: b\n---\r# c\rd: e\n":    "line 2: the file has line ends other than",
		"a: b\u2028---\u2028c: d\n": "line 1: the file has line ends other than",
	} {
		err := manifest.CheckText([]byte(text))
		if (err == nil) != (want == "") || err != nil && !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%+q: got error %v; want %q", text, err, want)
		}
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
		"# values\rreplicas: 2\r":                                           true,
		"\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X":                          true, // the ._ file that macOS writes beside a manifest
		"# caf\xe9\ncontroller:\n  kind: Deployment\n  metadata: {}\n":      true,
		"# nothing\r# more\r":                                               false,
		"# nothing\n":                                                       false,
		"apiVersion: v1\nkind: Pod\n":                                       false,
		`{"apiVersion":"v1","kind":"Pod"}`:                                  false,
		`{"apiVersion":"v1" "kind":"Pod"}`:                                  false,
		`{"metadata":{},"items":[]}`:                                        false,
		"apiversion: v1\nKind: Pod\n":                                       false,
		"metadata: {name: a}\nspec: {}\n":                                   false,
		"  apiVersion: v1\n  kind: Pod\n":                                   false,
		"Pulled: a\n---\n{apiVersion: v1, kind: Pod}\n":                     false,
		strings.Repeat("# a\n", 2000) + "kind: Pod\nspec: {}\n":             false,
	} {
		if got, err := manifest.IsForeign(strings.NewReader(input)); got != want || err != nil {
			t.Errorf("%.60q: got %t, %v; want %t", input, got, err, want)
		}
	}
}
