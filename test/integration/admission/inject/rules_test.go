package inject_test

import (
	"maps"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

func TestTolerationSeconds_ReplaceTheDefaultButNotThePodsOwn(t *testing.T) {
	t.Parallel()
	const unreachable = "{key: " + corev1.TaintNodeUnreachable + ", operator: Exists, effect: NoExecute, tolerationSeconds: "
	createRegionClass(t, "failover", "tolerations: ["+unreachable+"30}]")
	namespace := govern(t, "failover", true, policy.DefaultClassAnnotation+"=failover")
	apply(t, namespace, pod("plain", "priority: 0"))
	apply(t, namespace, pod("own", "tolerations: ["+unreachable+"600}]"))
	apply(t, namespace, pod("own-300", "tolerations: ["+unreachable+"300}]"))
	got, want := map[string]string{}, map[string]string{"plain": "30", "own": "600", "own-300": "300"}
	for name := range want {
		got[name] = mustRun(t, "", "kubectl", "get", "pod", name, "-n", namespace, "-o",
			`jsonpath={.spec.tolerations[?(@.key=="`+corev1.TaintNodeUnreachable+`")].tolerationSeconds}`)
	}
	if !maps.Equal(got, want) {
		t.Errorf("tolerationSeconds by Pod are %v, want %v", got, want)
	}
}

func TestChildTenant_StaysInsideItsParentsAnnotation(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	mustRun(t, `{apiVersion: v1, kind: Namespace, metadata: {name: tenant-root}}`, "kubectl", "apply", "--server-side", "-f", "-")
	tenant := func(name, spec string) string {
		return `{apiVersion: apps.cozystack.io/v1alpha1, kind: Tenant, metadata: {name: ` + name + `}, spec: {` + spec + `}}`
	}
	apply(t, "tenant-root", tenant("parent", ""))
	parent := govern(t, "tenant-parent", false, policy.AllowedClassesAnnotation+"=dc1")
	if out, err := run(t, tenant("kid", "allowedAffinityClasses: [dc2]"), "kubectl", "apply", "-n", parent, "-f", "-"); err == nil || !strings.Contains(out, "of namespace "+parent) {
		t.Errorf("a child that lists dc2: got %v: %s", err, out)
	}
	apply(t, parent, tenant("kid", ""))
	child := govern(t, parent+"-kid", false)
	inDC2 := pod("p", "nodeSelector: {"+zone+": dc2}")
	for _, command := range [][]string{{"kubectl", "apply"}, {"affinityctl", "why"}} {
		if out, err := run(t, inDC2, command[0], command[1], "-n", child, "-f", "-"); err == nil || !strings.Contains(out, "allows only dc1") {
			t.Errorf("%s with a Pod in dc2: got %v: %s", command, err, out)
		}
	}
	mustRun(t, "", "kubectl", "annotate", "--overwrite", "namespace", parent, policy.AllowedClassesAnnotation+"=dc1,dc2")
	apply(t, child, inDC2) // a denial would rest on a live read, so there is no need to wait
}

func TestRolloutUndo_WarnsIfItTakesTheClass(t *testing.T) {
	t.Parallel()
	createZoneClasses(t)
	namespace := govern(t, "undo", true, policy.DefaultClassAnnotation+"=dc1")
	kubectl := func(args ...string) string {
		t.Helper()
		out := mustRun(t, "", "kubectl", append(args, "-n", namespace)...)
		awaitRollout(t, namespace, "deployment/web")
		return out
	}
	kubectl("create", "deployment", "web", "--image=app:1")
	for _, class := range []string{"dc1", "dc2"} { // revisions 2 and 3
		if out := apply(t, namespace, strings.Replace(deployment("web", class, 1, "10m"), "app:1", class, 1)); strings.Contains(out, "undo") {
			t.Errorf("a deliberate change warns: %s", out)
		}
		awaitRollout(t, namespace, "deployment/web")
	}
	if out := kubectl("rollout", "undo", "deployment/web"); !strings.Contains(out, "replaces the annotation "+policy.ClassAnnotation+"=dc2") {
		t.Errorf("the rollback to another class says: %s", out)
	}
	kubectl("annotate", "--overwrite", "deployment", "web", policy.ClassAnnotation+"=dc2")
	if out := kubectl("rollout", "undo", "deployment/web", "--to-revision=1"); !strings.Contains(out, "removes the annotation "+policy.ClassAnnotation+"=dc2") {
		t.Errorf("the rollback to no class says: %s", out)
	}
}
