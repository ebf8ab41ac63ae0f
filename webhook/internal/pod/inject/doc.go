// Package inject is the third stage of a Pod review. It turns a gather.Description into a changed Pod, the
// record of that change and a JSON patch. It reads only through Description.Lookups, and never denies:
// validation checks its result like any other Pod.
//
// # Why validation decides, and injection is optional
//
// The server always validates a Pod against its class, and only that validation decides whether the
// Pod is admitted. It does not trust injected constraints: a later webhook can remove them, and a
// Pod's author can write the annotation that records them.
//
// Injection is off until an admin turns it on for a namespace or for the cluster, as the
// recommended installation does, or a user turns it on for one release. It exists for two reasons:
//
//   - Workloads from kubectl, plain Helm or Argo CD have no HelmRelease through which to deliver a
//     class.
//   - No chart value can set the constraints of some Pods, such as hooks, disk importers and the
//     Jobs that operators create for recovery. Users want these Pods to run in their class, not to
//     be denied.
//
// Injection is not unconditional, as it is in PodNodeSelector, because it has costs:
//
//   - The namespace depends on the mutating webhook.
//   - An operator that finds a selector it did not set may revert it or recreate the Pod.
//   - Pods that differ from their template are harder to debug.
//   - Injection hides the fact that a chart ignores its class. If the chart is corrected instead,
//     its Pods have the right constraints even while the server is down.
//
// Where it can, injection changes Pods and not templates, because GitOps tools would revert a
// changed template. It does not overwrite a Pod's own constraints. A Pod that contradicts its class
// is a mistake that should be reported, and adding the class to it would only leave it Pending.
//
// docs/reference/rules.md covers other mutating webhooks, and templates that change their class.
package inject
