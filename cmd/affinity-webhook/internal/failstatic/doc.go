// Package failstatic publishes what the admission policies read while no replica of the server responds.
//
// Publisher writes the decisions that they replay on the Pods of known owners. Any other Pod needs a
// nodeSelector that satisfies every class in use in its namespace. Writer lists those selectors in a
// ConfigMap, in the format of review.StaticParameter.
//
// # Decisions and selectors
//
// With the chart value failStatic, admission policies in the API server handle the Pods of
// namespaces in deny mode that the server did not see. The policies do not evaluate classes. They
// only compare a Pod with data that the leader has published in advance: decisions and selectors.
//
// Decisions are stored in one AffinityReplay object for each namespace. To compute a decision, the
// leader copies an existing Pod and removes the injected constraints. It then mutates and validates
// the copy, without applying any exemption. The leader publishes the Pod's owners, and the Pod's
// scheduling fields before and after the mutation.
//
// During an outage, a mutating policy looks for a decision whose owners and "before" fields match
// the new Pod, and gives the Pod the "after" fields. A validating policy then checks the result.
// The API server parses the whole AffinityReplay for each Pod, so equal decisions are stored only
// once.
//
// Selectors are stored in a ConfigMap, and apply to Pods without a decision. For each namespace,
// they give a nodeSelector that satisfies all classes in use there. The leader ignores the releases
// of unrelated tenants. Otherwise one tenant could block another's namespace by naming it as the
// target of a release.
//
// # Why it is safe
//
// The mutating webhook marks each Pod that it sees with an annotation and a label, and the policies
// skip marked Pods. Forging the mark gains nothing, because a marked Pod must pass the validating
// webhook, which fails closed.
//
// A tenant can forge a Pod's owner reference to get the decision for any owner in the namespace.
// The result is still a Pod that the server would admit in that namespace. A violating Pod that
// already exists cannot produce a decision, because the leader validates it first. A further
// admission policy lets only the server write an AffinityReplay.
//
// A tenant cannot make a decision outdated during an outage, because changes to Tenants and to the
// classes of releases are blocked. A Namespace can still change, so the admission policies compare
// its current settings with the published ones. An admin can also edit a class, which the policies
// cannot read. Until the server is back, they enforce the class as it was last published, so a Pod
// reaches only nodes that its namespace could use when the outage began.
//
// The chart's templates/policy/replay.yaml explains why the replay runs after the webhooks, and
// templates/_installed.tpl how failStatic can be turned on and off under load.
//
// # Costs
//
//   - Each Pod takes longer to create (see docs/performance.md). A server that hangs is called
//     twice for a replayed Pod, which takes 10 seconds.
//   - Some valid Pods wait, and some changes go unnoticed (see docs/operations/fail-static.md).
//   - The policies admit a Pod whose owner does not exist. The garbage collector deletes it later.
//
// # Why simpler designs fail
//
//   - With only failurePolicy: Ignore on the webhook, an outage would disable every class.
//   - Policies that always apply would deny Pods that the server admits.
//   - A policy cannot take a Pod's class from a label, or recognize a CronJob's next Job by the
//     Job's name. The tenant controls both the label and the name, and a policy cannot read the Job
//     to see who owns it or which class it names.
//   - Policies that turn on when a heartbeat from the server stops would stay off if the server
//     were running but unreachable. Every Pod would then be admitted.
package failstatic
