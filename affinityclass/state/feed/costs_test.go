package feed

import (
	"context"
	"fmt"
	"net/http"
	"path"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

// The client lets 200 reads of a kind through in a second, whoever asks: a tenant that named many
// Tenants in dry runs, or had many namespaces, took them all.
func TestLiveReadsComeOutOfTheirTenantsShare(t *testing.T) {
	r, l := &reader{}, &lister{size: 1}
	for what, begin := range map[string]func() func(context.Context, string){
		"Tenants": func() func(context.Context, string) {
			_, p := policiesOf(r)
			return func(ctx context.Context, in string) { _, _ = p.Live(ctx, in, nil) }
		},
		"namespaces": func() func(context.Context, string) {
			_, p := policiesOf(r)
			return func(ctx context.Context, in string) { _, _ = p.Current(ctx, in) }
		},
		"subtenants": func() func(context.Context, string) {
			_, p := policiesOf(r)
			return func(ctx context.Context, in string) { _, _, _ = p.Subtenants(ctx, in, 1) }
		},
		"Pods": func() func(context.Context, string) {
			p := NewPlaces(nil, nil, l)
			return func(ctx context.Context, in string) { _, _ = p.Live(ctx, in) }
		},
	} {
		crowd := func(t *testing.T) {
			read, reads := begin(), func() int32 { return r.reads.Swap(0) + l.podLists.Swap(0) }
			var all sync.WaitGroup
			for i := range 2000 {
				all.Go(func() { read(t.Context(), fmt.Sprint("tenant-loud-", i)) })
			}
			time.Sleep(time.Second)
			if made := reads(); made > 400 {
				t.Errorf("%s: %d reads for one tenant in a second", what, made)
			}
			began := time.Now()
			if read(t.Context(), "tenant-quiet"); time.Since(began) > time.Second/4 {
				t.Errorf("%s: another waited for %s", what, time.Since(began))
			}
			all.Wait()
			time.Sleep(time.Minute) // until every pace has ended
			reads()
		}
		t.Run(what, func(t *testing.T) { synctest.Test(t, crowd) })
	}
}

// narrowed reads as the server does. The API server of the tests answers in JSON, and a real one
// in protobuf where that is accepted, of which nothing can be left out.
func narrowed(t *testing.T, server *apiserver.Server) client.Client {
	t.Helper()
	server.Before(func(r *http.Request) {
		if accepted := r.Header.Get("Accept"); strings.Contains(accepted, "protobuf") && slices.Contains([]string{"pods", "helmreleases", "o"}, path.Base(r.URL.Path)) {
			t.Errorf("%s is asked for as %s", r.URL.Path, accepted)
		}
	})
	config := server.Config()
	config.Wrap(FieldFilterTransport)
	reader, err := client.New(config, client.Options{Scheme: state.Scheme()})
	if err != nil {
		t.Fatal(err)
	}
	return reader
}

// heaviest notes the most memory that an answer held, once it was decoded.
type heaviest struct {
	client.Reader
	bytes int64
}

func (h *heaviest) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	before := heap()
	err := h.Reader.List(ctx, list, options...)
	h.bytes = max(h.bytes, int64(heap())-int64(before))
	runtime.KeepAlive(list)
	return err
}

