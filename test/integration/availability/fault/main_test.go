// Package fault_test breaks the webhook server and its dependencies under load, and checks the
// responses during and after each fault.
//
// In a namespace in deny mode, three invariants hold under every fault:
//
//   - A Pod that violates its class is never admitted.
//   - A Pod that satisfies its class is rejected only with a retryable error: 503, or the API
//     server's own error when it cannot call the webhook.
//   - The server recovers on its own when the fault ends.
//
// Most tests break something that they all share, so they run one at a time. A test may be
// parallel only if it injects its fault through its own apiProxy and replica.
//
// Panics cannot be triggered from outside. The unit tests of package webhook cover them.
package fault_test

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
	cp        *controlplane.ControlPlane
	installed *platform.Platform
	// service stands in for the Service that the API server calls. It starts with mainServer.
	service *balancer
)

func TestMain(m *testing.M) {
	options := controlplane.Options{
		// These tests need controllers to create Pods, but no scheduler or nodes.
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
	}
	harness.Main(m, &cp, options, setUp)
}

func setUp(ctx context.Context) error {
	var err error
	if service, err = newBalancer(); err != nil {
		return err
	}
	if installed, err = install(ctx, cp, service); err != nil {
		return err
	}
	for _, name := range []string{"dc1", "dc2"} {
		if err := installed.Client.Create(ctx, newClass(name)); err != nil {
			return fmt.Errorf("create AffinityClass %s: %w", name, err)
		}
	}
	return nil
}

// install installs the webhook on a control plane, behind a balancer.
func install(ctx context.Context, on *controlplane.ControlPlane, behind *balancer) (*platform.Platform, error) {
	prepared, err := platform.Prepare(ctx, on, platform.Options{})
	if err != nil {
		return nil, err
	}
	if err := prepared.Serve(ctx); err != nil {
		return nil, err
	}
	behind.add(platform.Server, prepared.URL)
	return prepared, prepared.Webhooks(ctx, behind.url)
}

// newClass returns a class that selects the zone of the same name.
func newClass(name string) *v1alpha1.AffinityClass {
	return objects.Class(name, map[string]string{zone: name})
}
