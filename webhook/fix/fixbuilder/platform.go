package fixbuilder

import (
	"regexp"

	"github.com/cozystack/affinityclass/webhook/fix"
)

// platformLabel matches the keys of the node labels that describe the architecture, the operating system,
// hardware features and devices.
var platformLabel = regexp.MustCompile(`(?i)(^|[^a-z])(arch|architecture|os|windows|cpu|gpu|tpu|fpga|accelerator|neuron|nvidia|sriov|rdma)([^a-z]|$)|^feature\.node\.kubernetes\.io/`)

// IsPlatformLabel reports whether a node constraint on the key says what the program needs in order to run.
// Without it, a Pod is scheduled and then fails, so a fix that removes it must pass through DroppingPlatform.
func IsPlatformLabel(key string) bool { return platformLabel.MatchString(key) }

// DroppingPlatform turns the removal of such a constraint into an alternative that only the author of the workload can choose.
func DroppingPlatform(removal fix.Fix) fix.Fix {
	removal.Condition = "if its images run on other nodes too"
	removal.Patch = ""
	removal.DropsPlatform = true
	return removal
}
