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
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const backupPage = "docs/operations/backup.md"

// The backup of one cluster is restored into another, whose nodes have other labels. testdata/guides/backup.sh has
// the workloads.
//
// The page's restore leaves out three namespaces. The API server rejects copies of the server's Pods, Velero would
// wait for its own old Pods, and Flux would start too early. The four hours that Velero waits are its
// --fs-backup-timeout.
func TestBackup_RestoredPodsRunOnOtherNodes(t *testing.T) {
	t.Parallel()
	velero := &veleroStandIn{}

	backedUp := t.Run("back up", func(t *testing.T) {
		admin := startWithPools(t, velero, "pool", "general", "fast", "cache")
		objects.Must(t, charts.Run(t.Context(), admin.server.ControlPlane, charts.Examples))
		setUpExample(admin, "backup")
		awaitRunning(admin, expectedNodes("general", "fast", "cache"))
		admin.succeed("kubectl wait helmreleases -A --all --for=condition=Ready --timeout=2m")

		// This gives the webhook configurations other names than those of the cluster that is restored to.
		admin.succeed("kubectl delete mutatingwebhookconfigurations,validatingwebhookconfigurations affinity-webhook-admission")
		admin.server.upgrade(t, "helm upgrade --reset-then-reuse-values --set platformNamespaces.labelKey=example.org/tenant", admin.dir)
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

	// Pods come before classes, releases before Tenants, and the Tenant lab before its parent.
	admin.succeed(`echo '{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"cache"},"spec":{"nodeSelector":{"nodegroup":"memory"}}}' | kubectl create -f -`)
	complete("## Delivered classes")
	admin.expect("kubectl get mutatingwebhookconfigurations,validatingwebhookconfigurations -o name -l "+restoredLabel, "")
	admin.expect("kubectl get pod stateful-0 -n bank -o 'jsonpath={.spec.schedulingGates[*].name}'", "affinity.cozystack.io/restore")

	admin.succeed(`kubectl patch affinityclass general --type=merge -p '{"spec":{"nodeSelectorTerms":[{"matchExpressions":[{"key":"nodegroup","operator":"In","values":["shared"]}]}]}}'`)
	complete("### 3.")
	admin.succeed("kubectl get storageclass archive")

	// The command of step 2 differs only in that it lacks the modifiers.
	if command := strings.TrimSpace(fencedBlock.FindStringSubmatch(step("### 2."))[2]); !strings.Contains(step("## Delivered classes"), command+" --resource-modifier") {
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

	admin.expect(`kubectl get helmrelease by-default -n tenant-acme-lab -o 'jsonpath={.metadata.labels.apps\.cozystack\.io/affinity-class}'`, "fast")

	// The stand-in for the database operator cannot adopt a Pod.
	admin.succeed("kubectl delete clusters.postgresql.cnpg.io -A --all")
	objects.Must(t, charts.Run(t.Context(), admin.server.ControlPlane, charts.Examples))
	admin.succeed("kubectl wait helmreleases -A --all --for=condition=Ready --timeout=2m")
	for _, namespace := range []string{"shop", "bank"} {
		admin.expect("kubectl get statefulset delivered -o 'jsonpath={.spec.template.spec.nodeSelector}' -n "+namespace, `{"nodegroup":"memory"}`)
	}
	awaitRunning(admin, want)
	complete("### 4.")
}

func TestBackup_AdminReleasesPodsWithoutServer(t *testing.T) {
	t.Parallel()
	admin := startWithPools(t, nil, "pool", "fast", "cache", "other")
	admin.succeed(`kubectl taint node fast dedicated:NoSchedule
kubectl wait --for=create serviceaccount/default
for class in fast cache gone; do
	kubectl run $class --image=app -l app=$class,velero.io/restore-name=nightly \
		--annotations='affinity.cozystack.io/injected={"classes":["'$class'"],"sources":{"'$class'":"annotation"},"nodeSelector":{"pool":"old"}}' \
		--overrides='{"spec":{"nodeSelector":{"pool":"old"}}}'
done`)
	if output, err := admin.run("affinityctl adopt default --undo"); err == nil || !strings.Contains(output, "restored Pods still wait for their class") {
		t.Errorf("adopt --undo while Pods wait: %v\n%s", err, output)
	}

	// The admission policies stay, as they do if a tool does not prune them.
	objects.Must(t, admin.server.ControlPlane.Terminate(platform.Server))
	admin.succeed("kubectl delete mutatingwebhookconfigurations,validatingwebhookconfigurations,clusterrolebindings -l app.kubernetes.io/name=affinity-webhook")
	admin.await(`kubectl apply -f - <<END
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: fast}, spec: {nodeSelector: {pool: fast}, tolerations: [{key: dedicated, operator: Exists}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: cache},
  spec: {nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [cache]}]}, {matchExpressions: [{key: cache, operator: Exists}]}]}}
END`)
	admin.await(`kubectl patch pod fast --dry-run=server -p '{"spec":{"schedulingGates":null}}'`)

	release := section(t, backupPage, "## Release Pods without the server")
	admin.follow(release)
	awaitRunning(admin, map[string]string{"default/fast": "fast", "default/cache": "cache"})
	admin.expect("kubectl get pod gone -o 'jsonpath={.spec.schedulingGates[*].name}'", "affinity.cozystack.io/restore")

	admin.succeed("kubectl annotate pod gone affinity.cozystack.io/class=cache")
	admin.follow(release)
	awaitRunning(admin, map[string]string{"default/fast": "fast", "default/cache": "cache", "default/gone": "cache"})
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
	nodes := map[string]string{"tenant-acme/plain": fast, "tenant-acme-lab/plain": fast, "tenant-acme-lab/by-default": fast}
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
