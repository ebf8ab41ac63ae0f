package cmd_test

import (
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/replay"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/review"
)

// withPartialLine returns a copy of a recording that ends in the middle of a line.
func withPartialLine(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return clitest.WriteFile(t, string(text)+`{"review":{"namespace":"sh`)
}

func TestReplay_OutputAndExitCodes(t *testing.T) {
	t.Parallel()
	file := clitest.WriteRecording(t)
	const dc2 = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: dc1}\nspec: {nodeSelector: {topology.kubernetes.io/zone: dc2}}\n"
	for _, tt := range []struct {
		name, stdin string
		args        []string
		code        int
		says        string
	}{
		{"the recorded policy", "", []string{file}, 0, "Nothing changes in 1 recorded review.\nnote: 3 other reviews were not recorded"},
		{"another policy", dc2, []string{file, "--with", "-"}, 1, "The outcome is not the same in 1 of 1 recorded review.\n\n1 review: Allowed ContractKept, now Denied 403 ContractBroken\n  Pod shop/web-0\n"},
		{"--with without policy objects", "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n", []string{file, "--with", "-"}, 2, "no AffinityClass, AffinityExemption or Tenant"},
		{"a file that ends within a line", "", []string{withPartialLine(t, file)}, 0, "Nothing changes in 1 recorded review.\nnote: 4 other reviews were not recorded"},
		{"another file", "", []string{clitest.ShopSnapshot}, 2, "shop.yaml: not a file written by the server"},
		{"JSON of something else", "", []string{clitest.WriteFile(t, "{}")}, 2, "line 1: not a review recorded by the affinity webhook"},
		{"an empty file", "", []string{clitest.WriteFile(t, "")}, 2, "no recorded reviews"},
		{"missing file", "", []string{"nope.jsonl"}, 2, "nope.jsonl"},
		{"no file", "", nil, 2, "specify files of recorded reviews: affinityctl replay FILE..."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.stdin, append([]string{"replay"}, tt.args...)...)
			if code != tt.code || !strings.Contains(out+errs, tt.says) {
				t.Errorf("exit code %d, want %d and %q:\n%s%s", code, tt.code, tt.says, out, errs)
			}
		})
	}
}

func TestReplay_ComparesOutcomeNotWording(t *testing.T) {
	t.Parallel()
	recorded, err := os.ReadFile(clitest.WriteRecording(t))
	if err != nil {
		t.Fatal(err)
	}
	basis, entry, _ := strings.Cut(string(recorded), "\n")
	for _, tt := range []struct {
		name        string
		edit        func(*review.Answer)
		wantChanged int
	}{
		{"message", func(a *review.Answer) { a.Message = "worded by an older version" }, 0},
		{"warnings", func(a *review.Answer) { a.Warnings = []string{"worded by an older version"} }, 0},
		{"verdict", func(a *review.Answer) { a.Verdict = review.Warned }, 1},
		{"reason", func(a *review.Answer) { a.Reason = review.Exempt }, 1},
		{"code", func(a *review.Answer) { a.Code = 403 }, 1},
		{"class", func(a *review.Answer) { a.Class = "dc2" }, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var line review.Line
			if err := json.Unmarshal([]byte(entry), &line); err != nil {
				t.Fatal(err)
			}
			tt.edit(&line.Review.Answer)
			edited, err := json.Marshal(line)
			if err != nil {
				t.Fatal(err)
			}
			file := clitest.WriteFile(t, basis+"\n"+string(edited)+"\n")
			report, err := replay.Run(t.Context(), source.New(), replay.Options{Recordings: []string{file}})
			if err != nil {
				t.Fatal(err)
			}
			if report.Reviews != 1 || len(report.Changed) != tt.wantChanged {
				t.Errorf("%d reviews, %d changed; want 1 and %d", report.Reviews, len(report.Changed), tt.wantChanged)
			}
		})
	}
}
