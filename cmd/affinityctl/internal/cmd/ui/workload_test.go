package ui_test

import (
	"bufio"
	"encoding/json"
	"net/http"
	"net/http/cookiejar"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

const webPage = "/applications/shop/deployment.apps/web"

// firstUpdate returns the first event that an open page gets.
func firstUpdate(t *testing.T, at, path string) (update struct{ HTML, Lost, Deleted string }) {
	t.Helper()
	base, token, _ := strings.Cut(at, "/?")
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, base+path+"?"+token, http.NoBody)
	objects.Must(t, err)
	request.Header.Set("Accept", "text/event-stream")
	jar, err := cookiejar.New(nil)
	objects.Must(t, err)
	response, err := (&http.Client{Jar: jar}).Do(request)
	objects.Must(t, err)
	defer response.Body.Close()

	for lines := bufio.NewScanner(response.Body); lines.Scan(); {
		if data, isUpdate := strings.CutPrefix(lines.Text(), "data: "); isUpdate {
			objects.Must(t, json.Unmarshal([]byte(data), &update))
			return update
		}
	}
	t.Fatalf("%s has status %d, and sends no update", path, response.StatusCode)
	return update
}

func TestWorkload_HasOneAddressForEveryUser(t *testing.T) {
	admin := []string{"--kubeconfig", apiserver.New(t, deployedElsewhere).Kubeconfig(t, ""), "--cache-dir", t.TempDir()}
	for user, flags := range map[string][]string{"an admin": admin, "a viewer": viewerFlags(t, deployedElsewhere)} {
		at, _ := startUI(t, flags...)
		if list := fetchView(t, at, "/applications"); !strings.Contains(list, webPage+`"`) {
			t.Errorf("%s gets another link: %s", user, list)
		}
		if text := wordsOf(fetchView(t, at, webPage)); !strings.Contains(text, "now: 1 Pod is scheduled") {
			t.Errorf("%s sees: %s", user, text)
		}
	}
}

func TestPages_SayDeletedOnlyIfTheObjectIsGone(t *testing.T) {
	for _, tt := range []struct{ name, forbidden, path, wantDeleted string }{
		{"a missing workload", "", "/applications/shop/deployment.apps/gone", "deployment.apps/gone"},
		{"a missing release", "", "/applications/flux/gone", "HelmRelease gone"},
		{"an unreadable workload", "deployments", webPage, ""},
		{"an unreadable release", "helmreleases", "/applications/flux/store", ""},
		{"all workloads belong to a release", "", "/applications/shop/-", ""},
	} {
		cluster := apiserver.New(t, deployedElsewhere)
		cluster.Forbid(strings.Fields(tt.forbidden)...)
		at, _ := startUI(t, "--kubeconfig", cluster.Kubeconfig(t, ""), "--cache-dir", t.TempDir())
		if got := firstUpdate(t, at, tt.path); got.Lost == "" || got.Deleted != tt.wantDeleted {
			t.Errorf("%s: got %+v, want a failure, and %q as deleted", tt.name, got, tt.wantDeleted)
		}
	}
}

func TestForms_HintAtTheNamespaceOfTheContext(t *testing.T) {
	at, _ := startUI(t, "--kubeconfig", apiserver.New(t, deployedElsewhere).Kubeconfig(t, "shop"), "--cache-dir", t.TempDir())
	for _, path := range []string{"/preview", "/drain"} {
		if page := fetchView(t, at, path); !strings.Contains(page, `placeholder="shop"`) {
			t.Errorf("%s: %s", path, page)
		}
	}
	if text := wordsOf(fetchView(t, at, "/preview?object=deployment/web")); !strings.Contains(text, "shop/web") {
		t.Errorf("the preview uses another namespace: %s", text)
	}
}
