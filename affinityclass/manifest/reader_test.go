package manifest_test

import (
	"errors"
	"fmt"
	"io"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/lineage"
)

// summarize returns the index, line and name of each document.
func summarize(documents []manifest.Document) []string {
	var lines []string
	for _, d := range documents {
		lines = append(lines, fmt.Sprintf("%d:%d %s", d.Index, d.Line, d.Object))
	}
	return lines
}

func TestRead(t *testing.T) {
	for _, test := range []struct {
		name   string
		input  string
		want   []string
		reason string
	}{
		{
			name:  "nothing at all",
			input: "",
		},
		{
			name:  "only comments, markers and white space",
			input: "# a\n---\n\n--- # b\n---\n...\n",
		},
		{
			name:  "one document without a marker",
			input: "apiVersion: v1\nkind: Pod\nmetadata: {name: a, namespace: shop}\n",
			want:  []string{"1:1 Pod shop/a"},
		},
		{
			name:  "empty documents are skipped",
			input: "---\n# first\n\napiVersion: v1\nkind: Pod\nmetadata: {name: a}\n---\n---\nnull\n---\nkind: Pod\napiVersion: v1\nmetadata: {name: b}",
			want:  []string{"1:4 Pod shop/a", "2:11 Pod shop/b"},
		},
		{
			name:  "a document end marker ends a document",
			input: "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n...\n%YAML 1.1\n---\napiVersion: v1\nkind: Pod\nmetadata: {name: b}\n",
			want:  []string{"1:1 Pod shop/a", "2:7 Pod shop/b"},
		},
		{
			name:  "a marker inside a block of text is text",
			input: "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  x: |\n    ---\n    ...\n",
			want:  []string{"1:1 ConfigMap shop/a"},
		},
		{
			name:  "Windows line ends and a byte order mark",
			input: "\ufeffapiVersion: v1\r\nkind: Pod\r\nmetadata:\r\n  name: a\r\n---\r\napiVersion: v1\r\nkind: Pod\r\nmetadata:\r\n  name: b\r\n",
			want:  []string{"1:1 Pod shop/a", "2:6 Pod shop/b"},
		},
		{
			name:  "JSON values one after another, indented by tabs",
			input: "{\n\t\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": {\"name\": \"a\"}\n}\n{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"b\"}}",
			want:  []string{"1:1 Pod shop/a", "2:4 Pod shop/b"},
		},
		{
			name:  "a YAML flow mapping that only looks like JSON",
			input: "{apiVersion: v1, kind: Pod, metadata: {name: a}} # not JSON\n",
			want:  []string{"1:1 Pod shop/a"},
		},
		{
			name:  "a JSON value with a YAML comment after it",
			input: "{\"apiVersion\": \"v1\", \"kind\": \"Pod\", \"metadata\": {\"name\": \"a\"}} # b\n",
			want:  []string{"1:1 Pod shop/a"},
		},
		{
			name:  "a List counts its items",
			input: "# c\napiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: Pod\n  metadata: {name: a}\n- null\n- apiVersion: v1\n  kind: Pod\n  metadata: {name: b}\n---\napiVersion: v1\nkind: Pod\nmetadata: {name: c}\n",
			want:  []string{"1:5 Pod shop/a", "2:9 Pod shop/b", "3:13 Pod shop/c"},
		},
		{
			name:  "a List in JSON",
			input: "{\"kind\": \"List\", \"metadata\": {},\n\"items\": [\n{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"a\"}}\n,\n\n{\"apiVersion\":\"v1\",\"kind\":\"Pod\",\"metadata\":{\"name\":\"b\"}}\n]}",
			want:  []string{"1:3 Pod shop/a", "2:6 Pod shop/b"},
		},
		{
			name:  "an empty List is empty",
			input: "kind: List\napiVersion: v1\n---\nkind: List\napiVersion: v1\nitems: []\n---\nkind: PodList\napiVersion: v1\nitems: null\n",
		},
		{
			name:   "items of a typed list take its kind",
			input:  "apiVersion: apps/v1\nkind: DeploymentList\nitems:\n- metadata: {name: a}\n",
			want:   []string{"1:4 Deployment shop/a"},
			reason: "the API server leaves it out of them",
		},
		{
			name:  "a List in a List",
			input: "apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: List\n  items:\n  - apiVersion: v1\n    kind: Pod\n    metadata: {name: a}\n",
			want:  []string{"1:4 Pod shop/a"},
		},
		{
			name:   "a kind that only ends like a list is an object",
			input:  "apiVersion: example.org/v1\nkind: AllowList\nmetadata: {name: a}\n",
			want:   []string{"1:1 AllowList shop/a"},
			reason: "it has no items",
		},
		{
			name:  "cluster-scoped kinds that we know get no namespace",
			input: "apiVersion: v1\nkind: Node\nmetadata: {name: node-1}\n---\napiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: dc1}\n",
			want:  []string{"1:1 Node node-1", "2:5 AffinityClass dc1"},
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			for name, in := range map[string]io.Reader{
				"at once":      strings.NewReader(test.input),
				"byte by byte": iotest.OneByteReader(strings.NewReader(test.input)),
			} {
				documents, err := manifest.Read("f.yaml", in, manifest.DefaultNamespace("shop"))
				if err != nil {
					t.Fatalf("%s: %v", name, err)
				}
				if diff := cmp.Diff(test.want, summarize(documents)); diff != "" {
					t.Fatalf("%s: wanted (-), got (+): %s\n%s", name, test.reason, diff)
				}
			}
		})
	}
}

