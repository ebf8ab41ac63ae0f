package cozystack

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

// The tests share one control plane. They do not run in parallel, because one restarts the server.
var (
	cp    *controlplane.ControlPlane
	world *platform.Platform
	api   applicationAPI
	// clientCA signs the client certificate that kube-apiserver presents to the webhook.
	clientCA *controlplane.Authority
)

func TestMain(m *testing.M) {
	controlplane.RequireForPackage()
	if err := run(m); err != nil {
		fmt.Fprintln(os.Stderr, err)
		os.Exit(1)
	}
}

func run(m *testing.M) (err error) {
	ctrl.SetLogger(logr.Discard())
	dir, err := os.MkdirTemp("", "cozystack")
	if err != nil {
		return err
	}
	defer os.RemoveAll(dir)
	admissionConfig, err := writeAdmissionConfig(dir)
	if err != nil {
		return err
	}
	cp, err = controlplane.Start(context.Background(), controlplane.Options{
		Flags: map[string][]string{controlplane.APIServer: {"--admission-control-config-file=" + admissionConfig}},
		Log:   os.Stderr,
	})
	if err != nil {
		return err
	}
	defer func() {
		if err != nil {
			cp.KeepLogs()
		}
		err = errors.Join(err, cp.Stop())
	}()
	if err := setUp(context.Background()); err != nil {
		return err
	}
	if m.Run() != 0 {
		return errors.New("tests failed")
	}
	return nil
}

// writeAdmissionConfig writes a configuration with which kube-apiserver presents a client
// certificate to webhooks, and returns its path.
func writeAdmissionConfig(dir string) (path string, err error) {
	if clientCA, err = controlplane.NewAuthority("webhook clients"); err != nil {
		return "", err
	}
	pair, err := clientCA.IssueClient("kube-apiserver")
	if err != nil {
		return "", err
	}
	user, err := json.Marshal(map[string][]byte{"client-certificate-data": pair.Cert, "client-key-data": pair.Key})
	if err != nil {
		return "", err
	}
	kubeconfig, path := filepath.Join(dir, "kubeconfig"), filepath.Join(dir, "admission.yaml")
	config := "apiVersion: apiserver.config.k8s.io/v1\nkind: AdmissionConfiguration\nplugins:\n"
	for _, plugin := range []string{"MutatingAdmissionWebhook", "ValidatingAdmissionWebhook"} {
		config += fmt.Sprintf("- {name: %s, configuration: {apiVersion: apiserver.config.k8s.io/v1, kind: WebhookAdmissionConfiguration, kubeConfigFile: %q}}\n", plugin, kubeconfig)
	}
	return path, errors.Join(
		os.WriteFile(kubeconfig, fmt.Appendf(nil, "apiVersion: v1\nkind: Config\nusers: [{name: '*', user: %s}]\n", user), 0o600),
		os.WriteFile(path, []byte(config), 0o600),
	)
}

// setUp creates the stand-ins for Cozystack, and then installs the chart.
func setUp(ctx context.Context) error {
	config, err := cp.RESTConfig()
	if err != nil {
		return err
	}
	if api.client, err = client.NewWithWatch(config, client.Options{}); err != nil {
		return err
	}
	world = &platform.Platform{ControlPlane: cp, Client: api.client}
	if err := applyDirectory(ctx, "test/cluster/crd"); err != nil {
		return err
	}
	if err := api.start(ctx); err != nil {
		return err
	}
	if err := kubectl(ctx, "wait", "--for=condition=Established", "--timeout=2m", "crd", "--all"); err != nil {
		return err
	}
	if err := kubectl(ctx, "wait", "--for=condition=Available", "--timeout=2m", "apiservice/v1alpha1."+appsGroup); err != nil {
		return err
	}
	if err := applyDirectory(ctx, "test/integration/delivery/cozystack/testdata"); err != nil {
		return err
	}
	if err := cp.CreateNamespace(ctx, platform.Namespace, nil); err != nil {
		return err
	}
	if err := install(ctx); err != nil {
		return err
	}
	for _, zone := range []string{"dc1", "dc2", "dc3"} {
		class := object(`{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: %s}, spec: {nodeSelector: {zone: %[1]s}}}`, zone)
		if err := world.Apply(ctx, class); err != nil {
			return err
		}
		if err := cp.AddNodes(ctx, []controlplane.NodeSpec{{Name: zone, Labels: map[string]string{"zone": zone}}}); err != nil {
			return err
		}
	}
	return charts.Run(ctx, cp, "test/integration/delivery/cozystack/testdata")
}

func applyDirectory(ctx context.Context, dir string) error {
	objects, err := platform.Manifests(dir)
	if err != nil {
		return err
	}
	return world.Apply(ctx, objects...)
}

