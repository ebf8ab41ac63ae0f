package tasks_test

import "strings"

// This file checks that a recipe does not harm the namespaces and workloads that a cluster already has.

// keepingPodSecurity runs a recipe, and fails the test if a namespace loses its Pod Security level.
func (s clusterShell) keepingPodSecurity(recipe func()) {
	s.t.Helper()
	const list = "kubectl get namespaces -l pod-security.kubernetes.io/enforce=baseline -o name"
	before := s.succeed(list)

	recipe()

	if after := s.succeed(list); after != before {
		s.t.Errorf("these namespaces had a Pod Security level:\n%s\nand now these have:\n%s", before, after)
	}
}

// keepingNeighbours is like keepingPodSecurity. The Deployments of testdata/guides/neighbours.sh must also keep
// their Pods, and be able to restart afterwards.
func (s clusterShell) keepingNeighbours(recipe func()) {
	s.t.Helper()
	const listPods = `kubectl get pods -A -l app=neighbour --field-selector status.phase=Running -o json |
		jq -r '.items[].metadata | select(.deletionTimestamp == null) | .namespace + "/" + .name'`
	before := s.succeed(listPods)
	if before == "" {
		s.t.Fatal("no neighbour is running")
	}

	s.keepingPodSecurity(recipe)

	if after := s.succeed(listPods); after != before {
		s.t.Errorf("the neighbours had the Pods:\n%s\nand now have:\n%s", before, after)
	}
	namespaces := s.succeed("kubectl get deployments -A -l app=neighbour -o 'jsonpath={.items[*].metadata.namespace}'")
	for _, step := range []string{"restart", "status"} {
		for namespace := range strings.FieldsSeq(namespaces) {
			s.succeed("kubectl rollout " + step + " deployment neighbour -n " + namespace)
		}
	}
}
