// Package preview_test runs "affinityctl preview" on a real control plane, applies the same manifest,
// and compares the prediction with what the API server, the controllers and the scheduler did.
package preview_test

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

var (
	cp  *controlplane.ControlPlane
	api client.Client
)

func TestMain(m *testing.M) {
	options := optionalPlugins()
	options.WebhookClientCertificate = true // without it, a dry run shows no names
	harness.Main(m, &cp, options, func(ctx context.Context) error {
		installed, err := platform.Install(ctx, cp, platform.Options{})
		if err == nil {
			api = installed.Client
		}
		return err
	})
}

// scenario is a Deployment in a namespace of its own, which has two nodes of 4 CPUs to itself:
// NAME-a in zone a, and NAME-b in zone b. In every text, NAME stands for the scenario's name.
type scenario struct {
	labels  map[string]string // of the namespace
	objects string            // applied first
	running *deployment       // the Deployment that runs before the update, if any
	deployment

	nodes    []string // where the new Pods end up, sorted; "" is a Pod that stays Pending
	rejected string   // part of the API server's error, if it creates no Pod
	dryRun   string   // part of the server's own preview
}

type deployment struct {
	replicas                       int
	class, strategy, spec, request string
}

func (d deployment) manifest(image string) string {
	return fmt.Sprintf(`
apiVersion: apps/v1
kind: Deployment
metadata: {name: web, annotations: {%s: %q}}
spec:
  replicas: %d
  strategy: {%s}
  selector: {matchLabels: {app: web}}
  template:
    metadata: {labels: {app: web}}
    spec: {nodeSelector: {scenario: NAME}, containers: [{name: main, image: %q, resources: {requests: {%s}}}], %s}
`, policy.ClassAnnotation, d.class, d.replicas, d.strategy, image, d.request, d.spec)
}

func scenarios() map[string]scenario {
	const (
		runtimeClass = "{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: NAME}, handler: h, overhead: {podFixed: {cpu: 500m}}, scheduling: {nodeSelector: {zone: b}}}"
		class        = "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: NAME}, spec: {nodeSelector: {zone: b}}}"
	)
	limitRange := func(item string) string {
		return "{apiVersion: v1, kind: LimitRange, metadata: {name: limits}, spec: {limits: [{type: Container, " + item + "}]}}"
	}
	deny := map[string]string{policy.EnforceLabel: "deny"}
	noInjection := map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "false"}
	large := deployment{replicas: 2, request: "cpu: 3"}
	return map[string]scenario{
		"runtime": {labels: noInjection, objects: runtimeClass + "\n---\n" + class, deployment: deployment{replicas: 2, class: "NAME", spec: "runtimeClassName: NAME", request: "cpu: 2"},
			nodes: []string{"", "NAME-b"}, dryRun: "1 of 2 Pods"},
		"defaults": {labels: deny, objects: limitRange("default: {cpu: 3}"), deployment: deployment{replicas: 3}, nodes: []string{"", "NAME-a", "NAME-b"}, dryRun: "2 of 3 Pods"},
		"limit":    {objects: limitRange("default: {cpu: 1}"), deployment: large, rejected: "must be less than or equal to cpu limit"},
		"quota": {objects: "{apiVersion: v1, kind: ResourceQuota, metadata: {name: q}, spec: {hard: {requests.cpu: 8}}}",
			deployment: deployment{replicas: 1}, rejected: "must specify requests.cpu"},
		"injected": {objects: class, deployment: deployment{replicas: 2, class: "NAME"}, nodes: []string{"NAME-b", "NAME-b"}, dryRun: "NAME-b 2"},
		"denied":   {labels: noInjection, objects: class, deployment: deployment{replicas: 1, class: "NAME"}, rejected: "denied the request", dryRun: "no Pod would be created"},
		"stalls":   {labels: deny, running: &large, deployment: large, nodes: []string{""}, dryRun: "stalls"},
		"rolls": {running: &large, deployment: deployment{replicas: 2, request: "cpu: 3", strategy: "rollingUpdate: {maxUnavailable: 1}"},
			nodes: []string{"NAME-a", "NAME-b"}},
	}
}

func TestPreview_PredictsWhatHappens(t *testing.T) {
	for name, s := range scenarios() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := commands{t, name}
			s.prepare(c)
			updated, want := s.manifest("new"), strings.ReplaceAll(fmt.Sprintf("%q", s.nodes), "NAME", name)
			items := c.preview(updated, "-f", "-")
			if predicted := fmt.Sprintf("%q", winners(items)); s.rejected == "" && predicted != want || s.rejected != "" && items[0].Verdict != "Unsatisfiable" {
				t.Errorf("predicted %+v, want the nodes %s or the rejection %q", items, want, s.rejected)
			}
			if s.dryRun != "" {
				harness.Eventually(t, func() error { // the server's watches may lag
					if out := c.kubectl(updated, "apply", "--dry-run=server", "-f", "-"); !strings.Contains(out, strings.ReplaceAll(s.dryRun, "NAME", name)) {
						return fmt.Errorf("the dry run lacks %q:\n%s", s.dryRun, out)
					}
					return nil
				})
			}
			c.kubectl(updated, "apply", "-f", "-")
			harness.Eventually(t, func() error {
				if s.rejected != "" {
					return c.failsToCreate(s.rejected)
				}
				return c.hasPods("new", want)
			})
			if s.rejected != "" {
				return
			}
			for _, after := range [][]item{c.preview("", "deployment/web"), c.preview(updated, "-f", "-")} {
				if got := fmt.Sprintf("%q", winners(after)); got != want || slices.ContainsFunc(after, func(i item) bool { return i.Running == (i.Winner == "") }) {
					t.Errorf("afterwards the preview shows %+v, want Pods that keep running on %s", after, want)
				}
			}
		})
	}
}

