package fault_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/client-go/util/workqueue"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
	"github.com/cozystack/affinityclass/webhook/review"
)

const staticName = platform.Server + "-fail-static"

// With failStatic, some Pods are admitted while the server is down, but none that the server
// would deny.
func TestFailStatic_AdmitsNothingTheServerWouldDeny(t *testing.T) {
	p := startFailStaticCluster(t)
	count := draws.Size(400, 2000)
	pods := randomPods(t, count)
	up := dryRunPods(t, p, pods)
	objects.Must(t, p.ControlPlane.Kill(platform.Server))
	down := dryRunPods(t, p, pods)

	more := 0
	for i, pod := range pods {
		switch {
		case down[i] == "" && up[i] != "":
			t.Errorf("admitted without the server, but denied with it: %s; %+v", up[i], pod)
		case down[i] != "" && up[i] == "":
			more++
		}
	}
	without := len(pods) - len(slices.DeleteFunc(slices.Clone(down), func(why string) bool { return why == "" }))
	t.Logf("%d of %d Pods were admitted without the server, and %d more with it", without, len(pods), more)
	if without < len(pods)/20 || more < len(pods)/20 {
		t.Error("each group must have at least 5% of the Pods for the test to be meaningful")
	}
	checkNamespaceChangesDuringOutage(t, p)
}

// checkNamespaceChangesDuringOutage checks that a Namespace can be changed while the server is down,
// and that the selectors computed before the change no longer admit Pods.
func checkNamespaceChangesDuringOutage(t *testing.T, p *platform.Platform) {
	t.Helper()
	for name, metadata := range map[string]string{
		"free":      `{"annotations":{"` + policy.AllowedClassesAnnotation + `":""}}`,
		"defaulted": `{"annotations":{"` + policy.DefaultClassAnnotation + `":"dc2"}}`,
		"one":       `{"labels":{"` + policy.InjectLabel + `":"true"}}`,
	} {
		pod := newPod(name, "any-")
		pod.Spec.NodeSelector = map[string]string{zone: "dc1"}
		if err := p.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll); err != nil {
			t.Errorf("before namespace %s changed: %v", name, err)
		}
		patchNamespace(t, p, name, metadata)
		harness.Eventually(t, func() error {
			if err := p.Client.Create(t.Context(), pod.DeepCopy(), client.DryRunAll); !apierrors.IsForbidden(err) {
				return fmt.Errorf("after namespace %s changed: got %v, want a denial", name, err)
			}
			return nil
		})
	}
}

func patchNamespace(t *testing.T, p *platform.Platform, name, metadata string) {
	t.Helper()
	namespace := &corev1.Namespace{}
	namespace.Name = name
	if err := p.Client.Patch(t.Context(), namespace, client.RawPatch(types.MergePatchType, []byte(`{"metadata":`+metadata+`}`))); err != nil {
		t.Fatal(err)
	}
}

// startFailStaticCluster starts a separate control plane with the chart's failStatic enabled, and
// one namespace for each case that the admission policy distinguishes.
func startFailStaticCluster(t *testing.T) *platform.Platform {
	t.Helper()
	on := controlplane.ForTest(t, controlplane.Options{ // The controller manager aggregates ClusterRoles.
		Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager},
	})
	p, err := platform.InstallFailStatic(t.Context(), on, false)
	if err != nil {
		t.Fatal(err)
	}
	ssd := newClass("ssd")
	ssd.Spec.NodeSelector = map[string]string{"disk": "ssd"}
	fast := newClass("fast")
	fast.Spec.NodeSelector = map[string]string{"cpu": "fast"}
	fast.Spec.Exclusive = &v1alpha1.Exclusive{Taints: []v1alpha1.ExclusiveTaint{{Key: "fast", Effect: corev1.TaintEffectNoSchedule}}}
	create := []client.Object{newClass("dc1"), newClass("dc2"), ssd, fast}
	for name, allowed := range map[string][]string{"acme": {"dc1", "dc2"}, "lab": {"dc1", "ssd"}} {
		tenant := &tenantv1.Tenant{}
		tenant.Namespace, tenant.Name, tenant.Spec.AllowedAffinityClasses = "tenant-root", name, allowed
		create = append(create, tenant)
	}
	for _, name := range append(staticNamespaces(), "tenant-root") {
		objects.Must(t, on.CreateNamespace(t.Context(), name, map[string]string{enforce: "deny"}))
	}
	patchNamespace(t, p, "defaulted", `{"annotations":{"`+policy.DefaultClassAnnotation+`":"dc1","`+policy.AllowedClassesAnnotation+`":"dc1, dc2"}}`)
	patchNamespace(t, p, "injected", `{"labels":{"`+policy.InjectLabel+`":"true"},"annotations":{"`+policy.DefaultClassAnnotation+`":"dc1"}}`)
	for name, class := range staticReleases() {
		release := (app{namespace: name.Namespace, name: name.Name}).release()
		objects.Must(t, unstructured.SetNestedField(release.Object, class, "spec", "values", "affinityClass"))
		create = append(create, release)
	}
	for _, object := range create {
		objects.Must(t, p.Client.Create(t.Context(), object))
	}
	harness.Eventually(t, func() error {
		var kept corev1.ConfigMap
		err := p.Client.Get(t.Context(), types.NamespacedName{Namespace: platform.Namespace, Name: staticName}, &kept)
		want := map[string]string{"one": zone + "=dc1;fast", "two": "disk=ssd," + zone + "=dc1;fast", "free": ";fast",
			"tenant-acme": zone + "=dc1|" + zone + "=dc2;fast", "tenant-lab": "disk=ssd;fast", "defaulted": zone + "=dc1;fast;dc1/dc1, dc2"}
		delete(kept.Data, "enforced-probe")
		delete(kept.Data, "tenant-root")
		if err == nil && !maps.Equal(kept.Data, want) {
			err = fmt.Errorf("the ConfigMap has %v, want %v", kept.Data, want)
		}
		return err
	})
	return p
}

