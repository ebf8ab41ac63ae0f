package restricted_test

import (
	"errors"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

// JSON decoders stop at 10,000 levels of nesting. An object at that limit can be stored, but a watch
// event adds one level. Such a Tenant must not break the Tenant watch, or later changes to the
// allowed classes would have no effect.
func TestAllowedClasses_NarrowsDespiteDeeplyNestedTenant(t *testing.T) {
	a := newTenant(t, "deep", []string{"dc1", "dc2"})
	child := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: "child", Finalizers: []string{"example.com/kept"}}}
	objects.Must(t, a.user.Create(a.ctx, child))
	objects.Must(t, a.user.Delete(a.ctx, child)) // updates of a terminating Tenant are not reviewed
	const layers = 9998
	objects.Must(t, a.user.Patch(a.ctx, child, mergePatch(`{"spec":{"x":`+strings.Repeat("[", layers)+strings.Repeat("]", layers)+`}}`)))
	defer a.tryPatch(child, mergePatch(`{"metadata":{"finalizers":null}}`))

	own := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: "deep"}}
	objects.Must(t, env.Client.Patch(a.ctx, own, mergePatch(`{"spec":{"allowedAffinityClasses":["dc1"]}}`)))
	a.waitUntil("dc2 is withdrawn", func() error {
		err := a.user.Create(a.ctx, &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: "late"}, Spec: corev1.PodSpec{
			NodeSelector: map[string]string{zone: "dc2"}, Containers: []corev1.Container{{Name: "c", Image: "none"}}}}, client.DryRunAll)
		if apierrors.IsForbidden(err) && apierrors.HasStatusCause(err, verdict.CauseViolation) {
			return nil
		}
		return errors.Join(errors.New("the Pod is not denied for leaving the allowed classes"), err)
	})
}
