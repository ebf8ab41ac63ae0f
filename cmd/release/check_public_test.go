package main

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/google/go-containerregistry/pkg/registry"
)

func TestCheckPublic(t *testing.T) {
	// The registry is a stand-in. While private is set, it denies two of the packages.
	var private atomic.Bool
	open := registry.New()
	served := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		switch {
		case private.Load() && strings.HasPrefix(r.URL.Path, "/v2/owner/affinityctl/"):
			w.WriteHeader(http.StatusUnauthorized)
		case private.Load() && strings.HasPrefix(r.URL.Path, "/v2/owner/charts/tenant/"):
			w.WriteHeader(http.StatusForbidden)
		default:
			open.ServeHTTP(w, r)
		}
	}))
	defer served.Close()
	target := strings.TrimPrefix(served.URL, "http://") + "/owner"
	if err := pushLayout(t.Context(), releaseDir, target); err != nil {
		t.Fatal(err)
	}

	if err := checkPublic(t.Context(), version, target); err != nil {
		t.Errorf("public packages: %v", err)
	}

	err := checkPublic(t.Context(), "v9.9.9", target)
	if err == nil || strings.Contains(err.Error(), makePublicSteps) {
		t.Errorf("a version that was not published: got %v, want an error that does not blame the visibility", err)
	}

	private.Store(true)
	err = checkPublic(t.Context(), version, target)
	want := ": affinityctl, charts/tenant\n" + makePublicSteps
	if err == nil || !strings.HasSuffix(err.Error(), want) {
		t.Errorf("private packages: got %v, want %q", err, want)
	}
}
