package disruption

import (
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
)

// PlaceholderDefinition precedes the details of a placeholder, because the term is ours.
const PlaceholderDefinition = "A placeholder is an optional idle Pod that reserves capacity."

// Placeholder describes the Pod that reserves capacity for the evicted Pods.
type Placeholder struct {
	Name     string            `json:"name"`
	Requests map[string]string `json:"requests"`
	// Tolerates lists the drained node's taints that the placeholder tolerates.
	Tolerates []string `json:"tolerates"`
	Denied    string   `json:"denied,omitempty"` // why admission would reject the placeholder
}

// ToleratedTaints returns the taints that a placeholder tolerates, in kubectl's notation.
func ToleratedTaints(placeholder *corev1.Pod) []string {
	return output.MapSlice(placeholder.Spec.Tolerations, func(t corev1.Toleration) string {
		return (&corev1.Taint{Key: t.Key, Value: t.Value, Effect: t.Effect}).ToString()
	})
}

// PlaceholderUnreadNote returns the note for a placeholder whose admission could not be evaluated.
func PlaceholderUnreadNote(unread []string) string {
	return "admission may change or deny the placeholder; not read: " + output.JoinShort(unread)
}

// PlaceholderManifest converts a placeholder Pod to the fields that kubectl should apply.
func PlaceholderManifest(pod *corev1.Pod) (map[string]any, error) {
	content, err := runtime.DefaultUnstructuredConverter.ToUnstructured(pod)
	delete(content, "status") // only the cluster writes status
	return content, err
}