func TestRead_ErrorPosition(t *testing.T) {
	const pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n---\n"
	for _, test := range []struct {
		name  string
		input string
		is    error
		want  string
	}{
		{
			name:  "an object without a kind",
			input: pod + "\napiVersion: v1\nmetadata: {name: b}\n",
			is:    manifest.ErrNoKind,
			want:  "f.yaml: document 2, line 6: the object has no kind",
		},
		{
			name:  "an object without an apiVersion",
			input: "kind: Pod\n",
			is:    manifest.ErrNoAPIVersion,
			want:  "f.yaml: document 1, line 1: the object has no apiVersion",
		},
		{
			name:  "field names are case-sensitive",
			input: "apiVersion: v1\nKind: Pod\n",
			is:    manifest.ErrNoKind,
			want:  "f.yaml: document 1, line 1: the object has no kind",
		},
		{
			name:  "a document that is a list or a word",
			input: pod + "- a\n",
			is:    manifest.ErrNotAnObject,
			want:  "f.yaml: document 2, line 5: the document is not an object",
		},
		{
			name:  "an item of a List",
			input: "apiVersion: v1\nkind: List\nitems:\n- apiVersion: v1\n  kind: Pod\n- word\n",
			is:    manifest.ErrNotAnObject,
			want:  "f.yaml: document 2, line 6: the document is not an object",
		},
		{
			name:  "an apiVersion of three parts",
			input: "apiVersion: a/b/c\nkind: Pod\n",
			want:  "f.yaml: document 1, line 1: read apiVersion: unexpected GroupVersion string: a/b/c",
		},
		{
			name:  "YAML that does not parse, with the line of the file",
			input: pod + "a: b\n  c: d\n",
			want:  "f.yaml: document 2, line 6: mapping values are not allowed in this context",
		},
		{
			name:  "JSON that does not parse, after a value that does",
			input: `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"}}` + "\n\n{\"a\"",
			want:  "f.yaml: document 1, line 3: unexpected EOF",
		},
		{
			name:  "an unquoted y, which kubectl too reads as true",
			input: "apiVersion: v1\nkind: Node\nmetadata: {name: y}\n",
			want:  "f.yaml: document 1, line 3: metadata.name must be a string, but y without quotes is a boolean; write \"y\"",
		},
		{
			name:  "an unquoted number in a label of a List item",
			input: "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Pod}\n- apiVersion: v1\n  kind: Pod\n  metadata:\n    labels:\n      a: b\n      version: 1.10\n",
			want:  `f.yaml: document 2, line 10: metadata.labels.version must be a string, but 1.10 without quotes is a number; write "1.10"`,
		},
		{
			name:  "a tab after a value",
			input: pod + "metadata:\n  name: a\n\n\tnamespace: b\nspec: {}\n",
			want:  "f.yaml: document 2, line 8: the line is indented with a tab; YAML allows only spaces",
		},
		{
			name:  "a tab after a key",
			input: "kind: Pod\nmetadata:\n\tname: a\n",
			want:  "f.yaml: document 1, line 3: the line is indented with a tab; YAML allows only spaces",
		},
		{
			name:  "a key that is indented too little",
			input: "kind: Pod\nspec:\n  a:\n    b: c\n    d: e\n   f: g\n  h: i\n",
			want:  "f.yaml: document 1, line 6: did not find expected key",
		},
		{
			name:  "a quote that is not closed",
			input: "kind: Pod\nspec:\n  a: \"b\n  c: d\n  e: f\n",
			want:  "f.yaml: document 1, line 3: found unexpected end of stream",
		},
		{
			name:  "a line without a colon",
			input: "kind: Pod\nspec: {}\nword\n\n\nstatus: {}\n",
			want:  "f.yaml: document 1, line 3: could not find expected ':'",
		},
		{
			name:  "a template that was not rendered",
			input: "kind: Pod\nmetadata:\n  name: {{ .Release.Name }}\nspec: {}\n",
			want:  "f.yaml: document 1, line 3: the line contains a template expression ({{); render the template first",
		},
		{
			name:  "a Markdown code fence",
			input: "```yaml\nkind: Pod\n```\n",
			want:  "f.yaml: document 1, line 1: the line is a Markdown code fence; remove it",
		},
		{
			name:  "a no-break space from a web page",
			input: "apiVersion:\u00a0v1\nkind: Pod\n",
			want:  "f.yaml: document 1, line 1: the line contains a no-break space (U+00A0); use ordinary spaces",
		},
		{
			name:  "JSON without a comma",
			input: "{\n\"apiVersion\": \"v1\",\n\"kind\": \"Pod\"\n\"spec\": {}\n}\n",
			want:  `f.yaml: document 1, line 4: invalid character '"' after object key:value pair`,
		},
		{
			name:  "the lines that Helm prints for an OCI chart",
			input: "Pulled: registry.example/web:1.0.0\nDigest: sha256:0123abcd\n---\n" + pod,
			is:    manifest.ErrNoAPIVersion,
			want:  `f.yaml: document 1, line 1: the "Pulled:" and "Digest:" lines that Helm prints for an OCI chart are not a Kubernetes object; remove them, or run helm pull before helm template`,
		},
		{
			name:  "items that are not a list",
			input: "apiVersion: v1\nkind: List\nitems: 7\n",
			want:  "f.yaml: document 1, line 1: read the items of a list: items must be a list, got number",
		},
	} {
		t.Run(test.name, func(t *testing.T) {
			_, err := manifest.Read("f.yaml", strings.NewReader(test.input))
			if err == nil || err.Error() != test.want {
				t.Fatalf("got %v\nwanted %s", err, test.want)
			}
			var where *manifest.Error
			if !errors.As(err, &where) || test.is != nil && !errors.Is(err, test.is) {
				t.Errorf("%#v does not match with errors.As and errors.Is", err)
			}
		})
	}
}

