package ui

import (
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// serveTwoPools serves twoPools with further objects.
func serveTwoPools(t *testing.T, more ...string) http.Handler {
	t.Helper()
	return serveSnapshot(t, twoPoolsWith(more...))
}

func twoPoolsWith(more ...string) string {
	const status = `{allocatable: {cpu: "8", pods: "110"}, conditions: [{type: Ready, status: "True"}]}`
	return strings.Join(append([]string{strings.ReplaceAll(twoPools, "$STATUS", status)}, more...), "\n---\n")
}

// wordsOf returns the text of a page without its markup.
func wordsOf(page string) string {
	return strings.Join(strings.Fields(html.UnescapeString(markup.ReplaceAllString(page, " "))), " ")
}

// storeNamespace has a workload that deny mode would stop.
const storeNamespace = `{apiVersion: v1, kind: Namespace, metadata: {name: store, labels: {affinity.cozystack.io/enforce: warn}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: till, namespace: store, uid: till, annotations: {affinity.cozystack.io/class: fast}},
  spec: {replicas: 1, template: {spec: {containers: [{name: main, image: till}]}}}}`

var flagOrNil = regexp.MustCompile(`\s--?[a-z]\S*|<nil>`)

func TestForms_RejectInvalidInput(t *testing.T) {
	handler := serveTwoPools(t)
	const node, class = "/impact?what=label&of=general-3&to=", "/impact?what=class&of=general&to="
	for target, want := range map[string]string{
		node:                                "Enter at least one label",
		node + ",":                          "Enter at least one label",
		node + "pool:+fast":                 `"pool:" is not a label`,
		node + "pool":                       `"pool" is not a label`,
		node + "pool!%3Dx":                  `"pool!=x" is not a valid label`,
		node + "pool%3D%3Dx":                `"pool==x" is not a valid label`,
		node + "pool%3Da/b":                 `"pool=a/b" is not a valid label`,
		node + "%3Dx":                       `"=x" is not a valid label`,
		node + "-":                          `"-" is not a valid label`,
		node + "pool%3Da+pool-":             "The label pool is listed twice",
		class:                               "Enter at least one label",
		class + "pool-":                     "replaces the whole node selector",
		"/impact?what=mode&of=shop&to=":     "The mode must be deny, standard, warn or audit",
		"/impact?what=mode&of=shop&to=Warn": "The mode must be deny, standard, warn or audit",
		"/impact?what=mode&of=&to=deny":     "Enter the name",
		node + "a%3Db&manifest=kind:+Node":  "not both",
		node + "a%3Db&delete=yes":           "not both",
		"/impact?manifest=+":                "The manifest is empty",
		"/impact?manifest=kind:+Node":       "the manifest: document 1",
		"/drain?class=general&node=fast-1":  "either nodes or a class",
		"/drain?node=fast-1&maintenance-taint=--gone":              `maintenance taint "--gone"`,
		"/nodes?selector=a/b/c%3Dd":                                `selector "a/b/c=d": `,
		"/nodes?sort=gpu":                                          "no node has this resource",
		"/applications?verdict=Fine":                               `verdict "Fine" is not one of`,
		"/preview?object=deployment/db&namespace=shop&replicas=-1": "replicas -1 must not be negative",
		"/preview?object=pod/finished&namespace=shop&replicas=2":   "replicas applies only to manifests and workloads",
		"/impact?manifest=%23":                                     "no objects to change",
		"/impact?manifest=" + url.QueryEscape("{apiVersion: apps/v1, kind: Deployment, metadata: {name: a}}"): "namespace",
		"/drain?node=fast-1&parallel=0":            "not a positive integer",
		"/preview?object=deployment/db&manifest=a": "either a manifest or an existing object",
	} {
		w := call(handler, http.MethodGet, target, "", nil)
		text := wordsOf(w.Body.String())
		if w.Code != http.StatusBadRequest || !strings.Contains(text, want) {
			t.Errorf("%s: status %d, want %q: %s", target, w.Code, want, text)
		}
		if found := flagOrNil.FindString(text); found != "" {
			t.Errorf("%s has %q: %s", target, found, text)
		}
		if strings.Contains(text, "standard input") || strings.Contains(target, "what=") && strings.Contains(text, "document 1") {
			t.Errorf("%s names input that the user has not seen: %s", target, text)
		}
	}
}

func TestForms_HeadlineNamesWhatWasEvaluated(t *testing.T) {
	handler := serveTwoPools(t, storeNamespace)
	const fails = ": The change fails the check"
	denyStore := url.QueryEscape(`{apiVersion: v1, kind: Namespace, metadata: {name: store, labels: {affinity.cozystack.io/enforce: deny}}}`)
	for target, want := range map[string]string{
		"/impact?what=label&of=general-3&to=disk%3Dssd+pool-":            "all namespaces of labelling node general-3 with disk=ssd pool-" + fails,
		"/impact?what=label&of=general-3&to=role%3D":                     "labelling node general-3 with role=: The change is safe",
		"/impact?what=mode&of=store&to=deny&namespace=shop":              "all namespaces of setting namespace store to deny mode" + fails,
		"/impact?what=label&of=general-3&to=pool-&namespace=store":       "all namespaces of labelling node general-3 with pool-" + fails,
		"/impact?what=class&of=general&to=disk%3Dssd&namespace=store":    "all namespaces of giving class general the node selector disk=ssd" + fails,
		"/impact?manifest=" + denyStore:                                  "all namespaces of applying Namespace store" + fails,
		"/impact?namespace=shop&manifest=" + denyStore:                   "namespace shop only of applying Namespace store:",
		"/impact?delete=yes&manifest=" + denyStore:                       "of deleting Namespace store:",
		"/drain?class=general":                                           "All nodes in class general: The maintenance of 3 nodes",
		"/drain?node=general-1+fast-1":                                   "Nodes general-1, fast-1: The maintenance of 2 nodes",
		"/preview?manifest=" + url.QueryEscape(fmt.Sprintf(barePod, "")): "Preview of Pod bare:",
	} {
		if text := wordsOf(call(handler, http.MethodGet, target, "", nil).Body.String()); !strings.Contains(text, want) {
			t.Errorf("%s: want %q: %s", target, want, text)
		}
	}
}

// barePod takes the value of an annotation.
const barePod = `{apiVersion: v1, kind: Pod, metadata: {name: bare, namespace: shop, annotations: {note: "%s"}}, spec: {containers: [{name: main, image: bare}]}}`

func TestImpact_OnlySafeChangeIsGreen(t *testing.T) {
	handler := serveTwoPools(t)
	for to, want := range map[string]string{"rack%3Dr1": `class="headline kept"`, "pool-": `class="headline denied"`} {
		if body := call(handler, http.MethodGet, "/impact?what=label&of=general-3&to="+to, "", nil).Body.String(); !strings.Contains(body, want) {
			t.Errorf("%s: want %s:\n%s", to, want, body)
		}
	}
}

func TestImpact_ClassThatContradictsItself(t *testing.T) {
	const class = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: fast},
  spec: {nodeSelector: {pool: fast}, nodeSelectorTerms: [{matchExpressions: [{key: pool, operator: In, values: [general]}]}]}}`
	text := wordsOf(call(serveTwoPools(t), http.MethodGet, "/impact?manifest="+url.QueryEscape(class), "", nil).Body.String())
	if !strings.Contains(text, `AffinityClass "fast" matches no node, because its own requirements contradict each other`) ||
		strings.Contains(text, "the Pod requires") || strings.Contains(text, "simpler node constraints") {
		t.Error(text)
	}
}

func TestForms_LimitTheManifestAndNotItsEncoding(t *testing.T) {
	handler := newTestHandler(t, &fakeBackend{says: map[string]string{"preview": "{}", "impact": "{}"}})
	for _, target := range []string{"/preview", "/impact"} {
		for size, want := range map[int]int{maxInputBytes: http.StatusOK, maxInputBytes + 1: http.StatusRequestEntityTooLarge} {
			manifest := strings.Repeat("#", size) // each is encoded in three bytes
			w := submit(handler, target, url.Values{"manifest": {manifest}}.Encode())
			if isKept := strings.Contains(w.Body.String(), manifest+"</textarea>"); w.Code != want || !isKept {
				t.Errorf("%s with %d bytes: status %d, manifest kept: %t", target, size, w.Code, isKept)
			}
		}
	}
}

func TestChooseNamespace_KeepsTheForm(t *testing.T) {
	handler := newTestHandler(t, &fakeBackend{says: map[string]string{"access": `{"Limited":true}`}})
	if body := submit(handler, "/impact", "manifest=hunter2").Body.String(); !strings.Contains(body, `name="submission"`) || strings.Contains(body, "hunter2") {
		t.Error(body)
	}
}

func TestForms_FewLargeOnesAreReadAtOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		handler := newTestHandler(t, &fakeBackend{})
		var reading atomic.Int32
		var uploads []*io.PipeWriter
		for range maxPendingPerUser {
			body, upload := io.Pipe()
			uploads = append(uploads, upload)
			go call(handler, http.MethodPost, "/impact", "", func(r *http.Request) { r.Body, r.ContentLength = body, maxFormBytes })
			go func() {
				if _, err := io.WriteString(upload, "manifest="); err == nil {
					reading.Add(1)
				}
			}()
		}

		synctest.Wait()
		if got := reading.Load(); got != maxRunningPerUser {
			t.Errorf("%d forms are being read", got)
		}
		for _, upload := range uploads {
			_ = upload.Close() // never fails
		}
	})
}

func TestImpact_LinksToTheNextPage(t *testing.T) {
	var changes []string
	for i := range pageSize + 1 {
		changes = append(changes, fmt.Sprintf(`{"object":{"name":"w%d"},"after":{"class":"c%[1]d","pending":"m"}}`, i))
	}
	_, page := renderText(t, map[string]string{"impact": `{"changes":[` + strings.Join(changes, ",") + `]}`}, "/impact?manifest=a")
	if !strings.Contains(page, `<a rel="next" href="/impact?manifest=a&amp;page=2">`) || strings.Contains(page, `rel="prev"`) {
		t.Error(page[strings.LastIndex(page, "</table>")+1:])
	}
}

func TestForPage_KeepsInputAndCommands(t *testing.T) {
	for message, want := range map[string]string{
		"no answer; check the connection, or raise --request-timeout: deadline exceeded": "no answer; check the connection: deadline exceeded",
		`--priority-class: PriorityClass "low" not found`:                                `priority class: PriorityClass "low" not found`,
		`--class "gone": not found`:                                                      `class "gone": not found`,
		`node "a --b <nil>: " not found`:                                                 `node "a --b <nil>: " not found`,
		"Pod a--b cannot affect other objects; evaluate it with affinityctl why -f FILE": "Pod a--b cannot affect other objects; evaluate it with affinityctl why -f FILE",
	} {
		if got := forPage(message); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}

func TestForms_KeepTheirOptionsAfterAnError(t *testing.T) {
	handler := serveTwoPools(t)
	for target, options := range map[string][]string{
		"/drain?node=gone":           {"<option>fast<", "<option>general<", "<option>general-1<"},
		"/nodes?selector=a%3D(":      {"<option>general<", "<option>fast:NoSchedule<", `value="memory"`},
		"/applications?verdict=Fine": {"<option>general<", "<option>Denied<"},
	} {
		w := call(handler, http.MethodGet, target, "", nil)
		for _, want := range options {
			if w.Code == http.StatusOK || !strings.Contains(w.Body.String(), want) {
				t.Errorf("%s: status %d, want %s: %s", target, w.Code, want, w.Body)
			}
		}
	}
}

func TestImpact_StandardModeRemovesTheLabel(t *testing.T) {
	for mode, want := range map[policy.Mode]string{
		policy.Standard: "for standard mode: The change fails the check: 1 workload would be denied",
		policy.Warn:     "no namespace can be in standard mode",
	} {
		backend := snapshotBackend(t, twoPoolsWith(storeNamespace))
		backend.base.Rules.Scope.AllMode = mode
		backend.base.Overrides = map[string]bool{"platform-all": true} // as the flag does
		handler := New(Config{Backend: backend, Static: true, Token: token, LogError: func(string) {}})
		if text := wordsOf(call(handler, http.MethodGet, "/impact?what=mode&of=store&to=standard", "", nil).Body.String()); !strings.Contains(text, want) {
			t.Errorf("with the default mode %s: want %q: %s", mode, want, text)
		}
	}
}

func TestPreview_OffersToSetTheReplicas(t *testing.T) {
	const idle = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: idle, namespace: shop}, spec: {replicas: 0, template: {spec: {containers: [{name: a}]}}}}`
	handler := serveTwoPools(t)
	page := submit(handler, "/preview", "manifest="+idle).Body.String()
	link := regexp.MustCompile(`class="action" href="([^"]+)"`).FindStringSubmatch(page)
	if link == nil || !strings.Contains(page, `name="replicas"`) {
		t.Fatalf("the page has no link or no field: %s", page)
	}

	text := wordsOf(call(handler, http.MethodGet, html.UnescapeString(link[1]), "", nil).Body.String())
	if !strings.Contains(text, "can run 1 Pod") || strings.Count(text, "(3 nodes tied)") != 2 { // in the result and in the table
		t.Error(text)
	}
}

