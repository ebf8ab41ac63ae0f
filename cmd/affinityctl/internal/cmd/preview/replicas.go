package preview

import (
	"cmp"
	"encoding/json"
	"strconv"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// defaultMaxEvaluations is how many answers a preview may make, one for each Pod on each node: as many as
// a DaemonSet has on the 5,000 nodes of the largest cluster that Kubernetes is made for.
// Source: https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const defaultMaxEvaluations = 5000 * 5000

// maxPods is how many Pods of an object that allows on so many nodes. What a Pod takes by itself
// is counted for a hundred nodes, or for one with each value and each 256 bytes of a large object.
func maxPods(evaluations, nodes int, object []byte) int {
	return max(1, cmp.Or(evaluations, defaultMaxEvaluations)/max(100, nodes, bounded.Values(object)+len(object)/256))
}

// placementRequests makes the requests of an object; false when its kind has no Pod.
func placementRequests(d *manifest.Document, copies placement.Copies) ([]*placement.Request, bool, error) {
	texts, err := replicate(d, copies)
	if err != nil {
		return nil, false, err
	}
	var all []*placement.Request
	for _, text := range texts {
		found, ok, err := placement.FromObject(text, copies)
		if err != nil || !ok {
			return nil, false, err
		}
		all = append(all, found...)
	}
	return all, true, nil
}

// replicate is the object with the namespace it gets, when the file gives none. What
// stands for itself alone comes in as many copies as are asked for, each with a name
// of its own: a Pod is no neighbour of itself.
func replicate(d *manifest.Document, copies placement.Copies) ([][]byte, error) {
	single := d.Object.GroupKind == state.Pod || d.Object.GroupKind == state.Machine
	if copies.Replicas == nil || !single {
		text, err := withName(d, d.Object.Name)
		return [][]byte{text}, err
	}
	if err := copies.Bound(*copies.Replicas); err != nil {
		return nil, err
	}
	texts := make([][]byte, 0, *copies.Replicas)
	for i := range *copies.Replicas {
		text, err := withName(d, replicaName(d.Object.Name, i))
		if err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// replicaName leaves the nameless nameless: each of them is another object anyway.
func replicaName(name string, i int) string {
	if name == "" {
		return ""
	}
	return name + "-" + strconv.Itoa(i)
}

// withName is the object under a name, in the namespace it gets.
func withName(d *manifest.Document, name string) ([]byte, error) {
	if !d.Defaulted && name == d.Object.Name {
		return d.JSON, nil
	}
	content, err := d.Content()
	if err != nil {
		return nil, err
	}
	object := unstructured.Unstructured{Object: content}
	object.SetNamespace(d.Object.Namespace)
	if name != d.Object.Name {
		object.SetName(name)
		object.SetUID("") // a copy is another object
	}
	return json.Marshal(content)
}
