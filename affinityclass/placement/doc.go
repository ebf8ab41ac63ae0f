// Package placement predicts where a Pod can be scheduled, which node it is likely to get, and why
// the other nodes are ruled out.
//
// A Snapshot holds the cluster state: nodes, scheduled Pods and Machines, namespaces, storage,
// devices and quotas. The caller updates it from watch events. The cost of a Pod update grows only
// with the number of similar Pods, and a node update shifts the sorted node list. A Request is a
// Pod or Kairon Machine to place, built from an object or a workload's template. Rank places
// Requests one at a time in priority order and returns a Preview for each.
//
// The filters are kube-scheduler's. If Preview.Unmodelled is empty, the candidates are exactly the
// nodes that kube-scheduler would find feasible. Scores depend on the Profile. The Pod's binary
// affinity (see package binaryaffinity) is evaluated after the other filters and before scoring.
//
// The package is deterministic. It uses no client, clock or randomness and does not modify its
// inputs. Results do not depend on the order in which the snapshot was filled. It makes no
// admission decisions. Restart simulates rollouts and preemption, and packages surge and maintenance
// simulate drains.
package placement
