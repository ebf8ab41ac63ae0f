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

// This file expands a manifest into one placement request for each of its replicas.

// defaultMaxEvaluations limits the number of Pods times the number of nodes in one preview. It
// allows a DaemonSet on 5,000 nodes, the largest cluster that Kubernetes supports:
// https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const defaultMaxEvaluations = 5000 * 5000

// maxPods returns how many Pods of an object fit within the evaluation limit. Each Pod costs one
// evaluation per node, but at least 100. A large object costs at least one evaluation per JSON value
// plus one per 256 bytes.
func maxPods(evaluations, nodes int, object []byte) int {
	return max(1, cmp.Or(evaluations, defaultMaxEvaluations)/max(100, nodes, bounded.Values(object)+len(object)/256))
}

// placementRequests returns the requests for an object, or false if its kind has no Pod spec.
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

// replicate returns the object's JSON with the default namespace applied. With --replicas, it
// returns that many copies of a Pod or Machine. Each copy has its own name, because affinity rules
// ignore a Pod with the same name.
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

// replicaName returns the name of copy i. Unnamed objects stay unnamed, since they are already
// distinct.
func replicaName(name string, i int) string {
	if name == "" {
		return ""
	}
	return name + "-" + strconv.Itoa(i)
}

// withName returns the object's JSON with the given name and the default namespace applied.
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
		object.SetUID("") // a copy is a different object
	}
	return json.Marshal(content)
}
