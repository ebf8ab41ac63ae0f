package typo

import (
	"os"
	"strings"
	"testing"
)

// The API server sends an update of a workload's annotations to the server only if the chart's condition matches it.
func TestKeyNames_AgreeWithChart(t *testing.T) {
	template, err := os.ReadFile("../../charts/affinity-webhook/templates/_warnings.tpl")
	if err != nil {
		t.Fatal(err)
	}
	if want := "/(" + strings.Join(keyNames, "|") + ")$"; !strings.Contains(string(template), want) {
		t.Errorf("the pattern in affinity-webhook.setsOtherKey must end in %s", want)
	}
}
