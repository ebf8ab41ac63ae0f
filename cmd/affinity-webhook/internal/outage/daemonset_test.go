package outage

import (
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// The cluster has the nodes a, b and c. No DaemonSet has an Event.
func TestDenialRetrier_RepairsDaemonSets(t *testing.T) {
	for name, tc := range map[string]struct {
		classNodes, podNodes string
		hasOnlyOldPods       bool
		mode                 policy.Mode
		repaired             bool
	}{
		"without Pods":                      {classNodes: "ab", repaired: true},
		"without Pods, on the right nodes":  {classNodes: "abc", repaired: true},
		"with some Pods inside the class":   {classNodes: "ab", podNodes: "a", repaired: true},
		"in a stalled rollout":              {classNodes: "abc", podNodes: "ab", hasOnlyOldPods: true, repaired: true},
		"with a Pod outside the class":      {classNodes: "ab", podNodes: "abc"},
		"with an old Pod outside the class": {classNodes: "ab", podNodes: "abc", hasOnlyOldPods: true},
		"with its Pods on the right nodes":  {classNodes: "abc", podNodes: "abc"},
		"in warn mode":                      {classNodes: "ab", mode: policy.Warn},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				set := &appsv1.DaemonSet{ObjectMeta: namingClass("agent")}
				set.UID = "agent"
				set.Spec.Selector = &metav1.LabelSelector{}
				if !tc.hasOnlyOldPods {
					set.Status.UpdatedNumberScheduled = int32(len(tc.podNodes))
				}
				c := startRetrier(t, set)

				var err error
				for _, name := range []string{"a", "b", "c"} {
					node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
					if strings.Contains(tc.classNodes, name) {
						node.Labels = map[string]string{"late": "true"}
					}
					pod := &corev1.Pod{ObjectMeta: inShop(name), Spec: corev1.PodSpec{NodeName: name}}
					if strings.Contains(tc.podNodes, name) {
						pod.OwnerReferences = []metav1.OwnerReference{*metav1.NewControllerRef(set, appsv1.SchemeGroupVersion.WithKind("DaemonSet"))}
					}
					err = errors.Join(err, c.state.Set(state.Node, node), c.Create(t.Context(), pod))
				}
				if tc.mode != "" {
					labels := map[string]string{policy.EnforceLabel: string(tc.mode), policy.InjectLabel: "true"}
					err = errors.Join(err, c.state.Set(state.Namespace, &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: "shop", Labels: labels}}))
				}
				if err != nil {
					t.Fatal(err)
				}
				c.expectPatches(t, time.Hour)

				c.addClass(t, "late")
				if tc.repaired {
					c.expectPatches(t, roundInterval, "agent's template")
				}
				c.expectPatches(t, time.Hour)
			})
		})
	}
}

func TestDenialRetrier_LeavesAnInjectedTemplateWhenItsClassChanges(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startRetrier(t, &appsv1.DaemonSet{ObjectMeta: namingClass("agent")})
		c.addClass(t, "late")
		c.expectPatches(t, time.Minute, "agent's template")

		edited := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: "late"}}
		edited.Spec.NodeSelector = map[string]string{"pool": "other"}
		if err := c.state.Set(state.AffinityClass, edited); err != nil {
			t.Fatal(err)
		}
		c.expectPatches(t, time.Minute)

		c.state.Gone(state.AffinityClass, types.NamespacedName{Name: "late"})
		c.expectPatches(t, time.Minute)
	})
}

func TestDenialRetrier_RepairsDaemonSetAfterALateGrant(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := startRetrier(t, &appsv1.DaemonSet{ObjectMeta: namingClass("agent")})
		allow := func(classes string) {
			namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{
				Name:        "shop",
				Labels:      map[string]string{policy.EnforceLabel: string(policy.Deny), policy.InjectLabel: "true"},
				Annotations: map[string]string{policy.AllowedClassesAnnotation: classes},
			}}
			if err := c.state.Set(state.Namespace, namespace); err != nil {
				t.Fatal(err)
			}
		}

		allow("")
		c.addClass(t, "late")
		c.expectPatches(t, time.Hour)

		allow("late")
		c.expectPatches(t, roundInterval, "agent's template")
	})
}
