package soak_test

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// Each pool has one node and one class with its name.
const (
	poolLabel = "pool"

	general = "general" // the cluster's default
	dc1     = "dc1"
	dc2     = "dc2"
	gpu     = "gpu" // reserved for grantedNamespace
)

var pools = []string{general, dc1, dc2, gpu}

// Only tenantNamespace has the enforce label. The others are in standard mode.
const (
	plainNamespace      = "plain"
	restrictedNamespace = "restricted" // allows only dc1, which is its default
	grantedNamespace    = "granted"
	tenantNamespace     = "tenant-" + tenantName // in deny mode; allows dc1 and dc2

	tenantName = "shop"
)

// Both are limited to dc2, except that they move to dc1 while a replica is cut off.
const (
	changingNamespace = "changing"
	changingClass     = "changing"
)

var reservedTaint = corev1.Taint{Key: gpu, Effect: corev1.TaintEffectNoSchedule}

func poolNode(pool string) *corev1.Node {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: pool, Labels: map[string]string{poolLabel: pool}}}
	if pool == gpu {
		node.Spec.Taints = []corev1.Taint{reservedTaint}
	}
	return node
}

// usablePools returns the pools in which the scheduler could place a Pod. It uses the scheduler's code, and none of
// the server's.
func usablePools(pod *corev1.Pod) []string {
	var usable []string
	for _, pool := range pools {
		node := poolNode(pool)
		matches, err := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node)
		_, isUntolerated := schedulinghelpers.FindMatchingUntoleratedTaint(logr.Discard(), node.Spec.Taints, pod.Spec.Tolerations, nil, false)
		if err == nil && matches && !isUntolerated {
			usable = append(usable, pool)
		}
	}
	return usable
}

func poolClass(pool string) *v1alpha1.AffinityClass {
	class := objects.Class(pool, map[string]string{poolLabel: pool})
	switch pool {
	case general:
		class.Annotations = map[string]string{policy.IsDefaultClassAnnotation: "true"}
	case gpu:
		class.Spec.Tolerations = []v1alpha1.Toleration{{Key: reservedTaint.Key, Operator: "Exists"}}
		class.Spec.Exclusive = &v1alpha1.Exclusive{
			Taints:     []v1alpha1.ExclusiveTaint{{Key: reservedTaint.Key, Effect: "NoSchedule"}},
			Namespaces: []string{grantedNamespace},
		}
	}
	return class
}

func newTenant() *tenantv1.Tenant {
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: tenantName}}
	tenant.Spec.AllowedAffinityClasses = []string{dc1, dc2}
	return tenant
}

// newRelease returns a HelmRelease of class dc1 in tenantNamespace. No controller installs its chart.
func newRelease(name string) client.Object {
	release := objects.Release(tenantNamespace, name, map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "bucket"}, "values": map[string]any{"affinityClass": dc1},
	})
	release.SetLabels(map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io", lineage.LabelApplicationKind: "Bucket", lineage.LabelApplicationName: name,
	})
	return release
}

// createPolicy creates the nodes, classes and namespaces that last for the whole run.
func createPolicy(t *testing.T, c *cluster) {
	t.Helper()
	for _, pool := range pools {
		node := poolNode(pool)
		objects.Must(t, c.ControlPlane.AddNodes(t.Context(), []controlplane.NodeSpec{{Name: pool, Labels: node.Labels, Taints: node.Spec.Taints}}))
		c.create(t, poolClass(pool))
	}
	c.create(t, objects.Class(changingClass, map[string]string{poolLabel: dc2}))

	for _, namespace := range []metav1.ObjectMeta{
		{Name: plainNamespace},
		{Name: restrictedNamespace, Annotations: map[string]string{policy.AllowedClassesAnnotation: dc1, policy.DefaultClassAnnotation: dc1}},
		{Name: grantedNamespace},
		{Name: changingNamespace, Annotations: map[string]string{policy.AllowedClassesAnnotation: dc2}},
		{Name: tenantv1.Root},
		{Name: tenantNamespace, Labels: map[string]string{policy.EnforceLabel: string(policy.Deny)}},
	} {
		c.create(t, &corev1.Namespace{ObjectMeta: namespace})
	}
	c.create(t, newTenant())
}

