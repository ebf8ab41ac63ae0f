package cmd_test

import (
	"os"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

const (
	binaryShop = "testdata/binary/shop.yaml"
	binaryMore = "testdata/binary/more.yaml"
)

// The parser and the server are tested against the same corpus, so all three agree.
func TestConvert_Corpus(t *testing.T) {
	if testing.Short() {
		t.Skip("slow: runs the command for every value of the corpus")
	}
	t.Parallel()
	data, err := os.ReadFile("../../test/testdata/binary-affinity/values.yaml")
	if err != nil {
		t.Fatal(err)
	}
	var entries []struct {
		Value, Verdict, Path, Says, Becomes string
		Pad                                 int
	}
	if err := yaml.UnmarshalStrict(data, &entries); err != nil {
		t.Fatal(err)
	}
	if len(entries) < 200 {
		t.Fatalf("the corpus has %d values, wanted 200 at least", len(entries))
	}
	for _, e := range entries {
		text := e.Value + strings.Repeat(" ", max(0, e.Pad-len(e.Value)))
		for _, how := range []struct {
			stdin string
			args  []string
		}{{"", []string{"--", text}}, {text, []string{"-f", "-"}}} {
			code, out, errs := clitest.Invoke(t, how.stdin, append([]string{"binary", "convert"}, how.args...)...)
			want, wantCode := e.Becomes+"\n", 0
			if e.Verdict == "malformed" {
				want, wantCode = "", 2
				if at := "metadata.annotations[affinity.cozystack.io/binary]" + e.Path; !strings.Contains(errs, at) || !strings.Contains(errs, e.Says) {
					t.Errorf("%.60q: %q, wanted %q and %q", text, errs, at, e.Says)
				}
			}
			if code != wantCode || out != want {
				t.Errorf("%.60q: exit code %d, %q%s; want %d and %q", text, code, out, errs, wantCode, want)
			}
		}
	}
}

func TestConvert_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		file string
	}{
		{"manifests as YAML", []string{"-f", binaryShop}, "convert.yaml"},
		{"several objects as a JSON List", []string{"-f", binaryShop, "-o", "json"}, "convert.json"},
		{"one object as JSON", []string{"-f", clitest.BinaryPodsManifest, "-o", "json"}, "convert-one.json"},
		{"value as JSON", []string{"-o", "json", `{"cache": 3}`}, "convert-value.json"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"binary", "convert"}, tt.args...)...)
			if code != 0 {
				t.Errorf("exit code %d", code)
			}
			clitest.Golden(t, tt.file, out+"--- standard error\n"+errs)
		})
	}
}

func TestConvert_Idempotent(t *testing.T) {
	t.Parallel()
	_, out, _ := clitest.Invoke(t, "", "binary", "convert", "-f", binaryShop)
	if errs := clitest.ExpectJSON(t, out, 0, `.summary == {weighted: 0, binary: 3, unreadable: 0}`, "binary", "find", "-f", "-"); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	if _, again, errs := clitest.Invoke(t, out, "binary", "convert"); again != out || errs != "" {
		t.Errorf("second conversion:\n%s%s", again, errs)
	}
}

func TestConvert_InvalidInput(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name, stdin string
		args        []string
		stderr      string
	}{
		{"malformed value in a Pod", "", []string{"-f", binaryMore},
			binaryMore + `: document 1, line 1: Pod shop/broken: metadata.annotations[affinity.cozystack.io/binary][require_with_tags]`},
		{"malformed value in a template", `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{"template":{"metadata":{"annotations":{"affinity.cozystack.io/binary":"[]"}}}}}`,
			nil, "standard input: document 1, line 1: Deployment a: spec.template.metadata.annotations[affinity.cozystack.io/binary]"},
		{"annotation is not a string", `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"a"},"spec":{"template":{"metadata":{"annotations":{"affinity.cozystack.io/binary":{"a":1}}}}}}`, nil, "must be a string"},
		{"annotations are not an object", `{"apiVersion":"v1","kind":"Pod","metadata":{"name":"a","annotations":[]}}`, nil, "annotations"},
		{"a value and a file", "", []string{"-f", binaryShop, "{}"}, "not both"},
		{"missing file", "", []string{"-f", "testdata/none"}, "testdata/none"},
		{"manifests that cannot be read", "apiVersion: v1\n---\n{", nil, "standard input: document 1, line 1"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.stdin, append([]string{"binary", "convert"}, tt.args...)...)
			if code != 2 || out != "" || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, %q, stderr %q; want %q", code, out, errs, tt.stderr)
			}
		})
	}
}
