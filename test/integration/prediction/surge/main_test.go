// Package surge_test audits drains with package surge and then performs them on a running control
// plane. The real controllers recreate the evicted Pods, and the real scheduler places them and the
// placeholder.
//
// test/integration/prediction/placement does the same for single Pods. Package surge has the unit tests of placeholder
// sizes and audits.
package surge_test

import (
	"context"
	"testing"

	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

var (
	cp  *controlplane.ControlPlane
	api client.Client
)

// space is the namespace of all test objects.
const space = "shop"

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{}, setUp)
}

func setUp(ctx context.Context) error {
	var err error
	if api, err = cp.Client(); err != nil {
		return err
	}
	return cp.CreateNamespace(ctx, space, nil)
}
