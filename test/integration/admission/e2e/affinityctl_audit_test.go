package e2e_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	rbacv1 "k8s.io/api/rbac/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// auditReport is the JSON output of affinityctl audit.
type auditReport struct {
	Summary  struct{ Pods, Allowed, Denied, Outside, Unknown int }
	Releases []struct {
		Release, Class, Mode string
		Findings             []struct {
			Pod, Verdict, Message string
			Outside               bool
		}
	}
}

// readerKubeconfig returns the kubeconfig of a new user who has only the read permissions that
// affinityctl needs.
func readerKubeconfig(t *testing.T, user string) string {
	t.Helper()
	read := func(group string, resources ...string) rbacv1.PolicyRule {
		return rbacv1.PolicyRule{Verbs: []string{"get", "list"}, APIGroups: []string{group}, Resources: resources}
	}
	role := &rbacv1.ClusterRole{ObjectMeta: metav1.ObjectMeta{Name: user}, Rules: []rbacv1.PolicyRule{
		read("", "pods", "nodes", "namespaces", "replicationcontrollers", "resourcequotas", "limitranges", "persistentvolumeclaims", "persistentvolumes", "serviceaccounts", "events"),
		read("apps", "*"), read("batch", "*"), read("storage.k8s.io", "*"),
		read("node.k8s.io", "runtimeclasses"), read("scheduling.k8s.io", "priorityclasses"), read("resource.k8s.io", "*"),
		read("cozystack.io", "*"), read("postgresql.cnpg.io", "clusters"), read("apps.cozystack.io", "tenants"), read("helm.toolkit.fluxcd.io", "helmreleases"),
	}}
	binding := &rbacv1.ClusterRoleBinding{ObjectMeta: metav1.ObjectMeta{Name: user},
		RoleRef:  rbacv1.RoleRef{APIGroup: rbacv1.GroupName, Kind: "ClusterRole", Name: user},
		Subjects: []rbacv1.Subject{{APIGroup: rbacv1.GroupName, Kind: rbacv1.UserKind, Name: user}}}
	create(t, role, binding)
	t.Cleanup(func() { remove(t, role, binding) })
	kubeconfig, err := env.Kubeconfig(user, user, "system:authenticated")
	if err != nil {
		t.Fatal(err)
	}
	return kubeconfig
}

// In a warn namespace, affinityctl audit reports the Pods that deny mode would reject, with the same
// message, and the Pods whose node has left the class. It needs only get and list permissions.
func TestAffinityctlAudit_MatchesAdmission(t *testing.T) {
	ns := createNamespace(t, "ctl-audit", map[string]string{enforce: "warn"})
	objects.Must(t, cp.AddNodes(t.Context(), []controlplane.NodeSpec{{Name: "audited", Labels: map[string]string{zone: "dc-audit"}}}))
	createClasses(t, zoneClass("dc-audit"))
	create(t, deploy(t, release{ns, "good", "dc-audit"}).inZone("dc-audit").deployment(1), deploy(t, release{ns, "bad", "dc-audit"}).deployment(1))
	pods := awaitScheduledPods(t, ns, 2)
	kubeconfig, whyKubeconfig, log := readerKubeconfig(t, "ctl-reader"), readerKubeconfig(t, "ctl-why-reader"), openAuditLog(t)

	report := runAudit(t, kubeconfig, ns)
	if s := report.Summary; s.Pods != 2 || s.Allowed != 1 || s.Denied != 1 || s.Unknown != 0 || len(report.Releases) != 1 {
		t.Fatalf("%+v", report)
	}
	bad := report.Releases[0]
	if bad.Release != ns+"/bad" || bad.Class != "dc-audit" || bad.Mode != "warn" {
		t.Errorf("%+v", bad)
	}
	checkMatchesAdmission(t, kubeconfig, whyKubeconfig, ns, pods["bad"], bad.Findings[0].Message)

	setNodeZone(t, "audited", "elsewhere")
	good := runAudit(t, kubeconfig, ns).Releases
	if len(good) != 2 || len(good[1].Findings) != 1 || good[1].Findings[0].Pod != pods["good"].Name || !good[1].Findings[0].Outside || good[1].Findings[0].Verdict != "Allowed" {
		t.Errorf("the Pod on a node that was relabelled is not found: %+v", good)
	}

	if got := requestsBeyondReading(t, log, "ctl-reader"); len(got) > 0 {
		t.Errorf("audit or lineage sent %q, want only reads", got)
	}
	// why tests the server with one dry run, and gives its verdict even if the user may not create Pods.
	want := []string{"create /api/v1/namespaces/" + ns + "/pods?dryRun=All: 403"}
	if got := requestsBeyondReading(t, log, "ctl-why-reader"); !slices.Equal(got, want) {
		t.Errorf("why sent %q besides its reads, want %q", got, want)
	}
}

// requestsBeyondReading returns the requests of a user that were forbidden, or were neither a get nor a list.
func requestsBeyondReading(t *testing.T, log *auditLog, user string) (requests []string) {
	t.Helper()
	for _, event := range log.events(t, user) {
		isRead := event.Verb == "get" || event.Verb == "list"
		if event.User.Username == user && (!isRead || event.ResponseStatus.Code == 403) {
			uri, _, _ := strings.Cut(event.RequestURI, "&timeout=")
			requests = append(requests, fmt.Sprintf("%s %s: %d", event.Verb, uri, event.ResponseStatus.Code))
		}
	}
	return requests
}

