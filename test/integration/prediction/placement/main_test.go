// Package placement_test compares previews with the real scheduler on a running control plane. It
// previews each Pod just before the scheduler places it. The previews use the product's own watches,
// and a third of the Pods go through the webhook.
//
// test/integration/prediction/conformance compares with the scheduler's plugins on many more cases, without an API server.
package placement_test

import (
	"context"
	"fmt"
	"strconv"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

var (
	cp  *controlplane.ControlPlane
	api client.Client
)

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{}, setUp)
}

// namespaces returns the ungoverned namespaces. A third namespace is governed, and its Pods belong
// to a release with a class.
func namespaces() []string { return []string{"shop", "bank"} }

const (
	governed = "vault"
	release  = "safe"
	room     = "room" // node label that the class selects
	class    = "quiet"
)

func setUp(ctx context.Context) error {
	// The chart value would also grant the role, which enableRecords grants only for its test.
	world, err := platform.Install(ctx, cp, platform.Options{Flags: []string{"--placement-records=1h", "--placement-records-namespace=" + platform.Namespace}})
	if err != nil {
		return err
	}
	api = world.Client
	for _, name := range append(namespaces(), governed) {
		labels := map[string]string{"team": name}
		if name == governed {
			labels["affinity.cozystack.io/enforce"] = "deny"
		}
		if err := cp.CreateNamespace(ctx, name, labels); err != nil {
			return err
		}
	}
	of := objects.Class(class, map[string]v1alpha1.LabelValue{room: class})
	for _, object := range []client.Object{of, newRelease()} {
		if err := api.Create(ctx, object); err != nil {
			return err
		}
	}
	return cp.AddNodes(ctx, nodes())
}

// newRelease returns the HelmRelease. No controller renders its chart.
func newRelease() *unstructured.Unstructured {
	r := objects.Release(governed, release, map[string]any{"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": release}})
	r.SetLabels(map[string]string{policy.ClassLabel: class, lineage.LabelApplicationGroup: "apps.cozystack.io",
		lineage.LabelApplicationKind: "Bucket", lineage.LabelApplicationName: release})
	return r
}

// nodes returns 36 nodes in three zones, in two sizes plus one large node. Every fifth is tainted,
// and every fourth is outside the class.
func nodes() []controlplane.NodeSpec {
	var specs []controlplane.NodeSpec
	for i := range 36 {
		n := controlplane.NodeSpec{
			Name:   fmt.Sprintf("node-%02d", i), // names sort in creation order
			Labels: map[string]string{corev1.LabelTopologyZone: "zone-" + strconv.Itoa(i%3), "rack": strconv.Itoa(i % 4), room: class},
			Capacity: corev1.ResourceList{
				corev1.ResourceCPU: resource.MustParse(strconv.Itoa(16 << (i % 2))), corev1.ResourcePods: resource.MustParse("8"),
			},
		}
		if i == 7 {
			n.Capacity[corev1.ResourceCPU] = resource.MustParse("64")
		}
		if i%4 == 0 {
			n.Labels[room] = "loud"
		}
		if i%5 == 0 {
			n.Taints = []corev1.Taint{{Key: "dedicated", Value: "gpu", Effect: corev1.TaintEffectNoSchedule}}
		}
		specs = append(specs, n)
	}
	return specs
}
