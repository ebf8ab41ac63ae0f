package e2e_test

import (
	"bytes"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"helm.sh/helm/v4/pkg/action"
	chart "helm.sh/helm/v4/pkg/chart/v2"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/kube"
	"k8s.io/cli-runtime/pkg/genericclioptions"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

const helmTimeout = 5 * time.Minute

// helm is the Helm SDK, configured like `helm --namespace affinity-system`.
type helm struct {
	config *action.Configuration
	chart  *chart.Chart
}

func newHelm(t *testing.T, cp *controlplane.ControlPlane) *helm {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	loaded, err := loader.LoadDir(filepath.Join(root, "charts", "affinity-webhook"))
	if err != nil {
		t.Fatal(err)
	}
	kubeconfig, into := cp.Kubeconfig(), namespace
	flags := genericclioptions.NewConfigFlags(true)
	flags.KubeConfig, flags.Namespace = &kubeconfig, &into
	h := &helm{config: action.NewConfiguration(), chart: loaded}
	if err := h.config.Init(flags, namespace, "secret"); err != nil {
		t.Fatal(err)
	}
	return h
}

// install waits until Helm finds every object ready, including the Certificates.
func (h *helm) install(t *testing.T) {
	t.Helper()
	install := action.NewInstall(h.config)
	install.ReleaseName, install.Namespace, install.CreateNamespace = name, namespace, true
	install.Timeout, install.WaitStrategy = helmTimeout, kube.StatusWatcherStrategy
	install.PostRenderer = portRewriter{}
	if _, err := install.RunWithContext(t.Context(), h.chart, map[string]any{}); err != nil {
		t.Fatalf("helm install: %v", err)
	}
}

func (h *helm) upgrade(t *testing.T) {
	t.Helper()
	upgrade := action.NewUpgrade(h.config)
	upgrade.Namespace = namespace
	upgrade.Timeout, upgrade.WaitStrategy = helmTimeout, kube.StatusWatcherStrategy
	upgrade.PostRenderer = portRewriter{}
	if _, err := upgrade.RunWithContext(t.Context(), name, h.chart, map[string]any{}); err != nil {
		t.Fatalf("helm upgrade: %v", err)
	}
}

func (h *helm) uninstall(t *testing.T) {
	t.Helper()
	uninstall := action.NewUninstall(h.config)
	uninstall.Timeout, uninstall.WaitStrategy = helmTimeout, kube.StatusWatcherStrategy
	if _, err := uninstall.Run(name); err != nil {
		t.Fatalf("helm uninstall: %v", err)
	}
}

// portRewriter is a post-renderer that replaces port 443 in the Service and the webhooks with an
// unprivileged port.
type portRewriter struct{}

var privileged = regexp.MustCompile(`(?m)^(\s*(?:- )?port: )443$`)

// Run implements postrenderer.PostRenderer.
func (portRewriter) Run(manifests *bytes.Buffer) (*bytes.Buffer, error) {
	return bytes.NewBuffer(privileged.ReplaceAll(manifests.Bytes(), []byte("${1}"+webhookPort))), nil
}
