package install

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	authorizationv1 "k8s.io/api/authorization/v1"
	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// installer runs helm and kubectl as a user who belongs to no privileged group.
type installer struct {
	t   *testing.T
	env []string
}

func newInstaller(t *testing.T) *installer {
	t.Helper()
	kubeconfig, err := cluster.Kubeconfig(installerName, installerName)
	objects.Must(t, err)
	home := t.TempDir()
	return &installer{t: t, env: append(os.Environ(), "KUBECONFIG="+kubeconfig, "KUBECACHEDIR="+home,
		"HELM_CACHE_HOME="+home, "HELM_CONFIG_HOME="+home, "HELM_DATA_HOME="+home, "HELM_NAMESPACE="+platform.Namespace)}
}

// try runs a program from bin/. An error includes the program's output.
func (u *installer) try(stdin, program string, args ...string) (string, error) {
	path, err := controlplane.Binary(program)
	if err != nil {
		return "", err
	}
	command := exec.Command(path, args...) // no context: it also runs during cleanup
	command.Env, command.Stdin = u.env, strings.NewReader(stdin)
	out, err := command.CombinedOutput()
	if err != nil {
		return string(out), fmt.Errorf("%s %s: %w\n%s", program, strings.Join(args, " "), err, out)
	}
	return string(out), nil
}

func (u *installer) kubectl(args ...string) {
	u.t.Helper()
	_, err := u.try("", "kubectl", args...)
	objects.Must(u.t, err)
}

// shell runs commands of the manual with the current chart, and returns their output. Helm ignores the
// version of a chart in a directory.
func (u *installer) shell(script string) string {
	u.t.Helper()
	path := os.Getenv("PATH")
	for _, program := range []string{"affinityctl", "helm", "kubectl"} {
		binary, err := controlplane.Binary(program)
		objects.Must(u.t, err)
		path = filepath.Dir(binary) + string(os.PathListSeparator) + path
	}
	command := exec.CommandContext(u.t.Context(), "bash", "-euo", "pipefail", "-c", script)
	command.Env = slices.Concat(u.env, []string{"PATH=" + path, "CHART=" + currentChart, "VERSION=0.0.0"})
	out, err := command.CombinedOutput()
	if err != nil {
		u.t.Fatalf("%s: %v\n%s", script, err, out)
	}
	return string(out)
}

// keptObjectsAreCurrent is true if the objects that survive an uninstall exist, and come from the current chart.
var keptObjectsAreCurrent bool

// install installs a chart until the test ends, and returns Helm's output.
func (u *installer) install(chart string, flags ...string) string {
	u.t.Helper()
	if chart != currentChart {
		keptObjectsAreCurrent = false
	}
	u.t.Cleanup(func() {
		_, err := u.try("", "helm", "uninstall", platform.Server, "--ignore-not-found")
		objects.Must(u.t, err)
	})
	out, err := u.try("", "helm", append([]string{"install", platform.Server, chart, "--create-namespace"}, flags...)...)
	objects.Must(u.t, err)
	return out
}

// upgrade upgrades the release to the current chart.
func (u *installer) upgrade(flags ...string) {
	u.t.Helper()
	_, err := u.try("", "helm", append([]string{"upgrade", platform.Server, currentChart}, flags...)...)
	objects.Must(u.t, err)
}

// createEventually retries kubectl apply until the API server has picked up the release's CRDs
// and webhook configurations.
func (u *installer) createEventually(manifest string, flags ...string) {
	u.t.Helper()
	harness.Eventually(u.t, func() error {
		_, err := u.try(manifest, "kubectl", append([]string{"apply", "--filename=-"}, flags...)...)
		return err
	})
}

const application = `
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc1}
---
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata: {name: web}
spec:
  interval: 5m
  chartRef: {kind: HelmChart, name: web}
  values: {affinityClass: dc1}
`

// goodDeployment and badPod belong to the application. Both take its namespace as an argument.
const goodDeployment = `
apiVersion: apps/v1
kind: Deployment
metadata:
  name: good
  labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: %s}
spec:
  selector:
    matchLabels: {app: good}
  template:
    metadata:
      labels: {app: good}
    spec:
      nodeSelector: {topology.kubernetes.io/zone: dc1}
      containers: [{name: app, image: app}]
`

const badPod = `
apiVersion: v1
kind: Pod
metadata:
  generateName: bad-
  labels: {helm.toolkit.fluxcd.io/name: web, helm.toolkit.fluxcd.io/namespace: %s}
spec:
  nodeSelector: {topology.kubernetes.io/zone: dc2}
  containers: [{name: app, image: app}]
`

// checkEnforcement governs a new namespace, and checks that a Pod that violates its class is denied
// and that a Deployment that satisfies the class gets its Pod.
func (u *installer) checkEnforcement(namespace string) {
	t := u.t
	t.Helper()
	in := "--namespace=" + namespace
	u.kubectl("create", "namespace", namespace)
	// After an upgrade, the API server applies the old chart's admission policies until it reloads them.
	harness.Eventually(t, func() error {
		_, err := u.try("", "kubectl", "label", "namespace", namespace, "affinity.cozystack.io/enforce=deny")
		return err
	})
	u.createEventually(application, in)
	harness.Eventually(t, func() error {
		_, err := u.try(fmt.Sprintf(badPod, namespace), "kubectl", "create", "--filename=-", in)
		if err == nil || !strings.Contains(err.Error(), "denied the request") || !strings.Contains(err.Error(), `class "dc1"`) {
			return fmt.Errorf("want a denial that names the class, got: %w", err)
		}
		return nil
	})
	u.createEventually(fmt.Sprintf(goodDeployment, namespace), in)
	// The class label shows that the server read the Pod's ReplicaSet and Deployment.
	harness.Holds(t, "the Deployment has a Pod with the class label", func() bool {
		var pods corev1.PodList
		objects.Must(t, cluster.Client.List(t.Context(), &pods, client.InNamespace(namespace),
			client.MatchingLabels{"app": "good", "apps.cozystack.io/affinity-class": "dc1"}))
		return len(pods.Items) == 1
	})
}

// checkCanGet waits until the server's ServiceAccount may get each resource. It asks with a
// SubjectAccessReview, because the CRDs need not exist.
func checkCanGet(t *testing.T, resources ...string) {
	t.Helper()
	for _, qualified := range resources {
		resource, group, _ := strings.Cut(qualified, ".")
		harness.Holds(t, "the server may get "+qualified, func() bool {
			review := &authorizationv1.SubjectAccessReview{Spec: authorizationv1.SubjectAccessReviewSpec{
				User:               platform.Account,
				ResourceAttributes: &authorizationv1.ResourceAttributes{Verb: "get", Group: group, Resource: resource},
			}}
			objects.Must(t, cluster.Client.Create(t.Context(), review))
			return review.Status.Allowed
		})
	}
}
