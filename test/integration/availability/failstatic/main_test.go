// Package failstatic_test stops the admission server on a cluster with failStatic, and checks what the real
// API server, controllers and scheduler then do. KWOK stands in for the kubelets, and pgop for a database
// operator.
package failstatic_test

import (
	"context"
	"encoding/json"
	"fmt"
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/test/integration/delivery/charts"
)

const (
	zone          = corev1.LabelTopologyZone
	replayedLabel = "affinity.cozystack.io/replayed"
)

var (
	cp        *controlplane.ControlPlane
	installed *platform.Platform
)

func TestMain(m *testing.M) { harness.Main(m, &cp, controlplane.Options{}, setUp) }

func setUp(ctx context.Context) (err error) {
	if installed, err = platform.InstallFailStatic(ctx, cp, true); err != nil {
		return err
	}
	nodes := []controlplane.NodeSpec{
		{Name: "gpu", Labels: map[string]string{"region": "us", "gpu": "true"}, Taints: []corev1.Taint{{Key: "gpu", Effect: corev1.TaintEffectNoSchedule}}},
		{Name: "us", Labels: map[string]string{"region": "us"}},
	}
	for _, name := range []string{"z1", "z2", "z3"} {
		nodes = append(nodes, controlplane.NodeSpec{Name: name, Labels: map[string]string{"region": "eu", zone: name}})
	}
	if err := cp.AddNodes(ctx, nodes); err != nil {
		return err
	}
	if _, err := run(ctx, "", "kubectl", "apply", "-f", "testdata/policy.yaml"); err != nil {
		return err
	}
	return charts.RunOperator(ctx, cp)
}

// run runs kubectl or affinityctl as an administrator, and returns its standard output.
func run(ctx context.Context, stdin, program string, args ...string) ([]byte, error) {
	path, err := controlplane.Binary(program)
	if err != nil {
		return nil, err
	}
	var stderr strings.Builder
	command := exec.CommandContext(ctx, path, args...)
	command.Env, command.Stdin, command.Stderr = []string{"HOME=" + cp.Dir(), "KUBECONFIG=" + cp.Kubeconfig()}, strings.NewReader("---\n"+stdin), &stderr
	out, err := command.Output()
	if err != nil {
		err = fmt.Errorf("%s %s: %w\n%s%s", program, strings.Join(args, " "), err, out, &stderr)
	}
	return out, err
}

func kubectl(t *testing.T, args string) string {
	t.Helper()
	out, err := run(t.Context(), "", "kubectl", strings.Fields(args)...)
	objects.Must(t, err)
	return string(out)
}

// govern creates a namespace in deny mode. With injection, the first allowed class is its default.
func govern(t *testing.T, name string, inject bool, allowed string) {
	t.Helper()
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
		Name: name, Labels: map[string]string{policy.EnforceLabel: "deny"}, Annotations: map[string]string{policy.AllowedClassesAnnotation: allowed},
	}}
	if inject {
		namespace.Labels[policy.InjectLabel], namespace.Annotations[policy.DefaultClassAnnotation] = "true", strings.Split(allowed, ",")[0]
	}
	objects.Must(t, installed.Client.Create(t.Context(), namespace))
	harness.Eventually(t, func() error {
		return installed.Client.Get(t.Context(), client.ObjectKey{Namespace: name, Name: "default"}, &corev1.ServiceAccount{})
	})
}

// duringOutage runs a function while the server is stopped.
func duringOutage(t *testing.T, do func()) {
	t.Helper()
	objects.Must(t, cp.Terminate(platform.Server))
	defer func() { objects.Must(t, cp.Restart(t.Context(), platform.Server)) }()
	do()
}

// awaitCoverage waits until status gives each workload of a namespace the wanted reason to wait, which is
// "" for one that is covered.
func awaitCoverage(t *testing.T, namespace string, want map[string]string) {
	t.Helper()
	harness.Eventually(t, func() error {
		var report struct {
			Outage []struct {
				Object struct{ Name string }
				Reason string
			}
		}
		out, err := run(t.Context(), "", "affinityctl", "status", "-n", namespace, "-o", "json")
		if json.Unmarshal(out, &report) != nil {
			return fmt.Errorf("no report: %w", err)
		}
		got := map[string]string{}
		for _, workload := range report.Outage {
			got[workload.Object.Name] = workload.Reason
		}
		if diff := cmp.Diff(want, got); diff != "" {
			return fmt.Errorf("coverage in %s (-want +got):\n%s", namespace, diff)
		}
		return nil
	})
}

// createSet creates a ReplicaSet with one replica, and returns the Pod that its controller would create.
func createSet(t *testing.T, namespace, name string, edit func(*appsv1.ReplicaSet)) *corev1.Pod {
	t.Helper()
	set := &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name}}
	set.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": name}}
	set.Spec.Template.Labels, set.Spec.Template.Spec.Containers = map[string]string{"app": name}, []corev1.Container{{Name: "main", Image: "app"}}
	set.Spec.Template.Spec.AutomountServiceAccountToken = new(false) // its volume has a random name
	if edit != nil {
		edit(set)
	}
	objects.Must(t, installed.Client.Create(t.Context(), set))
	pod := &corev1.Pod{ObjectMeta: set.Spec.Template.ObjectMeta, Spec: set.Spec.Template.Spec}
	pod.Namespace, pod.Name = namespace, name+"-next"
	pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("ReplicaSet"))}
	return pod
}

// dryRun returns the Pod that would be stored, without the fields that differ between two requests.
func dryRun(t *testing.T, pod *corev1.Pod) (*corev1.Pod, error) {
	stored := pod.DeepCopy()
	if err := installed.Client.Create(t.Context(), stored, client.DryRunAll); err != nil {
		return nil, err
	}
	stored.UID, stored.CreationTimestamp, stored.ManagedFields = "", metav1.Time{}, nil
	return stored, nil
}

// awaitAdmission waits until the API server admits or denies a Pod, as wanted. It learns of policies and
// their parameters through watches.
func awaitAdmission(t *testing.T, pod *corev1.Pod, want bool) {
	t.Helper()
	harness.Eventually(t, func() error {
		if _, err := dryRun(t, pod); (err == nil) != want {
			return fmt.Errorf("%s/%s: want admitted=%t, got error %v", pod.Namespace, pod.Name, want, err)
		}
		return nil
	})
}