// waitUntilOutageRejectsPods waits until the admission policy rejects a Pod that the server has not seen. A new
// installation rejects none until its leader has run.
func waitUntilOutageRejectsPods(t *testing.T, c *cluster) {
	t.Helper()
	harness.Eventually(t, func() error {
		for _, r := range c.replicas {
			c.service.drop(r, everyCall)
			defer c.service.restore(r)
		}
		err := c.Client.Create(t.Context(), objects.Pod(restrictedNamespace, "probe"), client.DryRunAll)
		if classify(err) != waitsForServer {
			return fmt.Errorf("the admission policy does not reject a Pod during an outage; the result is: %v", err)
		}
		return nil
	})
}

// setChangingPool makes the pool the only one that changingClass selects, and that changingNamespace allows.
func (c *cluster) setChangingPool(t *testing.T, pool string) {
	t.Helper()
	patch := func(object client.Object, format string) {
		change := client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, pool))
		harness.Eventually(t, func() error { return c.Client.Patch(t.Context(), object, change) })
	}
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: changingNamespace}}
	patch(namespace, `{"metadata":{"annotations":{"`+policy.AllowedClassesAnnotation+`":%q}}}`)
	patch(poolClass(changingClass), `{"spec":{"nodeSelector":{"`+poolLabel+`":%q}}}`)
}

// waitForDC2Pods repeats the dry runs of two Pods that are valid only while the changing pool is dc2, until each has the
// wanted outcome. It fails at once if a Pod has a forbidden outcome. It does not back off, because a cache may be
// outdated for only a tenth of a second.
func (c *cluster) waitForDC2Pods(t *testing.T, want outcome, forbidden ...outcome) {
	t.Helper()
	for _, pod := range []*corev1.Pod{
		objects.Pod(plainNamespace, "of-changing-class", naming(changingClass), selecting(dc2)),
		objects.Pod(changingNamespace, "of-class-dc2", naming(dc2)),
	} {
		var got outcome
		var lastError error
		// After a timeout, got is not the wanted outcome either.
		_ = wait.PollUntilContextTimeout(t.Context(), 10*time.Millisecond, 2*time.Minute, true, func(context.Context) (bool, error) {
			lastError = c.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll)
			got = classify(lastError)
			return got == want || slices.Contains(forbidden, got), nil
		})
		if got != want {
			t.Fatalf("the Pod %s/%s was %s, want %s; error: %v", pod.Namespace, pod.Name, got, want, lastError)
		}
	}
}

// startPolicyChanges keeps changing the class of an idle HelmRelease and the Tenant's default, and creating and deleting
// a class. No change affects the verdict of a request, but each makes the replicas update their caches.
func startPolicyChanges(t *testing.T, c *cluster) {
	t.Helper()
	const idleRelease = "idle"
	c.create(t, newRelease(idleRelease))

	change := func(ctx context.Context, class string) error {
		patch := func(object client.Object, format string) error {
			return c.Client.Patch(ctx, object, client.RawPatch(types.MergePatchType, fmt.Appendf(nil, format, class)))
		}
		return errors.Join(
			patch(newRelease(idleRelease), `{"spec":{"values":{"affinityClass":%q}}}`),
			patch(newTenant(), `{"spec":{"defaultAffinityClass":%q}}`),
			client.IgnoreAlreadyExists(c.Client.Create(ctx, poolClass("temporary"))),
			c.Client.Delete(ctx, poolClass("temporary")),
		)
	}
	harness.Eventually(t, func() error { return change(t.Context(), dc1) })

	var task sync.WaitGroup
	completed := 0
	task.Go(func() {
		wait.UntilWithContext(t.Context(), func(ctx context.Context) {
			// A fault rejects some changes.
			if change(ctx, []string{dc2, dc1}[completed%2]) == nil {
				completed++
			}
		}, 3*time.Second)
	})
	t.Cleanup(func() {
		task.Wait()
		t.Logf("%d sets of policy changes", completed)
		if completed == 0 {
			t.Error("the policy never changed")
		}
	})
}
