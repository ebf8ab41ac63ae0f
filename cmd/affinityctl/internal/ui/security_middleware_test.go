package ui

import (
	"net/http"
	"strings"
	"testing"
)

func TestGuard_KeepsTheRootSecret(t *testing.T) {
	const root = "/secret-root"
	handler := New(Config{Backend: &fakeBackend{}, Static: true, Token: token, Root: root, Hosts: []string{host}, LogError: func(text string) { t.Log(text) }})
	withoutCookie := func(r *http.Request) { r.Header.Del("Cookie") }

	for _, target := range []string{"/nodes", root + "/nodes"} {
		w := call(handler, http.MethodGet, target+"?token="+token, "", withoutCookie)
		if w.Header().Get("Location") != root+"/nodes" || !strings.Contains(w.Header().Get("Set-Cookie"), "Path="+root+"/;") {
			t.Errorf("%s with the token: %v", target, w.Header())
		}
	}

	for name, change := range map[string]func(*http.Request){
		"no cookie":    withoutCookie,
		"another host": func(r *http.Request) { r.Host = "rebound.example:8005" },
	} {
		w := call(handler, http.MethodGet, "/", "", change)
		if w.Code < http.StatusBadRequest || strings.Contains(w.Body.String(), root) {
			t.Errorf("%s: status %d: %s", name, w.Code, w.Body)
		}
	}
}
