package lineage

import (
	"context"
	"testing"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

var (
	cp *controlplane.ControlPlane
	// config has administrator credentials.
	config *rest.Config
)

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{Components: controlplane.APIOnly()}, func(context.Context) (err error) {
		config, err = cp.RESTConfig()
		return err
	})
}
