package install

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	admissionv1 "k8s.io/api/admissionregistration/v1"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const egressConfigFile = "egress.yaml"

// serviceProxy stands in for the Service network. The API server sends it an HTTP CONNECT for
// each webhook connection, and it forwards only the Service addresses that a test registered.
type serviceProxy struct {
	backends sync.Map // Service address -> loopback address
}

// startServiceProxy listens on a socket in dir and writes the API server's egress configuration
// there. The proxy runs until the process exits.
func startServiceProxy(dir string) (*serviceProxy, error) {
	socket := filepath.Join(dir, "proxy.sock")
	listener, err := net.Listen("unix", socket)
	if err != nil {
		return nil, err
	}
	proxy := &serviceProxy{}
	server := &http.Server{Handler: proxy, ReadHeaderTimeout: time.Minute}
	go func() { fmt.Fprintln(os.Stderr, "service proxy:", server.Serve(listener)) }()
	config := fmt.Sprintf(`apiVersion: apiserver.k8s.io/v1beta1
kind: EgressSelectorConfiguration
egressSelections:
  - name: cluster
    connection: {proxyProtocol: HTTPConnect, transport: {uds: {udsName: %q}}}
`, socket)
	return proxy, os.WriteFile(filepath.Join(dir, egressConfigFile), []byte(config), 0o600)
}

func (p *serviceProxy) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	address, ok := p.backends.Load(r.RequestURI)
	if !ok {
		http.Error(w, "no endpoints for "+r.RequestURI, http.StatusBadGateway)
		return
	}
	backend, err := net.Dial("tcp", address.(string))
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadGateway)
		return
	}
	defer backend.Close()
	caller, _, err := http.NewResponseController(w).Hijack()
	if err != nil {
		http.Error(w, err.Error(), http.StatusInternalServerError)
		return
	}
	defer caller.Close()
	// A failure below closes the tunnel, which the API server reports.
	_, _ = io.WriteString(caller, "HTTP/1.1 200 OK\r\n\r\n")
	go func() {
		_, _ = io.Copy(backend, caller)
		backend.Close()
	}()
	_, _ = io.Copy(caller, backend)
}

// startServer stands in for the kubelet: it runs the Deployment's container as a process behind
// the Service until the test ends.
func startServer(t *testing.T) {
	t.Helper()
	runProgram(t, currentServer(t))
	connectService(t)
}

func currentServer(t *testing.T) string {
	t.Helper()
	program, err := controlplane.Binary(platform.Server)
	objects.Must(t, err)
	return program
}

// runProgram runs a build of the server as the Deployment's container, until the test ends.
func runProgram(t *testing.T, program string) {
	t.Helper()
	pod := get(t, platform.Server, &appsv1.Deployment{}).Spec.Template.Spec
	args := slices.Clone(pod.Containers[0].Args)
	for _, mount := range pod.Containers[0].VolumeMounts {
		volume := pod.Volumes[slices.IndexFunc(pod.Volumes, func(v corev1.Volume) bool { return v.Name == mount.Name })]
		dir := writeVolume(t, &volume)
		for i := range args {
			args[i] = strings.Replace(args[i], "="+mount.MountPath, "="+dir, 1)
		}
	}
	process, err := cluster.LocalProcess(platform.Server)
	objects.Must(t, err)
	// The last of two equal flags wins: keep the loopback addresses, but not the certificate directory.
	loopback := slices.DeleteFunc(process.Args, func(arg string) bool { return strings.HasPrefix(arg, "--cert-dir=") })
	process.Path, process.Args = program, slices.Concat(args, loopback)
	objects.Must(t, cp.Run(t.Context(), process))
	t.Cleanup(func() { objects.Must(t, cp.Kill(platform.Server)) })
}

// connectService lets the API server reach the process that runProgram started last.
func connectService(t *testing.T) {
	t.Helper()
	service := get(t, platform.Server, &corev1.Service{})
	address := fmt.Sprintf("%s:%d", service.Spec.ClusterIP, service.Spec.Ports[0].Port)
	network.backends.Store(address, strings.TrimPrefix(cluster.URL, "https://"))
}

// writeVolume writes the files of a Secret or ConfigMap volume to a new directory.
func writeVolume(t *testing.T, volume *corev1.Volume) string {
	t.Helper()
	files := map[string][]byte{}
	switch {
	case volume.Secret != nil:
		files = get(t, volume.Secret.SecretName, &corev1.Secret{}).Data
	case volume.ConfigMap != nil:
		for name, text := range get(t, volume.ConfigMap.Name, &corev1.ConfigMap{}).Data {
			files[name] = []byte(text)
		}
	default:
		t.Fatalf("volume %s is neither a Secret nor a ConfigMap", volume.Name)
	}
	dir := t.TempDir()
	for name, content := range files {
		objects.Must(t, os.WriteFile(filepath.Join(dir, name), content, 0o600))
	}
	return dir
}

