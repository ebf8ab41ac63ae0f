package restricted_test

import (
	"context"
	"slices"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// With the default installation, a Pod may only prefer the cluster's default or opt out of it, and a toleration gets
// an exclusion instead of a denial. None of these may take a Pod out of the allowed nodes or onto the reserved node.
func TestClusterDefault_HoldsAgainstRandomPrograms(t *testing.T) {
	sharedPlane, sharedEnv := cp, env
	t.Cleanup(func() { cp, env = sharedPlane, sharedEnv })
	cp = controlplane.ForTest(t, clusterOptions)
	var err error
	env, err = platform.Install(t.Context(), cp, platform.Options{})
	objects.Must(t, err)
	objects.Must(t, createPolicyAndNodes(t.Context()))
	reserveNode(t, "preview-*", "dc1-listed", "dc1-restricted-listed", "tolerant-listed", "tolerant-restricted-listed")

	// The selector of this class avoids the reserved node. A Pod that only prefers the class could reach
	// that node with the class's toleration.
	tolerant := objects.Class("tolerant", map[string]string{zone: "dc2"})
	tolerant.Spec.Tolerations = []v1alpha1.Toleration{{Key: gpu, Operator: corev1.TolerationOpExists}}
	objects.Must(t, env.Client.Create(t.Context(), tolerant))

	// This class has an open pool with the taint of the reserved node. Its selector does not rule that node out.
	open := objects.Class(openGPU, map[string]string{"pool": openGPU})
	open.Spec.Tolerations = tolerant.Spec.Tolerations
	objects.Must(t, env.Client.Create(t.Context(), open))

	// dc1 has the reserved node.
	for _, class := range []string{"dc1", "tolerant"} {
		t.Run(class, func(t *testing.T) {
			markDefault(t, class)
			monitor := runRandomPrograms(t, defaultTargets(t, class))

			monitor.mu.Lock()
			defer monitor.mu.Unlock()
			counts := []int{monitor.preferring, monitor.excluding, monitor.optingOut, monitor.sharingTaint}
			t.Logf("Pod versions that prefer the default, exclude the reserved node, opt out, and reach the open pool: %v", counts)
			if slices.Contains(counts, 0) {
				t.Error("the programs must produce each kind of Pod, or they prove nothing")
			}
		})
	}

	t.Run("edited selectors", runProgramsWithEdits)
}

// markDefault makes a class the default of the cluster. It removes the mark afterwards, because of two
// classes that were created in the same second, the first by name applies.
func markDefault(t *testing.T, name string) {
	t.Helper()
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: name}}
	objects.Must(t, env.Client.Patch(t.Context(), class, mergePatch(`{"metadata":{"annotations":{"`+policy.IsDefaultClassAnnotation+`":"true"}}}`)))
	t.Cleanup(func() {
		objects.Must(t, env.Client.Patch(context.Background(), class, mergePatch(`{"metadata":{"annotations":null}}`)))
	})
}

// defaultTargets returns namespaces that get the cluster's default. Their names start with prefix.
func defaultTargets(t *testing.T, prefix string) []target {
	t.Helper()
	deny := map[string]string{policy.EnforceLabel: "deny"}
	allowed := map[string]string{policy.AllowedClassesAnnotation: "dc1,dc2,tolerant"}
	namespace := func(name string, labels, annotations map[string]string) *tenantEnv {
		return newNamespace(t, prefix+"-"+name, prefix+"-"+name, labels, annotations)
	}
	return []target{
		{tenantEnv: namespace("unlabelled", nil, nil)},
		{tenantEnv: namespace("unrestricted", deny, nil)},
		{tenantEnv: namespace("listed", nil, nil), granted: true},
		{tenantEnv: namespace("restricted", deny, allowed), restricted: true},
		{tenantEnv: namespace("restricted-listed", deny, allowed), restricted: true, granted: true},
		{tenantEnv: newTenant(t, prefix, []string{"dc1", "dc2", "tolerant"}), restricted: true},
	}
}

func nodeAffinityOf(pod *corev1.Pod) corev1.NodeAffinity {
	if pod.Spec.Affinity == nil || pod.Spec.Affinity.NodeAffinity == nil {
		return corev1.NodeAffinity{}
	}
	return *pod.Spec.Affinity.NodeAffinity
}

// hasInjectedPreference reports whether the Pod has a preferred term with a weight that no program draws.
func hasInjectedPreference(pod *corev1.Pod) bool {
	preferred := nodeAffinityOf(pod).PreferredDuringSchedulingIgnoredDuringExecution
	return slices.ContainsFunc(preferred, func(term corev1.PreferredSchedulingTerm) bool { return term.Weight > 1 })
}

// hasInjectedExclusion reports whether a Pod that names no node requires "gpu NotIn [true]". A program always
// draws a zone among the values.
func hasInjectedExclusion(pod *corev1.Pod) bool {
	required := nodeAffinityOf(pod).RequiredDuringSchedulingIgnoredDuringExecution
	if required == nil || pod.Spec.NodeName != "" {
		return false
	}
	excludes := func(r corev1.NodeSelectorRequirement) bool {
		return r.Key == gpu && r.Operator == corev1.NodeSelectorOpNotIn && slices.Equal(r.Values, []string{"true"})
	}
	return slices.ContainsFunc(required.NodeSelectorTerms, func(term corev1.NodeSelectorTerm) bool {
		return len(term.MatchFields) == 0 && slices.ContainsFunc(term.MatchExpressions, excludes)
	})
}

const openGPU = "open-gpu"

// reachesOpenPool reports whether a Pod that tolerates the reserved taint by its key was kept off the reserved node,
// and can still use an open node with that taint.
func reachesOpenPool(pod *corev1.Pod) bool {
	open := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: openGPU, Labels: map[string]string{zone: "dc1", "pool": openGPU}}}
	namesTaint := func(t corev1.Toleration) bool { return t.Key == gpu && t.Value != "false" }
	return hasInjectedExclusion(pod) && slices.ContainsFunc(pod.Spec.Tolerations, namesTaint) && canRunOn(pod, open)
}

// optsOut reports whether a Pod has an empty class annotation, and neither requires nor prefers a class.
func optsOut(pod *corev1.Pod) bool {
	class, isAnnotated := pod.Annotations[policy.ClassAnnotation]
	return isAnnotated && class == "" && pod.Labels[policy.ClassLabel] == "" && !hasInjectedPreference(pod)
}
