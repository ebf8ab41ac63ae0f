// Package e2e_test tests the affinity webhook and affinityctl on a full control plane. Real
// controllers create the Pods, the real scheduler binds them, and KWOK simulates the nodes.
//
// The tests share one control plane and can run in any order, so a test must undo any cluster-wide
// change that it makes. A test is parallel if it uses only namespaces, classes and nodes of its own.
// It is serial if it stops the server, changes shared objects, or counts nodes or API calls.
//
// The server requires client certificates, so its responses have names.
//
// API calls are counted in the API server's audit log or in the HTTP transport. Timings are only
// compared with other timings from the same run.
package e2e_test

import (
	"context"
	"fmt"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const zone = "topology.kubernetes.io/zone"

var (
	cp  *controlplane.ControlPlane
	env *platform.Platform

	clusterOptions = controlplane.Options{Audit: true, WebhookClientCertificate: true}
	labelledOnly   = platform.Options{Values: []string{platform.LabelledOnly}}
)

func TestMain(m *testing.M) {
	harness.Main(m, &cp, clusterOptions, func(ctx context.Context) error { return setUpCluster(ctx, platform.Options{}) })
}

// useOwnCluster replaces the package's cluster until the test ends. The test must not be parallel.
func useOwnCluster(t *testing.T, options platform.Options) {
	t.Helper()
	sharedPlane, sharedEnv, sharedClient := cp, env, webhookClient
	t.Cleanup(func() { cp, env, webhookClient = sharedPlane, sharedEnv, sharedClient })
	cp = controlplane.ForTest(t, clusterOptions)
	objects.Must(t, setUpCluster(t.Context(), options))
}

func setUpCluster(ctx context.Context, options platform.Options) error {
	webhookClient = newWebhookClient()

	var err error
	if env, err = platform.Install(ctx, cp, options); err != nil {
		return err
	}
	for _, dc := range []string{"dc1", "dc2"} {
		if err := env.Client.Create(ctx, zoneClass(dc)); err != nil {
			return fmt.Errorf("create AffinityClass %s: %w", dc, err)
		}
	}
	return cp.AddNodes(ctx, zoneNodes())
}

// zoneClass returns a class that selects the zone of the same name.
func zoneClass(name string) *v1alpha1.AffinityClass {
	return objects.Class(name, map[string]string{zone: name})
}

// zoneNodes returns three nodes in each of the zones dc1 and dc2.
func zoneNodes() []controlplane.NodeSpec {
	var specs []controlplane.NodeSpec
	for _, dc := range []string{"dc1", "dc2"} {
		for i := range 3 {
			specs = append(specs, controlplane.NodeSpec{
				Name: fmt.Sprintf("%s-%c", dc, 'a'+i), Labels: map[string]string{zone: dc},
			})
		}
	}
	return specs
}
