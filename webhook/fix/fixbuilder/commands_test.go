package fixbuilder

import (
	"io/fs"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// A tenant chooses the names of some objects, and an admin may paste the command.
func TestCommands_NoneForUnsafeName(t *testing.T) {
	for name, isSafe := range map[string]bool{"shop": true, "two words": false, "--all": false, "a;b": false, "": false} {
		f := fix.Fix{Object: fix.Object{Kind: "Namespace", Name: name}}
		for _, got := range []fix.Fix{WithAffinityctl(f, "adopt %s", name), WithDryRun(f, "label", "a=b"), WithDryRunOfPatch(f, "{}")} {
			if (got.Command != "") != isSafe {
				t.Errorf("%q: got the command %q", name, got.Command)
			}
		}
	}
}

func TestWithDryRunOfPatch_NoneForQuote(t *testing.T) {
	f := fix.Fix{Object: fix.Object{Kind: "Namespace", Name: "shop"}}
	if got := WithDryRunOfPatch(f, `{"a":"it's"}`).Command; got != "" {
		t.Errorf("got the command %q", got)
	}
}

func TestWithDryRunOfCreation_CreatesNothing(t *testing.T) {
	const want = `echo '{"kind":"AffinityExemption"}' | affinityctl impact -f -`
	if got := WithDryRunOfCreation(fix.Fix{}, `{"kind":"AffinityExemption"}`).Command; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}

// A command or patch that edits a cluster must come from a trial. Only the listed files may contain the code that
// builds one, so a new fix has to go through them.
func TestCommands_BuiltOnlyAfterTrial(t *testing.T) {
	rules := []struct {
		code    *regexp.Regexp
		example string
		allowed []string // prefixes of paths
	}{
		{
			regexp.MustCompile(`\.(Kubectl|PatchCommand|CreateCommand)\(`),
			`f.Object.Kubectl("delete")`,
			[]string{"webhook/fix/", "webhook/fix/fixbuilder/commands.go", "cmd/internal/scan/advise/offer.go"},
		},
		{
			regexp.MustCompile("[\"`]kubectl (-n \\S+ )?(annotate|apply|cordon|create|delete|drain|edit|label|patch|replace|rollout|scale|set|taint|uncordon) [^\"`]*(%[sq]|[\"`] ?\\+)"),
			`fmt.Sprintf("kubectl -n %s scale deployment/%s", namespace, name)`,
			nil,
		},
		{
			regexp.MustCompile(`\bPatch(:| =) fix\.MergePatch\(`),
			`f.Patch = fix.MergePatch(fields)`,
			[]string{"webhook/internal/", "webhook/fix/fixbuilder/"}, // a scan tries the patches of a verdict, or removes them
		},
	}

	for _, rule := range rules {
		if !rule.code.MatchString(rule.example) {
			t.Errorf("%s does not match %s", rule.code, rule.example)
		}
	}

	project := os.DirFS("../../..")
	check := func(file string, _ fs.DirEntry, err error) error {
		if err != nil || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") {
			return err
		}
		source, err := fs.ReadFile(project, file)
		for _, rule := range rules {
			found := rule.code.Find(source)
			isAllowed := slices.ContainsFunc(rule.allowed, func(prefix string) bool { return strings.HasPrefix(file, prefix) })
			if found != nil && !isAllowed {
				t.Errorf("%s has %s; propose a patch to advise/offer.go, or use a dry run from fixbuilder", file, found)
			}
		}
		return err
	}
	for _, dir := range []string{"affinityclass", "cmd", "webhook"} {
		if err := fs.WalkDir(project, dir, check); err != nil {
			t.Fatal(err)
		}
	}
}
