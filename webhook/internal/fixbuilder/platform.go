package fixbuilder

import (
	"regexp"
)

// platformLabel matches the keys of the node labels that describe the architecture, the operating system,
// hardware features and devices.
var platformLabel = regexp.MustCompile(`(?i)(^|[^a-z])(arch|architecture|os|windows|cpu|gpu|tpu|fpga|accelerator|neuron|nvidia|sriov|rdma)([^a-z]|$)|^feature\.node\.kubernetes\.io/`)

// IsPlatformLabel reports whether a node constraint on the key says what the program needs in order to run.
// Without it, a Pod is scheduled and then fails, so no fix may remove it.
func IsPlatformLabel(key string) bool { return platformLabel.MatchString(key) }
