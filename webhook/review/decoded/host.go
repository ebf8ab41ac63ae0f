package decoded

import (
	"slices"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/bounded"
)

// IsHostPod is like affinityclass.IsHostPod for the JSON of a Pod or template. It returns false if the
// volumes cannot be decoded.
func IsHostPod(pod []byte) bool {
	var object struct {
		Spec struct {
			HostNetwork bool           `json:"hostNetwork"`
			Volumes     []volumeSource `json:"volumes"`
			Bulk
		} `json:"spec"`
	}
	if bounded.Unmarshal(pod, &object, bounded.WholeText) != nil {
		return false
	}
	return object.Spec.HostNetwork || slices.ContainsFunc(object.Spec.Volumes, func(v volumeSource) bool { return v.HostPath != nil })
}

// MayBeNodeAgent reports whether the Pod or template is that of a node agent, provided that it belongs to a DaemonSet. The
// chart's template mayBeNodeAgent agrees with this.
func (p *Pod) MayBeNodeAgent() bool {
	return p.Spec.Host && p.Metadata.Annotations[affinityclass.NodeAgentAnnotation] != "false"
}
