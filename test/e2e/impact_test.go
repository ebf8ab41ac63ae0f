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
	"github.com/cozystack/affinityclass/test/harness"
)

// impactOf is what kubectl is warned of in a dry run.
func impactOf(t *testing.T, stdin string, args ...string) string {
	t.Helper()
	_, said, err := kubectl(t, stdin, append(args, "--dry-run=server")...)
	if err != nil {
		t.Fatalf("kubectl %v: %v: %s", args, err, said)
	}
	return said
}

func foretells(t *testing.T, want, stdin string, args ...string) (said string) {
	t.Helper()
	harness.Eventually(t, func() error { // the server hears of what was just written by a watch
		if said = impactOf(t, stdin, args...); !strings.Contains(said, want) {
			return fmt.Errorf("kubectl %v does not say %q:\n%s", args, want, said)
		}
		return nil
	})
	return said
}

// Each kind of change is tried, and some are then made: the Pods that were named are those
// that are refused.
func TestADryRunOfAChangeNamesWhomItHits(t *testing.T) {
	space := governed(t, "hit")
	establish(t, softer("lenient", v1alpha1.Warn))
	keeps, forgets := deploy(t, release{space, "keeps", "lenient"}).inZone("dc1"), deploy(t, release{space, "forgets", "lenient"}).unscheduled()
	placed := keeps.pod()
	placed.Spec.NodeName = "dc1-a"
	create(t, placed, forgets.pod())
	t.Cleanup(func() { remove(t, placed, forgets.pod()) })

	stricter := []string{"patch", "affinityclass", "lenient", "--type=merge", "-p", `{"spec":{"enforcementAction":"Deny"}}`}
	said := foretells(t, "impact: hit/forgets: Warned (ContractBroken) -> Denied (ContractBroken): Pod forgets\n", "", stricter...)
	if t.Log(said); !strings.Contains(said, " 1 get worse, 0 change otherwise") {
		t.Errorf("more than one is hit:\n%s", said)
	}
	if _, said, err := kubectl(t, "", stricter...); err != nil || said != "" {
		t.Fatalf("the change itself: %v: %s", err, said)
	}
	keeps.name, forgets.name = "next", "next"
	harness.Holds(t, "who was named is refused", func() bool {
		return apierrors.IsForbidden(world.Client.Create(t.Context(), forgets.pod(), client.DryRunAll))
	})
	must(t, world.Client.Create(t.Context(), keeps.pod(), client.DryRunAll))
	forgets.name = "forgets"
	if said := impactOf(t, "", stricter...); said != "" {
		t.Errorf("a dry run that changes nothing is told: %s", said)
	}

	foretells(t, "hit/forgets: Denied (ContractBroken) -> Warned (ContractBroken): Pod forgets\n", "", "label", "ns", space, enforce+"=warn", "--overwrite")
	foretells(t, ", outside its class: Pod ", "", "label", "node", "dc1-a", zone+"=dc2", "--overwrite")
	exemption := &v1alpha1.AffinityExemption{Spec: v1alpha1.AffinityExemptionSpec{Usernames: []string{"system:serviceaccount:platform:mover"}, Namespaces: []string{space}, Reason: "moves"}}
	exemption.Name = "mover"
	foretells(t, "0 get worse, 1 change otherwise", manifest(t, exemption), "create", "-f", "-")
}

func TestADryRunOfATenantTellsNothingOfOthersToWhoMayNotSeeThem(t *testing.T) {
	if err := cp.CreateNamespace(t.Context(), tenantv1.Root, nil); client.IgnoreAlreadyExists(err) != nil {
		t.Fatal(err)
	}
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "tried"}}
	create(t, tenant)
	bare := podOf(governed(t, "tenant-tried"), "bare")
	create(t, bare)
	t.Cleanup(func() { remove(t, bare, tenant) })
	narrower := []string{"patch", "tenant", "tried", "-n", tenantv1.Root, "--type=merge", "-p", `{"spec":{"allowedAffinityClasses":["dc1","dc2"]}}`}
	foretells(t, "-> Denied (FenceBroken): Pod bare\n", "", narrower...)

	for _, args := range [][]string{{"role", "tries", "--verb=get,patch", "--resource=tenants"}, {"rolebinding", "tries", "--role=tries", "--user=parent"}} {
		if _, said, err := kubectl(t, "", append([]string{"create", "-n", tenantv1.Root}, args...)...); err != nil {
			t.Fatal(err, said)
		}
	}
	if said := foretells(t, "impact: unavailable", "", append(narrower, "--as=parent")...); strings.Contains(said, "bare") {
		t.Errorf("a Pod is named to who may not list it:\n%s", said)
	}
}
