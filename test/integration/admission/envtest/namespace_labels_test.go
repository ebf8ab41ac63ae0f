package envtest

import (
	"context"
	"fmt"
	"maps"
	"strings"
	"testing"
	"time"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

const (
	enforce = "affinity.cozystack.io/enforce"
	tenant  = "affinity.cozystack.io/tenant"
	system  = "cozystack.io/system"
	// writers is a group with every RBAC permission on namespaces.
	writers = "writers-of-namespaces"
	// classCreators is a group that may create AffinityClasses and nothing else.
	classCreators = "class-creators"
	// boundAdmins is a group that is bound to cluster-admin and is not in the value namespaceLabels.
	boundAdmins = "bound-admins"
)

// installPolicies installs the chart's admission policies and waits until the label guard takes
// effect. When the test ends, it waits until the API server has dropped the deleted policies, so
// that they do not affect the next test.
func installPolicies(t *testing.T) {
	t.Helper()
	c := adminClient(t)
	t.Cleanup(func() {
		var denial error
		err := wait.PollUntilContextTimeout(context.WithoutCancel(t.Context()), 100*time.Millisecond, time.Minute, true, func(ctx context.Context) (bool, error) {
			denial = c.Create(ctx, namespace("probe", map[string]string{enforce: "invalid"}), client.DryRunAll)
			return denial == nil, nil
		})
		if err != nil {
			t.Errorf("the deleted policies are still in effect: %v", denial)
		}
	})

	// The API server loads the objects of each kind in order. The label guard comes last, so that its effect shows
	// that the other policies are loaded too.
	var labelGuard []client.Object
	for _, o := range defaultManifests(t) {
		switch {
		case !strings.HasPrefix(o.GetKind(), "ValidatingAdmissionPolicy"):
		case strings.HasSuffix(o.GetName(), "-namespace-labels"):
			labelGuard = append(labelGuard, o)
		default:
			createForTest(t, c, o)
		}
	}
	for _, o := range labelGuard {
		createForTest(t, c, o)
	}

	subject := rbacv1.Subject{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: writers}
	createForTest(t, c, &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: writers},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{""}, Resources: []string{"namespaces", "namespaces/status", "namespaces/finalize"}, Verbs: []string{"*"}}},
	})
	createForTest(t, c, &rbacv1.ClusterRoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: writers},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: writers},
		Subjects:   []rbacv1.Subject{subject},
	})
	createForTest(t, c, &rbacv1.ClusterRole{
		ObjectMeta: metav1.ObjectMeta{Name: classCreators},
		Rules:      []rbacv1.PolicyRule{{APIGroups: []string{"cozystack.io"}, Resources: []string{"affinityclasses"}, Verbs: []string{"create"}}},
	})
	for group, role := range map[string]string{classCreators: classCreators, boundAdmins: "cluster-admin"} {
		createForTest(t, c, &rbacv1.ClusterRoleBinding{
			ObjectMeta: metav1.ObjectMeta{Name: group},
			RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: role},
			Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.GroupKind, Name: group}},
		})
	}
	probe := namespace("probe", map[string]string{enforce: "deny"})
	somebody := clientAs(t, "somebody", writers)
	harness.Holds(t, "the policy takes effect", func() bool {
		return labelGuardDenial(somebody.Create(t.Context(), probe.DeepCopy(), client.DryRunAll)) != nil
	})
}

// createForTest creates an object and deletes it when the test ends.
func createForTest(t *testing.T, c client.Client, o client.Object) {
	t.Helper()
	if err := c.Create(t.Context(), o); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := c.Delete(context.Background(), o); err != nil {
			t.Error(err)
		}
	})
}

// labelGuardDenial returns err if it is a denial by the namespace label policy, and nil otherwise.
func labelGuardDenial(err error) error {
	if apierrors.IsForbidden(err) && strings.Contains(err.Error(), "chart value namespaceLabels") {
		return err
	}
	return nil
}

func namespace(name string, labels map[string]string) *corev1.Namespace {
	return &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
}

