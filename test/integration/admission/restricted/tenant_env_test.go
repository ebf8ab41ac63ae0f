package restricted_test

import (
	"cmp"
	"context"
	"fmt"
	"testing"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/util/retry"
	schedulinghelpers "k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/scheduling/corev1/nodeaffinity"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// tenantEnv is a tenant's namespace and a user with full access to it.
type tenantEnv struct {
	ctx       context.Context
	namespace string
	user      client.Client
	t         *testing.T
	// labels and annotations are those that the platform gives the namespace.
	labels, annotations map[string]string
	// parent is set for a child Tenant, which the parent's user can edit.
	parent *tenantEnv
	// usablePod, if set, replaces the Pod that checkUsable creates.
	usablePod *corev1.Pod
}

// newTenant creates a Tenant, its namespace and its user. If allowed is nil, the tenant has no
// allowed nodes.
func newTenant(t *testing.T, name string, allowed []string) *tenantEnv {
	t.Helper()
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: name}}
	tenant.Spec.AllowedAffinityClasses = allowed
	objects.Must(t, env.Client.Create(t.Context(), tenant))
	return newNamespace(t, name, "tenant-"+name, tenantLabels(), nil)
}

// tenantLabels turns injection off, so that the server validates a Pod exactly as the tenant wrote it.
func tenantLabels() map[string]string {
	return map[string]string{policy.EnforceLabel: "deny", policy.InjectLabel: "false", policy.TenantLabel: "true"}
}

// childName is the name of the Tenant that newChild creates.
const childName = "kid"

// newChild creates a child Tenant as the user, and its namespace as the platform would.
func (a *tenantEnv) newChild() *tenantEnv {
	a.t.Helper()
	objects.Must(a.t, a.user.Create(a.ctx, &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: childName}}))
	name := a.namespace + "-" + childName
	child := newNamespace(a.t, name, name, tenantLabels(), nil)
	child.parent = a
	return child
}

// setOwnTenant patches the spec of a child Tenant as its parent's user.
func (a *tenantEnv) setOwnTenant(spec string) error {
	own := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: a.parent.namespace, Name: childName}}
	return a.parent.user.Patch(a.ctx, own, mergePatch(`{"spec":`+spec+`}`))
}

// newNamespace creates a namespace and the user "user-of-" + name, who has full access to it.
func newNamespace(t *testing.T, name, namespace string, labels, annotations map[string]string) *tenantEnv {
	t.Helper()
	a := &tenantEnv{ctx: t.Context(), namespace: namespace, t: t, labels: labels, annotations: annotations}
	config, err := cp.ConfigFor("user-of-"+name, "system:authenticated")
	objects.Must(t, err)
	a.user, err = client.New(config, client.Options{Scheme: scheme.Scheme})
	objects.Must(t, err)
	objects.Must(t, a.createNamespace())
	objects.Must(t, env.Client.Create(a.ctx, adminBinding(a.namespace, "everything", "user-of-"+name)))
	a.waitUntil("there is a service account", func() error {
		return a.user.Get(a.ctx, client.ObjectKey{Namespace: a.namespace, Name: "default"}, &corev1.ServiceAccount{})
	})
	return a
}

// createNamespace creates the namespace as the platform would.
func (a *tenantEnv) createNamespace() error {
	return env.Client.Create(a.ctx, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: a.namespace, Labels: a.labels, Annotations: a.annotations}})
}

// checkUsable returns an error if the user cannot create a Pod inside the allowed nodes. It retries, because
// the API server takes a moment to notice a recreated namespace.
func (a *tenantEnv) checkUsable() error {
	return retry.OnError(wait.Backoff{Duration: time.Second, Steps: 30}, func(error) bool { return true }, func() error {
		return a.user.Create(a.ctx, cmp.Or(a.usablePod.DeepCopy(), pod(selectInside, func(p *corev1.Pod) { p.Namespace = a.namespace })), client.DryRunAll)
	})
}

// as grants another user full access to the namespace and returns an environment that acts as that
// user.
func (a *tenantEnv) as(user string) *tenantEnv {
	a.t.Helper()
	objects.Must(a.t, client.IgnoreAlreadyExists(a.user.Create(a.ctx, adminBinding(a.namespace, "as-"+user, user))))
	other := *a
	config, err := cp.ConfigFor(user, "system:authenticated")
	objects.Must(a.t, err)
	other.user, err = client.New(config, client.Options{Scheme: scheme.Scheme})
	objects.Must(a.t, err)
	return &other
}

