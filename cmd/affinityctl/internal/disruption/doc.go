// Package disruption holds what "affinityctl drain" and "affinityctl maintain" share around their simulations, which are
// in the packages surge and maintenance.
//
// Before a simulation, Load reads the cluster, and a Predictor builds the Pods that the drain would create: the
// replacements of the evicted Pods, and the placeholders. After it, the causes say what blocks the drain.
// surge.Losses has the rules for what the loss of a Pod costs.
package disruption