func TestNamespaceLabels_OnlyAuthorizedUsersMayChange(t *testing.T) {
	installPolicies(t)
	root := adminClient(t)
	people := []struct {
		name       string
		c          client.Client
		authorized bool
	}{
		{"an administrator", root, true},
		{"a cluster administrator as kubeadm names them", clientAs(t, "kubernetes-admin", "kubeadm:cluster-admins", writers), true},
		{"a user bound to cluster-admin", clientAs(t, "admin", boundAdmins), true},
		{"a user who may create AffinityClasses", clientAs(t, "class-owner", classCreators, writers), true},
		{"somebody who may write namespaces", clientAs(t, "somebody", writers), false},
		{"the controller of namespaces", clientAs(t, "system:serviceaccount:kube-system:namespace-controller", writers), false},
	}
	governed := map[string]string{enforce: "deny", tenant: "true", "team": "a"}
	for p, person := range people {
		for w, namespaceWrite := range namespaceWrites() {
			t.Run(person.name+" "+namespaceWrite.name, func(t *testing.T) {
				name := fmt.Sprintf("labels-%d-%d", p, w)
				current := namespace(name, maps.Clone(governed))
				if namespaceWrite.create == nil {
					if err := root.Create(t.Context(), current); err != nil {
						t.Fatal(err)
					}
				}
				err := namespaceWrite.do(t.Context(), person.c, current)
				if want := namespaceWrite.protected && !person.authorized; want != (labelGuardDenial(err) != nil) || !want && err != nil {
					t.Errorf("got %v, want a policy denial: %v", err, want)
				}
			})
		}
	}
}

// A RoleBinding to cluster-admin grants every permission, but only inside its namespace.
func TestNamespaceLabels_NamespaceAdminIsDenied(t *testing.T) {
	installPolicies(t)
	root, owned := adminClient(t), namespace("labels-owned", map[string]string{enforce: "deny"})
	if err := root.Create(t.Context(), owned); err != nil {
		t.Fatal(err)
	}
	createForTest(t, root, &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Name: "owner", Namespace: owned.Name},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: "owner"}},
	})
	owner := clientAs(t, "owner")
	owned.Labels["team"] = "a"
	harness.Eventually(t, func() error { return owner.Update(t.Context(), owned) })
	for name, change := range map[string]func(map[string]string){"remove the mode": without(enforce), "set the system label": set(system, "true")} {
		changed := owned.DeepCopy()
		change(changed.Labels)
		if err := owner.Update(t.Context(), changed); labelGuardDenial(err) == nil {
			t.Errorf("%s: got %v, want a denial by the policy", name, err)
		}
	}
}

// namespaceWrite is one request that writes a namespace. It either creates one with the labels in
// create, or applies change through the subresource in path (empty for the namespace itself).
type namespaceWrite struct {
	name      string
	protected bool
	create    map[string]string
	path      string
	change    func(labels map[string]string)
}

func namespaceWrites() []namespaceWrite {
	all := []namespaceWrite{
		{name: "creates one without our labels", create: map[string]string{"team": "a"}},
		{name: "creates one that is governed", create: map[string]string{enforce: "deny"}, protected: true},
		{name: "creates one with the system label", create: map[string]string{system: "true"}, protected: true},
		{name: "creates one with injection", create: map[string]string{inject: "true"}, protected: true},
		{name: "creates one with the tenant label", create: map[string]string{tenant: "true"}, protected: true},
	}
	for _, path := range []string{"", "status", "finalize"} {
		through := "through namespaces/" + path + " "
		all = append(all,
			namespaceWrite{name: through + "changes another label", path: path, change: set("team", "b")},
			namespaceWrite{name: through + "sets the same mode again", path: path, change: set(enforce, "deny")},
			namespaceWrite{name: through + "changes the mode", path: path, change: set(enforce, "audit"), protected: true},
			namespaceWrite{name: through + "removes the mode", path: path, change: without(enforce), protected: true},
			namespaceWrite{name: through + "turns injection off", path: path, change: set(inject, "false"), protected: true},
			namespaceWrite{name: through + "removes the tenant", path: path, change: without(tenant), protected: true},
			namespaceWrite{name: through + "removes all labels", path: path, change: func(labels map[string]string) { clear(labels) }, protected: true},
			namespaceWrite{name: through + "sets the system label", path: path, change: set(system, "true"), protected: true},
		)
	}
	return all
}

func set(key, value string) func(map[string]string) {
	return func(labels map[string]string) { labels[key] = value }
}

func without(key string) func(map[string]string) {
	return func(labels map[string]string) { delete(labels, key) }
}

// do sends the request with the client.
func (w namespaceWrite) do(ctx context.Context, c client.Client, current *corev1.Namespace) error {
	if w.create != nil {
		return c.Create(ctx, namespace(current.Name, w.create))
	}
	w.change(current.Labels)
	if w.path == "" {
		return c.Update(ctx, current)
	}
	return c.SubResource(w.path).Update(ctx, current)
}
