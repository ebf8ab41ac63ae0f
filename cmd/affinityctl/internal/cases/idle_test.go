package cases_test

import (
	"fmt"
	"math/rand/v2"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/compare"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
)

// If a change leaves a plain Deployment Pending for a reason other than room, it is not safe without workloads either.
func TestImpact_BreakingChangeIsNotSafeWhileIdle(t *testing.T) {
	t.Setenv("KUBECONFIG", os.DevNull)
	rng := rand.New(rand.NewPCG(draws.Seed(t), 0))

	var breaking, safe int
	total := draws.Size(400, 2000) / draws.Sample(4, 1)
	for range total {
		cluster, other := generatePolicy(rng), generatePolicy(rng)
		for awaitsUselessNodes(cluster) {
			cluster = generatePolicy(rng)
		}
		var change string
		for _, i := range rng.Perm(len(other))[:1+rng.IntN(2)] {
			change += "\n---\n" + strings.Replace(other[i], "metadata: {", "metadata: {uid: stored, ", 1) // it replaces the stored object
		}
		isDelete := rng.IntN(8) == 0 && !strings.Contains(change, "kind: Namespace")
		args := []string{"impact", "-f", clitest.WriteFile(t, change), "--snapshot", "-", fmt.Sprint("--delete=", isDelete)}

		idle := "---\n" + strings.Join(append(cluster, defaultSettings, systemPod), "\n---\n")
		_, report, _ := clitest.Invoke(t, idle, args...)
		isSafe := strings.HasPrefix(report, "The change is safe")
		if isSafe {
			safe++
		}

		var busy scan.ImpactReport
		clitest.InvokeJSON(t, idle+plainDeployments(), &busy, args...)
		at := slices.IndexFunc(busy.Changes, func(c compare.Change) bool {
			// A Deployment that named a class without getting it did not work before either.
			worked := c.Before.Message == "" && c.Before.Pending == ""
			// The scan also fails if it only doubts that an autoscaler fills an empty domain, even after an uncordon.
			isDoubt := strings.Contains(c.After.Pending, "minDomains") && strings.Contains(c.After.Pending, "scalesFromZero does not show")
			return worked && c.After.Pending != "" && !c.LacksRoom && !isDoubt
		})
		if at < 0 {
			continue
		}

		breaking++
		if c := busy.Changes[at]; isSafe {
			t.Errorf("Deployment %s: %s\nWithout it: %s%s\n# the change (delete: %t)%s", c.Object.Name, c.After.Pending, report, idle, isDelete, change)
		}
	}

	t.Logf("of %d changes, %d stop a Deployment, and %d are safe", total, breaking, safe)
	if min(breaking, safe) < total/10 {
		t.Error("the changes are too one-sided")
	}
}

// awaitsUselessNodes reports whether a generated class expects new nodes that may reject its Pods. The scan counts on
// those nodes, so its report does not show whether a Deployment of the class worked before the change.
func awaitsUselessNodes(cluster []string) bool {
	hasCordon := strings.Contains(strings.Join(cluster, ""), "unschedulable")
	return slices.ContainsFunc(cluster, func(object string) bool {
		has := func(text string) bool { return strings.Contains(object, text) }
		mayNotSpread := has("topologyKey: rack") || has("minDomains") && hasCordon
		return has("scalesFromZero") && (mayNotSpread || has("exclusive") && !has("tolerations"))
	})
}

// systemPod keeps a snapshot without workloads from counting as incomplete.
const systemPod = `{apiVersion: v1, kind: Namespace, metadata: {name: kube-system}}
---
{apiVersion: v1, kind: Node, metadata: {name: control}, spec: {taints: [{key: control, effect: NoSchedule}]}, status: {allocatable: {pods: "10"}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: dns, namespace: kube-system, annotations: {kubernetes.io/config.mirror: dns}},
  spec: {nodeName: control, containers: [{name: c}]}, status: {phase: Running}}`

// generatePolicy returns the namespace shop, the classes a and b, and three nodes, always in the same order.
func generatePolicy(rng *rand.Rand) []string {
	const taint = "[{key: t, effect: NoSchedule}]"
	rarely := func(texts ...string) string { return pick(rng, "", "", "", pick(rng, texts...)+", ") }

	annotations := pick(rng, "", "affinity.cozystack.io/default-class: "+pick(rng, "a", "b")+", ") + rarely("affinity.cozystack.io/allowed-classes: 'a,b'")
	all := []string{fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {%s}, annotations: {%s}}}", pick(rng, "", clitest.Injecting), annotations)}

	for _, name := range []string{"a", "b"} {
		spec := pick(rng, "", "tolerations: "+taint+", ") + rarely("scalesFromZero: true") +
			rarely("exclusive: {taints: "+taint+", namespaces: ["+pick(rng, "shop", "other")+"]}") +
			rarely("topologySpread: [{maxSkew: 1, whenUnsatisfiable: DoNotSchedule, topologyKey: "+pick(rng, "rack", "zone", "zone, minDomains: 2")+"}]") +
			"nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [" + pick(rng, "dc1", "dc2", "dc1, dc2", "dc2, dc3") + "]}]}]"
		all = append(all, clitest.Class(name, spec))
	}

	for _, name := range []string{"n1", "n2", "n3"} {
		labels := pick(rng, "dc1", "dc2", "dc3") + pick(rng, "", ", rack: r1")
		spec := pick(rng, "", "", "taints: "+taint, "taints: "+taint, "taints: [{key: u, effect: NoExecute}]",
			"unschedulable: true, taints: [{key: node.kubernetes.io/unschedulable, effect: NoSchedule}]")
		all = append(all, generateNode(rng, name, labels, spec))
	}
	return all
}

// plainDeployments returns a Deployment for each class, and one that names none.
func plainDeployments() (documents string) {
	for _, name := range []string{"a", "b", "unnamed"} {
		metadata := "annotations: {affinity.cozystack.io/class: " + name + "}"
		if name == "unnamed" {
			metadata = ""
		}
		spec := fmt.Sprintf("spec: {replicas: 2, selector: {matchLabels: {app: %s}}, template: {metadata: {labels: {app: %[1]s}}, spec: {containers: [{name: c}]}}}", name)
		documents += "\n---\n" + clitest.Object("apps/v1", "Deployment", name, metadata, spec)
	}
	return documents
}
