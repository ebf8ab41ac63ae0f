package decoded

import (
	"fmt"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
)

// ClaimTemplate holds the fields of a claim template that decide where its volume may be created.
type ClaimTemplate struct {
	Metadata struct {
		Name        string `json:"name,omitzero"`
		Annotations struct {
			StorageClass *string `json:"volume.beta.kubernetes.io/storage-class,omitzero"`
		} `json:"annotations,omitzero"`
	} `json:"metadata,omitzero"`
	Spec struct {
		StorageClassName *string `json:"storageClassName,omitzero"`
		VolumeName       string  `json:"volumeName,omitzero"`
		// Only the presence of these fields matters.
		Selector      *struct{} `json:"selector,omitzero"`
		DataSource    *struct{} `json:"dataSource,omitzero"`
		DataSourceRef *struct{} `json:"dataSourceRef,omitzero"`
	} `json:"spec,omitzero"`
}

// ClaimPrefixes returns, for each of t.ClaimTemplates, the name of its claims without their ordinal.
func (t *Template) ClaimPrefixes() []string {
	prefixes := make([]string, len(t.ClaimTemplates))
	for i := range t.ClaimTemplates {
		// Both names are untrusted input, so they are truncated to the longest valid name.
		prefixes[i] = fmt.Sprintf("%.253s-%.253s-", t.ClaimTemplates[i].Metadata.Name, t.Owner.Name)
	}
	return prefixes
}

// claim returns a claim with the fields of t, or nil if t is nil.
func (t *ClaimTemplate) claim() *corev1.PersistentVolumeClaim {
	if t == nil {
		return nil
	}

	claim := &corev1.PersistentVolumeClaim{}
	claim.Spec.StorageClassName, claim.Spec.VolumeName = t.Spec.StorageClassName, t.Spec.VolumeName
	if class := t.Metadata.Annotations.StorageClass; class != nil {
		claim.Spec.StorageClassName = class
	}
	if t.Spec.Selector != nil {
		claim.Spec.Selector = &metav1.LabelSelector{}
	}
	if t.Spec.DataSource != nil || t.Spec.DataSourceRef != nil {
		claim.Spec.DataSourceRef = &corev1.TypedObjectReference{}
	}
	return claim
}

// claimTemplateOf converts the template of an ephemeral volume, which may be nil.
func claimTemplateOf(from *corev1.PersistentVolumeClaimTemplate) *ClaimTemplate {
	if from == nil {
		return nil
	}

	t := &ClaimTemplate{}
	t.Spec.StorageClassName, t.Spec.VolumeName = from.Spec.StorageClassName, from.Spec.VolumeName
	if class, isSet := from.Annotations[corev1.BetaStorageClassAnnotation]; isSet {
		t.Metadata.Annotations.StorageClass = &class
	}
	if from.Spec.Selector != nil {
		t.Spec.Selector = &struct{}{}
	}
	if from.Spec.DataSource != nil || from.Spec.DataSourceRef != nil {
		t.Spec.DataSourceRef = &struct{}{}
	}
	return t
}
