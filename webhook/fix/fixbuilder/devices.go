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

// mayLimitDevice matches resource limits that have huge pages or a slash. The name of every extended resource has a slash.
var mayLimitDevice = regexp.MustCompile(`"limits"\s*:\s*\{[^}]*(/|"hugepages-)`)

// MayHaveDevices is true for all JSON that contains a Pod with a device. Most Pods then need not be decoded.
func MayHaveDevices(text []byte) bool { return mayLimitDevice.Match(text) }

// Devices returns the sorted names of the resources that a Pod or Pod template in JSON requests, and that only some
// nodes have: huge pages, and extended resources such as nvidia.com/gpu. Kubernetes requires a limit for each. No
// verdict depends on them, so a Pod that cannot be decoded has none.
func Devices(pod []byte) (names []string) {
	type resources struct {
		Limits map[string]jsontext.Value `json:"limits"`
	}
	type container struct {
		Resources resources `json:"resources"`
	}
	var decoded struct {
		Spec struct {
			Resources      resources   `json:"resources"`
			Containers     []container `json:"containers"`
			InitContainers []container `json:"initContainers"`
		} `json:"spec"`
	}
	if !MayHaveDevices(pod) || bounded.Unmarshal(pod, &decoded, bounded.WholeText) != nil {
		return nil
	}

	wholePod := []container{{decoded.Spec.Resources}}
	for _, c := range slices.Concat(wholePod, decoded.Spec.Containers, decoded.Spec.InitContainers) {
		for name, amount := range c.Resources.Limits {
			isDevice := strings.Contains(name, "/") || strings.HasPrefix(name, corev1.ResourceHugePagesPrefix)
			isZero := strings.Trim(string(amount), `"`) == "0" // a quantity is a JSON string or a number
			if isDevice && !isZero {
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
	reduced := corev1.PodSpec{Resources: spec.Resources, Containers: spec.Containers, InitContainers: spec.InitContainers}
	text, _ := json.Marshal(corev1.PodTemplateSpec{Spec: reduced}) // these types always encode
	return Devices(text)
}
