package cases_test

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

const defaultSettings = `{apiVersion: v1, kind: ConfigMap, metadata: {name: affinity-webhook-settings, namespace: kube-public}, data: {settings.json:
  '{"namespace": "affinity-system", "name": "affinity-webhook", "tenantSource": "tenants", "unsatisfiableRequire": "Deny", "waitForServer": true,
  "platform": {"mode": "deny", "inject": true, "allMode": "standard"}, "reservedNodes": {"mode": "deny"}}'}}`

// generateChange adds a pool that may be reserved, and a namespace without workloads, to a generated snapshot. The
// change deletes one object, or writes one or two.
func generateChange(t *testing.T, rng *rand.Rand) *proposedChange {
	const (
		separator = "\n---\n"
		special   = "{key: special, effect: NoSchedule}"
		other     = "{key: other, effect: NoSchedule}"
	)
	taints := func() string { return pick(rng, special, special, special, other, special+", "+other) }
	class := func(name, zone string) string {
		exclusive := fmt.Sprintf("exclusive: {taints: [%s], namespaces: [%s]}", taints(), pick(rng, "shop", "idle", "shop, idle"))
		return clitest.Class(name, fmt.Sprintf("nodeSelector: {zone: %s}, tolerations: [%s], %s", zone, taints(), pick(rng, "", exclusive, exclusive)))
	}
	node := func(name, zone string) string {
		tainted := "taints: [" + taints() + "]"
		return generateNode(rng, name, zone, pick(rng, "", "unschedulable: true", tainted, tainted, tainted))
	}
	namespace := func(name string) string {
		labels := pick(rng, "", "affinity.cozystack.io/enforce: warn", clitest.Denying, clitest.Injecting, clitest.Injecting)
		annotations := pick(rng, "", "affinity.cozystack.io/default-class: "+pick(rng, "dc1", "dc2", "pool", "typo")+", ") +
			pick(rng, "", "", "affinity.cozystack.io/allowed-classes: "+pick(rng, "dc1", "pool", "'dc1,dc2'"))
		return fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}, annotations: {%s}}}", name, labels, annotations)
	}
	snapshot := strings.Join([]string{generateSnapshot(rng), class("pool", "dc4"), node("n4", "dc4"), namespace("idle")}, separator)
	snapshot = strings.ReplaceAll(snapshot, "{app: db}, ownerReferences", "{app: db, controller-revision-hash: first}, ownerReferences")
	snapshot += pick(rng, "", separator+defaultSettings)

	zone := pick(rng, "dc1", "dc2", "dc3", "dc4")
	edits := []string{class("pool", "dc4"), class(pick(rng, "dc1", "dc2"), zone), node("n4", "dc4"), node(pick(rng, "n1", "n2", "n3"), zone)}
	isDelete := rng.IntN(8) == 0
	count := 1
	if !isDelete {
		edits = append(edits, namespace("shop"), namespace("idle"), node("n5", zone), generateWorkload(rng, "db", "StatefulSet")[0])
		count += rng.IntN(2)
	}

	var change string
	for _, i := range rng.Perm(len(edits))[:count] {
		edit := edits[i]
		if !strings.Contains(edit, "uid:") { // an object with a UID replaces the stored one
			edit = strings.Replace(edit, "metadata: {", "metadata: {uid: stored, ", 1)
		}
		change += separator + edit
	}

	return &proposedChange{
		snapshot:  clitest.WriteFile(t, snapshot),
		file:      clitest.WriteFile(t, change),
		isDelete:  isDelete,
		generated: fmt.Sprintf("# the snapshot\n%s\n# the change (delete: %t)%s", snapshot, isDelete, change),
	}
}