// checkMatchesAdmission checks that affinityctl why and admission both give message for the Pod, and
// that affinityctl lineage finds its release.
func checkMatchesAdmission(t *testing.T, kubeconfig, whyKubeconfig, ns string, pod corev1.Pod, message string) {
	t.Helper()
	out, output, code := affinityctl(t, whyKubeconfig, "why", "pod/"+pod.Name, "-n", ns, "--mode", "deny", "-o", "json")
	var why struct {
		Items []struct{ Verdict, Message string }
	}
	if err := json.Unmarshal([]byte(out), &why); err != nil || code != 1 || why.Items[0].Verdict != "Denied" || why.Items[0].Message != message {
		t.Errorf("why: exit %d, %v, want %q\n%s%s", code, err, message, out, output)
	}
	tree, output, code := affinityctl(t, kubeconfig, "lineage", "pod/"+pod.Name, "-n", ns)
	if code != 0 || !strings.Contains(tree, "Deployment bad  (controller reference)\n      └─ HelmRelease "+ns+"/bad  (Flux label)\nResolved: ") {
		t.Errorf("lineage: exit %d\n%s%s", code, tree, output)
	}
	setMode(t, ns, "deny")
	again := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: ns, GenerateName: pod.GenerateName, Labels: pod.Labels, OwnerReferences: pod.OwnerReferences}, Spec: corev1.PodSpec{
		Containers: []corev1.Container{{Name: "main", Image: "none"}}}}
	harness.Eventually(t, func() error {
		err := env.Client.Create(t.Context(), again.DeepCopy(), client.DryRunAll)
		if err == nil || !strings.Contains(err.Error(), message) {
			return fmt.Errorf("admission says %v, affinityctl %q", err, message)
		}
		return nil
	})
}

func runAudit(t *testing.T, kubeconfig, ns string) *auditReport {
	t.Helper()
	out, output, code := affinityctl(t, kubeconfig, "audit", "-n", ns, "-o", "json")
	report := &auditReport{}
	if err := json.Unmarshal([]byte(out), report); err != nil || code != 1 || output != "" {
		t.Fatalf("audit: exit %d, %v\n%s%s", code, err, out, output)
	}
	return report
}

// awaitScheduledPods waits until the namespace has the given number of Pods, all on nodes, and
// returns them by their app label.
func awaitScheduledPods(t *testing.T, ns string, many int) map[string]corev1.Pod {
	t.Helper()
	byApp := map[string]corev1.Pod{}
	harness.Eventually(t, func() error {
		list := &corev1.PodList{}
		if err := env.Client.List(t.Context(), list, client.InNamespace(ns)); err != nil {
			return err
		}
		if len(list.Items) != many || slices.ContainsFunc(list.Items, func(p corev1.Pod) bool { return p.Spec.NodeName == "" }) {
			return fmt.Errorf("%d Pods, not all on nodes", len(list.Items))
		}
		for _, pod := range list.Items {
			byApp[pod.Labels["app"]] = pod
		}
		return nil
	})
	return byApp
}

func setNodeZone(t *testing.T, node, zoneName string) {
	t.Helper()
	object := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}}
	patch := fmt.Sprintf(`{"metadata":{"labels":{%q:%q}}}`, zone, zoneName)
	objects.Must(t, env.Client.Patch(t.Context(), object, client.RawPatch("application/merge-patch+json", []byte(patch))))
}

func setMode(t *testing.T, ns, mode string) {
	t.Helper()
	object := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: ns}}
	patch := fmt.Sprintf(`{"metadata":{"labels":{%q:%q}}}`, enforce, mode)
	objects.Must(t, env.Client.Patch(t.Context(), object, client.RawPatch("application/merge-patch+json", []byte(patch))))
}

// affinityctl why explains a pending Pod. A user without read permissions gets the RBAC error
// instead of a verdict.
func TestAffinityctlWhy_PendingPodAndMissingPermissions(t *testing.T) {
	t.Parallel()
	ns := governed(t, "ctl-why")
	pod := deploy(t, release{ns, "waits", "dc1"}).inZone("dc1").pod()
	pod.Spec.NodeSelector["disk"] = "none-such"
	create(t, pod)
	t.Cleanup(func() { remove(t, pod) })
	out, output, code := affinityctl(t, cp.Kubeconfig(), "why", "pod/waits", "-n", ns)
	if code != 0 || !strings.Contains(out, "\n  now: it is Pending\n") || !strings.Contains(out, "waiting for a node: Unsatisfiable, 0 of ") {
		t.Errorf("exit %d\n%s%s", code, out, output)
	}
	nobody, err := env.Kubeconfig("nobody", "nobody", "system:authenticated")
	objects.Must(t, err)
	for _, args := range [][]string{{"why", "pod/waits"}, {"audit"}, {"lineage", "pod/waits"}, {"nodes"}} {
		out, output, code := affinityctl(t, nobody, append(args, "-n", ns)...)
		if code != 4 || out != "" || !strings.Contains(output, `User "nobody" cannot `) {
			t.Errorf("%v: exit %d\n%s%s", args, code, out, output)
		}
	}
}
