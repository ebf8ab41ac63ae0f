package v1alpha1

// Surge configures how capacity is reserved before a node in the class is drained.
type Surge struct {
	// WholeNodeReservation makes the placeholder Pod request the node's whole capacity,
	// minus its DaemonSets, instead of the sum of the evicted Pods' requests. Nodes with
	// less free CPU or memory cannot accept the placeholder. This narrows the set of
	// occupied nodes that accept the placeholder and then reject one of the evicted Pods.
	// The chosen node can still be occupied: it may be larger, run fewer DaemonSets, or
	// run Pods that request no CPU or memory. If a node is in several classes, all of them
	// must set this field.
	// +optional
	WholeNodeReservation bool `json:"wholeNodeReservation,omitempty"`
}
