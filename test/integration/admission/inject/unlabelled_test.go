package inject_test

import (
	"fmt"
	"strings"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// A namespace without labels is served by other webhook entries than the namespaces of govern.

func TestUnlabelledNamespace_GetsAndKeepsItsClass(t *testing.T) {
	const namespace = "unlabelled"
	createZoneClasses(t)
	objects.Must(t, cp.CreateNamespace(t.Context(), namespace, nil))

	applyAsPreviewed(t, namespace, "web", deployment("web", "dc1", 2, "10m"), zone, map[string]int{"dc1": 2})

	out, err := run(t, "", "kubectl", "run", "conflicting", "--image=none", "-n", namespace,
		"--annotations=affinity.cozystack.io/class=dc1", `--overrides={"spec":{"nodeSelector":{"`+zone+`":"dc2"}}}`)
	if err == nil || !strings.Contains(out, `conflicts with class "dc1"`) {
		t.Errorf("a Pod that violates its class was not denied: %s", out)
	}
}

func TestUnlabelledNamespace_NeedsAGrantForReservedNodes(t *testing.T) {
	const namespace = "grantee"
	applySampleClass(t, "reserved-gpus.yaml")
	objects.Must(t, cp.CreateNamespace(t.Context(), namespace, nil))
	pinned := pod("pinned", "nodeName: dc1-gpu")
	harness.Eventually(t, func() error {
		out, err := run(t, pinned, "kubectl", "create", "--dry-run=server", "-n", namespace, "-f", "-")
		if err == nil || !strings.Contains(out, "reserved") {
			return fmt.Errorf("without a grant, want a denial, got: %s", out)
		}
		return nil
	})

	mustRun(t, "", "kubectl", "patch", "affinityclass", "gpu", "--type=merge", "-p", "spec: {exclusive: {namespaces: ["+namespace+"]}}")
	apply(t, namespace, pinned)
	apply(t, namespace, deployment("train", "gpu", 1, "10m"))
	awaitPlacement(t, namespace, client.MatchingLabels{"app": "train"}, "node.kubernetes.io/gpu", map[string]int{"true": 1})
}
