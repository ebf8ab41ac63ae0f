package e2e_test

import (
	"fmt"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// dryRunWarnings runs kubectl with --dry-run=server and returns its warnings.
func dryRunWarnings(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	_, output, err := kubectl(t, stdin, append(args, "--dry-run=server")...)
	if err != nil {
		t.Fatalf("kubectl %v: %v: %s", args, err, output)
	}
	return output
}

func awaitImpact(t *testing.T, want, stdin string, args ...string) (output string) {
	t.Helper()
	harness.Eventually(t, func() error { // the server's cache may lag behind recent writes
		if output = dryRunWarnings(t, stdin, args...); !strings.Contains(output, want) {
			return fmt.Errorf("kubectl %v does not say %q:\n%s", args, want, output)
		}
		return nil
	})
	return output
}

// The test tries each kind of policy change as a dry run. It also applies one, and checks that the
// Pods named in the warning are the ones that are denied.
func TestImpact_DryRunNamesAffectedPods(t *testing.T) {
	space := governed(t, "hit")
	createClasses(t, classWithAction("lenient", v1alpha1.Warn))
	keeps, forgets := deploy(t, release{space, "keeps", "lenient"}).inZone("dc1"), deploy(t, release{space, "forgets", "lenient"}).unscheduled()
	placed := keeps.pod()
	placed.Spec.NodeName = "dc1-a"
	create(t, placed, forgets.pod())
	t.Cleanup(func() { remove(t, placed, forgets.pod()) })

	stricter := []string{"patch", "affinityclass", "lenient", "--type=merge", "-p", `{"spec":{"enforcementAction":"Deny"}}`}
	output := awaitImpact(t, "impact: Pod forgets of release hit/forgets would be denied (ContractBroken) if recreated\n", "", stricter...)
	if t.Log(output); !strings.Contains(output, " 1 get worse, 0 change in other ways") {
		t.Errorf("want exactly one affected Pod:\n%s", output)
	}
	if _, output, err := kubectl(t, "", stricter...); err != nil || output != "" {
		t.Fatalf("the change itself: %v: %s", err, output)
	}
	keeps.name, forgets.name = "next", "next"
	harness.Holds(t, "the named Pod is denied", func() bool {
		return apierrors.IsForbidden(env.Client.Create(t.Context(), forgets.pod(), client.DryRunAll))
	})
	objects.Must(t, env.Client.Create(t.Context(), keeps.pod(), client.DryRunAll))
	forgets.name = "forgets"
	if output := dryRunWarnings(t, "", stricter...); output != "" {
		t.Errorf("a dry run that changes nothing got warnings: %s", output)
	}

	awaitImpact(t, "Pod forgets of release hit/forgets would be admitted with a warning (ContractBroken) if recreated\n", "", "label", "ns", space, enforce+"=warn", "--overwrite")
	awaitImpact(t, " of release hit/keeps would be outside the class and would no longer match the node", "", "label", "node", "dc1-a", zone+"=dc2", "--overwrite")
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{"system:serviceaccount:platform:mover"}, Namespaces: []string{space}, Reason: "moves"}}
	exemption.Name = "mover"
	awaitImpact(t, "0 get worse, 1 change in other ways", toManifest(t, exemption), "create", "-f", "-")
}

func TestImpact_HiddenWithoutPermissionToListPods(t *testing.T) {
	if err := cp.CreateNamespace(t.Context(), tenantv1.Root, nil); client.IgnoreAlreadyExists(err) != nil {
		t.Fatal(err)
	}
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "tried"}}
	create(t, tenant)
	bare := podOf(governed(t, "tenant-tried"), "bare")
	create(t, bare)
	t.Cleanup(func() { remove(t, bare, tenant) })
	narrower := []string{"patch", "tenant", "tried", "-n", tenantv1.Root, "--type=merge", "-p", `{"spec":{"allowedAffinityClasses":["dc1","dc2"]}}`}
	awaitImpact(t, "Pod bare in namespace tenant-tried would be denied (FenceBroken) if recreated\n", "", narrower...)

	for _, args := range [][]string{{"role", "tries", "--verb=get,patch", "--resource=tenants"}, {"rolebinding", "tries", "--role=tries", "--user=parent"}} {
		if _, output, err := kubectl(t, "", append([]string{"create", "-n", tenantv1.Root}, args...)...); err != nil {
			t.Fatal(err, output)
		}
	}
	if output := awaitImpact(t, "impact: unavailable", "", append(narrower, "--as=parent")...); strings.Contains(output, "bare") {
		t.Errorf("the warning names a Pod that the user may not list:\n%s", output)
	}
}
