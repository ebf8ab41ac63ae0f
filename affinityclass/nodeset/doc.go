// Package nodeset decides whether one set of nodes is a subset of another. Each set is a formula: a
// nodeSelector and a required node affinity, which is an OR of terms over labels and metadata.name.
// If the inner set is not a subset, the result includes an example node.
//
// Package affinityclass uses it to check that a Pod's constraints imply a class or a fence.
//
// Formulas mean what they mean to k8s.io/component-helpers/scheduling/corev1/nodeaffinity, which
// the scheduler and the kubelet use. The tests compare every result with that package. Nodes are
// assumed to have valid labels and names, as the API server ensures.
//
// # Algorithm
//
// A term restricts each label key to a set of strings, which may also include "absent" (type
// values). A term is therefore a box: the Cartesian product of those sets. For each key of the
// outer set, strings that no outer term distinguishes form one atom (type universe), so a box
// becomes one bit set per key. The inner set is a subset if no inner box has a point outside all
// outer boxes. A backtracking search (type search) looks for such a point and keeps the one with
// the fewest labels.
//
// The problem is coNP-hard and the inner formula is untrusted, so all work is counted in steps and
// stops at Budget. Counting steps instead of time makes results repeatable. The package uses no
// clock, randomness, global state or I/O, and does not depend on map order.
package nodeset
