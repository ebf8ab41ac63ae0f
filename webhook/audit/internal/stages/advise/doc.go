// Package advise is the fifth stage of a scan. It writes the text of each finding, and chooses its fixes.
// Other files propose fixes. offer.go tries them, and alone decides which patches and commands a report prints.
//
// # The first fix in each situation
//
//   - The Pod is a node agent or a pinned helper, and names no class: Exempt it, or exclude its namespace.
//   - The class is not injected: Turn on injection for the HelmRelease, or for the namespace if there is no
//     release. For a DaemonSet, or a tenant's workload without a release, add the class's selector and
//     tolerations to the template.
//   - The Pod needs another class: Choose among the listed classes, which suit its constraints and devices. A
//     denial sees only one Pod, so it names a class only if the namespace allows no other. affinityctl also
//     checks the volumes of all replicas.
//   - The class is misspelled: Use the only class whose name is one edit away. Names in a series, such as dc1
//     and dc2, do not count as misspellings.
//   - A constraint or a volume conflicts with a default class: Name a class that the Pod already satisfies
//     or, for a volume, one that reaches it. If there is none, opt the namespace out of the default. If the
//     namespace's allowed classes rule out the constraint or the volume too, remove the constraint or move
//     the data.
//   - A constraint or toleration conflicts with a named class: Remove it, together with any other constraint
//     that no node of the class meets. A key that names an architecture, operating system or device is never
//     removed. If Kueue added the constraint, change the queue. If an earlier injection added it, restart the
//     workload.
//   - The Pod names or selects reserved nodes, or tolerates their taint and needs a device or a volume that
//     may be there: If it should use those nodes, add its namespace to the class (GrantClass), and otherwise
//     remove the toleration. If the namespace's allowed classes rule out those nodes, decide whether to allow
//     the class (AllowClass).
//   - Any other Pod tolerates the taint of reserved nodes, and injection cannot keep it off them: Remove the
//     toleration. The second fix grants the class.
//   - The Pod comes from kubectl debug node: Run the command with -n kube-system.
//
// # What is printed for each step
//
//   - Edit a Pod template, or name a workload's class: A patch, if every replica would be admitted and
//     scheduled with it. A new class must also reach the volumes that a StatefulSet keeps for replicas that
//     do not run. There is a command too if the edit stops no running Pod, and gives up no constraint or
//     existing class.
//   - Restart a Deployment or StatefulSet: A command, if all its Pods are ready and the rollout replaces all
//     of them without preempting others. At least one Pod must keep running, and no more may stop at once
//     than its PodDisruptionBudgets allow.
//   - Delete Pending Pods: A command, if a built-in controller replaces them and each replacement finds a
//     node. A Job counts a deleted Pod as failed, so its fix is to suspend and resume it.
//   - Govern a namespace, or turn on injection: affinityctl adopt, which checks every workload of the
//     namespace. It changes nothing without --apply.
//   - Taint nodes, or change a class or a namespace's default: A kubectl dry run that is piped into
//     affinityctl impact. To make the change, run the kubectl command without --dry-run=client -o yaml.
//   - Create an exemption: The object, piped into affinityctl impact. To create it, pipe it into kubectl
//     create -f -. Nothing is printed if the Pods could reach nodes that are reserved for other namespaces.
//
// These rules apply to all steps:
//
//   - Only the first fix is tried, so the other fixes have no patch.
//   - The edits of one report are also tried together. One that may take the room of another workload gets no
//     command or patch.
//   - A report lists only the classes in which a simulation places the Pods, and otherwise points to
//     affinityctl classes. A denial is not simulated, so it may list more.
//   - A denial or a warning from the server never has a command that edits the cluster. check prints patches,
//     which are for your files.
//   - If Flux or Argo CD manages the workload, the fix says to make the change in Git. If Helm does, it says
//     to make it in the chart. There is no command that they would revert.
//   - An edit of a HelmRelease, an operator's resource or a misspelled key cannot be simulated, so it has
//     neither a command nor a patch. The same is true of any edit if you may not read the nodes, the volumes
//     or the Pods of other namespaces.
//   - No command deletes a running Pod or a workload, edits or restarts a DaemonSet, changes a namespace's
//     allowed classes or the namespaces of a class, or uncordons a node. No fix adds a toleration for a
//     NoExecute taint to a workload, because an admin may be emptying that node.
package advise
