package ui

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	corev1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/classes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/drain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/impact"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/maintain"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/preview"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/tenants"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/workloads"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
)

// report stands in for the report of a command that no view renders.
type report string

func (r report) Text(int) string { return string(r) }

// fakeBackend returns a fixed JSON report for each command name, and records the requests.
type fakeBackend struct {
	mu    sync.Mutex
	says  map[string]string
	asked []string
	users []User
}

func (v *fakeBackend) Run(_ context.Context, user User, request Request) Result {
	v.mu.Lock()
	defer v.mu.Unlock()
	if request.Command != "access" { // every view reads it, besides its own commands
		v.asked, v.users = append(v.asked, fmt.Sprint(request.Command, " ", request.Options)), append(v.users, user)
	}
	said, ok := v.says[request.Command]
	switch {
	case !ok:
		return Result{Error: "the cluster is unavailable", Code: exit.CodeUnavailable}
	case said == "panic":
		panic("on purpose")
	}
	return Result{Report: decodeReport(request.Options, said)}
}

// decodeReport decodes JSON into the report type of the command that takes options.
func decodeReport(options any, text string) output.Report {
	var into output.Report
	switch options.(type) {
	case nodes.Options:
		into = &nodes.Report{}
	case nodes.DescribeOptions:
		into = &nodes.Detail{Node: &corev1.Node{}}
	case accessOptions:
		into = &access{}
	case status.Options:
		into = &status.Report{}
	case classes.Options:
		into = &classes.Report{}
	case classes.DescribeOptions:
		into = &classes.Detail{}
	case workloads.Options:
		into = &workloads.Report{}
	case tenants.Options:
		into = &tenants.Report{}
	case denials.Options:
		into = &denials.Report{}
	case preview.Options:
		into = &preview.Report{}
	case drain.Options:
		into = &drain.Report{Summary: decodeSummary(text)}
	case maintain.Options:
		into = &maintain.Report{Summary: decodeSummary(text)}
	case impact.Options:
		into = &impact.Report{ImpactReport: &scan.ImpactReport{}}
	default:
		return report(text)
	}
	if err := json.Unmarshal([]byte(text), into); err != nil {
		panic(err)
	}
	return into
}

// decodeSummary returns the key "summary", which is not part of a report's JSON.
func decodeSummary(text string) output.Summary {
	var hidden struct{ Summary output.Summary }
	if err := json.Unmarshal([]byte(text), &hidden); err != nil {
		panic(err)
	}
	return hidden.Summary
}

// Identify takes the part of the token before the first dot for the user's name.
func (v *fakeBackend) Identify(_ context.Context, token string) (User, error) {
	who, _, _ := strings.Cut(token, ".")
	if who == "" {
		return User{}, nil
	}
	return User{Token: token, Name: who, QuotaKey: who}, nil
}

const (
	host  = "127.0.0.1:8005"
	token = "the-token"
)

func newTestHandler(t *testing.T, source *fakeBackend) http.Handler {
	t.Helper()
	return New(Config{Backend: source, Subject: "a dump", Static: true, Token: token, Hosts: []string{host}, LogError: func(text string) { t.Log(text) }})
}

// call sends a request as an authenticated browser. change, if set, modifies the request first.
func call(handler http.Handler, method, target, body string, change func(*http.Request)) *httptest.ResponseRecorder {
	r := httptest.NewRequest(method, target, strings.NewReader(body))
	r.Host = host
	r.Header.Set("Accept", "text/html")
	r.AddCookie(&http.Cookie{Name: "affinityctl", Value: token})
	if method == http.MethodPost {
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
	}
	if change != nil {
		change(r)
	}
	w := httptest.NewRecorder()
	handler.ServeHTTP(w, r)
	return w
}

// submit posts a form and follows the redirect, as a browser does.
func submit(handler http.Handler, target, form string) *httptest.ResponseRecorder {
	page := call(handler, http.MethodPost, target, form, nil).Header().Get("Location")
	return call(handler, http.MethodGet, page, "", nil)
}

const twoNodes = `{"nodes":[{"name":"a","ready":"True","schedulable":true,"taints":[],"addresses":["10.0.0.1"],"classes":["dc1"],"labels":{"topology.kubernetes.io/zone":"z"},
"usage":{"allocatable":{"cpu":"4","memory":"8Gi","pods":"10"},"requested":{"cpu":"1","memory":"2Gi","pods":"3"}}}]}`

