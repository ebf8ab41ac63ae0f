package conformance_test

import (
	"slices"
	"testing"

	"sigs.k8s.io/yaml"
)

// shrink removes everything from a scene that the disagreement does not depend on.
func shrink(c *scene, disagree func(*scene) bool) *scene {
	for smaller := true; smaller; {
		smaller = false
		for _, next := range smallerScenes(c) {
			if disagree(next) {
				c, smaller = next, true
				break
			}
		}
	}
	return c
}

// smallerScenes returns copies of the scene that each lack one thing: a Pod, an empty node, a
// namespace or a field of the Pod's spec.
func smallerScenes(c *scene) []*scene {
	var found []*scene
	for i := range c.pods {
		next := *c
		next.pods = slices.Delete(slices.Clone(c.pods), i, i+1)
		found = append(found, &next)
	}
	for i, n := range c.nodes {
		if !c.hasPodOn(n.Name) {
			next := *c
			next.nodes = slices.Delete(slices.Clone(c.nodes), i, i+1)
			found = append(found, &next)
		}
	}
	for i := range c.namespaces {
		next := *c
		next.namespaces = slices.Delete(slices.Clone(c.namespaces), i, i+1)
		found = append(found, &next)
	}
	for i := range c.storage {
		next := *c
		next.storage = slices.Delete(slices.Clone(c.storage), i, i+1)
		found = append(found, &next)
	}
	for i := range c.then {
		next := *c
		next.then = slices.Delete(slices.Clone(c.then), i, i+1)
		found = append(found, &next)
	}
	if len(c.then) > 0 {
		next := *c
		next.pod, next.then = c.then[0], c.then[1:]
		found = append(found, &next)
	}
	return append(found, c.simplerPodScenes()...)
}

func (c *scene) hasPodOn(node string) bool {
	for _, p := range c.pods {
		if p.Spec.NodeName == node {
			return true
		}
	}
	return false
}

// simplerPodScenes returns copies of the scene in which the new Pod has one constraint fewer.
func (c *scene) simplerPodScenes() []*scene {
	var found []*scene
	spec := c.pod.Spec
	drop := func(asked int, change func(*scene)) {
		if asked == 0 {
			return
		}
		next := *c
		next.pod = c.pod.DeepCopy()
		change(&next)
		found = append(found, &next)
	}
	drop(len(spec.NodeSelector), func(s *scene) { s.pod.Spec.NodeSelector = nil })
	drop(len(spec.Volumes), func(s *scene) { s.pod.Spec.Volumes = s.pod.Spec.Volumes[1:] })
	drop(len(spec.Tolerations), func(s *scene) { s.pod.Spec.Tolerations = s.pod.Spec.Tolerations[1:] })
	drop(len(spec.TopologySpreadConstraints), func(s *scene) {
		s.pod.Spec.TopologySpreadConstraints = s.pod.Spec.TopologySpreadConstraints[1:]
	})
	drop(len(spec.InitContainers), func(s *scene) { s.pod.Spec.InitContainers = nil })
	drop(len(spec.Containers)-1, func(s *scene) { s.pod.Spec.Containers = s.pod.Spec.Containers[1:] })
	if spec.Affinity != nil {
		drop(1, func(s *scene) { s.pod.Spec.Affinity = nil })
	}
	return found
}

// report minimizes and prints a failing case.
func report(t *testing.T, family string, number int64, c *scene) {
	t.Helper()
	small := shrink(c, func(c *scene) bool { return !slices.Equal(schedulerFeasibleNodes(t, c), placementFeasibleNodes(c)) })
	t.Errorf("kube-scheduler finds %v, placement %v; repeat: go test -run '/%s$' -cases 1 -seed %d\n%s",
		schedulerFeasibleNodes(t, small), placementFeasibleNodes(small), family, number, small.text(t))
}

// text returns the scene as YAML.
func (c *scene) text(t *testing.T) []byte {
	t.Helper()
	text, err := yaml.Marshal(map[string]any{
		"nodes": c.nodes, "pods": c.pods, "namespaces": c.namespaces, "pod": c.pod, "storage": c.storage, "then": c.then,
		"statefulSets": c.sets, "replicaSets": c.replicas, "replicationControllers": c.replicators,
	})
	if err != nil {
		t.Fatal(err)
	}
	return text
}
