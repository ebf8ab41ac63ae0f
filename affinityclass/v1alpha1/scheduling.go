package v1alpha1

import corev1 "k8s.io/api/core/v1"

// Exclusive reserves the nodes of a class for the namespaces that it lists, and for
// restricted namespaces that have the class among their allowed classes.
type Exclusive struct {
	// Taints are the taints that keep other Pods off the nodes. An admin must set them on the nodes, because the
	// server does not. The class tolerates them.
	// ---
	// A Pod that tolerates any of them must be in a namespace that may use the nodes, or have constraints that exclude
	// all nodes of the class. Injection adds such constraints where it can.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=8
	Taints []ExclusiveTaint `json:"taints"`

	// Namespaces lists the namespaces that may use the nodes, by name or by a prefix such as "preview-*". Anyone who
	// can create namespaces can choose a name with that prefix. Child Tenants inherit no entry, and a restricted
	// namespace must also allow the class. Every reader of the class sees these names.
	// ---
	// The namespaces need not be governed.
	// +optional
	// +listType=set
	// +kubebuilder:validation:MaxItems=256
	// +kubebuilder:validation:items:MaxLength=63
	// +kubebuilder:validation:XValidation:rule="self.all(n, n.matches('^[a-z0-9]([-a-z0-9]*[a-z0-9])?(-[*])?$'))",message="every namespace must be a DNS label, or a prefix that ends in a dash and an asterisk, such as preview-*"
	Namespaces []string `json:"namespaces,omitempty"`
}

// ExclusiveTaint identifies a taint that reserves the nodes of a class.
type ExclusiveTaint struct {
	// Key is the taint key.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="!format.qualifiedName().validate(self).hasValue()",message="every key must be a label key: a name of at most 63 characters, optionally after a DNS subdomain and a slash"
	Key string `json:"key"`

	// Value is the taint value. If omitted, any value matches.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!format.labelValue().validate(self).hasValue()",message="every value must be a label value: empty, or at most 63 characters of letters, digits, '-', '_' and '.', beginning and ending with a letter or digit"
	Value LabelValue `json:"value,omitempty"`

	// Effect is the taint effect.
	// ---
	// PreferNoSchedule does not keep Pods off a node.
	// +required
	// +kubebuilder:validation:Enum=NoSchedule;NoExecute
	Effect corev1.TaintEffect `json:"effect"`
}

// Matches reports whether a node's taint is this taint.
func (t ExclusiveTaint) Matches(taint corev1.Taint) bool {
	return t.Key == taint.Key && t.Effect == taint.Effect && (t.Value == "" || t.Value == taint.Value)
}

// String formats the taint as kubectl taint does.
func (t ExclusiveTaint) String() string {
	return (&corev1.Taint{Key: t.Key, Value: t.Value, Effect: t.Effect}).ToString()
}

// PreferredNodeSelectorTerm has the same form as a term of a Pod's preferred node
// affinity.
type PreferredNodeSelectorTerm struct {
	// Weight is added to the score of each node that matches the preference.
	// +required
	// +kubebuilder:validation:Minimum=1
	// +kubebuilder:validation:Maximum=100
	Weight int32 `json:"weight"`

	// Preference selects the preferred nodes.
	// +required
	Preference NodeSelectorTerm `json:"preference"`
}

// TopologySpread spreads the Pods of each workload over the values of a node label.
//
// +kubebuilder:validation:XValidation:rule="!has(self.minDomains) || !has(self.whenUnsatisfiable) || self.whenUnsatisfiable == 'DoNotSchedule'",message="minDomains needs whenUnsatisfiable DoNotSchedule",fieldPath=".minDomains"
type TopologySpread struct {
	// TopologyKey is the node label, such as topology.kubernetes.io/zone.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="!format.qualifiedName().validate(self).hasValue()",message="every key must be a label key: a name of at most 63 characters, optionally after a DNS subdomain and a slash"
	TopologyKey string `json:"topologyKey"`

	// MaxSkew is the largest allowed difference between the numbers of a workload's Pods
	// in two domains.
	// +optional
	// +default=1
	// +kubebuilder:validation:Minimum=1
	MaxSkew int32 `json:"maxSkew,omitempty"`

	// WhenUnsatisfiable decides whether a Pod stays Pending rather than exceed maxSkew. The server injects ScheduleAnyway
	// if a volume or required Pod affinity may tie the Pod to a domain.
	// ---
	// A new StatefulSet keeps DoNotSchedule if its StorageClass has WaitForFirstConsumer and no allowedTopologies.
	// +optional
	// +default="DoNotSchedule"
	// +kubebuilder:validation:Enum=DoNotSchedule;ScheduleAnyway
	WhenUnsatisfiable corev1.UnsatisfiableConstraintAction `json:"whenUnsatisfiable,omitempty"`

	// MinDomains is the expected number of domains. While there are fewer, each takes at most maxSkew Pods of a
	// workload, and the rest stay Pending.
	// ---
	// An autoscaler then adds a node in another domain. The server omits the field if a Pod is more restricted than
	// the class, because the Pod may have fewer domains.
	// +optional
	// +kubebuilder:validation:Minimum=1
	MinDomains int32 `json:"minDomains,omitempty"`
}
