package cases_test

import (
	"encoding/json"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change/regression"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmdutil"
	"github.com/cozystack/affinityclass/cmd/internal/scan/advise"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// exitStatuses has the exit status that the first words of a headline promise.
var exitStatuses = map[string]int{
	"The change is safe":                           0,
	"The change passes with warnings":              0,
	"The change fails the check":                   1,
	"Could not determine the effect of the change": 1,
}

// acceptingFlag matches the advice to accept a finding, and captures the value of the flag.
var acceptingFlag = regexp.MustCompile(`--fail-on\s+(-[-a-z,]*[a-z])`)

// selectsAll reports whether each value in advice such as "-pending,-denied" is one that --fail-on still selects.
func selectsAll(advice, flag string) bool {
	selected := cmdutil.FailOn(slices.Clone(regression.DefaultFailOn))
	if err := selected.Set(flag); err != nil {
		return false
	}
	return !slices.ContainsFunc(strings.Split(advice, ","), func(value string) bool { return !selected.Has(value[1:]) })
}

func TestImpact_HeadlineGivesExitStatusAndFirstFixOpensNothing(t *testing.T) {
	changes := allChanges(t)
	ran, seen := 0, sets.New[string]()
	for i, name := range slices.Sorted(maps.Keys(changes)) {
		if i%draws.Sample(10, 1) != 0 {
			continue
		}
		t.Run(name, func(t *testing.T) {
			c := changes[name]
			ran++
			defaultCode, report := c.run(t, "-o", "json")
			checkFirstFixes(t, report, c.generated)

			isSafe := false
			for n, failOn := range []string{"+outside,+foreign,+stuck", "-capacity", "denied,unknown", "none"} {
				code, text := c.run(t, "--fail-on", failOn)
				headline, _, _ := strings.Cut(text, "\n")
				verdict, _, _ := strings.Cut(headline, ":")
				seen.Insert(verdict)
				if n == 0 { // this list selects everything
					isSafe = code == 0
				}

				check := func(isWrong bool, what string) {
					if isWrong {
						t.Errorf("--fail-on %s: exit status %d, and %s:\n%s%s", failOn, code, what, text, c.generated)
					}
				}
				want, isKnown := exitStatuses[verdict]
				check(!isKnown || code != want, "the headline says otherwise")
				check(isSafe != (verdict == "The change is safe"), "the flag decides whether the change is safe")
				check(code < defaultCode && !strings.Contains(headline, "accepted by --fail-on"), "the headline omits what was accepted")
				for _, match := range acceptingFlag.FindAllStringSubmatch(text, -1) {
					check(!selectsAll(match[1], failOn), "a fix removes a value that the flag lacks")
				}
				check(len(wideningFirstFixes(text)) > 0, "a first fix widens access")
			}
		})
	}

	if ran == len(changes) && len(seen) < len(exitStatuses) {
		t.Errorf("the changes have only the verdicts %q", sets.List(seen))
	}
}

func checkFirstFixes(t *testing.T, text, input string) {
	var report struct{ Changes, Conclusions, Findings []advise.Advice }
	if err := json.Unmarshal([]byte(text), &report); err != nil {
		t.Fatal(err)
	}

	for _, advice := range slices.Concat(report.Changes, report.Conclusions, report.Findings) {
		for i, f := range advice.Fixes {
			widens := slices.Contains([]fix.Kind{fix.GrantClass, fix.AllowClass, fix.Exempt}, f.Kind) || widening.MatchString(f.Text)
			if widens && (i == 0 || !strings.HasPrefix(f.Text, "if ")) {
				t.Errorf("fix %d for %q widens access: %+v\n%s", i+1, advice.Problem, f, input)
			}
		}
	}
}
