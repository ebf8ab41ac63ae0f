package outage

import (
	"context"
	"fmt"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

const deniedByServer = `admission webhook "validate-pod.affinity.cozystack.io" denied the request: `

// namingClass returns the metadata of a workload in shop that names the class late.
func namingClass(name string) metav1.ObjectMeta {
	meta := inShop(name)
	meta.Annotations = map[string]string{policy.ClassAnnotation: "late"}
	return meta
}

// addClass adds a class that selects the nodes with its name as a label.
func (c *retryCluster) addClass(t *testing.T, name string) {
	t.Helper()
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
	class.Spec.NodeSelector = map[string]string{name: "true"}
	if err := c.state.Set(state.AffinityClass, class); err != nil {
		t.Fatal(err)
	}
}

func TestDenialRetrier_RetriesWhenTheClassArrivesHoursLater(t *testing.T) {
	for kind, object := range map[string]client.Object{
		"ReplicaSet":            &appsv1.ReplicaSet{ObjectMeta: namingClass("app")},
		"StatefulSet":           &appsv1.StatefulSet{ObjectMeta: namingClass("app")},
		"ReplicationController": &corev1.ReplicationController{ObjectMeta: namingClass("app"), Spec: corev1.ReplicationControllerSpec{Template: &corev1.PodTemplateSpec{}}},
	} {
		synctest.Test(t, func(t *testing.T) {
			c := startRetrier(t, object)
			c.acceptsPatches.Store(true)
			c.fail(kind, "app", deniedByServer, 0)
			c.expectPatches(t, time.Minute, "app")

			// Neither the controller's own attempts nor other classes cause another patch.
			for i := range 12 {
				c.fail(kind, "app", deniedByServer, 0)
				c.addClass(t, fmt.Sprint("other-", i))
				c.expectPatches(t, 22*time.Minute)
			}

			c.addClass(t, "late")
			c.expectPatches(t, roundInterval, "app")
			c.expectPatches(t, time.Hour, slices.Repeat([]string{"app"}, checksPerChange-1)...)
		})
	}
}

func TestDenialRetrier_SkipsWorkloadsThatNeedNoPod(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startRetrier(t,
			&appsv1.ReplicaSet{ObjectMeta: namingClass("complete"), Status: appsv1.ReplicaSetStatus{Replicas: 1}},
			&corev1.ReplicationController{ObjectMeta: namingClass("complete"), Status: corev1.ReplicationControllerStatus{Replicas: 1}},
			&appsv1.ReplicaSet{ObjectMeta: namingClass("short")},
			&appsv1.ReplicaSet{ObjectMeta: namingClass("over-quota")},
		)
		c.acceptsPatches.Store(true)
		for _, name := range []string{"complete", "short", "deleted"} {
			c.fail("ReplicaSet", name, deniedByServer, 0)
		}
		c.fail("ReplicationController", "complete", deniedByServer, 0)
		c.fail("ReplicaSet", "over-quota", "exceeded quota", 0)
		c.expectPatches(t, time.Minute, "short")

		// A workload that had recovered is checked again when it is denied again.
		if err := c.Create(t.Context(), &appsv1.ReplicaSet{ObjectMeta: namingClass("deleted")}); err != nil {
			t.Fatal(err)
		}
		c.fail("ReplicaSet", "deleted", deniedByServer, 0)
		c.expectPatches(t, time.Minute, "deleted")
	})
}

func TestDenialRetrier_KeepsAChangeUntilTheServerIsReachable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startRetrier(t, &appsv1.ReplicaSet{ObjectMeta: namingClass("app")})
		c.fail("ReplicaSet", "app", deniedByServer, 0)
		c.expectPatches(t, time.Minute, slices.Repeat([]string{"app"}, checksPerChange)...) // each of them fails

		c.unreachable.Store(true)
		c.addClass(t, "late")
		c.expectPatches(t, time.Hour)

		c.unreachable.Store(false)
		c.expectPatches(t, roundInterval, "app", "app") // for the change, and for the outage
	})
}

func TestRetrier_ProbesRarelyForDeniedWorkloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startRetrier(t, &appsv1.ReplicaSet{ObjectMeta: namingClass("app")})
		c.acceptsPatches.Store(true)
		c.fail("ReplicaSet", "app", deniedByServer, 0)
		c.expectPatches(t, time.Minute, "app")

		c.probes.Store(0)
		c.expectPatches(t, 10*checkInterval)
		if probes := c.probes.Load(); probes != 10 {
			t.Errorf("got %d probes in 10 check intervals, want 10", probes)
		}
	})
}

func TestRetrier_IsNotDelayedByDeniedWorkloads(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		workloads := []client.Object{&appsv1.ReplicaSet{ObjectMeta: inShop("web")}}
		for i := range 20 {
			workloads = append(workloads, &appsv1.ReplicaSet{ObjectMeta: namingClass(fmt.Sprint("denied-", i))})
		}
		c := startRetrier(t, workloads...)
		c.hangs = func(ctx context.Context, name string) {
			if name != "web" {
				<-ctx.Done()
			}
		}

		c.unreachable.Store(true)
		for _, w := range workloads[1:] {
			c.fail("ReplicaSet", w.GetName(), deniedByServer, 0)
		}
		c.fail("ReplicaSet", "web", failedCall, 0)
		c.expectPatches(t, time.Minute)

		c.unreachable.Store(false)
		c.expectPatches(t, roundInterval, "web")
	})
}

func TestDeniedWorkloads_LimitsEachNamespace(t *testing.T) {
	var denied deniedWorkloads
	t.Cleanup(denied.start(denialCheckInterval))
	for i := range 2 * maxTrackedPerNamespace {
		denied.add(workload{client.ObjectKey{Namespace: "noisy", Name: fmt.Sprint(i)}, "ReplicaSet"})
	}
	quiet := workload{client.ObjectKey{Namespace: "quiet", Name: "web"}, "ReplicaSet"}
	denied.add(quiet)

	due := dueWorkloads(&denied.checkQueue)
	stored := len(denied.byNamespace["noisy"])
	if !slices.Contains(due, quiet) || len(due) != maxDuePerNamespace+1 || stored != maxTrackedPerNamespace {
		t.Errorf("%d workloads are due, and %d of the noisy namespace are stored", len(due), stored)
	}
}
