package manifest

import (
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"

	sigsyaml "sigs.k8s.io/yaml"
)

// likeTheLibrary holds what is read fast to what the library reads; it says whether
// there was anything to hold.
func likeTheLibrary(t testing.TB, text string) bool {
	t.Helper()
	got, ok := plain([]byte(text))
	if !ok {
		return false
	}
	want, err := sigsyaml.YAMLToJSON([]byte(text))
	if err != nil || string(got) != string(want) {
		t.Errorf("%q\nis read as %s\nthe library %s, %v", text, got, want, err)
	}
	return true
}

func TestPlainYAMLIsReadAsTheLibraryDoes(t *testing.T) {
	for _, text := range []string{
		"a: b\n", "---\na: b", "b: 1\na: 0\n", "a:\n- b\n- c: 1\n  d: \"2\"\ne: {}\n", "a:\n  - - b\n    - c\n  -\n    d: e\n  -\nf:\n",
		"a: 10m\nb: 1.10\nc: 0x1f\nd: 1e3\ne: 2026-01-02\nf: 1.2.3\ng: 010\nh: -1\ni: 123456789012345678901\n", "a: yes\nb: yesterday\nc: Null\nd: ~\n",
		"a: |\n  b\n   c\n\n  # d\ne: >-\n  f\n  g\nh: |+\n  i\n\n", "a: 'it''s' # b\nc: d # e\nf: # g\n  h: i\n", "a: \"<b> & \\n\"\nc: <&>\\\"\n",
		"a: [b, {c: d}]\ne: {f: [1, 2]}\n", "k:{\"type\":\"Ready\"}:\n  .: {}\n", "http://a: b:c\n", "a: &b c\nd: !!str 1\n",
		"a: é\nü: \"– €\"\n漢: 字 # 🙂\n", "a:\n  b: c\td\n  e: \"f\tg\"\n  h: i\t# j\n", "a: |\n  b\tc\n\n    d é <\n\nb: |-\n    x\n\nc: d\n", "a: |\n  b\n   \n  c\n",
	} {
		if !likeTheLibrary(t, text) && !strings.Contains(text, ".: {}") {
			t.Errorf("%q is not plain", text)
		}
	}
}

// What the project itself holds is read fast, but for a few files.
func TestMostManifestsArePlain(t *testing.T) {
	files, err := filepath.Glob("../../config/*/*.yaml")
	if err != nil || len(files) < 10 {
		t.Fatalf("%d files, %v", len(files), err)
	}
	slow := 0
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err != nil {
			t.Fatal(err)
		}
		for document := range strings.SplitSeq(string(text), "\n---\n") {
			if !likeTheLibrary(t, document+"\n") {
				slow++
			}
		}
	}
	if slow > len(files)/4 {
		t.Errorf("%d documents of %d files are left to the library", slow, len(files))
	}
}

func FuzzPlain(f *testing.F) {
	f.Add("a:\n- b: |\n    c\n  d: [e]\n- 'f' # g\n")
	f.Fuzz(func(t *testing.T, text string) { likeTheLibrary(t, text) })
}

// Texts are thrown together of what has a meaning in YAML.
func TestAnyTextIsReadAsTheLibraryDoesOrNotAtAll(t *testing.T) {
	words := strings.Split("a|b|: |:|- |-|? |#| #|\"|'|\\|{|}|[|]|, |&x |*x|!!str |>|\\||\\|-|>2|%|@|`|~|1|0|.|1.5|0x1|_|e|true|no|null|a: b|b: |c:|- a|---|...|<<| |  |é|\u00a0|\u2028|\u0085|\ufeff|\t|\t# |:\t", "|")
	random := rand.New(rand.NewPCG(23, 0))
	plainly := 0
	for range 50_000 {
		var b strings.Builder
		for range 1 + random.IntN(6) {
			b.WriteString(strings.Repeat(" ", random.IntN(4)))
			for range 1 + random.IntN(3) {
				b.WriteString(words[random.IntN(len(words))])
			}
			b.WriteString("\n")
		}
		if likeTheLibrary(t, b.String()) {
			plainly++
		}
		if t.Failed() {
			return
		}
	}
	if plainly < 750 {
		t.Errorf("only %d texts were plain", plainly)
	}
}
