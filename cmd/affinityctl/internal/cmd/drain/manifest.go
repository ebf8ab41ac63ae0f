package drain

import (
	"fmt"
	"io"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/disruption"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// This file prints the manifest of the placeholder Pod, which reserves capacity for the Pods that a
// drain evicts.

// HasManifest reports whether there is a placeholder to print. One that admission would deny is not printed.
func (r *Report) HasManifest() bool { return r.Placeholder != nil && r.Placeholder.Denied == "" }

// WriteManifest writes the placeholder as YAML. Call it only if HasManifest returns true.
func (r *Report) WriteManifest(w io.Writer) error {
	content, err := disruption.PlaceholderManifest(r.placeholderPod)
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(content)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "# Reserves capacity for the drain of %s (%s). Cordon the node first, so that this\n"+
		"# Pod is scheduled elsewhere. Delete it when you evict the node's Pods.\n%s%s",
		r.Candidate, r.mode, r.manifestComments(), text)
	return err
}

// manifestComments returns the Summary as YAML comments, for users who see only the manifest.
func (r *Report) manifestComments() string {
	var p output.SummaryPrinter
	p.Line(0, r.Summary.Headline)
	p.Causes(r.Summary.Causes)
	p.Entries(r.describeLosses()...)
	p.Notes(r.Summary.Notes)
	return output.Comments(p.String())
}
