// Package placement predicts where a Pod can be scheduled, which node it is likely to get, and why
// the other nodes are ruled out.
//
// A Snapshot holds the cluster state: nodes, scheduled Pods and Machines, namespaces, storage,
// devices and quotas. The caller updates it from watch events. The cost of a Pod update grows only
// with the number of similar Pods, and a node update shifts the sorted node list. A Request is a
// Pod or Kairon Machine to place, built from an object or a workload's template. Rank places
// Requests one at a time in priority order and returns a Preview for each.
//
// To score the nodes for one Pod, call [NewSnapshot], and fill the snapshot with [Snapshot.SetNode] and
// [Snapshot.SetPod]. Then pass the result of [FromPod] to [Snapshot.Preview]. Preview.Candidates lists the
// nodes that fit, best first, each as a [Candidate] with its [NodeScore]. example_scores_test.go does all this.
//
// The filters are kube-scheduler's. If Preview.Unmodelled is empty, the candidates are exactly the
// nodes that kube-scheduler would find feasible. Scores depend on the Profile. The Pod's binary
// affinity (see package binaryaffinity) is evaluated after the other filters and before scoring.
//
// The package is deterministic. It uses no client, clock or randomness and does not modify its
// inputs. Results do not depend on the order in which the snapshot was filled. It makes no
// admission decisions. Restart simulates rollouts and preemption, and packages surge and maintenance
// simulate drains.
//
// The package comments of internal/filter and internal/score list the stages and the scores.
// docs/reference/predictions.md says which Pods a preview places, and what is not modelled. Callers
// admit a Pod with the packages podmodel and review before they place it.
//
// # Why the filters are our own
//
// kube-scheduler's plugins are in k8s.io/kubernetes, which pins hundreds of modules and changes its
// internal interfaces in each minor version. If we imported them, or the cluster autoscaler's
// simulator, the server would inherit the scheduler's size, dependencies and informers. The plugins
// also handle one Pod at a time and explain failures in prose, while previews need many
// hypothetical Pods, drained nodes, structured reasons and deterministic results. Asking the
// scheduler with a trial Pod would need permission to create Pods, leave Events, and cover only one
// Pod.
//
// The cost is that this package must follow each Kubernetes version.
// test/integration/prediction/conformance compares it with the real plugins on random clusters.
//
// # Known differences from Kubernetes
//
// No result reports these:
//
//   - In Kubernetes 1.38, a spread constraint with an empty labelSelector counts every Pod of the namespace. The
//     model counts none, so it can report Fits for a Pod that stays Pending.
//   - In Kubernetes 1.38, the matchAttribute of a resource claim can compare list attributes. The model cannot, so it
//     can report Unsatisfiable for a Pod that gets a node.
//   - A request of more than 1e17 bytes or millicores counts as that amount, and fits on no node. kube-scheduler's own
//     arithmetic can overflow, so it may still place such a Pod.
//
// # Kairon Machines
//
// A Machine (kairon.zyvor.dev/v1alpha1) is a virtual machine of Kairon, a separate project with its
// own scheduler. A MachineSet stands for one Machine per replica. Machines have their own filter
// stages, and are ranked with the LeastLoaded profile.
//
// A neighbour is a scheduled Pod that has not finished. Machines have only other Machines as
// neighbours, unless the caller asks to count Pods, as "affinityctl preview --count-pods" does.
package placement
