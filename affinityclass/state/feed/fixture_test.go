package feed

import (
	"github.com/cozystack/affinityclass/affinityclass/state"

	"fmt"
	"maps"
	"slices"
	"testing"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/binaryaffinity"
	"github.com/cozystack/affinityclass/affinityclass/placement"
)

func node(name string) *corev1.Node {
	n := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{corev1.LabelHostname: name}}}
	n.Status.Allocatable = corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("4"), corev1.ResourcePods: resource.MustParse("110")}
	return n
}

// pod returns a Pod in the namespace shop, on a node and with tags.
func pod(name, on string, tags ...string) *corev1.Pod {
	p := &corev1.Pod{ObjectMeta: metav1.ObjectMeta{
		Namespace: "shop", Name: name, UID: types.UID("uid-" + name), Labels: map[string]string{"app": "web"},
	}}
	for _, tag := range tags {
		p.Labels[binaryaffinity.TagPrefix+tag] = ""
	}
	p.Spec.NodeName = on
	p.Spec.Containers = []corev1.Container{{Name: "main", Env: []corev1.EnvVar{{Name: "LONG", Value: "winded"}}}}
	return p
}

func withUID(p *corev1.Pod, uid types.UID) *corev1.Pod {
	p.UID = uid
	return p
}

func withPhase(phase corev1.PodPhase, p *corev1.Pod) *corev1.Pod {
	p.Status.Phase = phase
	return p
}

// fixture is a Watch whose stores the test calls directly, without a reflector.
type fixture struct {
	*Watch
	nodes, pods *watchStore
}

func newFixture(extent state.Extent) fixture {
	w := NewWatch(nil, state.New(state.Options{Extent: extent}), logr.Discard())
	return fixture{w, w.kinds[state.Node], w.kinds[state.Pod]}
}

// podsPerNode describes how many Pods a preview sees on each node.
func (f fixture) podsPerNode(t *testing.T) string {
	t.Helper()
	request, err := placement.FromPod(&corev1.Pod{ObjectMeta: metav1.ObjectMeta{Namespace: "shop", GenerateName: "new-"}})
	if err != nil {
		t.Fatal(err)
	}
	on := map[string]int64{}
	for _, candidate := range f.state.Placement().Preview(request, placement.Options{Profile: placement.LeastLoaded}).Candidates {
		on[candidate.Node] = -candidate.Terms[0].Value
	}
	text := ""
	for _, name := range slices.Sorted(maps.Keys(on)) {
		text += fmt.Sprintf("%s:%d ", name, on[name])
	}
	return text
}

func anyOf[T any](objects ...T) []any {
	all := make([]any, len(objects))
	for i, object := range objects {
		all[i] = object
	}
	return all
}
