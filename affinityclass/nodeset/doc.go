// Package nodeset decides whether one set of nodes is a subset of another. Each set is a formula: a
// nodeSelector and a required node affinity, which is an OR of terms over labels and metadata.name.
// If the inner set is not a subset, the result includes an example node.
//
// Package affinityclass uses it to check that a Pod's constraints imply a class or the allowed nodes. For reserved
// nodes it uses two simpler operations, DisjointFrom and Complement.
//
// Formulas mean what they mean to k8s.io/component-helpers/scheduling/corev1/nodeaffinity, which
// the scheduler and the kubelet use. The tests compare every result with that package. Nodes are
// assumed to have valid labels and names, as the API server ensures.
//
// # Algorithm
//
// A term restricts each label key to a set of strings, which may also include "absent" (type
// values). A term is therefore a box: the Cartesian product of those sets, with one side for each
// key. A node is a point. For each key of the outer set, strings that no outer term distinguishes
// form one atom (type universe), so a side becomes a bit set. The inner set is a subset if no inner
// box has a point outside all outer boxes. A backtracking search (type search) looks for such a
// point and keeps the one with the fewest labels, which is the witness.
//
// For example, take this class (outer) and Pod (inner):
//
//	class:  zone In [a]  OR  zone In [b] AND disk In [ssd]
//	Pod:    zone In [a, b]
//
// The atoms of zone are absent, a, b and the other values. Those of disk are absent, ssd and the other
// values. The search starts from the Pod's box, zone={a, b} with any disk. The only way out of the class's
// first box is zone=b, so it narrows to that. A node with zone=b and no disk label is also outside the
// second box, so that node is the witness. If the Pod also required disk=ssd, there would be no way
// out of the second box, which proves that the Pod is inside the class.
//
// The problem is coNP-hard and the inner formula is untrusted, so all work is counted in steps and
// stops at Budget. Counting steps instead of time makes results repeatable. The package uses no
// clock, randomness, global state or I/O, and does not depend on map order.
//
// # Why a proof
//
// A class restricts where a Pod can run, so the check must not depend on how the Pod's YAML is
// written. Some operators expose only a node selector and others only affinity, and a node selector
// cannot express an OR. A Pod whose proof exceeds the budget counts as a violation.
//
// Simpler checks are not enough:
//
//   - A literal comparison of the selectors would reject correct Pods that use affinity. The server
//     tries it first only because it is fast.
//   - A check against the current nodes misses a node that is added later, matches the Pod and is
//     outside the class.
//   - Injecting the selector does not replace checking it. Package webhook/internal/pod/inject
//     explains why.
//   - CEL and Rego compare fields, but do not prove that one formula implies another.
//
// The formulas are too small to need a SAT solver, and untrusted input would still need a step
// limit.
package nodeset
