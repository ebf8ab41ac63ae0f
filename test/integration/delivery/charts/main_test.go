package charts_test

import (
	"context"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const zone = "topology.kubernetes.io/zone"

var (
	cp    *controlplane.ControlPlane
	world *platform.Platform
)

var clusterOptions = controlplane.Options{WebhookClientCertificate: true}

func TestMain(m *testing.M) {
	harness.Main(m, &cp, clusterOptions, func(ctx context.Context) error {
		return setUp(ctx, "deliveries[0].chart=named-in-status,deliveries[0].delivery=pod")
	})
}

// useLabelledOnly replaces the package's cluster until the test ends, because the default installation has no
// ungoverned namespace. The test must not be parallel.
func useLabelledOnly(t *testing.T) {
	t.Helper()
	sharedPlane, sharedWorld := cp, world
	t.Cleanup(func() { cp, world = sharedPlane, sharedWorld })
	cp = controlplane.ForTest(t, clusterOptions)
	objects.Must(t, setUp(t.Context(), platform.LabelledOnly))
}

func setUp(ctx context.Context, values ...string) error {
	var err error
	if world, err = platform.Install(ctx, cp, platform.Options{Values: values}); err != nil {
		return err
	}
	var specs []controlplane.NodeSpec
	for _, dc := range []string{"dc1", "dc2"} {
		class := objects.Class(dc, map[string]string{zone: dc})
		if err := world.Client.Create(ctx, class); err != nil {
			return fmt.Errorf("create AffinityClass %s: %w", dc, err)
		}
		// The tests leave their Pods running, and together they exceed a node of the default size.
		room := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("250"), corev1.ResourceMemory: resource.MustParse("1Ti"), corev1.ResourcePods: resource.MustParse("250")}
		specs = append(specs, controlplane.NodeSpec{Name: dc, Labels: map[string]string{zone: dc}, Capacity: room})
	}
	if err := cp.AddNodes(ctx, specs); err != nil {
		return err
	}
	return charts.Run(ctx, cp, ".")
}

// withoutInjection returns the labels of a namespace in deny mode without injection, which would hide a class that was
// not delivered.
func withoutInjection() map[string]string {
	return map[string]string{"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "false"}
}