func TestGuard_RejectsUnauthorizedRequests(t *testing.T) {
	without := func(r *http.Request) { r.Header.Del("Cookie") }
	for _, tt := range []struct {
		name, method, target string
		change               func(*http.Request)
		status               int
		says                 string
	}{
		{"another name for this machine", "GET", "/nodes", func(r *http.Request) { r.Host = "rebound.example:8005" }, 421, "host name is not allowed"},
		{"a script of another site", "GET", "/nodes", func(r *http.Request) { r.Header.Set("Origin", "https://evil.example") }, 403, "Cross-origin"},
		{"an origin without a name", "GET", "/nodes", func(r *http.Request) { r.Header.Set("Origin", "null") }, 403, "Cross-origin"},
		{"a form of another site", "POST", "/preview", func(r *http.Request) { r.Header.Set("Sec-Fetch-Site", "cross-site") }, 403, "Cross-origin"},
		{"no token", "GET", "/nodes", without, 401, "token is missing or wrong"},
		{"an old token", "GET", "/nodes?token=the-tokem", without, 401, "token is missing or wrong"},
		{"an old cookie", "GET", "/nodes", func(r *http.Request) {
			without(r)
			r.AddCookie(&http.Cookie{Name: "affinityctl", Value: "of-yesterday"})
		}, 401, "token is missing or wrong"},
		{"a file outside", "GET", "/assets/../page.go", nil, 0, ""},
		{"a file outside, escaped", "GET", "/assets/%2e%2e/page.go", nil, 404, ""},
		{"another method", "DELETE", "/nodes", nil, 404, "Page not found"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			source := &fakeBackend{says: map[string]string{"nodes": twoNodes}}
			w := call(newTestHandler(t, source), tt.method, tt.target, "", tt.change)
			if tt.status != 0 && w.Code != tt.status || w.Code == http.StatusOK || !strings.Contains(w.Body.String(), tt.says) {
				t.Errorf("%d: %s", w.Code, w.Body)
			}
			if len(source.asked) > 0 || strings.Contains(w.Body.String(), "package page") {
				t.Errorf("asked %q; %s", source.asked, w.Body)
			}
		})
	}
}

func TestGuard_ExchangesTokenForCookie(t *testing.T) {
	w := call(newTestHandler(t, &fakeBackend{}), "GET", "/nodes?class=dc1&token="+token, "", func(r *http.Request) { r.Header.Del("Cookie") })
	cookie := w.Header().Get("Set-Cookie")
	if w.Code != 307 || w.Header().Get("Location") != "/nodes?class=dc1" || !strings.Contains(cookie, "HttpOnly") || !strings.Contains(cookie, "SameSite=Lax") {
		t.Errorf("%d %v", w.Code, w.Header())
	}
	if w := call(newTestHandler(t, &fakeBackend{}), "GET", "//evil.example/?token="+token, "", nil); strings.HasPrefix(w.Header().Get("Location"), "//") {
		t.Errorf("sent elsewhere: %v", w.Header())
	}
}

func TestViews_EscapeNames(t *testing.T) {
	nasty := "<script>alert(1)</script>\u202egnp.exe\u0007\"'&"
	encoded, err := json.Marshal(nasty)
	if err != nil {
		t.Fatal(err)
	}
	text := string(encoded)
	source := &fakeBackend{says: map[string]string{
		"nodes":     strings.ReplaceAll(twoNodes, `"dc1"`, text),
		"denials":   fmt.Sprintf(`{"denials":[{"namespace":%[1]s,"release":%[1]s,"objects":[%[1]s],"reason":%[1]s,"message":%[1]s,"count":1,"last":"now"}]}`, text),
		"workloads": fmt.Sprintf(`{"releases":[{"namespace":%[1]s,"name":%[1]s,"class":%[1]s,"verdict":"Denied","parts":[{"object":{"kind":%[1]s,"name":%[1]s},"node":%[1]s,"message":%[1]s,"verdict":"Denied","lineage":{"branches":[{"hops":[{"kind":%[1]s,"name":%[1]s}]}]}}]}]}`, text),
		"tenants":   fmt.Sprintf(`{"tenants":[{"namespace":%[1]s,"restricted":true,"allowed":[%[1]s],"fence":%[1]s}]}`, text),
	}}
	handler := newTestHandler(t, source)
	for _, target := range []string{"/nodes", "/denials", "/applications", "/applications/shop/" + url.PathEscape(nasty), "/tenants", "/nodes?selector=" + url.QueryEscape(nasty), "/preview?object=" + url.QueryEscape(nasty)} {
		w := call(handler, "GET", target, "", nil)
		body := w.Body.String()
		if strings.Contains(body, "<script>alert") || strings.ContainsAny(body, "\u202e\u0007") {
			t.Errorf("%s: raw in %s", target, body)
		}
		if !strings.Contains(target, "?") && (w.Code != http.StatusOK || strings.Contains(body, "Could not read")) {
			t.Errorf("%s is not fully rendered: %d\n%s", target, w.Code, body)
		}
		if w.Code == 200 && !strings.Contains(body, "[U+202E]") {
			t.Errorf("%s: the right-to-left override is not shown:\n%s", target, body)
		}
	}
}

