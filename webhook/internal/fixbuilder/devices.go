package fixbuilder

import (
	"regexp"
	"slices"
	"strings"

	"github.com/go-json-experiment/json"
	"github.com/go-json-experiment/json/jsontext"
	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// maxDevices limits the work that the author of a Pod can cause.
const maxDevices = 8

// mayLimitDevice matches resource limits that contain a slash, as the name of every extended resource does.
var mayLimitDevice = regexp.MustCompile(`"limits"\s*:\s*\{[^}]*/`)

// MayHaveDevices is true for all JSON that contains a Pod with a device. Most Pods then need not be decoded.
func MayHaveDevices(text []byte) bool { return mayLimitDevice.Match(text) }

// Devices returns the sorted names of the extended resources, such as nvidia.com/gpu, that a Pod or Pod
// template in JSON requests. Kubernetes requires a limit for each. No verdict depends on them, so a Pod that
// cannot be decoded has none.
func Devices(pod []byte) (names []string) {
	type container struct {
		Resources struct {
			Limits map[string]jsontext.Value `json:"limits"`
		} `json:"resources"`
	}
	var decoded struct {
		Spec struct {
			Containers     []container `json:"containers"`
			InitContainers []container `json:"initContainers"`
		} `json:"spec"`
	}
	const limitDepth = 0 // the limit on elements applies to the whole text
	if !MayHaveDevices(pod) || bounded.Unmarshal(pod, &decoded, limitDepth) != nil {
		return nil
	}

	for _, c := range slices.Concat(decoded.Spec.Containers, decoded.Spec.InitContainers) {
		for name, amount := range c.Resources.Limits {
			isExtended := strings.Contains(name, "/")
			isZero := strings.Trim(string(amount), `"`) == "0" // a quantity is a JSON string or a number
			if isExtended && !isZero {
				names = append(names, name)
			}
		}
	}

	slices.Sort(names)
	names = slices.Compact(names)
	return names[:min(len(names), maxDevices)]
}

// DevicesOf is like Devices for a decoded Pod.
func DevicesOf(spec *corev1.PodSpec) []string {
	text, _ := json.Marshal(corev1.PodTemplateSpec{Spec: corev1.PodSpec{Containers: spec.Containers, InitContainers: spec.InitContainers}}) // these types always encode
	return Devices(text)
}
