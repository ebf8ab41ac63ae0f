package nodes

import (
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// Report is the answer about all nodes.
type Report struct {
	Nodes []Node   `json:"nodes"`
	Notes []string `json:"notes,omitempty"` // what the snapshot lacks
}

// Node is one line of the answer; with its JSON.
type Node struct {
	Name        string            `json:"name"`
	Ready       string            `json:"ready"` // True, False or Unknown
	Schedulable bool              `json:"schedulable"`
	Taints      []string          `json:"taints"`    // key[=value]:Effect, as the node lists them
	Addresses   []string          `json:"addresses"` // as the node lists them
	Classes     []string          `json:"classes"`   // sorted
	Labels      map[string]string `json:"labels"`
	Usage       *Usage            `json:"usage,omitempty"` // with --requests, where Pods were read
}

// Detail is the answer about one: for programs the node itself.
type Detail struct {
	*corev1.Node
	item  *Node
	notes []string
}

// Usage is what a node has for Pods, and what those on it request that have not finished.
type Usage struct {
	Allocatable map[string]string `json:"allocatable"` // pods among them
	Requested   map[string]string `json:"requested"`   // the same of these; pods is their number

	amounts, asked placement.Amounts
}
