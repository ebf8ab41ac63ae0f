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

// Options configures an installation. The zero value runs one server with the values in LabelledOnly.
type Options struct {
	Flags []string // appended to the server's flags; the last of two equal flags wins
	Env   []string // extra environment of the server process
	// URL, if set, replaces the server's address in the webhook configurations, for example to put a
	// proxy in between.
	URL string
	// Values are chart values, in the syntax of helm's --set. Install takes the roles, the policies, the
	// webhook configurations and the server's flags and configuration from the chart with these values.
	Values []string
	// ValuesFiles are files of chart values, which Values override. A relative path starts at the
	// repository's root.
	ValuesFiles []string
	// ChartDefaults leaves out LabelledOnly, which otherwise comes before ValuesFiles.
	ChartDefaults bool
}

// Platform is an installed affinity webhook.
type Platform struct {
	ControlPlane *controlplane.ControlPlane
	// Client has administrator permissions, and supports AffinityClasses, Tenants and the built-in
	// kinds.
	Client client.Client
	// URL, Probes and Metrics are the URLs of the server's webhook, probe and metrics endpoints.
	URL, Probes, Metrics string
	certificates         string
}

// Install installs everything and waits until the API server calls the webhook.
func Install(ctx context.Context, cp *controlplane.ControlPlane, options Options) (*Platform, error) {
	p, err := Prepare(ctx, cp)
	if err != nil {
		return nil, err
	}
	if options.ChartDefaults || len(options.Values) > 0 || len(options.ValuesFiles) > 0 {
		return p, p.installValues(ctx, options)
	}
	if err := p.Serve(ctx, options); err != nil {
		return nil, err
	}
	url := p.URL
	if options.URL != "" {
		url = options.URL
	}
	return p, p.Webhooks(ctx, url)
}

// Prepare is Install without the server and the webhook configurations, for tests that set those up
// themselves.
func Prepare(ctx context.Context, cp *controlplane.ControlPlane) (*Platform, error) {
	p := &Platform{ControlPlane: cp, certificates: filepath.Join(cp.Dir(), "serving")}
	if err := p.connect(); err != nil {
		return nil, err
	}
	return p, p.installPrerequisites(ctx)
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

	objects, err := Rendered(ctx, nil, "rbac/*", "readers/*", "policy/*")
	if err != nil {
		return err
	}
	if err := p.Apply(ctx, objects...); err != nil {
		return err
	}
	return p.waitForCRDs(ctx)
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
	objects, err := Rendered(ctx, nil, "webhook/*")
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
