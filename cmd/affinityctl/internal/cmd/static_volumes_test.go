package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// A command that reads a cluster loads the volumes later than one that reads a snapshot.
func TestWhy_StaticVolumesOutsideTheDefault(t *testing.T) {
	t.Parallel()
	const ready = `status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: "True"}]}`
	objects := strings.Join([]string{
		"{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
		"{apiVersion: v1, kind: Node, metadata: {name: general, labels: {pool: general}}, " + ready + "}",
		"{apiVersion: v1, kind: Node, metadata: {name: disks, labels: {pool: disks}}, " + ready + "}",
		`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, spec: {nodeSelector: {pool: general}},
  metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}}}`,
		`{apiVersion: v1, kind: PersistentVolume, metadata: {name: disk}, status: {phase: Available}, spec: {storageClassName: local, capacity: {storage: 1Gi},
  accessModes: [ReadWriteOnce], nodeAffinity: {required: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [disks]}]}]}}}}`,
		clitest.Object("apps/v1", "StatefulSet", "db", "", `spec: {replicas: 1, selector: {matchLabels: {app: db}},
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: c, image: db}]}},
  volumeClaimTemplates: [{metadata: {name: data}, spec: {storageClassName: local, accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}}]}`),
		clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings()),
	}, "\n---\n")

	const storageClass = `{"apiVersion": "storage.k8s.io/v1", "kind": "StorageClass", "metadata": {"name": "local"},
  "provisioner": "kubernetes.io/no-provisioner", "volumeBindingMode": "WaitForFirstConsumer"}`
	cluster := clitest.ServeWithStorage(t, objects)
	cluster.Serve(chains.Kind{GroupVersionKind: state.StorageClass.WithVersion("v1"), Resource: "storageclasses", ClusterScoped: true})
	cluster.Add(t, []byte(storageClass))

	for flag, input := range map[string]string{"--snapshot": clitest.WriteFile(t, objects+"\n---\n"+storageClass), "--kubeconfig": cluster.Kubeconfig(t, "shop")} {
		_, stdout, stderr := clitest.Invoke(t, "", "why", "statefulset/db", "-n", "shop", flag, input)
		if strings.Contains(stdout, "PendingInClass") || !strings.Contains(stdout, "prefer") {
			t.Errorf("%s: want the default to be only preferred:\n%s%s", flag, stdout, stderr)
		}
	}
}
