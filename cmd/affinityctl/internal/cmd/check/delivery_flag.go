package check

import (
	"cmp"
	"fmt"
	"strings"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/chart"
)

// This file interprets the value of --delivery.

// deliveryAnnotations converts the value of --delivery to HelmRelease annotations. The value is a
// delivery form, or a file written by the deliver command.
func deliveryAnnotations(c *chart.Chart, requested string) (map[string]string, error) {
	if requested == "" {
		return nil, nil
	}
	if strings.EqualFold(requested, string(delivery.Values)) {
		return proposeValuesDelivery(c)
	}
	for _, form := range []delivery.Form{delivery.Pod, delivery.Scheduling, delivery.PostRenderer, delivery.None} {
		if strings.EqualFold(requested, string(form)) {
			return map[string]string{delivery.FormAnnotation: string(form)}, nil
		}
	}
	return readDeliveryFile(requested)
}

// proposeValuesDelivery returns the annotations for --delivery values, with the paths that the deliver command
// would suggest.
func proposeValuesDelivery(c *chart.Chart) (map[string]string, error) {
	proposal, _, err := c.Propose()
	if err != nil {
		return nil, err
	}
	if proposal.Form != delivery.Values {
		return nil, fmt.Errorf("--delivery values: the chart has no scheduling values to set; use --delivery %s", proposal.Form)
	}
	return chart.DeliveryAnnotations(proposal)
}

// readDeliveryFile returns the annotations in a file written by the deliver command.
func readDeliveryFile(file string) (map[string]string, error) {
	text, err := files.ReadYAML(file)
	if err != nil {
		return nil, fmt.Errorf("--delivery must be pod, scheduling, values, postRenderer, none or a readable file: %w", err)
	}
	var release chart.DeliveryFile
	if err := yaml.Unmarshal(text, &release); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", file, err)
	}

	annotations := release.Metadata.Annotations
	if cmp.Or(annotations[delivery.FormAnnotation], annotations[delivery.ValuesAnnotation], annotations[delivery.InjectAnnotation]) == "" {
		return nil, fmt.Errorf("--delivery %s: the file has none of the annotations that affinityctl deliver writes; to pass a values file, use --values", file)
	}

	// Validate the annotations by selecting a delivery from them alone.
	const noChart = ""
	if _, err := (delivery.Config{}).For(noChart, annotations); err != nil {
		return nil, fmt.Errorf("--delivery %s: %w", file, err)
	}
	return annotations, nil
}
