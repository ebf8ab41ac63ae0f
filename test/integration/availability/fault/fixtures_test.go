package fault_test

import (
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const enforce = "affinity.cozystack.io/enforce"

// createGovernedNamespace creates a namespace in deny mode and returns its name. Injection is off, because it would
// repair the bad Pods.
func createGovernedNamespace(t *testing.T, name string) string {
	t.Helper()
	return createNamespace(t, name, map[string]string{enforce: "deny", "affinity.cozystack.io/inject": "false"})
}

// createTwoClassNamespace creates a namespace in deny mode with a release of class dc2. Next to
// an app of class dc1, no Pod satisfies every class in use, so a Pod with an unreadable owner is
// rejected. With only one class, a Pod that satisfies it would be admitted whatever its owner.
func createTwoClassNamespace(t *testing.T, name string) string {
	t.Helper()
	createGovernedNamespace(t, name)
	mustCreate(t, app{namespace: name, name: "second-class", class: "dc2"}.release())
	return name
}

func createNamespace(t *testing.T, name string, labels map[string]string) string {
	t.Helper()
	if err := cp.CreateNamespace(t.Context(), name, labels); err != nil {
		t.Fatal(err)
	}
	return name
}

// createTenant creates a child of the root tenant, and its namespace.
func createTenant(t *testing.T, name string, allowed ...string) *tenantv1.Tenant {
	t.Helper()
	objects.Must(t, client.IgnoreAlreadyExists(cp.CreateNamespace(t.Context(), tenantv1.Root, nil)))
	tenant := &tenantv1.Tenant{ObjectMeta: metav1.ObjectMeta{Namespace: tenantv1.Root, Name: name}}
	tenant.Spec.AllowedAffinityClasses = allowed
	mustCreate(t, tenant)
	createGovernedNamespace(t, "tenant-"+name)
	return tenant
}

func mustCreate(t *testing.T, objects ...client.Object) {
	t.Helper()
	for _, object := range objects {
		if err := installed.Client.Create(t.Context(), object); err != nil {
			t.Fatalf("create %T %s: %v", object, object.GetName(), err)
		}
	}
}

// app is a HelmRelease with a class, and the owner to give its Pods. The owner is usually a
// ReplicaSet with zero replicas.
type app struct {
	namespace, name, class string
	owner                  metav1.OwnerReference
}

// createApp creates an app of class dc1.
func createApp(t *testing.T, in, name string) app {
	t.Helper()
	return app{namespace: in, name: name, class: "dc1"}.deploy(t)
}

// deploy creates the app's release and a ReplicaSet with the same name.
func (a app) deploy(t *testing.T) app {
	t.Helper()
	mustCreate(t, a.release())
	return a.withNewReplicaSet(t, a.name)
}

// withNewReplicaSet creates a ReplicaSet and returns a copy of the app whose Pods it owns. No
// replica has cached that owner yet.
func (a app) withNewReplicaSet(t *testing.T, name string) app {
	t.Helper()
	set := a.replicaSet(name)
	mustCreate(t, set)
	a.owner = replicaSetRef(set)
	return a
}

// release returns the app's HelmRelease. No controller installs its chart.
func (a app) release() *unstructured.Unstructured {
	release := objects.Release(a.namespace, a.name, map[string]any{
		"interval": "5m", "chartRef": map[string]any{"kind": "HelmChart", "name": "bucket"},
	})
	release.SetLabels(map[string]string{
		lineage.LabelApplicationGroup: "apps.cozystack.io", lineage.LabelApplicationKind: "Bucket",
		lineage.LabelApplicationName: a.name, policy.ClassLabel: a.class,
	})
	return release
}

func (a app) fluxLabels() map[string]string {
	return map[string]string{lineage.LabelFluxName: a.name, lineage.LabelFluxNamespace: a.namespace}
}

func (a app) replicaSet(name string) *appsv1.ReplicaSet {
	labels := map[string]string{"app": name}
	return &appsv1.ReplicaSet{
		ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: name, Labels: a.fluxLabels()},
		Spec: appsv1.ReplicaSetSpec{
			Replicas: new(int32(0)), Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels}, Spec: podSpec("")},
		},
	}
}

// replicaSetRef returns a non-controller reference, so that the ReplicaSet controller does not
// count the Pod and delete it.
func replicaSetRef(set *appsv1.ReplicaSet) metav1.OwnerReference {
	return ownerRef("apps/v1", "ReplicaSet", set.Name, set.UID)
}

func ownerRef(apiVersion, kind, name string, uid types.UID) metav1.OwnerReference {
	return metav1.OwnerReference{APIVersion: apiVersion, Kind: kind, Name: name, UID: uid}
}

// pod returns a Pod of the app that satisfies or violates its class.
func (a app) pod(q podKind) *corev1.Pod {
	pod := newPod(a.namespace, fmt.Sprintf("%s-%s-", a.name, q), a.owner)
	if q == good {
		pod.Spec = podSpec(a.class)
	}
	return pod
}

// newPod returns a Pod with the given owners and no node selector.
func newPod(in, prefix string, owners ...metav1.OwnerReference) *corev1.Pod {
	return &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: in, GenerateName: prefix, OwnerReferences: owners}, Spec: podSpec(""),
	}
}

func podSpec(in string) corev1.PodSpec {
	spec := corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "none"}}, TerminationGracePeriodSeconds: new(int64(0))}
	if in != "" {
		spec.NodeSelector = map[string]string{zone: in}
	}
	return spec
}

// extraOwnerKindsRole returns a ClusterRole that lets the server read ServiceAccounts as owners.
func extraOwnerKindsRole() *rbacv1.ClusterRole {
	return &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: "extra-owner-kinds", Labels: map[string]string{"affinity.cozystack.io/owner-kinds": "true"}},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"serviceaccounts"}, Verbs: []string{"get"}}},
	}
}
