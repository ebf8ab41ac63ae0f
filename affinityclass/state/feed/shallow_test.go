package feed

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/test/harness/apiserver"
)

type answering string

func (text answering) RoundTrip(*http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusOK, Header: http.Header{"Content-Type": {"application/json"}}, Body: io.NopCloser(strings.NewReader(string(text)))}, nil
}

// Eight releases of 1.4 MB, read at once before their denials, took 721 MiB.
func TestValuesOfReleasesAreNeverDecodedAndAWatchLosesNothing(t *testing.T) {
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
		response, err := FieldFilterTransport(answering(text)).RoundTrip(httptest.NewRequestWithContext(t.Context(), http.MethodGet, path, http.NoBody))
		if err != nil {
			t.Fatal(err)
		}
		got, err := io.ReadAll(response.Body)
		if response.Body.Close() != nil || err != nil || strings.TrimSpace(string(got)) != strings.ReplaceAll(text, values, "") {
			t.Errorf("%s: %.400s, %v", path, got, err)
		}
	}
}

// Where Tenants are a platform's own, no schema of ours has looked at them. One that could not be
// decoded ended the watch of all, so that a class which was withdrawn afterwards stayed usable.
func TestATenantOfAnotherFormAllowsNothingAndEndsNoList(t *testing.T) {
	server := apiserver.New(t, "")
	closed := []string{`[]`, `{"allowedAffinityClasses":"dc1"}`, `{"allowedAffinityClasses":{"dc1":1}}`, `{"allowedAffinityClasses":["dc1",7,["dc2"]]}`}
	for i, spec := range append(closed, `{"allowedAffinityClasses":["dc1"],"defaultAffinityClass":7}`, `{"allowedAffinityClasses":null}`, `null`) {
		server.Add(t, fmt.Appendf(nil, `{"apiVersion":"apps.cozystack.io/v1alpha1","kind":"Tenant","metadata":{"namespace":"tenant-root","name":"t%d"},"spec":%s}`, i, spec))
	}
	s, reader := state.New(state.Options{}), narrowed(t, server)
	if err := (Cluster{Reader: reader, Mapper: reader.RESTMapper()}).List(t.Context(), s, "", state.Tenant); err != nil || s.Unread("", state.Tenant) != nil {
		t.Fatal(err, s.Unread("", state.Tenant))
	}
	for i, namespace := range s.Policy().TenantNamespaces() {
		if got := s.Policy().Tenancy(namespace); got.Allows("dc1") != (i >= len(closed)) || got.Default != "" {
			t.Errorf("%s: %+v", namespace, got)
		}
	}
}