func (s *scenario) prepare(c commands) {
	var nodes []controlplane.NodeSpec
	for _, zone := range []string{"a", "b"} {
		nodes = append(nodes, controlplane.NodeSpec{Name: c.name + "-" + zone, Labels: map[string]string{"scenario": c.name, "zone": zone},
			Capacity: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4")}})
	}
	if err := errors.Join(cp.AddNodes(c.Context(), nodes), cp.CreateNamespace(c.Context(), c.name, s.labels)); err != nil {
		c.Fatal(err)
	}
	if s.objects != "" {
		c.kubectl(s.objects, "apply", "-f", "-")
	}
	if strings.Contains(s.objects, "ResourceQuota") {
		c.kubectl("", "wait", "resourcequota/q", "--for=jsonpath={.status.used}", "--timeout=2m")
	}
	if s.running != nil {
		c.kubectl(s.running.manifest("old"), "apply", "-f", "-")
		c.kubectl("", "rollout", "status", "deployment/web", "--timeout=2m")
	}
}

// item holds the fields of one Pod in the report.
type item struct {
	Verdict, Winner, Rejected string
	Running                   bool
	OldPods                   int
}

// winners returns the sorted nodes of the Pods. A stalled rollout creates no further Pod.
func winners(items []item) (nodes []string) {
	for _, i := range items {
		if nodes = append(nodes, i.Winner); i.OldPods > 0 {
			break
		}
	}
	slices.Sort(nodes)
	return nodes
}

// commands runs programs in the namespace of a scenario.
type commands struct {
	*testing.T
	name string
}

func (c commands) command(stdin, program string, args ...string) *exec.Cmd {
	path, err := controlplane.Binary(program)
	if err != nil {
		c.Fatal(err)
	}
	command := exec.CommandContext(c.Context(), path, append(args, "-n", c.name)...)
	command.Env = controlplane.Env("HOME="+c.TempDir(), "KUBECONFIG="+cp.Kubeconfig())
	command.Stdin = strings.NewReader("---\n" + strings.ReplaceAll(stdin, "NAME", c.name)) // kubectl reads a leading { as JSON
	return command
}

func (c commands) kubectl(stdin string, args ...string) string {
	c.Helper()
	out, err := c.command(stdin, "kubectl", args...).CombinedOutput()
	if err != nil {
		c.Fatalf("kubectl %v: %v\n%s", args, err, out)
	}
	return string(out)
}

func (c commands) preview(stdin string, args ...string) []item {
	c.Helper()
	var report struct{ Items []item }
	var stderr strings.Builder
	command := c.command(stdin, "affinityctl", append([]string{"preview", "-o", "json"}, args...)...)
	command.Stderr = &stderr
	out, runErr := command.Output() // the status is not 0 if a Pod does not fit
	if err := json.Unmarshal(out, &report); err != nil || len(report.Items) == 0 {
		c.Fatalf("preview %v: %v\n%s%s", args, errors.Join(runErr, err), out, &stderr)
	}
	return report.Items
}

// hasPods returns an error unless the scheduler has tried all Pods with an image, with this result.
func (c commands) hasPods(image, want string) error {
	var pods corev1.PodList
	if err := api.List(c.Context(), &pods, client.InNamespace(c.name)); err != nil {
		return err
	}
	var nodes []string
	for i := range pods.Items {
		if pod := &pods.Items[i]; pod.Spec.Containers[0].Image == image && len(pod.Status.Conditions) > 0 {
			nodes = append(nodes, pod.Spec.NodeName)
		}
	}
	if slices.Sort(nodes); fmt.Sprintf("%q", nodes) != want {
		return fmt.Errorf("the Pods are on %q, want %s", nodes, want)
	}
	return nil
}

// failsToCreate returns an error unless the Deployment reports that its Pods are rejected.
func (c commands) failsToCreate(message string) error {
	var d appsv1.Deployment
	if err := api.Get(c.Context(), client.ObjectKey{Namespace: c.name, Name: "web"}, &d); err != nil {
		return err
	}
	for _, condition := range d.Status.Conditions {
		if condition.Type == appsv1.DeploymentReplicaFailure && strings.Contains(condition.Message, message) {
			return nil
		}
	}
	return fmt.Errorf("no condition reports %q: %+v", message, d.Status.Conditions)
}