func TestOfAListNothingIsDecodedThatIsNotRead(t *testing.T) {
	server, labels := apiserver.New(t, "{apiVersion: v1, kind: Node, metadata: {name: a}}"), ""
	for i := range 2000 {
		labels += fmt.Sprintf(`"l%d":"",`, i)
	}
	for i := range 20 {
		object := `{"apiVersion":%q,"kind":%q,"metadata":{"namespace":"tenant-a","name":"o%d","labels":{` + labels + `%s}},"spec":{%s}}`
		server.Add(t, fmt.Appendf(nil, object, "v1", "Pod", i, `"tag.affinity.cozystack.io/db":""`, `"nodeName":"a"`))
		server.Add(t, fmt.Appendf(nil, object, "apps.cozystack.io/v1alpha1", "Tenant", i, `"a":""`, `"allowedAffinityClasses":["dc1"]`))
		server.Add(t, fmt.Appendf(nil, object, "helm.toolkit.fluxcd.io/v2", "HelmRelease", i, `"apps.cozystack.io/affinity-class":"dc1"`, ""))
	}
	r := &heaviest{Reader: narrowed(t, server)}
	placed, err := NewPlaces(nil, nil, r).Live(t.Context(), "tenant-a")
	if err != nil || placed.Pods() != 20 || r.bytes > 1<<20 {
		t.Fatalf("the Pods before a 409 held %d KiB: %v", r.bytes>>10, err)
	}
	_, total, err := NewPolicies(state.New(state.Options{}), r).Referrers(t.Context(), "dc1", 1)
	if err != nil || total != 40 || r.bytes > 1<<20 {
		t.Errorf("%d referrers of a class held %d KiB: %v", total, r.bytes>>10, err)
	}
}

func (h *heaviest) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	before := heap()
	err := h.Reader.Get(ctx, key, object, options...)
	h.bytes = max(h.bytes, int64(heap())-int64(before))
	runtime.KeepAlive(object)
	return err
}

// A small review names nine owners, or sixteen ConfigMaps, and has each read anew.
func TestOfAnOwnerAndOfValuesNothingIsDecodedThatIsNotRead(t *testing.T) {
	var many strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&many, `"l%d":"",`, i)
	}
	server, at := apiserver.New(t, ""), client.ObjectKey{Namespace: "tenant-a", Name: "o"}
	server.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"tenant-a","name":"o"},"data":{%s"values.yaml":"x"}}`, &many))
	server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"tenant-a","name":"o","uid":"u",`+
		`"labels":{%s"helm.toolkit.fluxcd.io/name":"r"},"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"p","uid":"v"}]}}`, &many))
	r := &heaviest{Reader: narrowed(t, server)}
	if text, _, err := ReadValuesKey(t.Context(), r, "ConfigMap", at, "values.yaml"); err != nil || string(text) != "x" || r.bytes > 1<<20 {
		t.Errorf("the values %q held %d KiB: %v", text, r.bytes>>10, err)
	}
	owner := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"}}
	if err := r.Get(t.Context(), at, owner); err != nil || len(owner.Labels) != 1 || owner.UID != "u" || len(owner.OwnerReferences) != 1 {
		t.Errorf("an owner has %d labels and %v: %v", len(owner.Labels), owner.OwnerReferences, err)
	}
}

func TestNoMoreSubtenantsAreReadThanAreNamed(t *testing.T) {
	server := apiserver.New(t, "")
	for i := range 20 {
		server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"namespace":"tenant-a","name":"t%02d"}}`, i))
	}
	names, total, err := NewPolicies(state.New(state.Options{}), narrowed(t, server)).Subtenants(t.Context(), "tenant-a", 2)
	if got := fmt.Sprint(names, total, err, server.Largest()); got != "[t00 t01] 20 <nil> 2" {
		t.Errorf("names, how many there are, the error, the longest list: %s", got)
	}
}

// Each sum with it took a second.
func TestAVastQuantityIsReadAsOneThatNoNodeHasEither(t *testing.T) {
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

func TestAVerbDecodesOfReleasesWhatItReads(t *testing.T) {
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
		r, s := &heaviest{Reader: reader}, state.New(options)
		err := Cluster{Reader: r, Mapper: reader.RESTMapper()}.List(t.Context(), s, "", state.HelmRelease)
		if err != nil || len(s.Releases().All()) != 20 || (r.bytes > 1<<20) != whole {
			t.Errorf("whole %t: %d releases held %d KiB: %v", whole, len(s.Releases().All()), r.bytes>>10, err)
		}
	}
}
