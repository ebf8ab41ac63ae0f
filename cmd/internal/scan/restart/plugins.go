package restart

import (
	"fmt"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// pluginDoubt returns why another admission plugin may keep the next Pod of a workload from running, or "". Run
// records the text as a Doubt, which keeps the workload from being reported as one that runs.
//
// The scan does not run plugins such as PodNodeSelector. Only a dry run on the API server shows what they do now.
// Without one, there are two signs of such a plugin: an annotation that configures it on the Namespace, and a
// constraint that the running Pods have although their template lacks it.
func pluginDoubt(c *inventory.Cluster, w *admit.Workload) string {
	plugins := w.Plugins()

	// The two fields about annotations differ. w.PluginAnnotations lists those that would change or reject the next Pod.
	// plugins.Annotation is one that accounts for a node selector that the Pod already has. A plugin is expected to add
	// that selector again, so it causes no doubt.
	needsUnexplainedConstraint := plugins.Needed && plugins.Annotation == ""

	var doubt string
	switch {
	// A dry run has returned the Pod, so the effect of the plugins is known.
	case plugins.Confirmed:
		return ""
	// One annotation is enough to explain the doubt, so the message names only the first.
	case len(w.PluginAnnotations) > 0:
		key := w.PluginAnnotations[0]
		value := bounded.Shorten(c.Namespace(w.Object.Namespace).Annotations[key], 100)
		doubt = fmt.Sprintf("another admission plugin may change or reject it, because its Namespace has the annotation %s=%s", key, value)
	// A plain scan reports this case as the finding NeedsAssumedConstraint. The prediction of a change compares restart
	// results instead, so it needs a doubt. Like that finding, the doubt applies only where the webhook is called,
	// because no class is enforced elsewhere.
	case c.PredictsChange() && needsUnexplainedConstraint && w.Representative().Governed:
		doubt = fmt.Sprintf("it needs %s, which its template lacks and another admission plugin may no longer add", plugins.Added)
	default:
		return ""
	}

	if plugins.DryRunErr != nil {
		doubt += "; a dry run failed: " + plugins.DryRunErr.Error()
	}
	return doubt
}
