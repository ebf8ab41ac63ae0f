package ui

import (
	"net/http"
	"net/url"
	"strings"
	"testing"
)

func TestSubmission_IsShownOnlyToItsUser(t *testing.T) {
	const secret = "hunter2"
	handler := New(Config{Backend: &fakeBackend{says: map[string]string{"preview": "{}", "impact": "{}"}}, LogError: func(text string) { t.Log(text) }})
	as := func(token string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Authorization", "Bearer "+token) }
	}

	for _, target := range []string{"/preview", "/impact"} {
		page := call(handler, http.MethodPost, target, "namespace=shop&manifest="+secret, as("anna.first")).Header().Get("Location")
		if !strings.HasPrefix(page, target+"?") || !strings.Contains(page, "namespace=shop") || strings.Contains(page, secret) {
			t.Fatalf("%s redirects to %q", target, page)
		}
		for token, want := range map[string]int{"anna.first": http.StatusOK, "anna.renewed": http.StatusOK, "ben.first": http.StatusGone} {
			w := call(handler, http.MethodGet, page, "", as(token))
			if w.Code != want || strings.Contains(w.Body.String(), secret) != (want == http.StatusOK) {
				t.Errorf("%s as %s: status %d, want %d: %s", target, token, w.Code, want, w.Body)
			}
		}
	}
}

func TestSubmission_IsHiddenFromAccountsThatShareItsQuota(t *testing.T) {
	const secret, owner = "hunter2", "tenant-acme:admin"
	handler := New(Config{Backend: proxiedBackend(t), LogError: func(string) {}})
	as := func(account string) func(*http.Request) {
		return func(r *http.Request) { r.Header.Set("Authorization", "Bearer system:serviceaccount:"+account) }
	}

	page := call(handler, http.MethodPost, "/preview", "manifest="+secret, as(owner)).Header().Get("Location")
	for _, account := range []string{owner, "tenant-acme:viewer", "tenant-acme-lab:admin"} {
		if body := call(handler, http.MethodGet, page, "", as(account)).Body.String(); strings.Contains(body, secret) != (account == owner) {
			t.Errorf("%s gets: %s", account, wordsOf(body))
		}
	}
}

func TestSubmission_OldestIsDropped(t *testing.T) {
	handler := newTestHandler(t, &fakeBackend{says: map[string]string{"impact": "{}"}})
	store := func(manifest string) string {
		return call(handler, http.MethodPost, "/impact", url.Values{"manifest": {manifest}}.Encode(), nil).Header().Get("Location")
	}

	oldest := store("a")
	large := strings.Repeat("a", maxInputBytes)
	for range maxSubmissionBytes / maxInputBytes {
		store(large)
	}
	newest := store("b")

	if w := call(handler, http.MethodGet, oldest, "", nil); w.Code != http.StatusGone || !strings.Contains(w.Body.String(), "<textarea") {
		t.Errorf("the oldest page has status %d: %s", w.Code, w.Body)
	}
	if w := call(handler, http.MethodGet, newest, "", nil); w.Code != http.StatusOK {
		t.Errorf("the newest page has status %d: %s", w.Code, w.Body)
	}
}
