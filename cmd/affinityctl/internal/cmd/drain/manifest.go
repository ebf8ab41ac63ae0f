package drain

import (
	"fmt"
	"io"
	"strings"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// HasManifest says whether something is reserved.
func (r *Report) HasManifest() bool { return r.audit.Placeholder != nil }

// WriteManifest writes the placeholder as kubectl applies it. There must be one.
func (r *Report) WriteManifest(w io.Writer) error {
	content, err := ManifestContent(r.audit.Placeholder)
	if err != nil {
		return err
	}
	text, err := yaml.Marshal(content)
	if err != nil {
		return err
	}
	_, err = fmt.Fprintf(w, "# Reserves capacity for the drain of %s (%s). Cordon the node first, so that this\n"+
		"# Pod is scheduled elsewhere. Delete it when you evict the node's Pods.\n%s%s",
		r.Candidate, r.audit.Mode, r.manifestComments(), text)
	return err
}

// manifestComments are what a person should know who reads what is applied: what stops the drain,
// the Machines, the price of the labels to which the placeholder keeps, and the notes.
func (r *Report) manifestComments() string {
	var b strings.Builder
	r.printBlockers(&b)
	r.printMachines(&b)
	r.printBoundLabels(&b)
	for _, note := range r.Notes {
		fmt.Fprintf(&b, "note: %s\n", note)
	}
	return output.Comments(b.String())
}

// ManifestContent is a placeholder as kubectl applies it.
func ManifestContent(pod *corev1.Pod) (map[string]any, error) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pod)
	delete(content, "status") // which only the cluster writes
	return content, err
}