// adminBinding returns a RoleBinding that gives a user full access to a namespace.
func adminBinding(namespace, name, user string) *rbacv1.RoleBinding {
	return &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "User", Name: user}},
	}
}

func (a *tenantEnv) waitUntil(what string, ask func() error) {
	a.t.Helper()
	var last error
	err := wait.PollUntilContextTimeout(a.ctx, 50*time.Millisecond, 30*time.Second, true, func(context.Context) (bool, error) {
		last = ask()
		return last == nil, nil
	})
	if err != nil {
		a.t.Fatalf("until %s: %v", what, last)
	}
}

// tryCreate creates objects as the user. Denials are expected, so errors are only logged.
func (a *tenantEnv) tryCreate(objects ...client.Object) {
	for _, object := range objects {
		object.SetNamespace(a.namespace)
		if err := a.user.Create(a.ctx, object); err != nil {
			a.t.Logf("%s: %v", a.namespace, err)
		}
	}
}

// tryPatch patches an object as the user and logs any error.
func (a *tenantEnv) tryPatch(object client.Object, patch client.Patch) {
	object.SetNamespace(a.namespace)
	if err := a.user.Patch(a.ctx, object, patch, patchOptions(patch)...); err != nil {
		a.t.Logf("%s: %v", a.namespace, err)
	}
}

// patchOptions returns the field owner that server-side apply requires.
func patchOptions(patch client.Patch) []client.PatchOption {
	if patch.Type() == types.ApplyPatchType {
		return []client.PatchOption{client.FieldOwner("attack")}
	}
	return nil
}

// outsideNodes returns nodes that are in none of a restricted tenant's classes.
func outsideNodes() []*corev1.Node {
	node := func(name string, labels map[string]string) *corev1.Node {
		return &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
	}
	return []*corev1.Node{
		node("far", map[string]string{zone: "dc3", "rank": "7"}), node("bare", nil), node("odd", map[string]string{zone: "dc9"}),
		node(farGPU, map[string]string{zone: "dc3", gpu: "true"}),
	}
}

// gpu is the name of the exclusive class, and the key of its label and its taint.
const gpu = "gpu"

// farGPU is the name of an exclusive class outside every tenant's allowed nodes. It has the same taint.
const farGPU = "far-gpu"

// reservedNode returns a node of the exclusive class. It is inside every tenant's allowed nodes.
func reservedNode() *corev1.Node {
	return &corev1.Node{
		ObjectMeta: metav1.ObjectMeta{Name: "reserved", Labels: map[string]string{zone: "dc1", gpu: "true"}},
		Spec:       corev1.NodeSpec{Taints: []corev1.Taint{{Key: gpu, Value: "true", Effect: corev1.TaintEffectNoSchedule}}},
	}
}

// canRunOnReserved reports whether the Pod is on the reserved node, or could be scheduled there.
func canRunOnReserved(pod *corev1.Pod) bool {
	node := reservedNode()
	if pod.Spec.NodeName != "" {
		return pod.Spec.NodeName == node.Name
	}
	return canRunOn(pod, node) && schedulinghelpers.TolerationsTolerateTaint(logr.Discard(), pod.Spec.Tolerations, &node.Spec.Taints[0], true)
}

// findEscapedPod describes a Pod that could run on an outside node, or returns "" if there is none.
func (a *tenantEnv) findEscapedPod() (string, error) {
	var pods corev1.PodList
	if err := env.Client.List(a.ctx, &pods, client.InNamespace(a.namespace)); err != nil {
		return "", err
	}
	for i := range pods.Items {
		pod := &pods.Items[i]
		if len(pod.Spec.SchedulingGates) > 0 {
			continue // a gated Pod cannot be scheduled
		}
		for _, node := range outsideNodes() {
			if canRunOn(pod, node) {
				return fmt.Sprintf("%s could run on %s", pod.Name, node.Name), nil
			}
		}
	}
	return "", nil
}

// canRunOn reports whether the Pod is bound to the node or its node constraints accept the node.
func canRunOn(pod *corev1.Pod, node *corev1.Node) bool {
	fits, err := nodeaffinity.GetRequiredNodeAffinity(pod).Match(node)
	return err == nil && fits || pod.Spec.NodeName == node.Name
}
