package ui

import (
	"fmt"
	"net/http"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	authenticationv1 "k8s.io/api/authentication/v1"
)

var markup = regexp.MustCompile(`(?s)<details>.*?</summary>.*?</details>|<[^>]*>`)

// renderText returns the words of a view without its markup. Of a closed details element, it keeps
// only the summary.
func renderText(t *testing.T, reports map[string]string, target string) (text, html string) {
	t.Helper()
	w := call(newTestHandler(t, &fakeBackend{says: reports}), http.MethodGet, target, "", nil)
	if w.Code != http.StatusOK {
		t.Fatalf("%s: status %d: %s", target, w.Code, w.Body)
	}
	_, html, _ = strings.Cut(w.Body.String(), `<div id="live"`) // skips the menu and the form
	text = markup.ReplaceAllStringFunc(html, func(tag string) string {
		summary, _, _ := strings.Cut(tag, "</summary>")
		if _, summary, ok := strings.Cut(summary, "<summary>"); ok {
			return " " + summary + " "
		}
		return " "
	})
	return strings.Join(strings.Fields(text), " "), html
}

const forbiddenNodes = `nodes is forbidden: User \"jane\" cannot list resource \"nodes\" in API group \"\" at the cluster scope`

func TestViews_ShowWhatCommandsReport(t *testing.T) {
	const unreadPolicy = `{"result":"Unknown","checks":[{"name":"namespaces","result":"Unknown","findings":[{"result":"Unknown","message":"` + forbiddenNodes + `"}]},{"name":"workloads","result":"Unknown"}]}`
	for _, tt := range []struct {
		name, target, command, report string
		shows, omits                  []string // shows is in the order of the page
	}{
		{"a policy that was not read gives no counts", "/", "status", unreadPolicy,
			[]string{"Some checks failed", "do not allow reading nodes"}, []string{"No problems", "Allowed", "Blocked now", "forbidden"}},
		{"a note leaves its check complete", "/", "status", `{"result":"OK","checks":[{"name":"workloads","result":"OK","findings":[{"result":"Note"}]}]}`,
			[]string{"No problems found"}, []string{"Not fully checked"}},
		{"a healthy overview has no alarming word", "/", "status", `{"result":"NotChecked","checks":[{"name":"workloads","result":"OK"}]}`,
			[]string{"No problems found"}, []string{"NotChecked", "Blocked now"}},
		{"a policy that was not read gives no list of namespaces", "/namespaces", "status", unreadPolicy, []string{"do not allow reading nodes"}, []string{"is governed", "sandbox"}},
		{"unread Tenants leave the allow-list unknown", "/namespaces", "status", `{"checks":[{"name":"workloads"}],"namespaces":[{"name":"shop","mode":"deny","tenantsUnread":true}]}`,
			[]string{"shop deny unknown unknown", "without class settings sandbox"}, []string{"any"}},
		{"denials are sorted into sections", "/denials", "denials", `{"denials":[{"message":"m4","verdict":"Denied","state":"Resolved"},{"message":"m3","verdict":"Denied","state":"Unknown"},
			{"message":"m2","verdict":"Warned","state":"Current"},{"message":"m1","verdict":"Denied","state":"Current"}]}`,
			[]string{"Current denials", "m1", "Current warnings", "m2", "Recent denials whose state is unknown", "m3", "Resolved denials", "m4"}, []string{"Resolved warnings"}},
		{"denials are searched by object", "/denials?search=Web", "denials", `{"denials":[{"message":"m1","objects":["Deployment/web"]},{"message":"m2","objects":["Deployment/db"]}]}`,
			[]string{"m1"}, []string{"m2"}},
		{"the filter for a class shows who prefers it", "/applications?class=standard", "workloads", `{"workloads":[{"object":{"name":"w1"},"classes":["standard"]},
			{"object":{"name":"w2"},"preferredDefault":{"class":"standard"}},{"object":{"name":"w3"},"classes":["gpu"]},{"object":{"name":"w4"}}]}`,
			[]string{"2 workloads", "w1", "w2", "standard (preferred)"}, []string{"w3", "w4"}},
		{"an operator's resource is named with its group", "/applications", "workloads",
			`{"notes":["clusters.postgresql.cnpg.io is forbidden: User \"jane\" cannot list resource \"clusters\" in API group \"postgresql.cnpg.io\""]}`,
			[]string{"do not allow reading clusters.postgresql.cnpg.io."}, nil},
		{"missing permissions are named once", "/applications", "workloads", `{"notes":["` + forbiddenNodes + `","` + forbiddenNodes + `","other"]}`,
			[]string{"other", "do not allow reading nodes."}, []string{"forbidden"}},
		{"problems and the source of a class", "/applications/shop/db", "workloads", `{"releases":[{"name":"db","verdict":"Allowed","problems":[{"reason":"VolumeOutsideClass","problem":"m1","objects":[{"kind":"Pod","name":"db-0"}]}],
			"parts":[{"verdict":"Allowed","class":"dc1,gpu","classSource":"its annotation","injected":true}]}]}`,
			[]string{"VolumeOutsideClass: Pod db-0: m1", "dc1 gpu from its annotation injected"}, nil},
		{"a drain shows its summary, and links instead of flags", "/drain?node=a", "drain", `{"candidate":"a",
			"summary":{"headline":"m0","causes":[{"reason":"NoPlace","kind":"Pod","names":["s/p1","s/p2"],"problem":"m1","option":{"text":"m2","flag":"--whole-node"}}],
			"notes":[{"text":"m3","flag":"-n","value":"ops"},{"text":"m4"},{"text":"m5","flag":"--no-require-same"}]}}`,
			[]string{"m0", "Pod s/p1, s/p2: m1", "m2", "Reserve a whole node", "m3 Use namespace ops", "m4", "m5 (only on the command line)"}, []string{"--"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			reports := map[string]string{"nodes": twoNodes, "denials": "{}", "access": `{"Namespaces":["sandbox","shop"]}`}
			reports[tt.command] = tt.report
			text, _ := renderText(t, reports, tt.target)
			rest := text
			for _, want := range tt.shows {
				var found bool
				if _, rest, found = strings.Cut(rest, want); !found {
					t.Fatalf("%q is missing or out of order: %s", want, text)
				}
			}
			for _, unwanted := range tt.omits {
				if strings.Contains(text, unwanted) {
					t.Errorf("%q is shown: %s", unwanted, text)
				}
			}
		})
	}
}

