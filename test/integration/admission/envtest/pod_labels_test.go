package envtest

import (
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// The mutating webhook marks Pods, so it must be called even where it has no label and no class to add.
func TestPodLabelsOff_MutatesEveryPod(t *testing.T) {
	root := adminClient(t)
	seen := installRecordingWebhook(t, root, "--set=server.podLabels=false")
	for i, labels := range []map[string]string{
		{enforce: "deny"},
		{enforce: "deny", inject: "true"},
		{platformLabel: "a"},
		{platformLabel: "a", inject: "false"},
	} {
		name := fmt.Sprintf("unlabelled-pods-%d", i)
		ensureNamespace(t, root, name, labels)
		seen.take()
		objects.Must(t, root.Create(t.Context(), newPod(name, false), client.DryRunAll))
		if diff := cmp.Diff([]string{mutate, validate}, seen.take()); diff != "" {
			t.Errorf("%v: reviews (-want +got):\n%s", labels, diff)
		}
	}
}
