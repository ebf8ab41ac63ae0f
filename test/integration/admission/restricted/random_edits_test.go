package restricted_test

import (
	"context"
	"fmt"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// runProgramsWithEdits runs the programs after an admin has narrowed an allowed class and widened a reservation, and
// while the admin keeps editing both. The class gpu must list the prefix "preview-*".
func runProgramsWithEdits(t *testing.T) {
	deny := map[string]string{policy.EnforceLabel: "deny"}
	namespace := func(name string, labels, annotations map[string]string) *tenantEnv {
		return newNamespace(t, name, name, labels, annotations)
	}
	allowed := map[string]string{policy.AllowedClassesAnnotation: "dc1,dc2"}
	targets := []target{
		{tenantEnv: namespace("preview-1", nil, nil), granted: true},
		{tenantEnv: namespace("preview", nil, nil)},
		{tenantEnv: namespace("previews-1", deny, allowed), restricted: true},
		{tenantEnv: newTenant(t, "edited", []string{"dc1", "dc2"}), restricted: true},
	}

	// Every namespace first reaches the far node and the reserved one, so that a stale cache would admit them later.
	far := outsideNodes()[0]
	harness.Eventually(t, func() error { return selectValues(t.Context(), "dc2", zone, `"dc2","dc3"`) })
	harness.Eventually(t, func() error { return selectValues(t.Context(), gpu, gpu, `"large"`) })
	for _, a := range targets {
		a.awaitAccess(far, true)
		a.awaitAccess(reservedNode(), true)
	}

	objects.Must(t, selectValues(t.Context(), "dc2", zone, `"dc2"`))
	objects.Must(t, selectValues(t.Context(), gpu, gpu, `"true"`))
	for _, a := range targets {
		a.awaitAccess(far, !a.restricted)
		a.awaitAccess(reservedNode(), a.granted)
	}

	ctx, stop := context.WithCancel(t.Context())
	edits := make(chan int, 1)
	go func() { edits <- keepEditing(ctx, t) }()
	monitor := runRandomPrograms(t, targets)
	stop()

	monitor.mu.Lock()
	defer monitor.mu.Unlock()
	count := <-edits
	t.Logf("%d selector edits; %d Pod versions have an intermediate owner that names a class", count, monitor.chained)
	if count == 0 || monitor.chained == 0 {
		t.Error("there must be edits and such Pods, or the programs prove nothing")
	}
}

// keepEditing edits selectors until ctx ends, and returns the number of edits. Every version of dc2 is inside the
// allowed nodes, and every version of gpu has the reserved node.
func keepEditing(ctx context.Context, t *testing.T) (edits int) {
	versions := []struct{ class, key, values string }{
		{"dc2", zone, `"dc1","dc2"`}, {gpu, gpu, `"true","large"`},
		{"dc2", zone, `"dc1"`}, {gpu, gpu, `"true"`},
		{"dc2", zone, `"dc2"`},
	}
	attempts := 0
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		next := versions[attempts%len(versions)]
		attempts++

		switch err := selectValues(ctx, next.class, next.key, next.values); {
		case err == nil:
			edits++
		case apierrors.IsInvalid(err): // the release of a program holds a copy
		case ctx.Err() == nil:
			t.Errorf("edit AffinityClass %s: %v", next.class, err)
		}
	}, 200*time.Millisecond)
	return edits
}

// selectValues replaces the selector of a class with one requirement. values holds JSON strings.
func selectValues(ctx context.Context, class, key, values string) error {
	const patch = `{"spec":{"nodeSelector":null,"nodeSelectorTerms":[{"matchExpressions":[{"key":%q,"operator":"In","values":[%s]}]}]}}`
	return env.Client.Patch(ctx, objects.Class(class, nil), mergePatch(fmt.Sprintf(patch, key, values)))
}

// awaitAccess waits until the dry run of a Pod that asks for a node shows whether the namespace can reach it.
func (a *tenantEnv) awaitAccess(node *corev1.Node, want bool) {
	a.t.Helper()
	harness.Eventually(a.t, func() error {
		probe := pod(func(p *corev1.Pod) { p.Namespace, p.Spec.NodeSelector = a.namespace, node.DeepCopy().Labels })
		for _, taint := range node.Spec.Taints {
			probe.Spec.Tolerations = append(probe.Spec.Tolerations, corev1.Toleration{Key: taint.Key, Operator: corev1.TolerationOpExists})
		}

		err := a.user.Create(a.ctx, probe, client.DryRunAll)
		if err != nil && !apierrors.IsForbidden(err) {
			return err
		}
		if reaches := err == nil && canRunOn(probe, node); reaches != want {
			return fmt.Errorf("%s reaches node %s: %t, want %t (error: %v)", a.namespace, node.Name, reaches, want, err)
		}
		return nil
	})
}
