package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_PendingWorkloadLosesItsVolume(t *testing.T) {
	t.Parallel()
	// The Deployment waits for the unreachable node worker-3, which has its volume.
	const dir = "internal/cases/testdata/impact/pending-workload-loses-its-volume/"
	selecting := func(pool string) string {
		return strings.NewReplacer("affinity.cozystack.io/class", "example.com/note", "containers:", "nodeSelector: {pool: "+pool+"}\n      containers:").
			Replace(clitest.ReadSnapshot(t, dir+"change.yaml"))
	}

	for name, tt := range map[string]struct {
		change, flags string
		code          int
	}{
		"it selects another pool":           {selecting("spare"), "", 1},
		"it selects the pool of its volume": {selecting("work"), "", 1}, // the Pod of its new template cannot run either
		"the node of its volume is deleted": {"{apiVersion: v1, kind: Node, metadata: {name: worker-3}}", "--delete", 1},
		"another node is deleted":           {"{apiVersion: v1, kind: Node, metadata: {name: spare-1}}", "--delete", 0},
	} {
		code, out, errs := clitest.Invoke(t, tt.change, strings.Fields("impact -f - --fail-on pending --snapshot "+dir+"cluster.yaml "+tt.flags)...)
		if code != tt.code {
			t.Errorf("%s: exit code %d, want %d:\n%s%s", name, code, tt.code, out, errs)
		}
		if strings.Contains(out, "keep the tolerations and node constraints") {
			t.Errorf("%s: the fix is to keep constraints with which it was Pending too:\n%s", name, out)
		}
	}
}
