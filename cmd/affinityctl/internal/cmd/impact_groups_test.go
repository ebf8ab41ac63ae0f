package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_UnharmedWorkloadKeepsItsPlatformNote(t *testing.T) {
	t.Parallel()
	node := func(pool, zone, arch string) string {
		return strings.Replace(zonalNode(pool, zone, ""), "labels: {", "labels: {kubernetes.io/arch: "+arch+", ", 1)
	}
	idle := func(name, spec string) string {
		return clitest.Object("batch/v1", "CronJob", name, "", "spec: {jobTemplate: {spec: {template: {spec: {containers: [{name: a}], "+spec+"}}}}}")
	}

	poolCase{
		objects: []string{
			node("old", "a", "amd64"), node("new", "a", "amd64"), node("new", "b", "arm64"),
			idle("first", "nodeSelector: {kubernetes.io/arch: amd64}"), idle("second", ""),
		},
		change: shopWithDefault("new"),
		want:   "shop/second: moves from class old to new at its next restart. Check that the images run on nodes with kubernetes.io/arch=arm64",
	}.check(t)
}
