package envtest

import (
	"context"
	"path/filepath"
	"testing"

	"k8s.io/apimachinery/pkg/runtime"
	clientgoscheme "k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/controller-runtime/pkg/envtest"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

const root = "../../../.."

var (
	cp *controlplane.ControlPlane
	// config has administrator permissions.
	config *rest.Config
)

func TestMain(m *testing.M) {
	harness.Main(m, &cp, controlplane.Options{Components: controlplane.APIOnly()}, func(context.Context) (err error) {
		if config, err = cp.RESTConfig(); err != nil {
			return err
		}
		_, err = envtest.InstallCRDs(config, envtest.CRDInstallOptions{ErrorIfPathMissing: true, Paths: []string{
			filepath.Join(root, "config", "crd"),
			filepath.Join(root, "test", "cluster", "crd", "helm.toolkit.fluxcd.io_helmreleases.yaml"),
		}})
		return err
	})
}

// adminClient returns a client with administrator permissions.
func adminClient(t *testing.T) client.Client {
	t.Helper()
	return newClient(t, config)
}

// clientAs returns a client that impersonates the user and groups.
func clientAs(t *testing.T, user string, groups ...string) client.Client {
	t.Helper()
	other := rest.CopyConfig(config)
	other.Impersonate = rest.ImpersonationConfig{UserName: user, Groups: append(groups, "system:authenticated")}
	return newClient(t, other)
}

func newClient(t *testing.T, config *rest.Config) client.Client {
	t.Helper()
	scheme := runtime.NewScheme()
	for _, add := range []func(*runtime.Scheme) error{clientgoscheme.AddToScheme, v1alpha1.AddToScheme, tenantv1.AddToScheme} {
		if err := add(scheme); err != nil {
			t.Fatal(err)
		}
	}
	c, err := client.New(config, client.Options{Scheme: scheme})
	if err != nil {
		t.Fatal(err)
	}
	return c
}
