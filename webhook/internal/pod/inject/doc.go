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
// default installation does, or a user turns it on for one release. It exists for two reasons:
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
// # Other mutating webhooks
//
// If another webhook changes the Pod afterwards, the API server calls the server again. The server then removes
// its earlier additions and repeats the injection. It keeps any spread constraint, preference or
// tolerationSeconds that the other webhook has changed. The class label is no proof of injection, because a Pod
// that violates its class has it too.
//
// # Templates that change their class
//
// The server removes what it injected for the old class, and keeps the author's constraints.
//
//   - Requirements that someone has added to the injected terms stay. If only some of the injected terms were
//     deleted or changed, the terms count as the author's, and stay too.
//   - If an apply deletes the annotations of the template, the record is recovered from the stored object.
//   - An author can add a constraint that was already injected. The server detects that with a client-side apply,
//     with kubectl replace, and with a server-side apply that also changes the class. With other tools, such as
//     Helm 3, a class change removes the constraint, and a warning asks for another apply.
//   - If the new class cannot be injected, the template stays as it is, with a warning.
//
// # Manifests that are applied again
//
// Restore puts back what an unchanged manifest would drop. These cases remain:
//
//   - A Pod was created from the export of an injected Pod, and got another class or other exclusions than the
//     original. Its file cannot be applied a second time.
//   - The manifest of a Pod changes a tolerationSeconds, or adds a toleration for unreachable. The tolerations of
//     the class are not put back, so Kubernetes rejects the update, and a forced apply deletes the Pod.
//   - kubectl replace and kubectl rollout undo can become the field manager of the injected fields of a DaemonSet.
//     The next server-side apply then reports a conflict. If the field is deleted from the manifest before a forced
//     apply has taken it over, its old value stays.
//
// # Copies
//
// trust.go says when the record of a copy is believed. These rules complete it:
//
//   - A copy of a Pod that had a default class, or whose owner opted out of one, gets the default of its own
//     Namespace or Tenant. It gets the cluster's default if its namespace is restricted. Otherwise it keeps its
//     constraints, unless they select nodes that are reserved for other namespaces.
//   - A default that the copy only prefers does not count as getting a class.
//   - The creator counts as no admin if the SubjectAccessReview fails, and always in "check", "why -f" and "impact".
//     "check" takes a Pod with a UID for an existing one.
//   - An admin's record counts only when the object is created. Applying the same outdated manifest again fails for
//     a Pod, and gives a suspended Job its old selector back.
//   - A Job or DaemonSet that is restored with its owner keeps its old constraints, and so does a template that was
//     copied from an injected Pod.
//   - A copy that has the labels of the original keeps its spread constraints.
//   - A Pod gets no record if its annotations would then exceed Kubernetes' limit of 256 KiB.
//
// docs/reference/rules.md has the rules that users need.
package inject