func TestViews_ViolationIsNotGreen(t *testing.T) {
	const audited = `{apiVersion: v1, kind: Namespace, metadata: {name: lab, labels: {affinity.cozystack.io/enforce: audit}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: strays, namespace: lab, annotations: {affinity.cozystack.io/class: general}},
  spec: {nodeName: spare-1, nodeSelector: {pool: none}, containers: [{name: main, image: a}]}, status: {phase: Running}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: idle, namespace: shop, uid: idle}, spec: {replicas: 0, template: {spec: {containers: [{name: main, image: a}]}}}}`
	handler := serveTwoPools(t, audited)
	for target, isGreen := range map[string]bool{
		"/applications?namespace=lab": false, "/applications/lab/-": false, "/applications/lab/pod/strays": false,
		"/applications/shop/deployment/db":   false, // its Pod is missing
		"/applications/shop/deployment/idle": true,
	} {
		if page := call(handler, http.MethodGet, target, "", nil).Body.String(); strings.Contains(page, ` kept"`) != isGreen {
			t.Errorf("%s: want green: %t: %s", target, isGreen, wordsOf(page))
		}
	}
}

func TestClasses_OnlyFaultsAreRed(t *testing.T) {
	for fields, red := range map[string]bool{
		`"nodeCounts":{"matching":2,"ready":1},"exclusive":{"taints":[{"key":"gpu"}]}`: false,
		`"nodeCounts":{"matching":0}`:                                        false,
		`"nodeCounts":{"matching":2}`:                                        true,
		`"nodeCounts":{"matching":2,"ready":2,"untainted":1},"exclusive":{}`: true,
		`"invalid":"no selector"`:                                            true,
	} {
		class := fmt.Sprintf(`{"name":"dc1","enforcementAction":"Deny",%s}`, fields)
		for target, reports := range map[string]map[string]string{
			"/classes":     {"classes": `{"classes":[` + class + `]}`},
			"/classes/dc1": {"classes": class},
		} {
			if _, html := renderText(t, reports, target); strings.Contains(html, ` denied"`) != red {
				t.Errorf("%s with %s: red is not %t", target, fields, red)
			}
		}
	}
}

func TestViews_LimitedUserGetsOwnNamespace(t *testing.T) {
	backend := &fakeBackend{says: map[string]string{"access": `{"Limited":true,"Home":"shop"}`}}
	for target, want := range map[string]string{
		"/": "/?namespace=shop", "/applications?namespace=&search=a": "/applications?namespace=shop&search=a", "/classes/a%3Fb": "/classes/a%3Fb?namespace=shop",
	} {
		if got := call(newTestHandler(t, backend), http.MethodGet, target, "", nil).Header().Get("Location"); got != want {
			t.Errorf("%s leads to %q, want %q", target, got, want)
		}
	}
}

func TestNamespacesOf(t *testing.T) {
	user := &authenticationv1.UserInfo{Username: "system:serviceaccount:shop:ci", Groups: []string{"system:authenticated", "ops-admin", "tenant-a-b-view", "tenant-a-super-admin", "tenant-a"}}
	if got, want := namespacesOf(user), []string{"shop", "tenant-a", "tenant-a-b"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestHeadline_IsNoBetterThanItsPage(t *testing.T) {
	for _, tt := range []struct{ dir, target, want string }{
		{"status/new-claim-on-new-node", "/applications/shop/statefulset/orders", "warned"},
		{"status/new-claim-on-new-node", "/", "warned"},
		{"status/advises-tolerating-startup-taint", "/", "warned"},
		{"status/one-adopt-command", "/applications/shop/pod/app", ""},
		{"status/queued-deployment-on-tainted-flavor", "/applications/shop/deployment/serve", "warned"},
	} {
		snapshots, err := filepath.Glob("../cases/testdata/" + tt.dir + "/*.yaml")
		if err != nil || len(snapshots) != 1 {
			t.Fatalf("%s has the snapshots %q: %v", tt.dir, snapshots, err)
		}
		handler := New(Config{Backend: fileBackend(snapshots[0]), Static: true, Token: token, LogError: func(string) {}})
		if page := call(handler, http.MethodGet, tt.target, "", nil).Body.String(); !strings.Contains(page, `class="headline `+tt.want+`"`) {
			t.Errorf("%s of %s: want the colour %q: %s", tt.target, tt.dir, tt.want, regexp.MustCompile(`class="headline.*`).FindString(page))
		}
	}
}
