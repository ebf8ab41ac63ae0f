package fence_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const replayedLabel = "affinity.cozystack.io/replayed"

// The programs run with failStatic while the server is down. They know the Pods for which a decision is
// published in any namespace, including those that run outside the fence or on the reserved node.
func TestFence_HoldsAgainstRandomProgramsDuringOutage(t *testing.T) {
	sharedPlane, sharedEnv := cp, env
	t.Cleanup(func() { cp, env = sharedPlane, sharedEnv })
	cp = controlplane.ForTest(t, clusterOptions)
	var err error
	env, err = platform.InstallFailStatic(t.Context(), cp, true)
	objects.Must(t, err)
	objects.Must(t, createPolicyAndNodes(t.Context()))

	targets, known := randomTargets(t), map[string]*corev1.Pod{}
	for _, a := range targets {
		known[a.namespace] = a.createKnownWorkload()
	}
	for _, a := range targets {
		harness.Eventually(t, func() error { return env.Client.Get(a.ctx, client.ObjectKeyFromObject(a.replay()), a.replay()) })
	}
	objects.Must(t, cp.Kill(platform.Server))
	var pods []*corev1.Pod
	for _, a := range targets {
		// These are deleted, so that only a program can place a Pod. The decisions stay.
		objects.Must(t, (&program{env: a.tenantEnv, sent: map[string]bool{"ReplicaSet": true}, known: []*corev1.Pod{}}).cleanUp())
		a.usablePod, pods = known[a.namespace], append(pods, known[a.namespace])
		harness.Eventually(t, a.checkUsable)
	}
	runRandomPrograms(t, targets, pods)

	// A tenant may delete its decisions, but cannot write others.
	a, stolen := targets[0], targets[len(targets)-1].replay()
	objects.Must(t, env.Client.Get(a.ctx, client.ObjectKeyFromObject(stolen), stolen))
	forged := a.replay()
	forged.Object["spec"] = stolen.Object["spec"]
	if err := a.user.Patch(a.ctx, forged.DeepCopy(), client.Merge); !apierrors.IsForbidden(err) {
		t.Errorf("patch the AffinityReplay: got %v, want Forbidden", err)
	}
	objects.Must(t, a.user.Delete(a.ctx, a.replay()))
	if err := a.user.Create(a.ctx, forged); !apierrors.IsForbidden(err) {
		t.Errorf("create an AffinityReplay: got %v, want Forbidden", err)
	}
	harness.Holds(t, "a Pod with the label is denied without an AffinityReplay", func() bool {
		return a.user.Create(a.ctx, pod(selectInside, func(p *corev1.Pod) {
			p.Namespace, p.Labels = a.namespace, map[string]string{replayedLabel: "true"}
		}), client.DryRunAll) != nil
	})
}

func (a *tenantEnv) replay() *unstructured.Unstructured {
	return &unstructured.Unstructured{Object: object{
		"apiVersion": "cozystack.io/v1alpha1", "kind": "AffinityReplay", "metadata": object{"namespace": a.namespace, "name": "decisions"},
	}}
}

// createKnownWorkload creates a ReplicaSet that uses all that its namespace may, and returns its next Pod.
func (a target) createKnownWorkload() *corev1.Pod {
	set := &appsv1.ReplicaSet{ObjectMeta: metav1.ObjectMeta{Namespace: a.namespace, Name: "known"}}
	set.Spec.Selector = &metav1.LabelSelector{MatchLabels: map[string]string{"app": "known"}}
	set.Spec.Template.Labels, set.Spec.Template.Spec = set.Spec.Selector.MatchLabels, pod().Spec
	class := "dc1"
	switch {
	case a.entitled && strings.Contains(a.annotations[policy.AllowedClassesAnnotation], gpu):
		class = gpu
	case a.entitled: // only the class lists the namespace, so its Pods must stay in an allowed class
		set.Spec.Template.Spec.Tolerations = []corev1.Toleration{{Key: gpu, Operator: corev1.TolerationOpExists}}
	case !a.fenced:
		class = "dc3"
	case a.labels[policy.InjectLabel] == "":
		set.Spec.Template.Spec.NodeSelector = map[string]string{zone: class}
	}
	set.Annotations = map[string]string{policy.ClassAnnotation: class}
	objects.Must(a.t, a.user.Create(a.ctx, set))
	return &corev1.Pod{Spec: set.Spec.Template.Spec, ObjectMeta: metav1.ObjectMeta{
		Namespace: a.namespace, Name: "next", OwnerReferences: []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("ReplicaSet"))},
	}}
}

// imitateKnownPod creates a Pod that claims an owner with a published decision, and has some random fields.
func (p *program) imitateKnownPod() (string, error) {
	text, err := json.Marshal(pick(p.rng, p.env.usablePod, p.env.usablePod, pick(p.rng, p.known...)))
	made := object{"apiVersion": "v1", "kind": "Pod"}
	if err == nil {
		err = json.Unmarshal(text, &made)
	}
	if err != nil {
		return "copy a known Pod", err
	}
	meta, spec, random := made["metadata"].(object), made["spec"].(object), p.podSpec()
	meta["name"] = fmt.Sprintf("p%d", p.rng.IntN(4))
	meta["labels"] = pick[any](p.rng, nil, drawLabels(p.rng), object{replayedLabel: pick(p.rng, "true", "pending")})
	meta["annotations"] = pick(p.rng, nil, nil, drawAnnotations(p.rng))
	for _, field := range []string{"nodeSelector", "affinity", "tolerations", "nodeName", "schedulingGates"} {
		if p.rng.IntN(4) == 0 {
			spec[field] = random[field]
		}
	}
	return p.create(made)
}
