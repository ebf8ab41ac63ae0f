package webhook

import (
	"bytes"

	"github.com/cozystack/affinityclass/webhook/internal/decoded"
	"github.com/cozystack/affinityclass/webhook/review"
)

// withHostVolumes returns the Pod of a request, with Spec.Host also set for a hostPath volume. The fixes of a
// denial depend on it. Only a request that mentions hostPath is decoded again.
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
