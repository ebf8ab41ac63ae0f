package fix

import (
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"regexp"
	"strings"
	"testing"
)

func TestWording_JoinsThePartsInOneOrder(t *testing.T) {
	f := Fix{Actor: Admin, Text: "name the class", Command: "run this", Object: Object{Kind: "Deployment", Name: "web"}, Wording: Wording{
		Before: "apply the change", Preposition: "on", Source: ", in Git", Also: "remove its selector", Then: "restart it", Remark: "check first",
	}}.If("if it may move").If("if you mean it").WithRisk("it stops").WithRisk("")

	const sentence = "if it may move, apply the change first, and only then name the class on Deployment web, in Git, and remove its selector, and restart it; check first"
	if got := f.Sentence(); got != sentence {
		t.Errorf("got the sentence %q", got)
	}
	if got, want := f.String(), "as an admin, "+sentence+"; it stops: run this"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}

	var decoded Fix
	if text, err := json.Marshal(f); err != nil || json.Unmarshal(text, &decoded) != nil || decoded.Text != sentence+"; it stops" {
		t.Errorf("got %s, %v", text, err)
	}
}

// A stage that learns more sets a field, and a stage that needs a fact reads one. Otherwise a rewording changes a result.
func TestMessages_AreNeitherExtendedNorSearched(t *testing.T) {
	rules := map[*regexp.Regexp]string{
		regexp.MustCompile(`\.(Text|Problem|Message) \+= `):                                                     `f.Text += ", and restart it"`,
		regexp.MustCompile(`strings\.(Contains|Has|Cut|Trim[PS]|Replace|Index)\w*\([\w.]+\.(Problem|Text)[,)]`): `strings.HasSuffix(c.Problem, other)`,
	}
	for rule, example := range rules {
		if !rule.MatchString(example) {
			t.Errorf("%s does not match %s", rule, example)
		}
	}

	project := os.DirFS("../..")
	check := func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(project, file)
		for rule := range rules {
			if found := rule.Find(source); found != nil {
				t.Errorf("%s has %q; use fix.Wording or advise.Cause", file, found)
			}
		}
		return err
	}
	for _, dir := range []string{"cmd", "webhook"} {
		if err := fs.WalkDir(project, dir, check); err != nil {
			t.Fatal(err)
		}
	}
}
