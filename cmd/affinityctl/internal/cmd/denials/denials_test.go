package denials_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// Anyone who can edit a namespace can create any number of Events of 1.5 MiB each.
func TestDenials_TruncatesLargeEvents(t *testing.T) {
	t.Parallel()
	cluster, long := apiserver.New(t, ""), strings.Repeat("a", 10<<10)
	for i := range 200 {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Event","metadata":{"name":"e%d","namespace":"shop"},"type":"Warning","source":{"component":"affinity-webhook"},
"reason":%[2]q,"message":"\nforged row %[2]s","involvedObject":{"kind":%[2]q,"name":%[2]q}}`, i, long))
	}
	code, out, errs := clitest.Invoke(t, "", "denials", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 0 || len(out) > 8<<10 || strings.Contains(out, "\nforged") || cluster.Largest() > 50 {
		t.Errorf("exit code %d, %d bytes, %d Events at once: %s", code, len(out), cluster.Largest(), errs)
	}
}
