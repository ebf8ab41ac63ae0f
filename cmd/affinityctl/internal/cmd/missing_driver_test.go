package cmd_test

import (
	"bytes"
	"os"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// From a cluster, these commands read the CSINodes only on demand. A stand-in API server has the objects.
func TestMissingDriver_IsFoundInCluster(t *testing.T) {
	t.Parallel()
	stuck, err := os.ReadFile("internal/cases/testdata/status/stuck-without-driver/cluster.yaml")
	objects.Must(t, err)
	documents, err := manifest.Read("the snapshot", bytes.NewReader(stuck))
	objects.Must(t, err)

	cluster := apiserver.New(t, "")
	for i := range documents {
		kind := documents[i].Object.GroupKind
		if _, served := chains.Kinds()[kind.Kind]; !served {
			cluster.Serve(chains.Kind{GroupVersionKind: kind.WithVersion("v1"), Resource: state.Resource(kind), ClusterScoped: documents[i].Object.Namespace == ""})
		}
		cluster.Add(t, documents[i].JSON)
	}

	for _, command := range []string{"why statefulset/orders", "why pod/orders-0", "status -n shop", "status", "audit"} {
		args := append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"), "--cache-dir", t.TempDir(), "--platform-all=warn", "--platform-inject")
		_, out, errs := clitest.Invoke(t, "", args...)
		if !strings.Contains(out, "node db-1 lacks the CSI driver block.example.com") {
			t.Errorf("%s does not name the node and the driver:\n%s%s", command, out, errs)
		}
	}
}
