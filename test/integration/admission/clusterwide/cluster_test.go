// Package clusterwide_test checks reservedNodes, platformNamespaces.all and the default class with the real API
// server, controllers and scheduler. KWOK stands in for the kubelets.
package clusterwide_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
	ctrllog "sigs.k8s.io/controller-runtime/pkg/log"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// cluster is a control plane with the nodes general, spare and gpu, and a class for each. The class general is
// the default, and gpu is exclusive.
type cluster struct{ *platform.Platform }

func init() { ctrllog.SetLogger(logr.Discard()) }

func start(t *testing.T, values ...string) cluster {
	t.Helper()
	installed, err := platform.Install(t.Context(), controlplane.ForTest(t, controlplane.Options{}), platform.Options{Values: values})
	objects.Must(t, err)
	c := cluster{installed}
	objects.Must(t, c.ControlPlane.AddNodes(t.Context(), []controlplane.NodeSpec{node("general", "general"), node("spare", "spare"), node("gpu", "gpu")}))
	c.expect(t, 0, "created", "", "kubectl apply -f testdata/policy.yaml")
	return c
}

func node(name, pool string) controlplane.NodeSpec {
	spec := controlplane.NodeSpec{Name: name, Labels: map[string]string{"pool": pool}}
	if pool == "gpu" {
		spec.Taints = []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}
	}
	return spec
}

// run runs kubectl or affinityctl as an administrator. It returns the exit code, and all output on one line.
func (c cluster) run(t *testing.T, stdin, line string) (int, string) {
	t.Helper()
	words := strings.Fields(line)
	path, err := controlplane.Binary(words[0])
	objects.Must(t, err)
	command := exec.CommandContext(t.Context(), path, words[1:]...)
	command.Env, command.Stdin = controlplane.Env("HOME="+c.ControlPlane.Dir(), "KUBECONFIG="+c.ControlPlane.Kubeconfig()), strings.NewReader("---\n"+stdin)
	out, err := command.CombinedOutput()
	if command.ProcessState == nil {
		t.Fatal(err)
	}
	return command.ProcessState.ExitCode(), strings.Join(strings.Fields(string(out)), " ")
}

// try returns an error unless a command has the exit code, and its output matches the pattern.
func (c cluster) try(t *testing.T, code int, pattern, stdin, line string) error {
	t.Helper()
	if got, out := c.run(t, stdin, line); got != code || !regexp.MustCompile(pattern).MatchString(out) {
		return fmt.Errorf("%s %s: got exit code %d, want %d and %q: %s", line, stdin, got, code, pattern, out)
	}
	return nil
}

func (c cluster) expect(t *testing.T, code int, pattern, stdin, line string) {
	t.Helper()
	if err := c.try(t, code, pattern, stdin, line); err != nil {
		t.Error(err)
	}
}

// await is like expect for a result that a watch or a controller brings about.
func (c cluster) await(t *testing.T, code int, pattern, stdin, line string) {
	t.Helper()
	harness.Eventually(t, func() error { return c.try(t, code, pattern, stdin, line) })
}

// checkCommand exports the policy and the nodes, and returns the command that checks a manifest against them.
func (c cluster) checkCommand(t *testing.T, flags string) string {
	t.Helper()
	_, exported := c.run(t, "", "kubectl get affinityclasses,namespaces,nodes -o json")
	file := filepath.Join(t.TempDir(), "cluster.json")
	objects.Must(t, os.WriteFile(file, []byte(exported), 0o600))
	return "affinityctl check -f - --classes " + file + " --platform-all=off --platform-inject=false --reserved-nodes=deny " + flags
}

// createNamespace creates a Namespace with the given YAML in its metadata, and its ServiceAccount.
func (c cluster) createNamespace(t *testing.T, name, metadata string) {
	t.Helper()
	objects.Must(t, c.Client.Create(t.Context(), decode[corev1.Namespace](t, namespace(name, metadata))))
	objects.Must(t, client.IgnoreAlreadyExists(c.Client.Create(t.Context(), &corev1.ServiceAccount{ObjectMeta: metav1.ObjectMeta{Namespace: name, Name: "default"}})))
}

func decode[T any](t *testing.T, text string) *T {
	t.Helper()
	object := new(T)
	objects.Must(t, yaml.UnmarshalStrict([]byte(text), object))
	return object
}