func TestRead_ReturnsObjectsBeforeError(t *testing.T) {
	errDisk := errors.New("disk on fire")
	broken := iotest.ErrReader(errDisk)
	in := io.MultiReader(strings.NewReader("apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n---\n"), broken)
	documents, err := manifest.Read("f.yaml", in)
	if len(documents) != 1 || !errors.Is(err, errDisk) {
		t.Fatalf("%v, %v", summarize(documents), err)
	}
}

func TestRead_PreservesNumbers(t *testing.T) {
	for _, input := range []string{
		"apiVersion: v1\nkind: Pod\nmetadata: {name: a}\nspec: {big: 9007199254740993, small: -1, part: 0.5}\n",
		`{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"},"spec":{"big":9007199254740993,"small":-1,"part":0.5}}`,
	} {
		documents, err := manifest.Read("f", strings.NewReader(input))
		if err != nil {
			t.Fatal(err)
		}
		content, err := documents[0].Content()
		if err != nil {
			t.Fatal(err)
		}
		want := map[string]any{"big": int64(9007199254740993), "small": int64(-1), "part": 0.5}
		if diff := cmp.Diff(want, content["spec"]); diff != "" {
			t.Errorf("wanted (-), got (+):\n%s", diff)
		}
	}
}

func TestRead_DecodesMetadata(t *testing.T) {
	documents, err := manifest.Read("f", strings.NewReader(`
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: flux
  uid: u-1
  labels: {a: b}
  annotations: {c: d}
  ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: o, uid: u-2}]
spec:
  targetNamespace: shop
`))
	if err != nil {
		t.Fatal(err)
	}
	got := documents[0].Object
	if got.UID != "u-1" || got.Labels["a"] != "b" || got.Annotations["c"] != "d" ||
		len(got.Owners) != 1 || got.Owners[0].UID != "u-2" || got.GroupKind != lineage.HelmRelease ||
		got.Release.TargetNamespace != "shop" || documents[0].APIVersion != "helm.toolkit.fluxcd.io/v2" {
		t.Errorf("got %+v", got)
	}
}

