package v1alpha1

import corev1 "k8s.io/api/core/v1"

// NodeSelectorTerm matches the nodes that meet all of its requirements. It has the
// same form as a term of a Pod's node affinity.
// ---
// Unlike in the core type, every field has a size limit. Without limits, the API
// server rejects the CEL rules as too expensive.
//
// +kubebuilder:validation:XValidation:rule="has(self.matchExpressions) || has(self.matchFields)",message="a term needs a requirement: set matchExpressions or matchFields",reason="FieldValueRequired"
type NodeSelectorTerm struct {
	// MatchExpressions lists requirements on the node's labels.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	MatchExpressions []NodeSelectorRequirement `json:"matchExpressions,omitempty"`

	// MatchFields lists requirements on the node's name.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	MatchFields []NodeFieldRequirement `json:"matchFields,omitempty"`
}

// NodeSelectorRequirement is a requirement on one label of a node.
// ---
// An empty values list is invalid even for Exists, because a client that drops empty
// fields would change the selector. The rule for Gt and Lt accepts the label
// values that strconv.ParseInt parses as 64-bit decimal integers.
//
// +kubebuilder:validation:XValidation:rule="!(self.operator in ['In', 'NotIn']) || has(self.values)",message="In and NotIn need a value",reason="FieldValueRequired",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.operator in ['Exists', 'DoesNotExist']) || !has(self.values)",message="Exists and DoesNotExist take no value",reason="FieldValueForbidden",fieldPath=".values"
// +kubebuilder:validation:XValidation:rule="!(self.operator in ['Gt', 'Lt']) || has(self.values) && size(self.values) == 1 && self.values[0].matches('^[0-9]+$') && [self.values[0].find('[1-9][0-9]*$')].all(n, size(n) < 19 || size(n) == 19 && n <= '9223372036854775807')",message="Gt and Lt need exactly one value: a 64-bit decimal integer",fieldPath=".values"
type NodeSelectorRequirement struct {
	// Key is the label key.
	// +required
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="!format.qualifiedName().validate(self).hasValue()",message="every key must be a label key: a name of at most 63 characters, optionally after a DNS subdomain and a slash"
	Key string `json:"key"`

	// Operator compares the label with the values. NotIn also matches a node without the label.
	// +required
	// +kubebuilder:validation:Enum=In;NotIn;Exists;DoesNotExist;Gt;Lt
	Operator corev1.NodeSelectorOperator `json:"operator"`

	// Values must have at least one entry for In and NotIn, one integer for Gt and Lt, and otherwise none.
	// +optional
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=16
	// +kubebuilder:validation:XValidation:rule="self.all(v, !format.labelValue().validate(v).hasValue())",message="every value must be a label value: empty, or at most 63 characters of letters, digits, '-', '_' and '.', beginning and ending with a letter or digit"
	Values []LabelValue `json:"values,omitempty"`
}

// NodeFieldRequirement is a requirement on a node's name.
type NodeFieldRequirement struct {
	// Key must be metadata.name.
	// +required
	// +kubebuilder:validation:Enum=metadata.name
	Key string `json:"key"`

	// Operator is In or NotIn.
	// +required
	// +kubebuilder:validation:Enum=In;NotIn
	Operator corev1.NodeSelectorOperator `json:"operator"`

	// Values must hold exactly one node name.
	// +required
	// +listType=atomic
	// +kubebuilder:validation:MinItems=1
	// +kubebuilder:validation:MaxItems=1
	// +kubebuilder:validation:items:MaxLength=253
	// +kubebuilder:validation:XValidation:rule="self.all(v, !format.dns1123Subdomain().validate(v).hasValue())",message="the name of a node must be a DNS subdomain of at most 253 characters"
	Values []string `json:"values"`
}

// LabelValue is the value of a label.
// ---
// The alias exists only to carry the length limit. Without the limit, the API server
// rejects the CEL rules on label values as too expensive.
//
// +kubebuilder:validation:MaxLength=63
type LabelValue = string
