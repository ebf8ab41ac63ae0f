package cluster

import (
	"fmt"
	"slices"
	"testing"

	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Removing a Pod searches the index once per term and port. Indexing every repetition would make
// that quadratic, and would block all previews and watches meanwhile.
func TestSetPod_IndexesRepeatedTermsAndPortsOnce(t *testing.T) {
	const pods, times = 3, 100
	s, pod := NewSnapshot(), &v1.Pod{}
	pod.Spec.NodeName = "a"
	pod.Spec.Containers = []v1.Container{{Ports: slices.Repeat([]v1.ContainerPort{{HostPort: 80}}, times)}}
	pod.Spec.Affinity = &v1.Affinity{PodAffinity: &v1.PodAffinity{RequiredDuringSchedulingIgnoredDuringExecution: make([]v1.PodAffinityTerm, times)}}
	for i := range pods {
		pod.Name = fmt.Sprint(i)
		s.SetPod(pod)
	}
	for _, term := range s.terms {
		if onPort := s.NodeOf("a").PortHolders(podinfo.HostPorts(pod)[0]); len(term.holders) != pods || len(onPort) != pods {
			t.Errorf("%d stand at the term, %d at the port", len(term.holders), len(onPort))
		}
	}
	for i := range pods {
		s.RemovePod(types.NamespacedName{Name: fmt.Sprint(i)})
	}
	if len(s.terms)+len(s.namespaces)+len(s.slots) > 0 {
		t.Errorf("left: %v, %v, %v", s.terms, s.namespaces, s.slots)
	}
}
