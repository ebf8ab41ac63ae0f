package charts_test

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os/exec"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
)

// adoptionFixture is a set of twenty releases in an ungoverned namespace. They cycle through
// adoptedCharts, whose last chart ignores its class.
type adoptionFixture struct{ release }

var adoptedCharts = []string{"web", "stateful", "cron", "db", "forgetful"}

const adoptedReleases = 20

func (a adoptionFixture) chartOf(i int) string { return adoptedCharts[i%len(adoptedCharts)] }

// releasesOf returns the sorted names of the releases that use the given charts.
func (a adoptionFixture) releasesOf(charts ...string) (names []string) {
	for i := range adoptedReleases {
		if slices.Contains(charts, a.chartOf(i)) {
			names = append(names, fmt.Sprintf("%s/r%02d", a.namespace, i))
		}
	}
	return names
}

func (a adoptionFixture) deploy(t *testing.T) {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), a.namespace, nil); err != nil {
		t.Fatal(err)
	}
	for i := range adoptedReleases {
		a.chart = a.chartOf(i)
		object := a.object()
		object.SetName(fmt.Sprintf("r%02d", i))
		object.SetLabels(nil)
		object.SetAnnotations(map[string]string{policy.ClassAnnotation: "dc1"})
		if err := world.Client.Create(t.Context(), object); err != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error { return a.checkAll(t, "installed", func(r *lineage.Release) bool { return r.Settled() }) })
}

// checkAll returns nil if every release satisfies the predicate.
func (a adoptionFixture) checkAll(t *testing.T, what string, so func(*lineage.Release) bool) error {
	t.Helper()
	list := &unstructured.UnstructuredList{}
	list.SetGroupVersionKind(a.object().GroupVersionKind())
	if err := world.Client.List(t.Context(), list, client.InNamespace(a.namespace)); err != nil {
		return err
	}
	for i := range list.Items {
		if release := lineage.ReadRelease(list.Items[i].Object); !so(release) {
			return fmt.Errorf("%s is not %s: %+v", list.Items[i].GetName(), what, release)
		}
	}
	return nil
}

type adoption struct {
	Mode, Next policy.Mode
	Awaited    []string
	Exempt     []struct{ Controller, Creator string }
	Audit      struct {
		Summary  struct{ Underived int }
		Releases []struct {
			Release  string
			Findings []struct{ Verdict string }
		}
	}
}

func (a *adoption) deniedReleases() (names []string) {
	for _, r := range a.Audit.Releases {
		if len(r.Findings) > 0 {
			names = append(names, r.Release)
		}
	}
	return names
}

func (a adoptionFixture) adopt(t *testing.T, code int, flags ...string) *adoption {
	t.Helper()
	path, err := controlplane.Binary("affinityctl")
	if err != nil {
		t.Fatal(err)
	}
	var out, said bytes.Buffer
	command := exec.CommandContext(t.Context(), path, append([]string{"adopt", a.namespace, "-o", "json", "--kubeconfig", cp.Kubeconfig()}, flags...)...)
	command.Stdout, command.Stderr, command.Env = &out, &said, controlplane.Env("HOME="+t.TempDir())
	began := time.Now()
	if err := command.Run(); err != nil && !errors.As(err, new(*exec.ExitError)) {
		t.Fatal(err)
	}
	found := &adoption{}
	if err := json.Unmarshal(out.Bytes(), found); err != nil || command.ProcessState.ExitCode() != code {
		t.Fatalf("affinityctl adopt %v exited with %d, want %d: %v\n%s%s", flags, command.ProcessState.ExitCode(), code, err, &out, &said)
	}
	t.Logf("affinityctl adopt %v: mode %q after %.0f s\n%s", flags, found.Mode, time.Since(began).Seconds(), &said)
	return found
}

// Adoption upgrades the charts with their classes before anything is denied, and reports what would
// be denied. Following its advice brings the namespace to deny mode without a denial.
func TestAdopt_NamespaceOfCharts(t *testing.T) {
	useLabelledOnly(t)
	a := adoptionFixture{release{namespace: "adopted-charts"}}
	a.deploy(t)
	if predicted := a.adopt(t, 0); predicted.Next != policy.Audit || predicted.Audit.Summary.Underived != adoptedReleases {
		t.Errorf("predicted: next %q, %d releases to be given their class", predicted.Next, predicted.Audit.Summary.Underived)
	}

	stopped := a.adopt(t, 1, "--apply")
	if diff := cmp.Diff(a.releasesOf("forgetful"), stopped.deniedReleases()); diff != "" || stopped.Mode != policy.Audit || len(stopped.Awaited) > 0 {
		t.Errorf("stopped in mode %q, waiting for %v; would be denied (-want +got):\n%s", stopped.Mode, stopped.Awaited, diff)
	}
	if err := a.checkAll(t, "upgraded", func(r *lineage.Release) bool { return r.Settled() }); err != nil {
		t.Error(err)
	}

	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{
		Namespaces: []string{a.namespace}, OwnerKind: &v1alpha1.OwnerKind{Group: "apps", Kind: "ReplicaSet"}, Reason: "its chart forgets"}}
	exemption.Name = "forgetful"
	for _, e := range stopped.Exempt {
		if e.Controller == "ReplicaSet.apps" {
			exemption.Spec.Usernames = []string{e.Creator}
		}
	}
	if err := world.Client.Create(t.Context(), exemption); err != nil {
		t.Fatal(err)
	}
	if denies := a.adopt(t, 0, "--apply"); denies.Mode != policy.Deny {
		t.Errorf("it is in mode %q", denies.Mode)
	}
	a.recreatePods(t)
	a.assertNoDenials(t)
}

// recreatePods deletes every Pod and waits until the same number run again.
func (a adoptionFixture) recreatePods(t *testing.T) {
	t.Helper()
	old := map[string]bool{}
	for _, pod := range a.runningPods(t) {
		old[string(pod.UID)] = true
		if err := world.Client.Delete(t.Context(), &pod, client.GracePeriodSeconds(0)); client.IgnoreNotFound(err) != nil {
			t.Fatal(err)
		}
	}
	harness.Eventually(t, func() error {
		fresh := slices.DeleteFunc(a.runningPods(t), func(pod corev1.Pod) bool { return old[string(pod.UID)] })
		if len(fresh) < len(old) {
			return fmt.Errorf("%d of %d Pods run", len(fresh), len(old))
		}
		return nil
	})
}

// runningPods returns the scheduled, long-running Pods. It excludes the Pods of Jobs.
func (a adoptionFixture) runningPods(t *testing.T) []corev1.Pod {
	return slices.DeleteFunc(a.pods(t, ""), func(pod corev1.Pod) bool {
		return pod.Spec.NodeName == "" || pod.DeletionTimestamp != nil || pod.Spec.RestartPolicy != corev1.RestartPolicyAlways || strings.Contains(pod.Name, "initdb")
	})
}
