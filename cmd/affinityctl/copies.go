package main

import (
	"cmp"
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
)

// judgedAtOnce is how many answers a preview may make, one for each Pod on each node: as many as
// a DaemonSet has on the 5,000 nodes of the largest cluster that Kubernetes is made for.
// Source: https://kubernetes.io/docs/setup/best-practices/cluster-large/.
const judgedAtOnce = 5000 * 5000

// judgedKey has another number in a context, where the memory is not the asker's own.
type judgedKey struct{}

// mostPods is how many Pods of an object that allows on so many nodes. What a Pod takes by itself
// is counted for a hundred nodes, or for one with each value and each 256 bytes of a large object.
func mostPods(evaluations, nodes int, object []byte) int {
	return max(1, cmp.Or(evaluations, judgedAtOnce)/max(100, nodes, bounded.Values(object)+len(object)/256))
}

// placed makes the requests of an object; false when its kind has no Pod.
func placed(d *manifest.Document, copies placement.Copies) ([]*placement.Request, bool, error) {
	texts, err := asMany(d, copies)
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

// asMany is the object with the namespace it gets, when the file gives none. What
// stands for itself alone comes in as many copies as are asked for, each with a name
// of its own: a Pod is no neighbour of itself.
func asMany(d *manifest.Document, copies placement.Copies) ([][]byte, error) {
	single := d.Object.GroupKind == state.Pod || d.Object.GroupKind == state.Machine
	if copies.Replicas == nil || !single {
		text, err := renamed(d, d.Object.Name)
		return [][]byte{text}, err
	}
	if err := copies.Bound(*copies.Replicas); err != nil {
		return nil, err
	}
	texts := make([][]byte, 0, *copies.Replicas)
	for i := range *copies.Replicas {
		text, err := renamed(d, numbered(d.Object.Name, i))
		if err != nil {
			return nil, err
		}
		texts = append(texts, text)
	}
	return texts, nil
}

// numbered leaves the nameless nameless: each of them is another object anyway.
func numbered(name string, i int) string {
	if name == "" {
		return ""
	}
	return name + "-" + strconv.Itoa(i)
}

// renamed is the object under a name, in the namespace it gets.
func renamed(d *manifest.Document, name string) ([]byte, error) {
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

// whatIf are the priorities asked for, by NAME or kind/NAME.
type whatIf struct {
	priorities map[string]int64
	used       map[string]bool
}

func priorities(flags []string) (*whatIf, error) {
	w := &whatIf{map[string]int64{}, map[string]bool{}}
	for _, flag := range flags {
		object, number, ok := strings.Cut(flag, "=")
		value, err := strconv.ParseInt(number, 10, 64)
		if !ok || object == "" || err != nil {
			return nil, fmt.Errorf("--priority %q is not OBJECT=NUMBER", flag)
		}
		w.priorities[fold(object)] = value
	}
	return w, nil
}

// fold makes the kind of KIND/NAME lower case; kubectl does not mind either.
func fold(object string) string {
	kind, name, ok := strings.Cut(object, "/")
	if !ok {
		return object
	}
	return strings.ToLower(kind) + "/" + name
}

func (w *whatIf) apply(kind, name string, requests []*placement.Request) []*placement.Request {
	for _, key := range []string{strings.ToLower(kind) + "/" + name, name} {
		value, ok := w.priorities[key]
		if !ok {
			continue
		}
		w.used[key] = true
		for i := range requests {
			requests[i] = requests[i].WithPriority(value)
		}
		break
	}
	return requests
}

// applyAll is apply of requests that are of objects of their own.
func (w *whatIf) applyAll(requests []*placement.Request) []*placement.Request {
	for i := range requests {
		w.apply(requests[i].Object.Kind, requests[i].Object.Name, requests[i:i+1])
	}
	return requests
}

// unused refuses a priority of what is not in the files: a slip of the pen must
// not look like an answer.
func (w *whatIf) unused() error {
	for _, key := range slices.Sorted(maps.Keys(w.priorities)) {
		if !w.used[key] {
			return fmt.Errorf("--priority %s: no such object is asked about", key)
		}
	}
	return nil
}
