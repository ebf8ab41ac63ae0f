package deliver

import (
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// Report is a proposal for how a class reaches a chart.
type Report struct {
	Delivery delivery.Delivery
	Notes    []string
}

// ReleaseMetadata is the part of a HelmRelease that says how its class is delivered.
type ReleaseMetadata struct {
	Metadata struct {
		Annotations map[string]string `json:"annotations"`
	} `json:"metadata"`
}

// Annotations returns the HelmRelease annotations that select a delivery.
func Annotations(d delivery.Delivery) (map[string]string, error) {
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
