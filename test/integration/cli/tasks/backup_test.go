package tasks_test

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const backupPage = "docs/operations/backup.md"

// The backup of one cluster is restored into another, whose nodes have other labels. testdata/guides/backup.sh has
// the workloads.
func TestBackup_RestoredPodsRunOnOtherNodes(t *testing.T) {
	t.Parallel()
	requireRecommendedInstallation(t, backupPage)
	velero := &veleroStandIn{}

	backedUp := t.Run("back up", func(t *testing.T) {
		admin := startWithPools(t, velero, "pool", "general", "fast", "cache")
		objects.Must(t, charts.Run(t.Context(), admin.server.ControlPlane, charts.Examples))
		setUpExample(admin, "backup")
		awaitRunning(admin, expectedNodes("general", "fast", "cache"))
		admin.succeed("kubectl wait helmreleases -A --all --for=condition=Ready --timeout=2m")
		admin.follow(section(t, backupPage, "## Back up\n"))
	})
	if !backedUp {
		return
	}

	admin := startWithPools(t, velero, "nodegroup", "shared", "nvme", "memory")
	admin.succeed("kubectl create namespace velero && kubectl create clusterrolebinding velero --clusterrole=cluster-admin --user=" + veleroAccount)
	admin.await("kubectl auth can-i create namespaces --as=" + veleroAccount)
	step := func(heading string) string {
		text, _, _ := strings.Cut(textFrom(t, backupPage, heading), "\n##")
		return text
	}
	complete := func(heading string) {
		admin.follow(step(heading))
		objects.Must(t, errors.Join(velero.rejected...))
	}

	// The Tenant lab comes before its parent, so this step is repeated.
	admin.follow(step("### 2."))
	complete("### 2.")

	admin.succeed(`kubectl patch affinityclass general --type=merge -p '{"spec":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"nodegroup","operator":"In","values":["shared"]}]}]}}'
kubectl patch affinityclass cache --type=merge -p '{"spec":{"nodeSelector":{"pool":null,"nodegroup":"memory"}}}'`)
	complete("### 3.")
	complete("### 4.")
	complete("## Delivered classes")
	admin.succeed("kubectl get storageclass archive")

	// The command of step 5 differs only in that it lacks the modifiers.
	if command := strings.TrimSpace(fencedBlock.FindStringSubmatch(step("### 5."))[2]); !strings.Contains(step("## Delivered classes"), command+" --resource-modifier") {
		t.Errorf("the command for delivered classes does not extend %s", command)
	}

	// A replacement would not get the data of a file-system restore, so only the restored Pods count.
	want := expectedNodes("shared", "nvme", "memory")
	awaitRunning(admin, want, client.HasLabels{restoredLabel})

	// This stands in for Kueue, which starts a Job by resuming it.
	for _, namespace := range []string{"shop", "bank"} {
		admin.succeed(`kubectl patch job queued -p '{"spec":{"suspend":false}}' -n ` + namespace)
		admin.expect("kubectl get pods -l job-name=queued -o 'jsonpath={.items[*].spec.nodeName}' -n "+namespace, "nvme")
	}

	// The stand-in for the database operator cannot adopt a Pod.
	admin.succeed("kubectl delete clusters.postgresql.cnpg.io -A --all")
	objects.Must(t, charts.Run(t.Context(), admin.server.ControlPlane, charts.Examples))
	admin.succeed("kubectl wait helmreleases -A --all --for=condition=Ready --timeout=2m")
	for _, namespace := range []string{"shop", "bank"} {
		admin.expect("kubectl get statefulset delivered -o 'jsonpath={.spec.template.spec.nodeSelector}' -n "+namespace, `{"nodegroup":"memory"}`)
	}
	awaitRunning(admin, want)
	complete("### 6.")
}

// startWithPools starts a cluster with one node for each pool. The node has the name of its pool, also as the label key.
func startWithPools(t *testing.T, velero *veleroStandIn, key string, pools ...string) clusterShell {
	t.Helper()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	admin.velero = velero

	var nodes []controlplane.NodeSpec
	for _, pool := range pools {
		nodes = append(nodes, controlplane.NodeSpec{Name: pool, Labels: map[string]string{key: pool}})
	}
	addNodes(t, cp, nodes)
	return admin
}

// expectedNodes maps each workload of the example to its node, given the nodes of the three classes.
func expectedNodes(general, fast, cache string) map[string]string {
	nodes := map[string]string{"tenant-acme/plain": fast, "tenant-acme-lab/plain": fast}
	for _, namespace := range []string{"shop", "bank"} {
		for _, name := range []string{"named", "released", "stateful", "bare", "operated"} {
			nodes[namespace+"/"+name] = fast
		}
		nodes[namespace+"/plain"] = general
		nodes[namespace+"/delivered"] = cache
	}
	return nodes
}

// awaitRunning waits until exactly the given workloads have one running Pod each, on the given nodes.
func awaitRunning(s clusterShell, want map[string]string, options ...client.ListOption) {
	s.t.Helper()
	harness.Eventually(s.t, func() error {
		var pods corev1.PodList
		objects.Must(s.t, s.server.Client.List(s.t.Context(), &pods, options...))

		got := map[string]string{}
		for _, pod := range pods.Items {
			if pod.Status.Phase == corev1.PodRunning {
				got[pod.Namespace+"/"+cmp.Or(pod.Labels["app"], pod.Labels["cnpg.io/cluster"])] += pod.Spec.NodeName
			}
		}
		if !maps.Equal(got, want) {
			return fmt.Errorf("the running Pods are %v, want %v", got, want)
		}
		return nil
	})
}
