package nodes

import (
	"path/filepath"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// reservedClass has no nodes in the test's own cluster.
const reservedClass = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: stream-reserved}
spec:
  nodeSelector: {kubernetes.io/os: windows}
  tolerations: [{key: reserved, operator: Exists}]
  exclusive:
    taints: [{key: reserved, effect: NoSchedule}]
`

// changeClusterWideSettings turns reservedNodes and platformNamespaces.all on and off. The stream also has
// Pods in an unlabelled namespace, which the new webhook entries receive.
func (c *cluster) changeClusterWideSettings(t *testing.T) {
	if *clusterDir == "" {
		t.Skip("NOT RUN: these settings would affect every namespace of your cluster")
	}
	const unlabelled = corev1.NamespaceDefault
	upgrade := []string{filepath.Join(c.root, "charts", release), "--reset-then-reuse-values"}
	always := append(podstream.All(), podstream.Selecting(unlabelled), podstream.Tolerating(unlabelled, "linux"))
	whileOn := slices.Concat(always, []podstream.Probe{podstream.Injected(unlabelled), podstream.Tolerating(unlabelled, "windows")})
	set := func(name string, probes []podstream.Probe, values ...string) {
		step(t, name, func(t *testing.T) {
			podstream.WaitUntilEnforced(t, c, probes)
			podstream.Check(t, podstream.During(c, probes, streamInterval, func() {
				c.helm(t, "upgrade", append(upgrade, "--set="+strings.Join(values, ","))...)
			}), nil)
		})
	}

	c.apply(t, reservedClass)
	c.kubectl(t, "annotate", "affinityclass", "stream", "affinity.cozystack.io/is-default-class=true")
	_, err := output(c.command("bin/helm", slices.Concat([]string{"upgrade", release, "--set=platformNamespaces.all=true,platformNamespaces.mode=deny"}, upgrade)...))
	if err == nil || !strings.Contains(err.Error(), "Upgrade with platformNamespaces.mode=warn") {
		t.Fatalf("an upgrade straight to deny mode: got %v, want a refusal", err)
	}
	set("on", always, append(platform.ReservedNodes("reserved"), "platformNamespaces.all=true,platformNamespaces.inject=true")...)
	set("deny", whileOn, "platformNamespaces.mode=deny")
	set("off", always, "reservedNodes.mode=off,platformNamespaces.all=false,platformNamespaces.inject=false")
	c.kubectl(t, "annotate", "affinityclass", "stream", "affinity.cozystack.io/is-default-class-")
	c.kubectl(t, "delete", "affinityclass", "stream-reserved")
}