func TestDrain_LossOfDataIsNotGreen(t *testing.T) {
	handler := serveTwoPools(t, `{apiVersion: v1, kind: Pod, spec: {nodeName: spare-1, containers: [{name: a}], volumes: [{name: tmp, emptyDir: {}}]},
  metadata: {name: agent, namespace: shop, ownerReferences: [{apiVersion: longhorn.io/v1beta2, kind: InstanceManager, name: agent, uid: a, controller: true}]}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: none, namespace: shop}}`)
	for _, nodes := range []string{"spare-1", "spare-1,general-3"} {
		page := call(handler, http.MethodGet, "/drain?node="+nodes, "", nil).Body.String()
		for _, want := range []string{`class="headline warned"`, "can go ahead", "emptyDir data is deleted"} {
			if !strings.Contains(page, want) {
				t.Errorf("%s lacks %q: %s", nodes, want, page)
			}
		}
	}
}

func TestDrain_LossOfWorkIsNotGreen(t *testing.T) {
	handler := serveTwoPools(t, `{apiVersion: v1, kind: Pod, spec: {nodeName: spare-1, containers: [{name: a}]},
  metadata: {name: queue-1, namespace: shop, ownerReferences: [{apiVersion: batch/v1, kind: Job, name: queue, uid: q, controller: true}]}}
---
{apiVersion: batch/v1, kind: Job, metadata: {name: queue, namespace: shop, uid: q},
  spec: {parallelism: 2, template: {spec: {containers: [{name: a}]}}}, status: {active: 1, succeeded: 1}}
---
{apiVersion: policy/v1, kind: PodDisruptionBudget, metadata: {name: none, namespace: shop}}`)
	for _, nodes := range []string{"spare-1", "spare-1,general-3"} {
		page := call(handler, http.MethodGet, "/drain?node="+nodes, "", nil).Body.String()
		for _, want := range []string{`class="headline warned"`, "can go ahead", "work in progress is lost"} {
			if !strings.Contains(page, want) {
				t.Errorf("%s lacks %q: %s", nodes, want, page)
			}
		}
	}
}

