package scan

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Completed returns the Pod with the affinity terms that the server derives from its binary affinity
// annotation on creation.
func Completed(pod review.Pod) (review.Pod, error) { return podrequest.Completed(pod) }

// Patched applies the server's JSON patch operations to an object in JSON.
func Patched(object []byte, ops []review.PatchOp) ([]byte, error) {
	return podrequest.Patched(object, ops)
}
