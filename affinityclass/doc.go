// Package affinityclass checks Pods against compiled AffinityClasses, fences and
// AffinityExemptions. A Pod satisfies a class if every node that its nodeSelector and required node
// affinity allow belongs to the class.
//
// The package uses no client, clock or logger. Package policy caches the compiled objects. Package
// webhook/review calls them and decides whether a violation is denied, warned about or recorded.
//
// # Why the fence depends only on the namespace
//
// The fence is the rule that keeps the Pods of a restricted namespace inside its allowed classes.
// It applies to every Pod in the namespace. A Pod's annotations and lineage only select which of
// the allowed classes applies, because a tenant can forge owner references and labels, but not the
// namespace of a request.
//
// Forbidding bare Pods would not replace the fence: operators and debugging need them, and anyone
// who can create a Deployment can create Pods through it. Nor would deciding by the creator, who is
// known only at creation, because controllers create Pods for anyone.
//
// The cost is that users must understand two rules, the class and the fence, and that the fence
// also affects Pods that belong to no release. The fence does not stop a tenant from moving a Pod
// between its own allowed classes.
package affinityclass
