// Package score ranks the nodes that passed the filters. The plugins are named after their
// kube-scheduler counterparts and implement PreScore, Score and optionally NormalizeScore. A
// Profile selects the set of plugins.
//
// # The KubeScheduler profile
//
// This is the default for Pods. Each plugin gives up to 100 points, multiplied by its weight.
//
//   - TaintToleration (weight 3) prefers few untolerated PreferNoSchedule taints.
//   - NodeAffinity (weight 2) prefers nodes that match the preferred node affinity.
//   - PodTopologySpread (weight 2) prefers domains with few matching Pods.
//   - InterPodAffinity (weight 2) prefers nodes with the preferred neighbours, also those of
//     binary affinity.
//   - DynamicResources (weight 2) prefers devices early in a firstAvailable list.
//   - NodeResourcesFit (weight 1) prefers lightly requested nodes.
//   - NodeResourcesBalancedAllocation (weight 1) prefers even CPU and memory use.
//   - ImageLocality (weight 1) prefers nodes that have the images.
//   - VolumeBinding (weight 1) prefers more spare storage capacity.
//
// The binary affinity score is shown as the "tier", but in this profile it counts only through
// InterPodAffinity. A node in a lower tier can win.
//
// # The LeastLoaded profile
//
// This is the ranking in Kairon's user guide, used for Machines and with --profile LeastLoaded.
// Kairon's current source differs: it scores a node by its remaining CPU and memory instead of its
// number of Machines, and weighs taints and device hints by 5 instead of 30. So Kairon may choose
// another of the candidates.
//
// The highest tier wins first, and the sum of these terms decides within it:
//
//   - load: -1 for each Pod on the node, or each Machine when placing a Machine.
//   - preferredAffinity, preferredAntiAffinity: plus or minus the weight of each term with a
//     neighbour in the domain.
//   - topologySpread: -1 for each matching neighbour in the domain, per constraint.
//   - taints: -30 if any PreferNoSchedule taint is untolerated.
//   - deviceHint: +30 if the node holds the Pod's allocated devices.
//   - nodeAffinity: the weight of each matching preferred term.
//
// In either profile, binary affinity preferences can only choose among the candidates, the nodes that
// passed the filters. A preview reports that the preferences could not take effect ("informative: false"
// in JSON) in two cases:
//
//   - There were fewer than two candidates, so there was no choice.
//   - A node that a filter rejected, or that was not among the selected nodes, has a higher tier than
//     every candidate. The Pod then cannot get the node that it prefers most.
package score
