package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_RemovesARequiredTag(t *testing.T) {
	t.Parallel()
	const (
		tagged   = "labels: {tag.affinity.cozystack.io/db: x}"
		renamed  = "labels: {tag.affinity.cozystack.io/database: x}"
		requires = `annotations: {affinity.cozystack.io/binary: '{"require_with_tag":["db"]}'}`
	)
	deployment := func(name, metadata, image string) string {
		return clitest.Object("apps/v1", "Deployment", name, "",
			fmt.Sprintf("spec: {replicas: 1, template: {metadata: {%s}, spec: {containers: [{name: c, image: %s}]}}}, status: {replicas: 1}", metadata, image))
	}
	running := func(name, metadata string) string {
		workload := deployment(name, metadata, "old")
		replicaSet := strings.NewReplacer("Deployment", "ReplicaSet",
			"name: "+name, "name: "+name+"-1", "uid: "+name+", ", "uid: "+name+"-1, "+clitest.OwnedBy("apps/v1", "Deployment", name)).Replace(workload)
		pod := clitest.Object("v1", "Pod", name+"-1-a", metadata+", "+clitest.OwnedBy("apps/v1", "ReplicaSet", name+"-1"),
			"spec: {nodeName: a, containers: [{name: c, image: old}]}, status: {phase: Running}")
		return "\n---\n" + strings.Join([]string{workload, replicaSet, pod}, "\n---\n")
	}
	world := "{apiVersion: v1, kind: Namespace, metadata: {name: shop}}\n---\n" + clitest.Class("pool", inPool) + "\n---\n" +
		sizedNode("a", "kubernetes.io/hostname: a", "") + running("db", tagged) + running("client", requires)
	untagged := deployment("db", renamed, "old")

	for name, tt := range map[string]struct {
		world  string
		change []string
		code   int
	}{
		"the tag is renamed":           {world, []string{untagged}, 1},
		"the client changes too":       {world, []string{untagged, deployment("client", requires, "new")}, 1},
		"the tag stays":                {world, []string{deployment("db", tagged, "new")}, 0},
		"another workload has the tag": {world + running("replica", tagged), []string{untagged}, 0},
		"a new workload has the tag":   {world, []string{untagged, deployment("next", tagged, "new")}, 0},
	} {
		code, report := impactWithDefaults(t, tt.world, tt.change...)
		if code != tt.code || strings.Contains(report, "shop/client: new Pods would") != (tt.code == 1) || strings.Contains(report, "add capacity") {
			t.Errorf("%s: impact exits with %d: %s", name, code, report)
		}
	}
}