// installCertManagerCRDs installs minimal Certificate and Issuer CRDs until the test ends.
func installCertManagerCRDs(t *testing.T, u *installer) {
	t.Helper()
	const crds = "testdata/cert-manager"
	u.kubectl("apply", "--filename", crds)
	u.kubectl("wait", "--for=condition=Established", "--filename", crds)
	t.Cleanup(func() { u.kubectl("delete", "--filename", crds) })
}

// issueCertificate stands in for cert-manager's controllers: it issues the chart's serving
// Certificate and injects the CA into the webhook configurations that ask for it. It returns the CA.
func issueCertificate(t *testing.T) []byte {
	t.Helper()
	certificate := get(t, platform.Server, &unstructured.Unstructured{Object: map[string]any{"apiVersion": "cert-manager.io/v1", "kind": "Certificate"}})
	secretName, _, err := unstructured.NestedString(certificate.Object, "spec", "secretName")
	objects.Must(t, err)
	hosts, _, err := unstructured.NestedStringSlice(certificate.Object, "spec", "dnsNames")
	objects.Must(t, err)
	ca := createTLSSecret(t, secretName, hosts...)
	injectCA(t, ca)
	return ca
}

// injectCA stands in for the injector of cert-manager 1.21. It adds its CA to the stored ones, and applies the
// name and caBundle of every webhook server-side, which makes it a co-owner of each.
func injectCA(t *testing.T, ca []byte) {
	t.Helper()
	for _, configuration := range listWebhookConfigurations(t) {
		if configuration.object.GetAnnotations()["cert-manager.io/inject-ca-from"] != platform.Namespace+"/"+platform.Server {
			continue
		}
		var webhooks []any
		for _, name := range configuration.names {
			bundle := configuration.clients[name].CABundle
			if !bytes.Contains(bundle, ca) {
				bundle = slices.Concat(bundle, ca)
			}
			webhooks = append(webhooks, map[string]any{"name": name, "clientConfig": map[string]any{"caBundle": base64.StdEncoding.EncodeToString(bundle)}})
		}

		kind, err := cluster.Client.GroupVersionKindFor(configuration.object)
		objects.Must(t, err)
		applied := &unstructured.Unstructured{Object: map[string]any{"webhooks": webhooks}}
		applied.SetGroupVersionKind(kind)
		applied.SetName(configuration.object.GetName())
		objects.Must(t, cluster.Client.Apply(t.Context(), client.ApplyConfigurationFromUnstructured(applied), client.FieldOwner("cert-manager-cainjector"), client.ForceOwnership))
	}
}

// webhookConfiguration is a mutating or validating configuration, and its clientConfigs by webhook name.
type webhookConfiguration struct {
	object  client.Object
	names   []string // in the stored order
	clients map[string]*admissionv1.WebhookClientConfig
}

func listWebhookConfigurations(t *testing.T) (all []webhookConfiguration) {
	t.Helper()
	var mutating admissionv1.MutatingWebhookConfigurationList
	objects.Must(t, cluster.Client.List(t.Context(), &mutating))
	for _, config := range mutating.Items {
		var names []string
		clients := map[string]*admissionv1.WebhookClientConfig{}
		for i, webhook := range config.Webhooks {
			names = append(names, webhook.Name)
			clients[webhook.Name] = &config.Webhooks[i].ClientConfig
		}
		all = append(all, webhookConfiguration{&config, names, clients})
	}
	var validating admissionv1.ValidatingWebhookConfigurationList
	objects.Must(t, cluster.Client.List(t.Context(), &validating))
	for _, config := range validating.Items {
		var names []string
		clients := map[string]*admissionv1.WebhookClientConfig{}
		for i, webhook := range config.Webhooks {
			names = append(names, webhook.Name)
			clients[webhook.Name] = &config.Webhooks[i].ClientConfig
		}
		all = append(all, webhookConfiguration{&config, names, clients})
	}
	return all
}

// createTLSSecret creates a Secret with a certificate for the hosts, signed by a new CA, until the
// test ends. It returns the CA's certificate.
func createTLSSecret(t *testing.T, name string, hosts ...string) []byte {
	t.Helper()
	ca, err := controlplane.NewAuthority(name)
	objects.Must(t, err)
	pair, err := ca.IssueServing(hosts...)
	objects.Must(t, err)
	secret := &corev1.Secret{
		ObjectMeta: metav1.ObjectMeta{Namespace: platform.Namespace, Name: name},
		Data:       map[string][]byte{corev1.TLSCertKey: pair.Cert, corev1.TLSPrivateKeyKey: pair.Key, "ca.crt": ca.CertPEM()},
	}
	objects.Must(t, cluster.Client.Create(t.Context(), secret))
	t.Cleanup(func() { objects.Must(t, cluster.Client.Delete(context.Background(), secret)) })
	return ca.CertPEM()
}

// get reads the named object from the release namespace.
func get[T client.Object](t *testing.T, name string, object T) T {
	t.Helper()
	objects.Must(t, cluster.Client.Get(t.Context(), client.ObjectKey{Namespace: platform.Namespace, Name: name}, object))
	return object
}
