package docs_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/workload"
)

func TestOperatorReference_ListsEveryKindWithPods(t *testing.T) {
	page := read(t, "docs/guides/integrations.md")
	kinds := workload.Operators().Kinds()
	if len(kinds) == 0 {
		t.Fatal("the operator table is empty")
	}
	for _, kind := range kinds {
		if !strings.Contains(page, "`"+kind.Kind+"`") {
			t.Errorf("docs/guides/integrations.md does not list %s", kind)
		}
	}
}
