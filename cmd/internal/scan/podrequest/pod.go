package podrequest

import (
	"fmt"

	jsonpatch "github.com/evanphx/json-patch/v5"
	"github.com/go-json-experiment/json"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/webhook/fix/fixbuilder"
	"github.com/cozystack/affinityclass/webhook/review"
	"github.com/cozystack/affinityclass/webhook/review/decoded"
)

// ForPod returns the request for a Pod in JSON, with its binary affinity terms added.
func ForPod(namespace string, object []byte) (*review.Request, error) {
	request := &review.Request{Namespace: namespace}
	if err := decoded.Unmarshal(object, &request.Pod, bounded.WholeText); err != nil {
		return nil, fmt.Errorf("read Pod: %w", err)
	}

	// If the terms cannot be added, Completed returns the Pod without them. The request is then returned with the error.
	var err error
	request.Pod, err = Completed(request.Pod)
	request.Pod.Spec.Host = decoded.IsHostPod(object) // decoding saw only hostNetwork, and not the hostPath volumes
	request.Stored = request.Pod.Metadata.UID != ""   // the API server assigns the UID
	if devices := fixbuilder.Devices(object); len(devices) > 0 {
		request.Devices = func() []string { return devices }
	}
	return request, err
}

// Completed returns the Pod with the affinity terms that the server derives from its binary affinity
// annotation on creation. That annotation places a Pod near, or away from, Pods with a given tag.
func Completed(pod review.Pod) (review.Pod, error) {
	ops := review.Terms(&review.Request{Pod: pod})
	if len(ops) == 0 {
		return pod, nil
	}

	completed, err := patchedPod(pod, ops)
	if err != nil {
		return pod, fmt.Errorf("add binary affinity terms to the Pod: %w", err)
	}
	return completed, nil
}

func patchedPod(pod review.Pod, ops []review.PatchOp) (review.Pod, error) {
	text, err := json.Marshal(pod)
	if err != nil {
		return pod, err
	}
	text, err = Patched(text, ops)
	if err != nil {
		return pod, err
	}

	var patched review.Pod
	err = json.Unmarshal(text, &patched)
	return patched, err
}

// Patched applies the server's JSON patch operations to an object in JSON.
func Patched(object []byte, ops []review.PatchOp) ([]byte, error) {
	text, err := json.Marshal(ops)
	if err != nil {
		return nil, err
	}
	patch, err := jsonpatch.DecodePatch(text)
	if err != nil {
		return nil, err
	}

	options := jsonpatch.NewApplyOptions()
	options.EscapeHTML = false // keep unchanged strings as they were written
	return patch.ApplyWithOptions(object, options)
}
