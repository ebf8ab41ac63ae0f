package feed

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path"
	"runtime"
	"slices"
	"strings"
	"testing"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

type fixedResponse string

func (text fixedResponse) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(string(text)))}, nil
}

// Decoding eight releases of 1.4 MB each without the filter takes 721 MiB.
func TestFieldFilterTransport_DropsValuesAndKeepsWatchFields(t *testing.T) {
	const releases, values, release = "/apis/helm.toolkit.fluxcd.io/v2/namespaces/a/helmreleases", `"x":[{}]`, `{"spec":{"values":{"x":[{}]}}}`
	for path, text := range map[string]string{
		releases + "/web": release,
		releases:          `{"metadata":{"continue":"c","resourceVersion":"1"},"items":[` + strings.Repeat(release+",", 1500) + release + `]}`,
		releases + "?watch=true": `{"type":"ADDED","object":` + release + "}\n" +
			`{"type":"BOOKMARK","object":{"metadata":{"annotations":{"k8s.io/initial-events-end":"true"}}}}` + "\n" +
			`{"type":"ERROR","object":{"kind":"Status","status":"Failure","reason":"Expired","code":410}}`,
		"/apis/apps.cozystack.io/v1alpha1/namespaces/a/tenants/b": `{"metadata":{"name":"b","labels":{` + values + `}},"spec":{"allowedAffinityClasses":[]}}`,
		"/api/v1/namespaces/helmreleases/configmaps/c":            `{"data":{}}`,
	} {
		response, err := FieldFilterTransport(fixedResponse(text)).RoundTrip(httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(response.Body)
		if response.Body.Close() != nil || err != nil || strings.TrimSpace(string(got)) != strings.ReplaceAll(text, values, "") {
			t.Errorf("%s: %.400s, %v", path, got, err)
		}
	}
}

// A platform's own Tenant can have any schema. If one that cannot be decoded broke the watch, a
// class withdrawn from any tenant would stay usable.
func TestFieldFilterTransport_MalformedTenantAllowsNothing(t *testing.T) {
	server := apiserver.New(t, "")
	closed := []string{`[]`, `{"allowedAffinityClasses":"dc1"}`, `{"allowedAffinityClasses":{"dc1":1}}`, `{"allowedAffinityClasses":["dc1",7,["dc2"]]}`}
	for i, spec := range append(closed, `{"allowedAffinityClasses":["dc1"],"defaultAffinityClass":7}`, `{"allowedAffinityClasses":null}`, `null`) {
		server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"namespace":"tenant-root","name":"t%d"},"spec":%s}`, i, spec))
	}
	s, reader := state.New(state.Options{}), newFilteringClient(t, server)
	if err := (Cluster{Reader: reader, Mapper: reader.RESTMapper()}).List(t.Context(), s, "", state.Tenant); err != nil || s.Unread("", state.Tenant) != nil {
		t.Fatal(err, s.Unread("", state.Tenant))
	}
	for i, namespace := range s.Policy().TenantNamespaces() {
		if got := s.Policy().NamespacePolicy(namespace); got.Allows("dc1") != (i >= len(closed)) || got.Default != "" {
			t.Errorf("%s: %+v", namespace, got)
		}
	}
}

// newFilteringClient returns a client that is configured like the server's. It fails the test if a
// filtered request accepts protobuf: the fake API server always sends JSON, but a real one would
// send protobuf, which cannot be filtered.
func newFilteringClient(t *testing.T, server *apiserver.Server) client.Client {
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

// heapMeasuringReader records the most memory that a decoded response used.
type heapMeasuringReader struct {
	client.Reader
	bytes int64
}

func (h *heapMeasuringReader) List(ctx context.Context, list client.ObjectList, options ...client.ListOption) error {
	before := heapInUse()
	err := h.Reader.List(ctx, list, options...)
	h.bytes = max(h.bytes, int64(heapInUse())-int64(before))
	runtime.KeepAlive(list)
	return err
}

func TestFieldFilterTransport_BoundsMemoryOfLists(t *testing.T) {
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
	r := &heapMeasuringReader{Reader: newFilteringClient(t, server)}
	placed, err := NewPlaces(nil, nil, r).Live(t.Context(), "tenant-a")
	if err != nil || placed.Pods() != 20 || r.bytes > 1<<20 {
		t.Fatalf("the Pods before a 409 held %d KiB: %v", r.bytes>>10, err)
	}
	_, total, err := NewPolicies(state.New(state.Options{}), r).Referrers(t.Context(), "dc1", 1)
	if err != nil || total != 40 || r.bytes > 1<<20 {
		t.Errorf("%d referrers of a class held %d KiB: %v", total, r.bytes>>10, err)
	}
}

func (h *heapMeasuringReader) Get(ctx context.Context, key client.ObjectKey, object client.Object, options ...client.GetOption) error {
	before := heapInUse()
	err := h.Reader.Get(ctx, key, object, options...)
	h.bytes = max(h.bytes, int64(heapInUse())-int64(before))
	runtime.KeepAlive(object)
	return err
}

// One small review can cause reads of nine owners or sixteen ConfigMaps.
func TestFieldFilterTransport_BoundsMemoryOfOwnersAndValues(t *testing.T) {
	var many strings.Builder
	for i := range 50_000 {
		fmt.Fprintf(&many, `"l%d":"",`, i)
	}
	server, at := apiserver.New(t, ""), client.ObjectKey{Namespace: "tenant-a", Name: "o"}
	server.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"ConfigMap","metadata":{"namespace":"tenant-a","name":"o"},"data":{%s"values.yaml":"x"}}`, &many))
	server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"namespace":"tenant-a","name":"o","uid":"u",`+
		`"labels":{%s"helm.toolkit.fluxcd.io/name":"r"},"ownerReferences":[{"apiVersion":"v1","kind":"Pod","name":"p","uid":"v"}]}}`, &many))
	r := &heapMeasuringReader{Reader: newFilteringClient(t, server)}
	if text, _, err := ReadValuesKey(t.Context(), r, "ConfigMap", at, "values.yaml"); err != nil || string(text) != "x" || r.bytes > 1<<20 {
		t.Errorf("the values %q held %d KiB: %v", text, r.bytes>>10, err)
	}
	owner := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "apps/v1", Kind: "Deployment"}}
	if err := r.Get(t.Context(), at, owner); err != nil || len(owner.Labels) != 1 || owner.UID != "u" || len(owner.OwnerReferences) != 1 {
		t.Errorf("an owner has %d labels and %v: %v", len(owner.Labels), owner.OwnerReferences, err)
	}
}