func staticNamespaces() []string {
	return []string{"one", "two", "mixed", "free", "tenant-acme", "tenant-lab", "defaulted", "injected"}
}

// staticReleases returns the class of each release to create.
func staticReleases() map[types.NamespacedName]string {
	return map[types.NamespacedName]string{
		{Namespace: "one", Name: "web"}: "dc1", {Namespace: "one", Name: "db"}: "dc1",
		{Namespace: "two", Name: "web"}: "dc1", {Namespace: "two", Name: "db"}: "ssd",
		{Namespace: "mixed", Name: "web"}: "dc1", {Namespace: "mixed", Name: "db"}: "dc2",
		{Namespace: "tenant-lab", Name: "web"}: "ssd",
	}
}

// dryRunPods returns the denial message for each Pod, or "" if the Pod was admitted.
func dryRunPods(t *testing.T, p *platform.Platform, pods []*corev1.Pod) []string {
	t.Helper()
	results := make([]string, len(pods))
	workqueue.ParallelizeUntil(t.Context(), 4, len(pods), func(i int) {
		if err := p.Client.Create(t.Context(), pods[i].DeepCopy(), client.DryRunAll); err != nil {
			results[i] = err.Error()
		}
	})
	return results
}

// randomPods returns Pods with random node selectors, Flux labels, and fields that the admission
// policy cannot evaluate.
func randomPods(t *testing.T, count int) []*corev1.Pod {
	t.Helper()
	random := rand.New(rand.NewPCG(draws.Seed(t), 0))
	oneOf := func(words ...string) string { return words[random.IntN(len(words))] }
	pods := make([]*corev1.Pod, count)
	for i := range pods {
		pod := newPod(oneOf(staticNamespaces()...), "any-")
		pod.Spec.NodeSelector = map[string]string{zone: oneOf("dc1", "dc1", "dc2", "dc3"), "disk": oneOf("ssd", "hdd"), "size": "l"}
		for _, key := range []string{zone, "disk", "size"} {
			if random.IntN(4) == 0 {
				delete(pod.Spec.NodeSelector, key)
			}
		}
		if random.IntN(3) == 0 {
			pod.Labels = map[string]string{lineage.LabelFluxName: oneOf("web", "db", "none")}
		}
		if random.IntN(8) == 0 {
			pod.Annotations = map[string]string{oneOf(review.StaticMark, binaryaffinity.Annotation, "other"): oneOf("true", `{"prefer_with_tag":["a"]}`)}
		}
		if random.IntN(8) == 0 {
			metav1.SetMetaDataAnnotation(&pod.ObjectMeta, policy.ClassAnnotation, oneOf("dc1", "dc2"))
		}
		if random.IntN(8) == 0 {
			pod.Spec.Tolerations = []corev1.Toleration{{Key: oneOf("fast", "other", ""), Operator: corev1.TolerationOpExists}}
		}
		if random.IntN(4) == 0 {
			pod.Spec.Affinity = &corev1.Affinity{NodeAffinity: &corev1.NodeAffinity{RequiredDuringSchedulingIgnoredDuringExecution: &corev1.NodeSelector{
				NodeSelectorTerms: []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{
					{Key: zone, Operator: corev1.NodeSelectorOperator(oneOf("In", "NotIn")), Values: []string{oneOf("dc1", "dc2")}}}}}}}}
		}
		if random.IntN(10) == 0 {
			pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.org/wait"}}
		} else if random.IntN(10) == 0 {
			pod.Spec.NodeName = "any"
		}
		pods[i] = pod
	}
	return pods
}
