// Package sequences_test makes random changes to classes, Tenants and releases, using the real API
// server and webhook. It compares the results with an independent model of the rules.
package sequences_test

import (
	"context"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const zone = "topology.kubernetes.io/zone"

var (
	cp    *controlplane.ControlPlane
	world *platform.Platform
)

func TestMain(m *testing.M) {
	options := controlplane.Options{Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager}}
	harness.Main(m, &cp, options, setUp)
}

func setUp(ctx context.Context) error {
	var err error
	if world, err = platform.Install(ctx, cp, platform.Options{}); err != nil {
		return err
	}
	world.Client = retryClient{world.Client}
	if err := cp.CreateNamespace(ctx, "tenant-root", nil); err != nil {
		return err
	}
	for _, name := range spaces {
		labels := map[string]string{"affinity.cozystack.io/enforce": "deny", "affinity.cozystack.io/inject": "false"} // the model has no injection
		if name != plain {
			labels["affinity.cozystack.io/tenant"] = "true"
		}
		if err := cp.CreateNamespace(ctx, name, labels); err != nil {
			return err
		}
	}
	return nil
}