func TestImpact_MissingTargetIsNotFound(t *testing.T) {
	handler := serveTwoPools(t)
	for query, want := range map[string]string{
		"what=mode&of=shpo&to=deny":   "Namespace shpo does not exist",
		"what=label&of=gone&to=a%3Db": "Node gone does not exist",
		"what=class&of=gone&to=a%3Db": "AffinityClass gone does not exist",
	} {
		w := call(handler, http.MethodGet, "/impact?"+query, "", nil)
		text := wordsOf(w.Body.String())
		if w.Code != http.StatusNotFound || !strings.Contains(text, want) || strings.Contains(text, "document 1") || flagOrNil.MatchString(text) {
			t.Errorf("%s: status %d, want %q: %s", query, w.Code, want, text)
		}
	}
}

// The cell has room for one reason, which must be the one that the text counts.
func TestPreview_NamesTheFirstFilterThatRulesOutANode(t *testing.T) {
	handler := serveTwoPools(t, `{apiVersion: v1, kind: Node, metadata: {name: cordoned, labels: {pool: general}},
  spec: {unschedulable: true, taints: [{key: node.kubernetes.io/unschedulable, effect: NoSchedule}]}, status: {allocatable: {cpu: 8, pods: 110}}}`)
	page := call(handler, http.MethodGet, "/preview?manifest="+url.QueryEscape(fmt.Sprintf(barePod, "")), "", nil).Body.String()
	for _, want := range []string{"1 node(s): node unschedulable", "<summary>unschedulable</summary>"} {
		if !strings.Contains(page, want) {
			t.Errorf("want %q: %s", want, page)
		}
	}
}

func TestPreview_TableStartsWithThePodsThatFail(t *testing.T) {
	const workload = `{apiVersion: apps/v1, kind: Deployment, metadata: {name: many, namespace: shop},
  spec: {replicas: 14, template: {spec: {nodeSelector: {pool: general}, containers: [{name: a, resources: {requests: {cpu: 2}}}]}}}}`
	text := wordsOf(call(serveTwoPools(t), http.MethodGet, "/preview?manifest="+url.QueryEscape(workload), "", nil).Body.String())
	if !strings.Contains(text, "Node many-12 many-13 many-0 ") {
		t.Error(text)
	}
}
