package podinfo

import (
	"math/rand/v2"
	"slices"
	"strconv"
	"testing"

	v1 "k8s.io/api/core/v1"
	quantity "k8s.io/apimachinery/pkg/api/resource"
)

func TestPlainRequestsAreThoseOfTheLibrary(t *testing.T) {
	dice, plain := rand.New(rand.NewPCG(1, 1)), 0
	list := func(like v1.ResourceList) v1.ResourceList {
		if dice.IntN(4) > 0 && like != nil {
			return like
		}
		drawn := v1.ResourceList{}
		for range dice.IntN(3) {
			name := []v1.ResourceName{"cpu", "cpu", "memory", "memory", "ephemeral-storage", "example.com/gpu"}[dice.IntN(6)]
			drawn[name] = quantity.MustParse([]string{"0", "100u", "500m", "1", "1Gi"}[dice.IntN(5)])
		}
		return drawn
	}
	for range 20_000 {
		pod := &v1.Pod{}
		for i := range 1 + dice.IntN(2) {
			name, asked := strconv.Itoa(dice.IntN(1+i)), list(nil) // in a file two may have one name
			pod.Spec.Containers = append(pod.Spec.Containers, v1.Container{Name: name, Resources: v1.ResourceRequirements{Requests: asked}})
			if dice.IntN(2) == 0 {
				pod.Status.ContainerStatuses = append(pod.Status.ContainerStatuses,
					v1.ContainerStatus{Name: name, AllocatedResources: list(asked), Resources: &v1.ResourceRequirements{Requests: list(asked)}})
			}
			if dice.IntN(4) == 0 {
				pod.Status.AllocatedResources, pod.Status.Resources = list(asked), &v1.ResourceRequirements{Requests: list(asked)}
			}
		}
		if got, ok := plainRequests(pod); ok {
			if plain++; !slices.Equal(got, anyRequests(pod, InUse())) || !slices.Equal(got, anyRequests(pod, Requested())) {
				t.Fatalf("%v, and not %v, of %v", got, anyRequests(pod, InUse()), pod)
			}
		}
	}
	if plain < 5000 {
		t.Errorf("only %d Pods were plain", plain)
	}
}
