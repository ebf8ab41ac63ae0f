// Package filter decides whether a Pod can run on a node. Each plugin is in its own file, is named
// after its kube-scheduler counterpart, and implements PreFilter and Filter. Plugins are
// independent of each other. To add one, create a file and add a Row in Plugins.
//
// A caller gets a list of plugins from Plugins, WithQuotas or BinaryAffinityPlugins, and uses it in one of two
// ways. Run evaluates all nodes, and reports what each stage dropped. To evaluate single nodes, call
// RunPreFilters once, and then FirstFailure for each node.
//
// The Pod that is being placed is also called the request. A stage is one filter, under the name that reports
// use. The work is counted in steps, which Spend charges to a limit (see cluster.Overlay.Spend).
//
// # Stages for Pods
//
// A node that fails a stage is dropped, and the nodes that remain are the candidates. Each item
// says which nodes the stage drops, and names the plugin of kube-scheduler if there is one. A stage
// that is marked "if needed" runs only for some Pods.
//
//   - admission (if needed): every node, if the Pod would be rejected.
//   - node_name: a node that is not spec.nodeName. Plugin: NodeName.
//   - unschedulable: a node that is cordoned, unless the Pod tolerates that. Plugin:
//     NodeUnschedulable.
//   - node_selector: a node that fails the node selector or required node affinity. Plugin:
//     NodeAffinity.
//   - taints: a node that has an untolerated NoSchedule or NoExecute taint. Plugin:
//     TaintToleration.
//   - resources: a node that lacks a requested resource or a Pod slot. Plugin: NodeResourcesFit.
//   - host_ports: a node that has a requested port in use. Plugin: NodePorts.
//   - volume_restrictions: a node that has a conflicting disk; every node if a ReadWriteOncePod
//     claim is in use. Plugin: VolumeRestrictions.
//   - node_volume_limits: a node that cannot attach more CSI volumes. Plugin: NodeVolumeLimits.
//   - volume_binding: a node that cannot reach or provision a claim's volume. Plugin:
//     VolumeBinding.
//   - volume_zone: a node that is outside a volume's zone or region. Plugin: VolumeZone.
//   - dynamic_resources: a node that cannot reach or allocate a claim's devices. Plugin:
//     DynamicResources.
//   - topology_spread: a node that would violate a DoNotSchedule constraint. Plugin:
//     PodTopologySpread.
//   - pod_affinity: a node that lacks a required neighbour. Plugin: InterPodAffinity.
//   - pod_anti_affinity: a node that has a neighbour that the Pod excludes or that excludes the
//     Pod. Plugin: InterPodAffinity.
//   - declared_features (if needed): a node that does not declare a kubelet feature that the Pod
//     uses. Plugin: NodeDeclaredFeatures.
//   - affinity_constraints: a node that fails the Pod's binary affinity requirements.
//   - os (if needed): a node that has another kubernetes.io/os than spec.os.name, so its kubelet
//     would reject the Pod.
//   - runtime_features (if needed): a node that reports that its container runtime lacks
//     "supplementalGroupsPolicy: Strict", "hostUsers: false" or "recursiveReadOnly: Enabled"; the
//     last two are checked only for a Pod without a RuntimeClass.
//   - readable (if needed): every node, if kube-scheduler cannot parse the Pod's terms. Plugin:
//     NodeAffinity.
//
// These details apply:
//
//   - A new Pod with spec.nodeName bypasses the scheduler. Cordons, NoSchedule taints, spread and
//     Pod affinity do not apply to it, and a WaitForFirstConsumer claim is never bound for it.
//   - A DaemonSet chooses its nodes before its RuntimeClass applies, so it also creates Pods for
//     nodes that the RuntimeClass excludes.
//   - Requests include init containers, sidecars, overhead, Pod-level resources and resizes in
//     progress.
//   - Terminating Pods count for resources and ports, but not for spread.
//   - An unbound claim takes the smallest reachable volume that fits. Otherwise its StorageClass
//     provisions one, subject to allowedTopologies and CSI capacity. Claims from templates are
//     created with their Pod.
//   - Devices are assigned by kube-scheduler's own allocator, with default feature gates. The
//     server's previews skip device allocation and report MayFit.
//   - Binary affinity is evaluated from the annotation, and its translated terms are not applied
//     twice. Unlike in kube-scheduler, a Pod that requires its own tag has no candidates until
//     another Pod with that tag is scheduled. An invalid annotation is ignored.
//
// # Stages for Machines
//
// These stages follow Kairon's scheduler.
//
//   - node_name: a node that is not spec.nodeName.
//   - node_ready: a node that is not Ready.
//   - unschedulable: a node that is cordoned.
//   - capable (if needed): a node that lacks the label kairon.zyvor.dev/capable=true, if any node
//     has that label.
//   - architecture: a node that has a different kubernetes.io/arch, if the Machine names one.
//   - node_selector: a node that lacks a selected label.
//   - taints: a node that has an untolerated taint.
//   - cpu_pinning: a node that has too few unpinned CPUs, among those in its label
//     kairon.zyvor.dev/pinnable-cpus; if no node has that label, among all allocatable CPUs.
//   - resources: a node that lacks CPU or memory, counting both Pods and Machines.
//   - pod_affinity: a node that lacks a neighbour for a term, even for the first of a group.
//   - pod_anti_affinity: a node that has a neighbour that the Machine excludes; this is not
//     symmetric.
//   - topology_spread: a node that would violate a DoNotSchedule constraint.
//
// A Machine whose powerState is Stopped or Halted uses no CPU, memory or quota and adds no load,
// and --pending skips it. It keeps its pinned CPUs and remains a neighbour.
//
// A Machine's affinity terms match Machines in all namespaces. Topology spread counts only the
// domains of the remaining candidates, "maxSkew: 0" means perfect balance, and a node without the
// topology key passes. Unknown fields and enum values produce warnings, or errors with --strict.
//
// # Quotas
//
// If the snapshot has a matching ResourceQuota or MachineQuota, a final quota stage applies to all
// nodes alike. A quota on CPU or memory also rejects a new Pod whose containers do not all state
// that request or limit, after LimitRange defaults. The new claims of a StatefulSet count against
// quotas on claims and storage; other claims do not.
package filter
