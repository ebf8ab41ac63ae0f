package ui

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"slices"
	"strings"
	"sync"
	"syscall"
	"testing"

	"github.com/chromedp/cdproto/cdp"
	"github.com/chromedp/cdproto/page"
	"github.com/chromedp/chromedp"

	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func TestToken_ReachesNoOtherLocalServer(t *testing.T) {
	at := startUI(t, "--snapshot", fixtureFile(t))
	printed, err := url.Parse(at)
	if err != nil {
		t.Fatal(err)
	}

	var mu sync.Mutex
	var received strings.Builder
	other := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		request, err := httputil.DumpRequest(r, false)
		if err != nil {
			t.Error(err)
		}
		mu.Lock()
		defer mu.Unlock()
		received.Write(request)
		fmt.Fprint(w, "another server")
	}))
	defer other.Close()

	tab := openTab(t, screens[0])
	base := logIn(t, tab, at)
	for _, path := range []string{"/", "/nodes", "/assets/page.css"} {
		do(t, tab, chromedp.Navigate(base+"/nodes"))
		assertShows(t, tab, "the UI", "fra1-a")

		// A link, unlike the address bar, can also send the address of its page.
		evaluate[string](t, tab, fmt.Sprintf(`document.querySelector("a.brand").href = %q`, other.URL+path))
		follow(t, tab, "a.brand")
		assertShows(t, tab, path, "another server")
	}

	mu.Lock()
	defer mu.Unlock()
	if text := received.String(); strings.Contains(text, printed.Query().Get("token")) || strings.Contains(text, printed.Path) {
		t.Errorf("%s leaked to the other server:\n%s", at, text)
	}
}

func TestManifest_StaysOutOfTheHistory(t *testing.T) {
	const password = "hunter2"
	manifest := previewManifest + "\n---\n{apiVersion: v1, kind: Secret, metadata: {name: db, namespace: tenant-acme}, stringData: {password: " + password + "}}\n"
	at := startUI(t, "--snapshot", fixtureFile(t))

	for _, path := range []string{"/preview", "/impact"} {
		t.Run(path, func(t *testing.T) {
			tab := openTab(t, screens[0])
			do(t, tab, chromedp.Navigate(logIn(t, tab, at)+path))
			evaluate[bool](t, tab, `document.querySelectorAll("details.ask").forEach(each => { each.open = true; }), true`)
			if got := evaluate[string](t, tab, `document.querySelector("[name=manifest]").autocomplete`); got != "off" {
				t.Errorf("the field has autocomplete=%q, so the browser saves its text in the history", got)
			}
			fill(t, tab, "[name=manifest]", manifest)
			follow(t, tab, manifestFormButton)
			assertShows(t, tab, "the result", "Deployment search")

			// The history has only URLs, so the page can be opened again without its request's body.
			urls := historyURLs(t, tab)
			do(t, tab, chromedp.Navigate("about:blank"), chromedp.Navigate(urls[len(urls)-1]))
			assertShows(t, tab, "the result from the history", "Deployment search")

			stored := evaluate[string](t, tab, `JSON.stringify([[...document.links].map(link => link.href), {...sessionStorage}, {...localStorage}, history.state])`)
			if text := strings.Join(urls, "\n") + stored; strings.Contains(text, password) {
				t.Errorf("the browser has the password: %s", text)
			}
		})
	}
}

// If a POST loads an error page, the browser saves its body in the profile, to restore the tab.
func TestManifest_FailedSubmissionLoadsNoPage(t *testing.T) {
	snapshot := fixtureFile(t)
	at, pid := startUIProcess(t, "--snapshot", snapshot)
	printed, err := url.Parse(at)
	objects.Must(t, err)
	tab := openTab(t, screens[0], "ERR_", "status of 4")
	do(t, tab, chromedp.Navigate(logIn(t, tab, at)+"/preview"))
	history := historyURLs(t, tab)
	fill(t, tab, "[name=manifest]", previewManifest)

	submit := func(wantError string) {
		t.Helper()
		do(t, tab, chromedp.Click(chromedp.CSS(manifestFormButton)))
		awaitText(t, tab, wantError)
		if got := historyURLs(t, tab); !slices.Equal(got, history) || valueOf(t, tab, "[name=manifest]") != previewManifest {
			t.Fatalf("%s: the form was left, and the history is %q", wantError, got)
		}
	}

	objects.Must(t, syscall.Kill(pid, syscall.SIGINT))
	harness.Holds(t, "the UI has stopped", func() bool {
		return evaluate[bool](t, tab, "fetch(location.href).then(() => false, () => true)")
	})
	submit("affinityctl is not responding")

	startUI(t, "--snapshot", snapshot, "--port", printed.Port())
	submit("The token changes on every start")
	assertAccessible(t, tab, screens[0], "the error")
}

// historyURLs returns the URLs of the tab's history, oldest first.
func historyURLs(t *testing.T, tab context.Context) (urls []string) {
	t.Helper()
	do(t, tab, chromedp.Func(func(ctx context.Context, target *chromedp.Target) error {
		history, err := cdp.Call(ctx, target, page.GetNavigationHistory, cdp.Empty{})
		if err != nil {
			return err
		}
		for _, entry := range history.Entries {
			urls = append(urls, entry.URL)
		}
		return nil
	}))
	return urls
}