func TestViews_ShowBackendErrors(t *testing.T) {
	for says, want := range map[string]string{"": "the cluster is unavailable", "panic": "internal error in affinityctl nodes"} {
		source := &fakeBackend{says: map[string]string{}}
		if says != "" {
			source.says["nodes"] = says
		}
		w := call(newTestHandler(t, source), "GET", "/nodes", "", nil)
		if w.Code != http.StatusBadGateway || !strings.Contains(w.Body.String(), want) || strings.Contains(w.Body.String(), "goroutine") {
			t.Errorf("%d: %s", w.Code, w.Body)
		}
	}
}

func TestServer_RejectsLargeForm(t *testing.T) {
	source := &fakeBackend{}
	w := submit(newTestHandler(t, source), "/preview", "manifest="+strings.Repeat("a", 10<<20))
	if w.Code != http.StatusRequestEntityTooLarge || len(source.asked) > 0 {
		t.Errorf("%d, asked %q", w.Code, source.asked)
	}
}

func TestProxy_UsesTokenOfEachUser(t *testing.T) {
	source := &fakeBackend{says: map[string]string{"nodes": twoNodes}}
	as := func(token string) func(*http.Request) {
		return func(r *http.Request) {
			if token != "" {
				r.Header.Set("Authorization", "Bearer "+token)
			}
		}
	}
	synctest.Test(t, func(t *testing.T) { // with a real clock, such a fast result could expire within one request
		handler := New(Config{Backend: source, Subject: "a cluster", LogError: func(string) {}})
		for token, status := range map[string]int{"": 401, "jane": 200, "joe": 200} {
			if w := call(handler, "GET", "/nodes", "", as(token)); w.Code != status {
				t.Errorf("%q: %d", token, w.Code)
			}
		}
	})
	if len(source.users) != 2 || source.users[0] == source.users[1] {
		t.Errorf("the users shared a result: %v", source.users)
	}
}

func TestViews_FiltersUseCachedResult(t *testing.T) {
	source := &fakeBackend{says: map[string]string{"nodes": twoNodes}}
	handler := newTestHandler(t, source)
	for _, target := range []string{"/nodes", "/nodes?class=dc1", "/nodes?sort=cpu&page=7", "/nodes?namespace=any"} {
		if w := call(handler, "GET", target, "", nil); w.Code != 200 {
			t.Errorf("%s: %d", target, w.Code)
		}
	}
	if len(source.asked) != 1 {
		t.Errorf("asked %q", source.asked)
	}
}

func TestResultCache_LargeResultsHaveOwnLimit(t *testing.T) {
	for _, form := range []string{"/preview?manifest=", "/preview?object=pod/p", "/drain?node=n", "/drain?node=a,n", "/drain?class=c", "/impact?manifest="} {
		source := &fakeBackend{says: map[string]string{"nodes": twoNodes, "preview": "{}", "drain": "{}", "maintain": "{}", "impact": "{}"}}
		handler := newTestHandler(t, source)
		asks := func(target string) bool {
			before := len(source.asked)
			call(handler, "GET", target, "", nil)
			return len(source.asked) > before
		}
		asks("/nodes")
		for i := range 2 * maxResults {
			asks(fmt.Sprint(form, i))
		}
		if asks("/nodes") || asks(fmt.Sprint(form, 2*maxResults-2, "&page=2")) {
			t.Errorf("%s: %q was run again", form, source.asked[len(source.asked)-1])
		}
		if !asks(fmt.Sprint(form, 2*maxResults-3)) {
			t.Errorf("%s: more than two results are cached", form)
		}
	}
}

