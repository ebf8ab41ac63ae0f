package main

import "github.com/cozystack/affinityclass/test/framework/controlplane"

// tour is a sequence of steps, and the cluster that they need.
type tour struct {
	nodes       []controlplane.NodeSpec
	values      []string // of the chart
	needsFlux   bool     // start the stand-ins for Flux and a database operator
	steps       []step   // each depends on those before it
	suggestions string   // printed at the end
}

func tours() map[string]tour {
	return map[string]tour{"short": shortTour(), "long": longTour()}
}
