package deliver

import (
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
)

// Report is the suggested way to pass a class to a chart, with notes that explain it.
type Report struct {
	Delivery delivery.Delivery
	Notes    []string
}

// ReleaseMetadata is the HelmRelease fragment that the command prints, and that "check --delivery"
// reads.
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
