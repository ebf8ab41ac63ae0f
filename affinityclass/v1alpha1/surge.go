package v1alpha1

// Surge configures how capacity is reserved before a node in the class is drained.
type Surge struct {
	// WholeNodeReservation makes a drain's placeholder Pod request the node's whole capacity, minus its DaemonSets,
	// instead of the sum of the evicted Pods' requests. Every class of the node must set it.
	// ---
	// The smaller placeholder can fit on a partly used node that later rejects one of the evicted Pods. Even with this
	// field, the chosen node can be partly used: it may be larger, run fewer DaemonSets, or run Pods that request no
	// CPU or memory.
	// +optional
	WholeNodeReservation bool `json:"wholeNodeReservation,omitempty"`
}
