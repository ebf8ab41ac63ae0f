package v1alpha1

// Surge configures how capacity is reserved before a node in the class is drained.
type Surge struct {
	// WholeNodeReservation reserves a whole node's capacity before a drain. A placeholder
	// Pod reserves capacity on another node, and by default requests the sum of the evicted
	// Pods' requests. It can then fit on a partly used node that later rejects one of the
	// evicted Pods. With this field, the placeholder requests the drained node's whole
	// capacity, minus its DaemonSets, which rules out nodes with less free CPU or memory.
	// The chosen node can still be partly used: it may be larger, run fewer DaemonSets, or
	// run Pods that request no CPU or memory. If the drained node is in several classes, all
	// of them must set this field.
	// +optional
	WholeNodeReservation bool `json:"wholeNodeReservation,omitempty"`
}