const (
	create = "kubectl create -f -"
	dryRun = create + " --dry-run=server"
	// selector prints the warnings about a new Pod, and then the pool that it selects.
	selector = dryRun + " -o jsonpath=pool=<{.spec.nodeSelector.pool}>"

	toleratesGPU = "tolerations: [{key: gpu, operator: Exists}], "
	toleratesAll = "tolerations: [{operator: Exists}], "
	hostPath     = "volumes: [{name: root, hostPath: {path: /}}], "
)

func namespace(name, metadata string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Namespace, metadata: {name: %s, %s}}", name, metadata)
}

func pod(namespace, name, spec string) string {
	return fmt.Sprintf("{apiVersion: v1, kind: Pod, metadata: {namespace: %s, name: %s}, spec: {containers: [{name: c, image: i}], %s}}", namespace, name, spec)
}

func workload(kind, namespace, name, spec string) string {
	version, selector := "apps/v1", "{matchLabels: {app: "+name+"}}"
	if kind == "ReplicationController" {
		version, selector = "v1", "{app: "+name+"}"
	}
	return fmt.Sprintf(`{apiVersion: %s, kind: %s, metadata: {namespace: %s, name: %s}, spec: {selector: %s,
template: {metadata: {labels: {app: %[4]s}}, spec: {containers: [{name: c, image: i}], %[6]s}}}}`, version, kind, namespace, name, selector, spec)
}

// awaitNodes waits until the Pods of a workload are on exactly these nodes, which are sorted.
func (c cluster) awaitNodes(t *testing.T, namespace, name string, want ...string) {
	t.Helper()
	harness.Eventually(t, func() error {
		var pods corev1.PodList
		objects.Must(t, c.Client.List(t.Context(), &pods, client.InNamespace(namespace), client.MatchingLabels{"app": name}))
		var got []string
		for i := range pods.Items {
			got = append(got, pods.Items[i].Spec.NodeName)
		}
		slices.Sort(got)
		if !slices.Equal(got, want) {
			return fmt.Errorf("the Pods of %s/%s are on %q, want %q", namespace, name, got, want)
		}
		return nil
	})
}

// checkOutage stops the server, and checks that the cluster does not depend on it. waitForServer must be off, and
// the namespace system must have the node agent "agent".
func (c cluster) checkOutage(t *testing.T) {
	objects.Must(t, c.ControlPlane.Terminate(platform.Server))
	c.createNamespace(t, "late", "")
	c.expect(t, 0, "created", workload("Deployment", "late", "plain", "nodeSelector: {pool: spare}"), create)
	c.awaitNodes(t, "late", "plain", "spare")
	objects.Must(t, c.ControlPlane.AddNodes(t.Context(), []controlplane.NodeSpec{node("new", "gpu")}))
	c.awaitNodes(t, "system", "agent", "general", "gpu", "new", "spare")
	for _, spec := range []string{toleratesGPU, toleratesAll, "nodeName: gpu"} {
		c.expect(t, 1, "failed calling webhook .reserved-nodes-closed", pod("late", "p", spec), dryRun)
	}

	// survey.json has the scheduling fields of the Pod templates of the public charts that it names.
	var survey []struct {
		Chart, Name string
		Spec        corev1.PodSpec
		HostPath    bool
	}
	text, err := os.ReadFile("../../../testdata/survey.json")
	objects.Must(t, errors.Join(err, json.Unmarshal(text, &survey)))
	if len(survey) != 49 {
		t.Fatalf("read %d templates, want 49", len(survey))
	}
	for _, template := range survey {
		p := decode[corev1.Pod](t, pod("late", "p", hostPath))
		template.Spec.Containers = p.Spec.Containers
		if template.HostPath {
			template.Spec.Volumes = p.Spec.Volumes
		}
		p.Spec = template.Spec
		if err := c.Client.Create(t.Context(), p, client.DryRunAll); err != nil {
			t.Errorf("%s of chart %s: %v", template.Name, template.Chart, err)
		}
	}
}

// annotateUnreadable names a class on an object that the server may not read. Standard mode rejects that, so the
// namespace is in warn mode for that one write.
func (c cluster) annotateUnreadable(t *testing.T, namespace, object, class string) {
	t.Helper()
	annotate := "kubectl annotate -n " + namespace + " " + object + " affinity.cozystack.io/class=" + class
	label := "kubectl label namespace " + namespace + " affinity.cozystack.io/enforce"

	c.expect(t, 1, "extraOwnerKinds", "", annotate)
	c.expect(t, 0, "labeled", "", label+"=warn")
	c.await(t, 0, "annotated", "", annotate)
	c.expect(t, 0, "unlabeled", "", label+"-")
}
