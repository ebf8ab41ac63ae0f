package nonblocking_test

import (
	"os/exec"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// useLabelledOnly replaces the package's cluster until the test ends, because the default installation has no
// ungoverned namespace to return to. The test must not be parallel.
func useLabelledOnly(t *testing.T) {
	t.Helper()
	sharedPlane, sharedInstallation := cp, installed
	t.Cleanup(func() { cp, installed = sharedPlane, sharedInstallation })
	cp = controlplane.ForTest(t, controlplane.Options{})
	objects.Must(t, setUp(t.Context(), platform.Options{Values: []string{platform.LabelledOnly}}))
}

func adoptUndo(t *testing.T, namespace string, flags ...string) (string, error) {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	command := exec.CommandContext(t.Context(), path, append([]string{"adopt", namespace, "--undo", "--kubeconfig", cp.Kubeconfig()}, flags...)...)
	command.Env = controlplane.Env("HOME=" + t.TempDir())
	out, err := command.CombinedOutput()
	return string(out), err
}

// userFields returns the parts of a stored release that a user or the server writes.
func userFields(t *testing.T, release *unstructured.Unstructured) []any {
	t.Helper()
	stored := release.DeepCopy()
	if err := installed.Client.Get(t.Context(), client.ObjectKeyFromObject(release), stored); err != nil {
		t.Fatal(err)
	}
	spec := stored.Object["spec"].(map[string]any)
	return []any{stored.GetLabels(), stored.GetAnnotations(), spec["values"], spec["postRenderers"]}
}

func enforceLabel(t *testing.T, name string) string {
	t.Helper()
	var namespace corev1.Namespace
	if err := installed.Client.Get(t.Context(), client.ObjectKey{Name: name}, &namespace); err != nil {
		t.Fatal(err)
	}
	return namespace.Labels[policy.EnforceLabel]
}

// After --undo --apply, each release equals its twin in a namespace that was never governed.
func TestAdoptUndo_RestoresReleases(t *testing.T) {
	useLabelledOnly(t)
	governed, plain := governedNamespace(t, "undo", policy.Deny), "undo-plain"
	if err := cp.CreateNamespace(t.Context(), plain, nil); err != nil {
		t.Fatal(err)
	}
	var releases, twins []*unstructured.Unstructured
	for name, annotations := range map[string]map[string]string{
		"scheduling": nil,
		"values":     {delivery.ValuesAnnotation: "{nodeSelector: nodeSelector, worker.affinity: affinity}"},
		"renderer":   {delivery.FormAnnotation: "postRenderer"},
		"overridden": {delivery.InjectAnnotation: "false", delivery.FormAnnotation: string(delivery.Scheduling)},
		"none":       {delivery.FormAnnotation: "none"},
	} {
		release := newRelease(governed, name, "dc1")
		release.SetAnnotations(annotations)
		values := release.Object["spec"].(map[string]any)["values"].(map[string]any)
		values["nodeSelector"], values["replicas"] = map[string]any{"disk": "ssd"}, int64(9007199254740993)
		if name == "none" {
			values[delivery.SchedulingKey] = map[string]any{"affinityClass": "dc1"}
		}
		twin := release.DeepCopy()
		twin.SetNamespace(plain)
		for _, object := range []client.Object{release, twin} {
			if _, err := create(t, object); err != nil {
				t.Fatal(err)
			}
		}
		releases, twins = append(releases, release), append(twins, twin)
	}
	differences := func() (diffs []string) {
		for i := range releases {
			if diff := cmp.Diff(userFields(t, twins[i]), userFields(t, releases[i]), cmpopts.EquateEmpty()); diff != "" {
				diffs = append(diffs, releases[i].GetName()+":\n"+diff)
			}
		}
		return diffs
	}

	out, err := adoptUndo(t, governed)
	if err != nil || strings.Count(out, "Would remove") != 1+len(releases) || strings.Count(out, "Flux then upgrades") != 4 {
		t.Errorf("the plan: %v\n%s", err, out)
	}
	if len(differences()) != len(releases) || enforceLabel(t, governed) != "deny" {
		t.Fatal("the plan changed something, or nothing was derived")
	}
	if out, err := adoptUndo(t, governed, "--apply"); err != nil || enforceLabel(t, governed) != "" {
		t.Fatalf("--apply: %v\n%s", err, out)
	}
	for _, diff := range differences() {
		t.Errorf("-never governed +undone, %s", diff)
	}
	if out, err := adoptUndo(t, governed, "--apply"); err != nil || !strings.Contains(out, "Nothing to undo") {
		t.Errorf("the second --apply: %v\n%s", err, out)
	}
}

// Without its own label, a platform namespace would take the platform's stricter mode.
func TestAdoptUndo_KeepsLabelOfPlatformNamespace(t *testing.T) {
	const name, platformLabel = "undo-platform", "platform.example.org/tenant"
	useLabelledOnly(t)
	hooks, err := platform.Rendered(t.Context(), []string{platform.LabelledOnly, "platformNamespaces.labelKey=" + platformLabel}, "webhook/mutating.yaml")
	objects.Must(t, err)
	objects.Must(t, installed.Point(t.Context(), installed.URL, hooks...))
	objects.Must(t, cp.CreateNamespace(t.Context(), name, map[string]string{policy.EnforceLabel: "audit", platformLabel: "a"}))

	wantRefusal := func(flags ...string) {
		t.Helper()
		if out, err := adoptUndo(t, name, flags...); err == nil || !strings.Contains(out, "excludedNamespaces") || enforceLabel(t, name) != "audit" {
			t.Fatalf("%v: %v, label %q\n%s", flags, err, enforceLabel(t, name), out)
		}
	}
	wantRefusal("--apply") // while the namespace has no release
	if _, err := create(t, newRelease(name, "web", "dc1")); err != nil {
		t.Fatal(err)
	}
	wantRefusal("--apply", "--platform-label", platformLabel)
	wantRefusal("--apply")
}
