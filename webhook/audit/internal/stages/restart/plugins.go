package restart

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/admit"
	"github.com/cozystack/affinityclass/webhook/audit/internal/stages/inventory"
)

// pluginDoubt says how another admission plugin may keep the next Pod of a workload from running, or returns "".
func pluginDoubt(c *inventory.Cluster, w *admit.Workload) string {
	plugins := w.Plugins()
	needsUnexplainedConstraint := plugins.Needed && plugins.Annotation == ""

	var doubt string
	switch {
	case plugins.Confirmed:
		return ""
	case len(w.PluginAnnotations) > 0:
		key := w.PluginAnnotations[0]
		value := bounded.Shorten(c.Namespace(w.Object.Namespace).Annotations[key], 100)
		doubt = fmt.Sprintf("another admission plugin may change or reject it, because its Namespace has the annotation %s=%s", key, value)
	case c.Change != nil && needsUnexplainedConstraint && w.Items[0].Governed: // other scans have a finding for this
		doubt = fmt.Sprintf("it needs %s, which its template lacks and another admission plugin may no longer add", plugins.Added)
	default:
		return ""
	}

	if plugins.DryRunErr != nil {
		doubt += "; a dry run failed: " + plugins.DryRunErr.Error()
	}
	return doubt
}