// In every format, the last duplicate field wins and its path is reported.
func TestRead_ReportsDuplicateFields(t *testing.T) {
	const head = `"apiVersion":"v1","kind":"Pod","metadata":{"name":"a"}`
	for _, tt := range []struct{ form, text, twice, last string }{
		{"blocks", "apiVersion: v1\nkind: Pod\nspec:\n  nodeSelector:\n    a: b\n  nodeSelector:\n    a: c\n", "[spec.nodeSelector]", `"nodeSelector":{"a":"c"}`},
		{"a flow", "apiVersion: v1\nkind: Pod\nspec: {containers: [{}, {image: b, image: c}]}\n", "[spec.containers[1].image]", `"image":"c"`},
		{"JSON", `{` + head + `,"spec":{"containers":[{},{"image":"b","image":"c"}]}}`, "[spec.containers[1].image]", `"image":"c"`},
		{"JSON that is merged by some readers", `{` + head + `,"spec":{"nodeSelector":{"a":"b"},"nodeSelector":{"c":"d"}}}`, "[spec.nodeSelector]", `"nodeSelector":{"c":"d"}`},
		{"a List", `{"apiVersion":"v1","kind":"List","items":[{` + head + `},{` + head + `,"spec":{"a":1,"a":2}}]}`, "[spec.a]", `"a":2`},
		{"a List in YAML", "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Pod}\n- apiVersion: v1\n  kind: Pod\n  spec: {a: 1, a: 2}\n", "[spec.a]", `"a":2`},
		{"a merge key is not a duplicate", "apiVersion: v1\nkind: Pod\nspec: &s {a: 1}\nother: {<<: *s, a: 2}\n", "[]", `"other":{"a":2}`},
	} {
		t.Run(tt.form, func(t *testing.T) {
			documents, err := manifest.Read("pod.yaml", strings.NewReader(tt.text))
			if err != nil {
				t.Fatal(err)
			}
			d := documents[len(documents)-1]
			if got := fmt.Sprint(d.DuplicateFields); got != tt.twice || !strings.Contains(string(d.JSON), tt.last) {
				t.Errorf("duplicates are %s, want %s; the object is %s, want %s", got, tt.twice, d.JSON, tt.last)
			}
		})
	}
	for _, text := range []string{`{"apiVersion":"v1","kind":"List","items":[{` + head + `}],"items":[]}`, "apiVersion: v1\nkind: List\nitems:\n- {apiVersion: v1, kind: Pod}\nitems: []\n"} {
		if documents, err := manifest.Read("list", strings.NewReader(text)); err == nil {
			t.Errorf("a List with duplicate items fields gave %d objects", len(documents))
		}
	}
}