func TestViews_ShowNotesOfAllQueries(t *testing.T) {
	source := &fakeBackend{says: map[string]string{"nodes": twoNodes,
		"workloads": `{"releases":[],"notes":["Pods were not read"]}`,
		"classes":   `{"name":"dc1","notes":["Tenants were not read"]}`,
		"denials":   `{"denials":[],"notes":["Events were not read"]}`,
	}}
	handler := newTestHandler(t, source)
	for target, kinds := range map[string][]string{
		"/nodes/a": {"Pods"}, "/classes/dc1": {"Tenants"}, "/denials": {"Events"}, "/applications/shop/web": {"Pods"},
	} {
		body := call(handler, "GET", target, "", nil).Body.String()
		for _, kind := range kinds {
			if strings.Count(body, kind+" were not read") != 1 {
				t.Errorf("%s does not say once that %s were not read", target, kind)
			}
		}
	}
}

// Browsers submit forms with CRLF line endings.
func TestViews_RedisplaySubmittedManifest(t *testing.T) {
	handler := newTestHandler(t, &fakeBackend{says: map[string]string{"preview": "{}", "impact": "{}"}})
	for _, target := range []string{"/preview", "/impact"} {
		if body := call(handler, "GET", target+"?manifest=a%0D%0Ab", "", nil).Body.String(); !strings.Contains(body, ">a\nb</textarea>") {
			t.Errorf("%s: %s", target, body[strings.Index(body, "<textarea"):][:120])
		}
	}
}

func TestForms_KeepInputAfterError(t *testing.T) {
	handler := newTestHandler(t, &fakeBackend{}) // every command fails
	long := strings.Repeat("a", maxInputBytes+1)
	for _, tt := range []struct {
		method, path, form string
		want               []string
	}{
		{"GET", "/preview", "manifest=kind:+Pod&namespace=shop", []string{">kind: Pod</textarea>", `value="shop"`}},
		{"POST", "/preview", "namespace=shop&manifest=" + long, []string{long + "</textarea>", `value="shop"`}},
		{"GET", "/preview", "object=nonsense/a/b", []string{`value="nonsense/a/b"`}},
		{"GET", "/impact", "manifest=kind:+Node&delete=yes", []string{">kind: Node</textarea>", `value="yes" checked`}},
		{"GET", "/impact", "what=label&of=n1&to=a%3Db", []string{`value="label" selected`, `value="n1"`, `value="a=b"`}},
		{"GET", "/drain", "node=n1&parallel=x&class=dc1", []string{`value="n1"`, `value="x"`, "<option selected>dc1"}},
		{"GET", "/nodes", "selector=a+in&taint=gpu&sort=cpu", []string{`value="a in"`, "<option selected>gpu", `value="cpu" selected`}},
		{"GET", "/applications", "search=web&verdict=Denied", []string{`value="web"`, "<option selected>Denied"}},
		{"GET", "/", "namespace=shop", []string{`value="shop"`}},
		{"GET", "/classes", "namespace=shop", []string{`value="shop"`}},
		{"GET", "/denials", "namespace=shop", []string{`value="shop"`}},
		{"GET", "/namespaces", "search=shop", []string{`value="shop"`}},
		{"GET", "/tenants", "search=acme", []string{`value="acme"`}},
	} {
		target, body := tt.path+"?"+tt.form, ""
		if tt.method == http.MethodPost {
			target, body = tt.path, tt.form
		}
		w := call(handler, tt.method, target, body, nil)
		if tt.method == http.MethodPost {
			w = call(handler, http.MethodGet, w.Header().Get("Location"), "", nil)
		}
		for _, want := range append(tt.want, `role="alert"`) {
			if w.Code < http.StatusBadRequest || !strings.Contains(w.Body.String(), want) {
				t.Errorf("%.60s: status %d, and the page lacks %.40s", target, w.Code, want)
			}
		}
	}
}

func TestImpact_ShowsBrokenReservation(t *testing.T) {
	const said = `{"findings":[{"severity":"problem","problem":"node a is open","fixes":[{"text":"keep the taint"}]}]}`
	body := call(newTestHandler(t, &fakeBackend{says: map[string]string{"impact": said}}), "GET", "/impact?manifest=a", "", nil).Body.String()
	if !strings.Contains(body, `"denied"><p class="heading">Problem after the change: node a is open`) || !strings.Contains(body, "keep the taint") {
		t.Error(body)
	}
}
