package main

import (
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"strings"
	"testing"
)

// Flux has no such field. Kustomize would fetch it, with whatever the chart has looked up in the address.
func TestAChartHasNothingFetchedByAPostRenderer(t *testing.T) {
	elsewhere := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { t.Errorf("%s is fetched", r.URL) }))
	defer elsewhere.Close()
	part := chartOf(t, map[string]string{"templates/pod.yaml": pod("other", "dc1")})
	dir := chartOf(t, map[string]string{"templates/part.yaml": `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part},
  spec: {chartRef: {name: part}, postRenderers: [{kustomize: {patches: [{path: "` + elsewhere.URL + `/the-secret"}]}}]}}`})
	if code, out, errs := checkChart(t, dir, "--class", "dc1", "--charts", "part="+filepath.Clean(part)); code != 1 {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestAnObjectIsJudgedWhereAPostRendererPutsIt(t *testing.T) {
	part := chartOf(t, map[string]string{"templates/pod.yaml": pod("other", "dc1")})
	dir := chartOf(t, map[string]string{"templates/part.yaml": `{apiVersion: helm.toolkit.fluxcd.io/v2, kind: HelmRelease, metadata: {name: part},
  spec: {chartRef: {name: part}, postRenderers: [{kustomize: {patches: [{target: {kind: Pod}, patch: '- {op: add, path: /metadata/namespace, value: tenant-acme}'}]}}]}}`})
	if code, out, errs := checkChart(t, dir, "--class", "dc1", "--charts", "part="+filepath.Clean(part), "-o", "json"); !strings.Contains(out, `"namespace": "tenant-acme"`) {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}
