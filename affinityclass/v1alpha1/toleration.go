package v1alpha1

import corev1 "k8s.io/api/core/v1"

// Toleration has the same form as a toleration in a Pod spec.
// ---
// It repeats the Pod validation rules that apply in every cluster. Otherwise an
// invalid toleration would be noticed only when an application is installed.
//
// +kubebuilder:validation:XValidation:rule="has(self.key) || has(self.operator) && self.operator == 'Exists'",message="a toleration without a key tolerates every taint: its operator must be Exists",fieldPath=".operator"
// +kubebuilder:validation:XValidation:rule="!has(self.operator) || self.operator != 'Exists' || !has(self.value) || size(self.value) == 0",message="Exists takes no value",reason="FieldValueForbidden",fieldPath=".value"
// +kubebuilder:validation:XValidation:rule="!has(self.tolerationSeconds) || has(self.effect) && self.effect == 'NoExecute'",message="tolerationSeconds needs the effect NoExecute",fieldPath=".effect"
type Toleration struct {
	// Key is the taint key. If omitted, the toleration matches every key.
	// +optional
	// +kubebuilder:validation:MinLength=1
	// +kubebuilder:validation:MaxLength=317
	// +kubebuilder:validation:XValidation:rule="!format.qualifiedName().validate(self).hasValue()",message="every key must be a label key: a name of at most 63 characters, optionally after a DNS subdomain and a slash"
	Key string `json:"key,omitempty"`

	// Operator is Equal or Exists. If omitted, it is Equal.
	// +optional
	// +kubebuilder:validation:Enum=Equal;Exists
	Operator corev1.TolerationOperator `json:"operator,omitempty"`

	// Value is the taint value that the Equal operator matches.
	// +optional
	// +kubebuilder:validation:XValidation:rule="!format.labelValue().validate(self).hasValue()",message="every value must be a label value: empty, or at most 63 characters of letters, digits, '-', '_' and '.', beginning and ending with a letter or digit"
	Value LabelValue `json:"value,omitempty"`

	// Effect is the taint effect. If omitted, the toleration matches every effect.
	// +optional
	// +kubebuilder:validation:Enum=NoSchedule;PreferNoSchedule;NoExecute
	Effect corev1.TaintEffect `json:"effect,omitempty"`

	// TolerationSeconds is how long a Pod stays on a node after a NoExecute taint is
	// added. If omitted, the Pod is never evicted.
	// +optional
	TolerationSeconds *int64 `json:"tolerationSeconds,omitempty"`
}
