// Package platform installs the affinity webhook on a test control plane, for the demo and the
// tests. It applies the chart's CRDs, roles, admission policies and webhook configurations, and
// runs the real server as a process with the chart's ServiceAccount.
//
// Networking and certificates are stand-ins: the webhook configurations name a Service that
// resolves to loopback, and their caBundle is the control plane's CA. Package test/integration/installation/install tests
// the chart with Helm and without these changes.
package platform

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	utilruntime "k8s.io/apimachinery/pkg/util/runtime"
	"k8s.io/client-go/kubernetes/scheme"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// Namespace is the server's namespace in config/.
const Namespace = "affinity-system"

// Server is the name of the server's process, for ControlPlane.Kill, Restart and similar methods.
const Server = "affinity-webhook"

// The kinds are registered once, because parallel tests read the global scheme.
func init() {
	utilruntime.Must(v1alpha1.AddToScheme(scheme.Scheme))
	utilruntime.Must(tenantv1.AddToScheme(scheme.Scheme))
}

// Options configures an installation. The zero value runs one server with the chart's default values.
type Options struct {
	// Values are chart values, in the syntax of helm's --set. The roles, the policies, the webhook configurations and
	// the server's flags and configuration come from the chart with these values.
	Values []string
	// ValuesFiles are files of chart values, which Values override.
	ValuesFiles []string

	Flags []string // appended to the server's flags; the last of two equal flags wins
	Env   []string // extra environment of the server process
}

// Platform is an installed affinity webhook.
type Platform struct {
	ControlPlane *controlplane.ControlPlane
	// Client has administrator permissions, and supports AffinityClasses, Tenants and the built-in
	// kinds.
	Client client.Client
	// URL, Probes and Metrics are the URLs of the server's webhook, probe and metrics endpoints.
	URL, Probes, Metrics string

	options      Options
	certificates string
}

// Install installs everything and waits until the API server calls the webhook.
func Install(ctx context.Context, cp *controlplane.ControlPlane, options Options) (*Platform, error) {
	p, err := Prepare(ctx, cp, options)
	if err != nil {
		return nil, err
	}
	return p, p.Start(ctx)
}

// Prepare is Install without the server and the webhook configurations. Start adds both, or Serve and Webhooks one each.
func Prepare(ctx context.Context, cp *controlplane.ControlPlane, options Options) (*Platform, error) {
	p := &Platform{ControlPlane: cp, options: options, certificates: filepath.Join(cp.Dir(), "serving")}
	if err := p.connect(); err != nil {
		return nil, err
	}
	return p, p.installPrerequisites(ctx)
}

// Start starts the server, and waits until the API server calls it.
func (p *Platform) Start(ctx context.Context) error {
	if err := p.Serve(ctx); err != nil {
		return err
	}
	return p.Webhooks(ctx, p.URL)
}

// Upgrade restarts the server with other options, and applies the chart with their values. Unlike
// helm upgrade, it has a short outage and deletes no object.
func (p *Platform) Upgrade(ctx context.Context, options Options) error {
	if err := p.ControlPlane.Terminate(Server); err != nil {
		return err
	}
	p.options = options
	if err := p.applyRolesAndPolicies(ctx); err != nil {
		return err
	}
	return p.Start(ctx)
}

func (p *Platform) connect() error {
	config, err := p.ControlPlane.RESTConfig()
	if err != nil {
		return err
	}
	p.Client, err = client.New(config, client.Options{Scheme: scheme.Scheme})
	return err
}

// installPrerequisites applies the CRDs, roles and admission policies that must exist before the
// server starts.
func (p *Platform) installPrerequisites(ctx context.Context) error {
	if err := p.ControlPlane.CreateNamespace(ctx, Namespace, nil); err != nil {
		return err
	}
	if err := p.Apply(ctx, loopbackService()); err != nil {
		return err
	}
	for _, dir := range []string{"config/crd", "test/cluster/crd"} {
		objects, err := Manifests(dir)
		if err != nil {
			return err
		}
		if err := p.Apply(ctx, objects...); err != nil {
			return err
		}
	}

	if err := p.applyRolesAndPolicies(ctx); err != nil {
		return err
	}
	return p.waitForCRDs(ctx)
}

func (p *Platform) applyRolesAndPolicies(ctx context.Context) error {
	objects, err := p.options.Render(ctx, "rbac/*", "readers/*", "policy/*")
	if err != nil {
		return err
	}
	return p.Apply(ctx, objects...)
}

// Webhooks applies the webhook configurations for a server at url, and waits until the API server
// calls it.
func (p *Platform) Webhooks(ctx context.Context, url string) error {
	if err := p.Configure(ctx, url); err != nil {
		return err
	}
	return p.Enforced(ctx)
}

// Configure is Webhooks without the wait, for a server that is not running.
func (p *Platform) Configure(ctx context.Context, url string) error {
	objects, err := p.options.Render(ctx, "webhook/*")
	if err != nil {
		return err
	}
	return p.Point(ctx, url, objects...)
}

// Point applies the given webhook configurations for a server at url.
func (p *Platform) Point(ctx context.Context, url string, objects ...*unstructured.Unstructured) error {
	for _, object := range objects {
		if err := redirectWebhooks(object, url, p.ControlPlane.CA().CertPEM()); err != nil {
			return err
		}
	}
	return p.Apply(ctx, objects...)
}

// Issue writes a serving certificate that expires at end, or in a year if end is zero. A running
// server reloads it.
func (p *Platform) Issue(end time.Time) error {
	if end.IsZero() {
		end = time.Now().AddDate(1, 0, 0)
	}
	pair, err := p.ControlPlane.CA().IssueServingUntil(end, "127.0.0.1", "localhost", loopback+"."+Namespace+".svc")
	if err != nil {
		return err
	}
	if err := os.MkdirAll(p.certificates, 0o700); err != nil {
		return err
	}
	for name, text := range map[string][]byte{"tls.crt": pair.Cert, "tls.key": pair.Key} {
		if err := os.WriteFile(filepath.Join(p.certificates, name), text, 0o600); err != nil {
			return fmt.Errorf("write the serving certificate: %w", err)
		}
	}
	return nil
}
