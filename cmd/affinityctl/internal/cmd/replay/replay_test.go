package replay_test

import (
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// torn is the file, and the beginning of one more line.
func torn(t *testing.T, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return clitest.WriteFile(t, string(text)+`{"review":{"namespace":"sh`)
}

func TestReplayListsTheAnswersThatAreOthers(t *testing.T) {
	file := clitest.WriteRecording(t)
	const dc2 = "apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: dc1}\nspec: {nodeSelector: {topology.kubernetes.io/zone: dc2}}\n"
	for _, tt := range []struct {
		name, stdin string
		args        []string
		code        int
		says        string
	}{
		{"by the same policy", "", []string{file}, 0, "1 reviews answered again, 0 otherwise\nnote: 3 reviews between them were not recorded"},
		{"by another", dc2, []string{file, "--with", "-"}, 1, "1× Pod shop/web-0: Allowed ContractKept, now Denied 403 ContractBroken"},
		{"by nothing", "apiVersion: v1\nkind: Namespace\nmetadata: {name: a}\n", []string{file, "--with", "-"}, 2, "no AffinityClass, AffinityExemption or Tenant"},
		{"a file that ends within a line", "", []string{torn(t, file)}, 0, "1 reviews answered again, 0 otherwise\nnote: 4 reviews between them were not recorded"},
		{"another file", "", []string{clitest.ShopSnapshot}, 2, "shop.yaml: this is no file of recorded reviews"},
		{"JSON of something else", "", []string{clitest.WriteFile(t, "{}")}, 2, "line 1: no recording of the affinity webhook"},
		{"an empty file", "", []string{clitest.WriteFile(t, "")}, 2, "no review is recorded"},
		{"a file that is not there", "", []string{"nope.jsonl"}, 2, "nope.jsonl"},
		{"no file", "", nil, 2, "name files of recorded reviews: affinityctl replay FILE..."},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.stdin, append([]string{"replay"}, tt.args...)...)
			if code != tt.code || !strings.Contains(out+errs, tt.says) {
				t.Errorf("exit code %d, want %d and %q:\n%s%s", code, tt.code, tt.says, out, errs)
			}
		})
	}
}
