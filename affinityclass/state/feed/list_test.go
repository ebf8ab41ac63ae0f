package feed

import (
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// Arithmetic on 1e999999 takes about a second per operation.
func TestClusterList_ClampsHugeQuantities(t *testing.T) {
	const text = `{"apiVersion":"v1","kind":"Pod","metadata":{"namespace":"shop","name":"a"},"spec":{"containers":[{"resources":{"requests":{"cpu":"1","memory":"1e999999"}}}]}}`
	server, s := apiserver.New(t, text), state.New(state.Options{Whole: state.Placing()})
	reader, err := client.New(server.Config(), client.Options{Scheme: state.Scheme()})
	if err == nil {
		err = Cluster{Reader: reader, Mapper: reader.RESTMapper()}.List(t.Context(), s, "", state.Pod)
	}
	decoded, _, refused := state.Lookup(state.Pod).Decode([]byte(text), "")
	if err != nil || refused != nil {
		t.Fatal(err, refused)
	}
	for _, pod := range []*corev1.Pod{state.Objects[*corev1.Pod](s, state.Pod)[0], decoded.(*corev1.Pod)} {
		if asks := pod.Spec.Containers[0].Resources.Requests; asks.Memory().AsApproximateFloat64() > 1e32 || asks.Cpu().Value() != 1 || !placement.ExceedsLimits(pod) {
			t.Errorf("it asks for %s and %s", asks.Cpu(), asks.Memory())
		}
	}
}

func TestClusterList_DecodesOnlyUsedReleaseFields(t *testing.T) {
	server, labels := apiserver.New(t, ""), ""
	for i := range 2000 {
		labels += fmt.Sprintf(`"l%d":"",`, i)
	}
	for i := range 20 {
		server.Add(t, fmt.Appendf(nil, `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"namespace":"a","name":"o%d","labels":{%s"a":""}}}`, i, labels))
	}
	config := server.Config()
	config.Wrap(DepthLimitTransport)
	reader, err := client.New(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	for whole, options := range map[bool]state.Options{false: {}, true: {Whole: []schema.GroupKind{state.HelmRelease}}} {
		r, s := &heapMeasuringReader{Reader: reader}, state.New(options)
		err := Cluster{Reader: r, Mapper: reader.RESTMapper()}.List(t.Context(), s, "", state.HelmRelease)
		if err != nil || len(s.Releases().All()) != 20 || (r.bytes > 1<<20) != whole {
			t.Errorf("whole %t: %d releases held %d KiB: %v", whole, len(s.Releases().All()), r.bytes>>10, err)
		}
	}
}
