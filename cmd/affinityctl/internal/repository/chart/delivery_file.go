package chart

import (
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// DeliveryFile is the HelmRelease fragment that "affinityctl deliver" prints, and that "check --delivery"
// reads.
type DeliveryFile struct {
	Metadata struct {
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
}

// DeliveryAnnotations returns the HelmRelease annotations that select a delivery.
func DeliveryAnnotations(d delivery.Delivery) (map[string]string, error) {
	annotations := map[string]string{delivery.FormAnnotation: string(d.Form)}
	if len(d.Values) > 0 {
		text, err := yaml.Marshal(d.Values)
		if err != nil {
			return nil, err
		}
		annotations[delivery.ValuesAnnotation] = string(text)
	}
	return annotations, nil
}
