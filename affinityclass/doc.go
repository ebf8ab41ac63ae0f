// Package affinityclass checks Pods against compiled AffinityClasses, allowed nodes and
// AffinityExemptions. A Pod satisfies a class if every node that its nodeSelector and required node
// affinity allow belongs to the class.
//
// The package uses no client, clock or logger. Package policy caches the compiled objects. Package
// webhook/review calls them and decides whether a violation is denied, warned about or recorded.
//
// # Why the allowed classes depend only on the namespace
//
// The Pods of a restricted namespace must stay on its allowed nodes, which are those of its allowed classes.
// It applies to every Pod in the namespace. A Pod's annotations and lineage only select which of
// the allowed classes applies, because a tenant can forge owner references and labels, but not the
// namespace of a request.
//
// Forbidding bare Pods would not replace this rule: operators and debugging need them, and anyone
// who can create a Deployment can create Pods through it. Nor would deciding by the creator, who is
// known only at creation, because controllers create Pods for anyone.
//
// The cost is that users must understand two rules, their own class and the allowed classes, and that the second
// also affects Pods that belong to no release. That rule does not stop a tenant from moving a Pod
// between its own allowed classes.
package affinityclass
