package deliver

import (
	"fmt"
	"io"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
)

// This file prints the proposal of "affinityctl deliver" as YAML.

// print prints the notes as YAML comments, and then the annotations.
func (r *Report) print(w io.Writer) error {
	annotations, err := chart.DeliveryAnnotations(r.Delivery)
	if err != nil {
		return err
	}
	var release chart.DeliveryFile
	release.Metadata.Annotations = annotations
	text, err := yaml.Marshal(release)
	if err != nil {
		return err
	}

	for _, note := range r.Notes {
		fmt.Fprint(w, output.Comments(note))
	}
	_, err = w.Write(text)
	return err
}
