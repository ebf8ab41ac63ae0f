package main

// This file holds the demo step that inspects the cluster with affinityctl.

func inspectStep() step {
	return step{"Inspect the cluster with affinityctl (read-only, with your own permissions)", []action{
		observe("Why are this Deployment's Pods denied, and how can that be fixed?",
			"affinityctl why deployment/proxy -n shop",
			shows("Deployment shop/proxy: new Pods would be denied (ContractBroken)", "└─ HelmRelease shop/proxy")).exits(1),
		observe("Which nodes can run this Pod, and why are the others excluded?",
			"affinityctl preview -f db-pod.yaml",
			shows("Pod shop/db-question: Fits, 2 of 6 nodes", "1 node(s): untolerated NoSchedule taint dedicated=backup")),
		observe("Which classes exist, and what uses them?",
			"affinityctl classes", rows(3, "Deny")),
		observe("Which Pods would be denied if they were created now?",
			"affinityctl audit -A", shows("Problems found: 1 workload would be denied", "Deployment shop/proxy is missing 2 Pods"), lacks("outside their class")).exits(1),
		observe("Where would the Pods go if this node were drained?",
			"affinityctl drain dc1-a | head -4", shows("The drain of dc1-a ")),
	}}
}