// install applies the chart with the profile, in deny mode and with client certificates required.
// It runs the server as a process, with the arguments of the chart's Deployment.
func install(ctx context.Context, values ...string) error {
	root, err := controlplane.Root()
	if err != nil {
		return err
	}
	chart := filepath.Join(root, "charts", platform.Server)
	args := []string{"template", platform.Server, chart, "--namespace", platform.Namespace, "--values", filepath.Join(chart, "values-cozystack.yaml")}
	// Cozystack passes _cluster and _namespace to every Package.
	for _, value := range append([]string{"platformNamespaces.mode=deny", "clients.caConfigMap=clients", "certificates.provider=helm",
		"_cluster.root-host=example.org", "_namespace.host=example.org"}, values...) {
		args = append(args, "--set", value)
	}
	text, err := execute(ctx, "helm", args...)
	if err != nil {
		return err
	}
	var (
		webhooks   []*unstructured.Unstructured
		deployment appsv1.Deployment
	)
	for document := range strings.SplitSeq(text, "\n---\n") {
		rendered := &unstructured.Unstructured{}
		if err := yaml.Unmarshal([]byte(document), &rendered.Object); err != nil {
			return err
		}
		switch kind := rendered.GetKind(); {
		case kind == "":
		case kind == "Deployment":
			err = runtime.DefaultUnstructuredConverter.FromUnstructured(rendered.Object, &deployment)
		case strings.HasSuffix(kind, "WebhookConfiguration"):
			webhooks = append(webhooks, rendered)
		default:
			err = world.Apply(ctx, rendered)
		}
		if err != nil {
			return err
		}
	}
	if err := serve(ctx, deployment.Spec.Template.Spec.Containers[0].Args); err != nil {
		return err
	}
	err = world.Apply(ctx, object(`{apiVersion: v1, kind: Service, metadata: {name: loopback, namespace: %s},
		spec: {type: ExternalName, externalName: 127.0.0.1}}`, platform.Namespace))
	if err != nil {
		return err
	}
	if err := world.Point(ctx, world.URL, webhooks...); err != nil {
		return err
	}
	return world.Enforced(ctx)
}

// serve starts the server with a container's arguments, and files in place of its volumes.
func serve(ctx context.Context, args []string) error {
	config := &corev1.ConfigMap{}
	if err := world.Client.Get(ctx, client.ObjectKey{Namespace: platform.Namespace, Name: platform.Server}, config); err != nil {
		return err
	}
	pair, err := cp.CA().IssueServing("127.0.0.1", "loopback."+platform.Namespace+".svc")
	if err != nil {
		return err
	}
	dir := filepath.Join(cp.Dir(), "volumes")
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return err
	}
	for name, content := range map[string][]byte{
		"tls.crt": pair.Cert, "tls.key": pair.Key, "ca.crt": clientCA.CertPEM(), "config.yaml": []byte(config.Data["config.yaml"]),
	} {
		if err := os.WriteFile(filepath.Join(dir, name), content, 0o600); err != nil {
			return err
		}
	}
	process, err := world.LocalProcess(platform.Server)
	if err != nil {
		return err
	}
	process.Args = slices.Concat(args, process.Args, []string{ // the last of two equal flags wins
		"--cert-dir=" + dir, "--client-ca=" + filepath.Join(dir, "ca.crt"), "--config=" + filepath.Join(dir, "config.yaml"),
	})
	return cp.Run(ctx, process)
}

func kubectl(ctx context.Context, args ...string) error {
	_, err := execute(ctx, "kubectl", append(args, "--kubeconfig", cp.Kubeconfig(), "--cache-dir", filepath.Join(cp.Dir(), "kubectl"))...)
	return err
}

// execute runs a program from bin/ and returns its standard output.
func execute(ctx context.Context, program string, args ...string) (string, error) {
	path, err := controlplane.Binary(program)
	if err != nil {
		return "", err
	}
	var stderr strings.Builder
	command := exec.CommandContext(ctx, path, args...)
	command.Stderr = &stderr
	out, err := command.Output()
	if err != nil {
		return "", fmt.Errorf("%s %s: %w: %s", program, args[0], err, &stderr)
	}
	return string(out), nil
}

// object formats and parses a YAML object in flow style.
func object(format string, args ...any) *unstructured.Unstructured {
	o := &unstructured.Unstructured{}
	if err := yaml.Unmarshal([]byte(strings.Join(strings.Fields(fmt.Sprintf(format, args...)), " ")), o); err != nil {
		panic(err)
	}
	return o
}

func helmRelease(namespace, name string) *unstructured.Unstructured {
	return object(`{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {namespace: %q, name: %q}}`, namespace, name)
}
