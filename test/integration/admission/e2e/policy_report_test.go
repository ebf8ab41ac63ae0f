package e2e_test

import (
	"errors"
	"fmt"
	"testing"

	"github.com/google/go-cmp/cmp"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// reportResults returns the results of a PolicyReport without their timestamp and source.
func reportResults(report *unstructured.Unstructured) []any {
	all, _, _ := unstructured.NestedSlice(report.Object, "results")
	for _, result := range all {
		delete(result.(map[string]any), "timestamp")
		delete(result.(map[string]any), "source")
	}
	return all
}

// startReportingReplica runs a replica that writes PolicyReports. It has its own Lease and the
// chart's RBAC objects, which are returned. The first one is the ClusterRole.
func startReportingReplica(t *testing.T) []*unstructured.Unstructured {
	t.Helper()
	crds, err := platform.Manifests("test/testdata/published")
	objects.Must(t, err)
	rights, err := platform.Rendered(t.Context(), []string{"policyReports=true"}, "rbac/policy-reports.yaml", "rbac/leader-election.yaml")
	objects.Must(t, err)
	lease := createNamespace(t, "reporting", nil)
	for _, right := range rights {
		if right.GetNamespace() != "" {
			right.SetNamespace(lease)
		}
	}
	objects.Must(t, env.Apply(t.Context(), append(crds, rights...)...))
	other := *env
	process, err := other.Process(t.Context(), "reporting", platform.Options{Flags: []string{"--policy-reports=200ms", "--leader-election-namespace=" + lease}})
	objects.Must(t, err)
	objects.Must(t, cp.Run(t.Context(), process))
	t.Cleanup(func() {
		objects.Must(t, cp.Kill("reporting"))
		remove(t, rights[0], rights[1])
	})
	return rights
}

func TestPolicyReport_MatchesAudit(t *testing.T) {
	space := createNamespace(t, "reported", map[string]string{enforce: "warn"})
	stays, down := deploy(t, release{space, "stays", "dc1"}).unscheduled(), deploy(t, release{space, "down", "dc1"})
	create(t, stays.pod())
	setMode(t, space, "deny")
	harness.Holds(t, "the namespace denies", func() bool {
		return apierrors.IsForbidden(env.Client.Create(t.Context(), down.pod(), client.DryRunAll))
	})
	create(t, down.deployment(2))
	role := startReportingReplica(t)[0]

	report := &unstructured.Unstructured{}
	report.SetAPIVersion("wgpolicyk8s.io/v1alpha2")
	report.SetKind("PolicyReport")
	read := func() error {
		return env.Client.Get(t.Context(), client.ObjectKey{Namespace: space, Name: "affinity-webhook"}, report)
	}
	counts := func(want string) {
		t.Helper()
		harness.Eventually(t, func() error {
			if err := read(); err != nil || fmt.Sprint(report.Object["summary"]) != want {
				return errors.Join(err, fmt.Errorf("want %s of %v", want, report.Object))
			}
			return nil
		})
	}
	counts("map[error:0 fail:2 warn:0]")
	out, _, _ := affinityctl(t, cp.Kubeconfig(), "audit", "-n", space, "-o", "policyreport")
	var audited unstructured.UnstructuredList
	objects.Must(t, yaml.Unmarshal([]byte(out), &audited))
	if diff := cmp.Diff(reportResults(&audited.Items[0]), reportResults(report)); diff != "" {
		t.Errorf("affinityctl audit (-) and the server (+) differ:\n%s", diff)
	}

	remove(t, stays.pod(), down.deployment(2))
	counts("map[error:0 fail:0 warn:0]")

	role.Object["rules"] = role.Object["rules"].([]any)[:1] // it can still write reports but cannot list workloads
	objects.Must(t, env.Client.Update(t.Context(), role))
	counts("map[error:1 fail:0 warn:0]")

	if _, output, err := kubectl(t, "", "label", "ns", space, systemLabel+"=true"); err != nil {
		t.Fatal(err, output)
	}
	harness.Holds(t, "a namespace that is not governed has no report", func() bool { return apierrors.IsNotFound(read()) })
}