// Helm prints such documents for templates that render only comments.
func TestRead_SkipsEmptyDocuments(t *testing.T) {
	const pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
	for _, before := range []string{"---\n---\n", "---\n\n---\n", "---\n# Source: a\n---\n# Source: b\n", "# a\n---\n# b\n--- # c\n---\n", "%YAML 1.1\n---\n...\n---\n", pod + "---\n# b\n---\n"} {
		documents, err := manifest.Read("pods.yaml", strings.NewReader(before+pod))
		if err != nil || len(documents) != 1+strings.Count(before, "kind: Pod") {
			t.Errorf("%q: %d objects, %v", before, len(documents), err)
			continue
		}
		if got, want := documents[len(documents)-1].Line, 1+strings.Count(before, "\n"); got != want {
			t.Errorf("%q: the Pod begins at line %d, want %d", before, got, want)
		}
	}
}

// Each nested List copies its contents, and each item gets a copy of its List's type.
func TestRead_ListLimits(t *testing.T) {
	nested := func(depth int) string {
		return strings.Repeat(`{"apiVersion":"v1","kind":"List","items":[`, depth) + `{"apiVersion":"v1","kind":"Pod"}` + strings.Repeat("]}", depth)
	}
	long := strings.Repeat("a", 1000)
	for text, read := range map[string]bool{
		nested(3): true, nested(100): false,
		`{"apiVersion":"v1","kind":"PodList","items":[{}]}`:           true,
		`{"apiVersion":"` + long + `","kind":"PodList","items":[{}]}`: false,
		`{"apiVersion":"v1","kind":"` + long + `List","items":[{}]}`:  false,
	} {
		if _, err := manifest.Read("a", strings.NewReader(text)); (err == nil) != read {
			t.Errorf("%.60s of %d bytes: %v", text, len(text), err)
		}
	}
}

func TestRead_AliasLimit(t *testing.T) {
	const head = "apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\n"
	long, aliases := strings.Repeat("x", 16<<10), strings.Repeat(", *a", 4000)
	for name, text := range map[string]string{
		"in lines of their own": head + "a: &a " + long + "\nb: [c" + aliases + "]\n",
		"in one line":           strings.Replace(head, "{name: a}", "\n  name: a", 1) + "b: [&a " + long + aliases + "]\n",
	} {
		if _, err := manifest.Read("a.yaml", strings.NewReader(text)); err == nil || !strings.Contains(err.Error(), "aliases") {
			t.Errorf("%s: %.200v", name, err)
		}
	}
}

// One page of a paginated list must not be mistaken for the whole list.
func TestRead_RejectsPaginatedList(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: parses Lists of 12,000 items")
	}
	long := strings.Repeat("- apiVersion: v1\n  kind: Pod\n  metadata: {name: a, annotations: {text: \""+strings.Repeat("x", 100)+"\"}}\n", 12000)
	for name, text := range map[string]string{
		"in YAML":                        "apiVersion: v1\nkind: PodList\nmetadata: {continue: abc}\nitems:\n- metadata: {name: a}\n",
		"in JSON":                        `{"apiVersion":"v1","kind":"List","metadata":{"continue":"abc"},"items":[]}`,
		"a long one":                     "apiVersion: v1\nkind: List\nitems:\n" + long + "metadata:\n  continue: abc\n",
		"a long one with metadata first": "apiVersion: v1\nkind: List\nmetadata:\n  continue: abc\nitems:\n" + long,
	} {
		t.Run(name, func(t *testing.T) {
			_, err := manifest.Read("dump", strings.NewReader(text))
			located, ok := errors.AsType[*manifest.Error](err)
			if !ok || located.File != "dump" || !errors.Is(err, manifest.ErrPage) {
				t.Errorf("got %v", err)
			}
			whole := strings.ReplaceAll(text, "abc", `""`)
			if name == "in JSON" {
				whole = strings.ReplaceAll(text, "abc", "")
			}
			if _, err := manifest.Read("dump", strings.NewReader(whole)); err != nil {
				t.Errorf("the whole list: %v", err)
			}
		})
	}
}
