package nodes

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Report lists nodes.
type Report struct {
	Nodes []Node   `json:"nodes"`
	Notes []string `json:"notes,omitempty"` // kinds missing from the snapshot
}

// Node summarizes the scheduling properties of one node.
type Node struct {
	Name        string            `json:"name"`
	Ready       string            `json:"ready"` // True, False or Unknown
	Schedulable bool              `json:"schedulable"`
	Taints      []string          `json:"taints"`    // key[=value]:Effect, in the node's order
	Addresses   []string          `json:"addresses"` // in the node's order
	Classes     []string          `json:"classes"`   // sorted
	Labels      map[string]string `json:"labels"`
	Usage       *Usage            `json:"usage,omitempty"` // set with --requests if Pods were read
}

// Detail describes one node. Its JSON and YAML form is the Node object.
type Detail struct {
	*corev1.Node
	item  *Node
	notes []string
}

// Usage holds a node's allocatable resources and the requests of its unfinished Pods.
type Usage struct {
	Allocatable map[string]string `json:"allocatable"` // includes "pods"
	Requested   map[string]string `json:"requested"`   // same keys as Allocatable; "pods" is the number of Pods

	allocatable, requested placement.Amounts
}
