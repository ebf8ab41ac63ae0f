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
	for _, name := range []string{"stuck-without-driver", "new-claim-waits-for-driver"} {
		t.Run(name, func(t *testing.T) {
			findMissingDriverInCluster(t, "internal/cases/testdata/status/"+name+"/cluster.yaml")
		})
	}
}

func findMissingDriverInCluster(t *testing.T, snapshot string) {
	t.Helper()
	stuck, err := os.ReadFile(snapshot)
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
		args := append(strings.Fields(command), "--kubeconfig", cluster.Kubeconfig(t, "shop"), "--cache-dir", t.TempDir())
		_, out, errs := clitest.Invoke(t, "", args...)
		if !strings.Contains(out, "node db-1 lacks the CSI driver block.example.com") {
			t.Errorf("%s does not name the node and the driver:\n%s%s", command, out, errs)
		}
	}
}

// Each case edits the snapshot of a case in internal/cases.
func TestMissingDriver_Variants(t *testing.T) {
	t.Parallel()
	const (
		newClaim = "status/new-claim-waits-for-driver"
		zone     = "why/zone-fix-hides-missing-driver"
		stuck    = "node db-1 lacks the CSI driver block.example.com"
		runs     = "fix: as an admin, run the node plugin of block.example.com"
		adds     = "fix: as an admin, add a node with topology.disks.example.net/zone=a"

		joined = "{name: db-1, creationTimestamp: '2025-03-01T08:00:00Z'}"
		second = `
---
{apiVersion: v1, kind: Node, metadata: {name: db-2, labels: {pool: db, topology.kubernetes.io/zone: b, topology.disks.example.net/zone: b}},
  status: {allocatable: {cpu: '8', pods: '9'}}}
---
{apiVersion: storage.k8s.io/v1, kind: CSINode, metadata: {name: db-2}, spec: {drivers: [{name: block.example.com}]}}`
	)
	for _, tt := range []struct {
		name, from   string
		replacements []string
		more, want   string
	}{
		{"another node of the class has the driver", newClaim, nil, second, stuck},
		{"no node has the driver", newClaim, []string{"{name: block.example.com, nodeID", "{name: other, nodeID"}, "", stuck},
		{"an ephemeral volume", newClaim, []string{
			"persistentVolumeClaim: {claimName: orders}", "ephemeral: {volumeClaimTemplate: {spec: {storageClassName: disk}}}",
			"name: orders\n  namespace: shop\n  annotations: {volume", "name: orders-0-data\n  namespace: shop\n  annotations: {volume",
		}, "", stuck},
		{"only the node in the zone lacks the driver", zone, nil, second, runs},
		{"the class lacks both the zone and the driver", zone, []string{"pool: db, topology.kubernetes.io/zone: a", "pool: db, topology.kubernetes.io/zone: b"}, "", runs},
		{"another zone has the driver", zone, []string{"pool: db, topology.kubernetes.io/zone: a", "pool: db, topology.kubernetes.io/zone: b"}, second, adds},
		{"the node has just joined", zone, []string{joined, "{name: db-1, creationTimestamp: '2099-01-01T00:00:00Z'}"}, "", adds},
	} {
		t.Run(tt.name, func(t *testing.T) {
			text, err := os.ReadFile("internal/cases/testdata/" + tt.from + "/cluster.yaml")
			objects.Must(t, err)
			snapshot := strings.NewReplacer(tt.replacements...).Replace(string(text)) + tt.more

			code, out, errs := clitest.Invoke(t, snapshot, "status", "--snapshot", "-")
			if code != 1 || !strings.Contains(out, tt.want) {
				t.Errorf("exit status %d, want 1 and %q:\n%s%s", code, tt.want, out, errs)
			}
		})
	}
}
