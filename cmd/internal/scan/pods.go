package scan

import (
	"context"
	"time"

	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/podrequest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Pod holds the fields of a Pod that a review needs, and its namespace and node.
type Pod struct {
	review.Pod
	Namespace, Node string
	Ends            time.Time // the deletionTimestamp; zero unless the Pod is being deleted

	read inventory.Pod // also has the fields that only a scan needs
}

func newPod(read inventory.Pod) Pod {
	return Pod{Pod: read.Pod, Namespace: read.Namespace, Node: read.Node, Ends: read.Ends, read: read}
}

// forInventory returns the Pod for a scan, with any changes that the caller has made to Pod, Namespace and Node.
func (p *Pod) forInventory() inventory.Pod {
	pod := p.read
	pod.Pod = p.Pod
	pod.Namespace = p.Namespace
	pod.Node = p.Node
	return pod
}

// ReadPod decodes the document of an existing Pod, and reports whether the Pod has finished.
func ReadPod(d *manifest.Document) (pod Pod, finished bool, err error) {
	read, finished, err := inventory.ReadPod(d.JSON)
	read.Namespace = d.Object.Namespace
	return newPod(read), finished, err
}

// Pods calls visit for each unfinished Pod in a namespace, or in all namespaces if it is empty. It
// decodes only the fields that a review needs.
func Pods(ctx context.Context, config *rest.Config, namespace string, visit func(Pod) error) error {
	pods := feed.Resource{GroupVersionKind: state.Pod.WithVersion("v1"), Resource: "pods"}
	_, err := feed.Items(ctx, config, pods, namespace, func(text []byte) error {
		pod, _, err := inventory.ReadPod(text) // feed.Items has skipped the finished Pods
		if err != nil {
			return err
		}
		return visit(newPod(pod))
	})
	return err
}

// Completed returns the Pod with the affinity terms that the server derives from its binary affinity
// annotation on creation.
func Completed(pod review.Pod) (review.Pod, error) { return podrequest.Completed(pod) }

// Patched applies the server's JSON patch operations to an object in JSON.
func Patched(object []byte, ops []review.PatchOp) ([]byte, error) {
	return podrequest.Patched(object, ops)
}
