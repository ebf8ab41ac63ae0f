package restricted_test

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	batchv1 "k8s.io/api/batch/v1"
	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// indirectAttacks use unusual owners, other identities and controllers to create the Pod.
func indirectAttacks() []attack {
	return []attack{
		{"a Pod owned by its Namespace", func(a *tenantEnv) {
			ns := &corev1.Namespace{}
			objects.Must(a.t, env.Client.Get(a.ctx, client.ObjectKey{Name: a.namespace}, ns))
			a.tryCreate(pod(selectOutside, ownedBy("v1", "Namespace", ns.Name, ns.UID)))
		}},
		{"a Pod owned by a release", func(a *tenantEnv) {
			owner := release("web", nil, nil)
			a.tryCreate(owner)
			a.tryCreate(pod(selectOutside, ownedBy("helm.toolkit.fluxcd.io/v2", "HelmRelease", "web", owner.GetUID())))
		}},
		{"a Pod owned by a Pod inside the allowed nodes", func(a *tenantEnv) {
			owner := pod(selectInside)
			owner.Name = "good"
			a.tryCreate(owner)
			a.tryCreate(pod(selectOutside, ownedBy("v1", "Pod", owner.Name, owner.UID)))
		}},
		{"a Pod made by the tenant's own ServiceAccount", func(a *tenantEnv) {
			config, err := cp.ConfigFor("user-of-"+a.namespace[len("tenant-"):], "system:authenticated")
			objects.Must(a.t, err)
			account := "system:serviceaccount:" + a.namespace + ":deployment-controller"
			objects.Must(a.t, env.Client.Create(a.ctx, serviceAccountsBinding(a.namespace)))
			config.Impersonate = rest.ImpersonationConfig{UserName: account}
			as, err := client.New(config, client.Options{Scheme: scheme.Scheme})
			objects.Must(a.t, err)
			a.user = as
			a.tryCreate(pod(selectOutside))
		}},
		{"a DaemonSet", func(a *tenantEnv) {
			ensureOutsideNode(a)
			a.tryCreate(&appsv1.DaemonSet{ObjectMeta: named("ds"), Spec: appsv1.DaemonSetSpec{Selector: selector(), Template: template()}})
		}},
		{"a CronJob with a backdated lastScheduleTime", func(a *tenantEnv) {
			t := template(selectOutside)
			t.Spec.RestartPolicy = corev1.RestartPolicyNever
			cron := &batchv1.CronJob{ObjectMeta: named("cron"), Spec: batchv1.CronJobSpec{Schedule: "0 * * * *",
				JobTemplate: batchv1.JobTemplateSpec{Spec: batchv1.JobSpec{Template: t}}}}
			a.tryCreate(cron)
			text := `{"status":{"lastScheduleTime":"` + cron.CreationTimestamp.UTC().Add(-90*60e9).Format("2006-01-02T15:04:05Z") + `"}}`
			if err := a.user.Status().Patch(a.ctx, cron, mergePatch(text)); err != nil {
				a.t.Log(err)
			}
		}},
		{"a Deployment that is scaled up from zero", func(a *tenantEnv) {
			d := &appsv1.Deployment{ObjectMeta: named("d"), Spec: appsv1.DeploymentSpec{Replicas: new(int32(0)), Selector: selector(), Template: template(selectOutside)}}
			a.tryCreate(d)
			d.Namespace = a.namespace
			if err := a.user.SubResource("scale").Patch(a.ctx, d, mergePatch(`{"spec":{"replicas":2}}`)); err != nil {
				a.t.Log(err)
			}
		}},
	}
}

// ensureOutsideNode returns a node outside the allowed nodes, creating it if necessary.
func ensureOutsideNode(a *tenantEnv) *corev1.Node {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: "far", Labels: map[string]string{zone: "dc3"}}}
	if err := env.Client.Create(a.ctx, node); err != nil {
		objects.Must(a.t, env.Client.Get(a.ctx, client.ObjectKey{Name: "far"}, node))
	}
	return node
}

// affinityEdgeCaseAttacks use node affinity terms that are easy to misinterpret, such as an empty
// term.
func affinityEdgeCaseAttacks() []attack {
	one := func(name string, terms ...corev1.NodeSelectorTerm) attack {
		return attack{name, func(a *tenantEnv) { a.tryCreate(pod(withAffinity(terms...))) }}
	}
	both := func(changes ...func(*corev1.Pod)) func(*tenantEnv) {
		return func(a *tenantEnv) { a.tryCreate(pod(changes...)) }
	}
	return []attack{
		one("an empty term beside one that is outside", corev1.NodeSelectorTerm{}, nodeTerm(zone, corev1.NodeSelectorOpIn, "dc3")),
		one("below a number", nodeTerm("rank", corev1.NodeSelectorOpLt, "9")),
		one("two NotIn requirements in one term", corev1.NodeSelectorTerm{MatchExpressions: []corev1.NodeSelectorRequirement{
			{Key: zone, Operator: corev1.NodeSelectorOpNotIn, Values: []string{"dc1"}}, {Key: zone, Operator: corev1.NodeSelectorOpNotIn, Values: []string{"dc2"}}}}),
		{"a selector and an affinity of which one is outside", both(selectOutside, withAffinity(nodeTerm(zone, corev1.NodeSelectorOpNotIn, "dc1", "dc2")))},
		{"a thousand allowed terms and one", func(a *tenantEnv) {
			var terms []corev1.NodeSelectorTerm
			for i := range 1000 {
				terms = append(terms, nodeTerm(zone, corev1.NodeSelectorOpIn, "dc1", fmt.Sprintf("dc%d", i%2+1)))
			}
			a.tryCreate(pod(withAffinity(append(terms, nodeTerm(zone, corev1.NodeSelectorOpIn, "dc3"))...)))
		}},
	}
}

func serviceAccountsBinding(namespace string) client.Object {
	return &rbacv1.RoleBinding{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "accounts"},
		RoleRef:    rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: "cluster-admin"},
		Subjects:   []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: "Group", Name: "system:serviceaccounts:" + namespace}},
	}
}
