package soak_test

import (
	"context"
	"fmt"
	"slices"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const (
	// caseLabel holds the name of the podCase that a Pod belongs to.
	caseLabel      = "example.com/case"
	markAnnotation = "affinity.cozystack.io/asked"
)

// podCase is a kind of Pod, and the result that a healthy server gives it.
type podCase struct {
	name string
	// pools are the pools that the admitted Pod can use. If there are none, the Pod must not be admitted.
	pools []string
}

func valid(name string, pools ...string) podCase { return podCase{name, pools} }
func invalid(name string) podCase                { return podCase{name: name} }

func (c podCase) isValid() bool { return len(c.pools) > 0 }

// checkAdmitted returns an error if the Pod should not have been admitted as it is.
func (c podCase) checkAdmitted(pod *corev1.Pod) error {
	usable := usablePools(pod)
	switch {
	case !c.isValid():
		return fmt.Errorf("the Pod %s/%s can use the pools %v, and should have been denied", pod.Namespace, pod.Name, usable)
	case !slices.Equal(usable, c.pools):
		return fmt.Errorf("the Pod %s/%s can use the pools %v, want %v", pod.Namespace, pod.Name, usable, c.pools)
	}
	return nil
}

func (c podCase) newPod(namespace string, changes ...podChange) *corev1.Pod {
	pod := objects.Pod(namespace, "", changes...)
	pod.GenerateName = c.name + "-"
	pod.Labels = map[string]string{caseLabel: c.name}
	pod.Spec.TerminationGracePeriodSeconds = new(int64(0))
	return pod
}

type podChange = func(*corev1.Pod)

func annotated(key, value string) podChange {
	return func(pod *corev1.Pod) { metav1.SetMetaDataAnnotation(&pod.ObjectMeta, key, value) }
}

func naming(class string) podChange { return annotated(policy.ClassAnnotation, class) }

func selecting(pool string) podChange {
	return func(pod *corev1.Pod) { pod.Spec.NodeSelector = map[string]string{poolLabel: pool} }
}

func tolerating(pod *corev1.Pod) {
	pod.Spec.Tolerations = []corev1.Toleration{{Key: reservedTaint.Key, Operator: corev1.TolerationOpExists}}
}

func gated(pod *corev1.Pod) {
	pod.Spec.SchedulingGates = []corev1.PodSchedulingGate{{Name: "example.com/queue"}}
}

// request is what the stream sends repeatedly.
type request struct {
	podCase
	isUpdate bool
	// send returns the Pod as the API server has admitted it.
	send func(context.Context) (*corev1.Pod, error)
}

// calls returns the webhook calls that the request always causes on a healthy server.
func (r request) calls() callSet {
	if r.isUpdate {
		return validating
	}
	return everyCall
}

// createRequests returns the requests of the stream, and creates the objects that they need.
func createRequests(t *testing.T, c *cluster, newestNamespace func() string) []request {
	t.Helper()
	createIn := func(pc podCase, namespace func() string, changes ...podChange) request {
		return request{podCase: pc, send: func(ctx context.Context) (*corev1.Pod, error) {
			pod := pc.newPod(namespace(), changes...)
			return pod, c.Client.Create(ctx, pod)
		}}
	}
	create := func(pc podCase, namespace string, changes ...podChange) request {
		return createIn(pc, func() string { return namespace }, changes...)
	}
	// An update is a dry run, so that it can be repeated.
	update := func(pc podCase, patch string, changes ...podChange) request {
		stored := pc.newPod(plainNamespace, changes...)
		stored.Name = pc.name
		c.create(t, stored)
		return request{podCase: pc, isUpdate: true, send: func(ctx context.Context) (*corev1.Pod, error) {
			pod := stored.DeepCopy()
			return pod, c.Client.Patch(ctx, pod, client.RawPatch(types.JSONPatchType, []byte(patch)), client.DryRunAll)
		}}
	}

	const (
		removeGate    = `[{"op":"remove","path":"/spec/schedulingGates"}]`
		addToleration = `[{"op":"add","path":"/spec/tolerations/-","value":{"key":"` + gpu + `","operator":"Exists"}}]`
	)
	inRelease, copiedMark := createReleaseOwner(t, c), copyMark(t, c)
	return []request{
		create(valid("cluster-default", general), plainNamespace),
		create(valid("named-class", dc2), plainNamespace, naming(dc2)),
		create(invalid("misspelled-class"), plainNamespace, naming("cd2")),
		create(invalid("outside-named-class"), plainNamespace, naming(dc2), selecting(dc1)),

		create(valid("namespace-default", dc1), restrictedNamespace),
		create(invalid("outside-allowed-classes"), restrictedNamespace, selecting(dc2)),

		create(valid("granted-reserved-nodes", gpu), grantedNamespace, naming(gpu)),
		create(valid("tolerates-reserved-nodes", general, dc1, dc2), plainNamespace, tolerating),
		create(invalid("selects-reserved-nodes"), plainNamespace, selecting(gpu), tolerating),

		createIn(valid("new-namespace", general), newestNamespace),
		createIn(invalid("new-namespace-reserved-nodes"), newestNamespace, selecting(gpu), tolerating),

		create(valid("copied-mark", dc1), restrictedNamespace, copiedMark),
		create(invalid("copied-mark-outside-allowed-classes"), restrictedNamespace, copiedMark, selecting(dc2)),

		create(valid("deny-mode", dc1), tenantNamespace, inRelease),
		create(invalid("deny-mode-outside-class"), tenantNamespace, inRelease, selecting(dc2)),

		update(valid("last-gate", dc2), removeGate, gated, naming(dc2)),
		update(invalid("last-gate-outside-class"), removeGate, gated, naming(dc2), selecting(dc1)),
		update(invalid("added-toleration"), addToleration, selecting(gpu)),
	}
}

// createReleaseOwner creates a HelmRelease and a ReplicaSet in it, and returns the change that gives a Pod that owner.
func createReleaseOwner(t *testing.T, c *cluster) podChange {
	t.Helper()
	const name = "web"
	selector, template := workloadSpec{podCase: valid("release-owner", dc1)}.template()
	owner := &appsv1.ReplicaSet{
		ObjectMeta: metav1.ObjectMeta{
			Namespace: tenantNamespace, Name: name,
			Labels: map[string]string{lineage.LabelFluxName: name, lineage.LabelFluxNamespace: tenantNamespace},
		},
		Spec: appsv1.ReplicaSetSpec{Replicas: new(int32(0)), Selector: selector, Template: template},
	}
	c.create(t, newRelease(name), owner)

	// The ReplicaSet is not the controller of the Pod, because it would then delete the Pod.
	return func(pod *corev1.Pod) {
		pod.OwnerReferences = []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: name, UID: owner.UID}}
	}
}

// copyMark returns the change that gives a Pod the mark of an admitted Pod in restrictedNamespace.
func copyMark(t *testing.T, c *cluster) podChange {
	t.Helper()
	var mark string
	harness.Eventually(t, func() error {
		pod := objects.Pod(restrictedNamespace, "original")
		if err := c.Client.Create(t.Context(), pod, client.DryRunAll); err != nil {
			return err
		}
		if mark = pod.Annotations[markAnnotation]; mark == "" {
			return fmt.Errorf("an admitted Pod has no annotation %s", markAnnotation)
		}
		return nil
	})
	return annotated(markAnnotation, mark)
}
