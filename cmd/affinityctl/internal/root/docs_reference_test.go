package root_test

import (
	"os"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestDocs_CLIReferenceIsCurrent(t *testing.T) {
	t.Parallel()
	_, out, _ := clitest.Invoke(t, "", "reference")
	want, err := os.ReadFile("../../docs/reference/cli.md")
	if err != nil {
		t.Fatal(err)
	}
	if diff := cmp.Diff(string(want), out); diff != "" {
		t.Errorf("run make generate; docs/reference/cli.md (-), generated (+):\n%s", diff)
	}
}
