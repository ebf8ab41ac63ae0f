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
//
// The package comments of internal/filter and internal/score list the stages and the scores.
// docs/reference/predictions.md lists what is not modelled.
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
// # Kairon Machines
//
// A Machine (kairon.zyvor.dev/v1alpha1) is a virtual machine of Kairon, a separate project with its
// own scheduler. A MachineSet stands for one Machine per replica. Machines have their own filter
// stages, and are ranked with the LeastLoaded profile.
//
// A neighbour is a scheduled Pod that has not finished. Machines have only other Machines as
// neighbours, unless the caller asks to count Pods, as "affinityctl preview --count-pods" does.
//
// # The Pods of a preview
//
//   - Pod: the object itself
//   - Deployment, ReplicaSet, StatefulSet: one Pod per replica
//   - DaemonSet: one Pod per eligible node, replacing the current one
//   - Job, CronJob: as many Pods as run in parallel
//
// Templates get the defaults that the API server and the controller would add. Pods and Kairon Machines are
// placed in order of priority, and then in the order of the input. Each placement takes the earlier ones into
// account.
//
// # Rollouts
//
// If you preview a workload that exists already, its kind decides what happens to its running Pods:
//
//   - Deployment: Pods of the ReplicaSet that already has the template keep running. Before each new Pod, as
//     many old Pods are deleted as maxUnavailable allows, or all with Recreate. If a new Pod then finds no
//     node, the rollout stalls, and oldPods counts the Pods that remain.
//   - StatefulSet: Each Pod is placed again in place of the Pod of the same name.
//   - DaemonSet: Each Pod replaces the one on its node. With maxSurge and a changed template, it must fit
//     next to that Pod.
//   - ReplicaSet, Job: They keep running, and only missing Pods are placed.
//
// A manifest without replicas keeps the stored number. A workload that is scaled to zero is named in a note,
// and the exit status is 1 if nothing else was previewed. If the snapshot lacks the ReplicaSets or the
// DaemonSet, the model assumes that the template has changed. Old Pods are deleted from the most crowded node
// first, and all Pods with a node count as available. The real controller creates surge Pods while old Pods
// still terminate, so it may choose other nodes.
//
// # Admission
//
// Callers admit a Pod with the packages podmodel and review before they place it.
//
// A new Pod goes through these steps, in the API server's order. The result is the Pod that is placed. A
// pending Pod has passed them already. A running Pod that you preview by name goes through them again, after
// its previously injected constraints are removed. Each entry says how the step changes the Pod.
//
//   - defaults: setting missing requests to the limits. It rejects the Pod if a request exceeds its limit.
//   - LimitRange: adding default requests and limits. It rejects the Pod if it is outside a minimum, maximum
//     or ratio, or a request exceeds the default limit.
//   - PodNodeSelector, PodTolerationRestriction, OpenShift's project selector: nothing: a note quotes the
//     Namespace's annotations, because no API tells whether these plugins run.
//   - PriorityClass: setting the priority and preemption policy, also from the global default. It rejects the
//     Pod if the class does not exist, or spec.priority or spec.preemptionPolicy differs from it.
//   - DefaultTolerationSeconds: tolerating not-ready and unreachable nodes for five minutes.
//   - ExtendedResourceToleration: tolerating the NoSchedule taints named after its extended resources, if the
//     plugin runs.
//   - RuntimeClass: adding its node selector, tolerations and overhead. It rejects the Pod if the class does
//     not exist, or the selector or overhead conflicts with it.
//   - injection: adding the selector, terms, tolerations, preferences and spread of its AffinityClasses.
//   - validation: nothing. It rejects the Pod if the server denies it, for example because it violates its
//     class, could leave the allowed classes or could reach reserved nodes.
//
// The last two steps apply only in governed namespaces. If a manifest lacks the release labels that Flux
// would add, the preview does not apply the class of that release.
//
// ExtendedResourceToleration is off by default and on in several managed clusters. The model infers whether
// it is on from the existing Pods that request an extended resource: the plugin is off if one lacks the
// toleration, and on if one has it after the default tolerations.
package placement
