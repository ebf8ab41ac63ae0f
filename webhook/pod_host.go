package webhook

import (
	"bytes"

	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// withHostVolumes returns the Pod of a request with a complete Spec.Host. That field marks a Pod that uses the host's
// network or a hostPath volume, on which the class of a DaemonSet's Pod and the fixes depend. The first decoding does not
// look for hostPath volumes, so a request whose text mentions hostPath is decoded again.
func withHostVolumes(req *request[review.Pod]) review.Pod {
	pod := *req.Object
	if pod.Spec.Host || !bytes.Contains(req.body, []byte(`hostPath"`)) {
		return pod
	}

	again, err := decodeRequest[hostPodFlag](req.body)
	pod.Spec.Host = err == nil && again.Object != nil && bool(*again.Object)
	return pod
}

// hostPodFlag decodes from the JSON of a Pod, without copying it.
type hostPodFlag bool

func (h *hostPodFlag) UnmarshalJSON(pod []byte) error {
	*h = hostPodFlag(decoded.IsHostPod(pod))
	return nil
}
