package smoke_test

import (
	"fmt"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// missingSelector is part of the message for a Pod of class dc1 that has no node selector.
const missingSelector = "nodeSelector " + corev1.LabelTopologyZone + "=dc1"

// appPods selects the Pods of the example charts' Deployment, but not those of their hooks.
var appPods = client.MatchingLabels{"app": "app"}

func TestRelease_RunsInItsClass(t *testing.T) {
	t.Parallel()
	namespace := createNamespace(t, "web", policy.Deny)
	create(t, newRelease(namespace, "web", "dc1"))
	checkInClass(t, waitForPods(t, namespace, appPods, 3), "dc1")

	if output, code := affinityctl(t, "audit", "-n", namespace); code != 0 {
		t.Errorf("affinityctl audit exited with %d, want 0:\n%s", code, output)
	}
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "dc1"}}
	if err := admin.Delete(t.Context(), class, client.DryRunAll); !apierrors.IsConflict(err) {
		t.Errorf("deleting a class that is in use returned %v, want Conflict", err)
	}
}

// The operator creates Pods directly, so the webhook must follow a custom resource to the release.
func TestRelease_OperatorPodsRunInItsClass(t *testing.T) {
	t.Parallel()
	namespace := createNamespace(t, "database", policy.Deny)
	create(t, newRelease(namespace, "db", "dc2"))
	checkInClass(t, waitForPods(t, namespace, client.MatchingLabels{"cnpg.io/podRole": "instance"}, 3), "dc2")
}

func TestRelease_ChartThatIgnoresItsClassIsDenied(t *testing.T) {
	t.Parallel()
	namespace := createNamespace(t, "forgetful", policy.Deny)
	create(t, newRelease(namespace, "forgetful", "dc1"))
	harness.Eventually(t, func() error {
		var events corev1.EventList
		denials := client.MatchingFields{"reason": "ContractBroken", "involvedObject.kind": "HelmRelease"}
		if err := admin.List(t.Context(), &events, client.InNamespace(namespace), denials); err != nil {
			return err
		}
		if len(events.Items) == 0 || !strings.Contains(events.Items[0].Message, missingSelector) {
			return fmt.Errorf("got Events %v on the HelmRelease, want one that contains %q", events.Items, missingSelector)
		}
		return nil
	})
	waitForPods(t, namespace, appPods, 0)

	output, code := affinityctl(t, "why", "deployment/app", "-n", namespace)
	if code != 1 || !strings.Contains(output, missingSelector) {
		t.Errorf("affinityctl why exited with %d, want 1 and %q:\n%s", code, missingSelector, output)
	}
}

func TestModes_WarnAndAuditAdmitViolations(t *testing.T) {
	t.Parallel()
	for _, mode := range []policy.Mode{policy.Warn, policy.Audit} {
		t.Run(string(mode), func(t *testing.T) {
			t.Parallel()
			namespace := createNamespace(t, "mode-"+string(mode), mode)
			create(t, newRelease(namespace, "forgetful", "dc1"))
			waitForPods(t, namespace, appPods, 2)

			pod := objects.Pod(namespace, "violating")
			pod.Labels = map[string]string{lineage.LabelFluxName: "app"}
			warned, err := dryRun(t, pod)
			if err != nil {
				t.Fatal(err)
			}
			const selector = corev1.LabelTopologyZone + "=dc1"
			if mode == policy.Warn && !strings.Contains(warned, selector) {
				t.Errorf("got warnings %q, want one about %s", warned, selector)
			}
		})
	}
}

func TestTenant_DefaultAndAllowedClasses(t *testing.T) {
	t.Parallel()
	if err := cp.CreateNamespace(t.Context(), tenantv1.Root, nil); err != nil {
		t.Fatal(err)
	}
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "acme"}}
	tenant.Spec.AllowedAffinityClasses = []string{"dc1", "dc2"}
	tenant.Spec.DefaultAffinityClass = "dc2"
	create(t, tenant)
	namespace := createNamespace(t, "tenant-acme", policy.Deny)

	// The restriction applies once the webhook has seen the Tenant.
	pod := objects.Pod(namespace, "bare")
	pod.Spec.NodeSelector = inZone("dc3")
	harness.Eventually(t, func() error {
		if _, err := dryRun(t, pod); !apierrors.IsForbidden(err) {
			return fmt.Errorf("a Pod outside the allowed nodes returned %v, want Forbidden", err)
		}
		return nil
	})
	pod.Spec.NodeSelector = inZone("dc1")
	if _, err := dryRun(t, pod); err != nil {
		t.Errorf("a Pod inside the allowed nodes was denied: %v", err)
	}
	if err := admin.Create(t.Context(), newRelease(namespace, "web", "dc3")); !apierrors.IsForbidden(err) {
		t.Fatalf("a release in a class that the tenant may not use returned %v, want Forbidden", err)
	}
	create(t, newRelease(namespace, "web", ""))
	checkInClass(t, waitForPods(t, namespace, appPods, 3), "dc2")
}

func TestBinaryAffinity_PlacesPodNextToTag(t *testing.T) {
	t.Parallel()
	namespace := createNamespace(t, "binary", policy.Deny)
	follower := objects.Pod(namespace, "follower")
	follower.Labels = map[string]string{"app": "follower"}
	follower.Annotations = map[string]string{binaryaffinity.Annotation: `{"require_with_tag":["ledger"]}`}
	if _, err := dryRun(t, follower); !apierrors.IsConflict(err) {
		t.Errorf("a Pod that requires an absent tag returned %v, want Conflict", err)
	}

	tagged := objects.Pod(namespace, "ledger")
	tagged.Labels = map[string]string{binaryaffinity.TagPrefix + "ledger": ""}
	tagged.Spec.NodeSelector = inZone("dc3")
	create(t, tagged)
	create(t, follower)
	if follower.Spec.Affinity == nil || follower.Spec.Affinity.PodAffinity == nil {
		t.Errorf("the annotation was not translated to Pod affinity: %v", follower.Spec.Affinity)
	}
	if node := waitForPods(t, namespace, follower.Labels, 1)[0].Spec.NodeName; node != "dc3" {
		t.Errorf("the Pod runs on node %s, want dc3", node)
	}
}

func TestDryRun_PreviewsPlacement(t *testing.T) {
	t.Parallel()
	pod := objects.Pod(createNamespace(t, "preview", policy.Deny), "previewed")
	pod.Spec.NodeSelector = inZone("dc2")
	harness.Eventually(t, func() error {
		const want = "1 of 3 nodes"
		if warned, err := dryRun(t, pod); err != nil || !strings.Contains(warned, want) {
			return fmt.Errorf("got warnings %q and error %v, want %q", warned, err, want)
		}
		return nil
	})
}
