// Package binaryaffinity implements binary affinity: a Pod annotation that requires or prefers a
// node with, or without, Pods that have certain tags. The package parses and prints the
// annotation's value, translates it into the Pod affinity terms that kube-scheduler enforces, and
// evaluates it against the Pods on a node.
//
// Package placement uses it for one filter stage and for ranking. Package webhook/review uses it to
// deny malformed values, add the terms and check that some node remains.
//
// A tag is a Pod label, never a property of a node. Only scheduled, unfinished Pods in the
// requesting Pod's namespace count as neighbours. Requester.Neighbour implements that rule for both
// filtering and scoring.
//
// The package is deterministic: it uses no clock, randomness, I/O or locks, and sorts anything that
// it reads from a map.
package binaryaffinity
