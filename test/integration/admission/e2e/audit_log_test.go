package e2e_test

import (
	"bytes"
	"encoding/json"
	"io"
	"os"
	"strings"
	"testing"
	"time"

	auditv1 "k8s.io/apiserver/pkg/apis/audit/v1"

	"github.com/cozystack/affinityclass/test/framework/platform"
)

// auditLog reads the API server's audit log from the position at which it was opened. The whole log
// is too long to parse for every check.
type auditLog struct {
	offset int64
	opened time.Time
}

// refreshesSince returns how often a cached top-level owner may have been read again for its class
// annotation.
func refreshesSince(start time.Time) int { return int(time.Since(start) / (5 * time.Second)) }

func openAuditLog(t *testing.T) *auditLog {
	t.Helper()
	info, err := os.Stat(cp.AuditLog())
	if err != nil {
		t.Fatal(err)
	}
	return &auditLog{offset: info.Size(), opened: time.Now()}
}

// events returns the events since the log was opened whose line contains text. The requests that the
// server makes during a review precede the reviewed request.
func (a *auditLog) events(t *testing.T, text string) []auditv1.Event {
	t.Helper()
	log, err := os.Open(cp.AuditLog())
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	if _, err := log.Seek(a.offset, io.SeekStart); err != nil {
		t.Fatal(err)
	}
	content, err := io.ReadAll(log)
	if err != nil {
		t.Fatal(err)
	}
	content = content[:bytes.LastIndexByte(content, '\n')+1] // skip a partly written line
	var events []auditv1.Event
	for line := range bytes.Lines(content) {
		if !bytes.Contains(line, []byte(text)) {
			continue
		}
		var event auditv1.Event
		if err := json.Unmarshal(line, &event); err != nil {
			t.Fatalf("read the audit log: %v", err)
		}
		events = append(events, event)
	}
	return events
}

// reads counts the server's API calls by path, except for watches, Leases and Events. Discovery
// appears as /api and /apis.
func (a *auditLog) reads(t *testing.T) map[string]int {
	t.Helper()
	reads := map[string]int{}
	for _, event := range a.events(t, platform.Account) {
		path, query, _ := strings.Cut(event.RequestURI, "?")
		if path == "/api/v1/nodes" && strings.Contains(query, "metadata.name") {
			path += "/one" // the node of a pinned Pod is read as a list of one
		}
		if query == "limit=1" {
			path += "/version" // such a list only reads the current resourceVersion
		}
		written := event.ObjectRef != nil && (event.ObjectRef.Resource == "leases" || event.ObjectRef.Resource == "events")
		if event.User.Username == platform.Account && event.Verb != "watch" && !written {
			reads[path]++
		}
	}
	return reads
}

// readsInNamespace returns the reads of objects in one namespace.
func readsInNamespace(reads map[string]int, namespace string) map[string]int {
	found := map[string]int{}
	for path, count := range reads {
		if strings.Contains(path, "/namespaces/"+namespace+"/") {
			found[path] = count
		}
	}
	return found
}

func total(reads map[string]int) int {
	sum := 0
	for _, count := range reads {
		sum += count
	}
	return sum
}

// podCreations returns the webhook's audit annotations for each Pod creation in a namespace, with
// the webhook name removed from the keys.
func (a *auditLog) podCreations(t *testing.T, namespace string) []map[string]string {
	t.Helper()
	return a.podRequests(t, namespace, "create")
}

// podRequests is like podCreations for any verb.
func (a *auditLog) podRequests(t *testing.T, namespace, verb string) []map[string]string {
	t.Helper()
	var found []map[string]string
	for _, event := range a.events(t, `"namespace":"`+namespace+`"`) {
		ref := event.ObjectRef
		if event.Verb != verb || ref.Namespace != namespace || ref.Resource != "pods" || ref.Subresource != "" {
			continue
		}
		notes := map[string]string{}
		for key, value := range event.Annotations {
			if bare, ok := trimWebhookName(key); ok {
				notes[bare] = value
			}
		}
		found = append(found, notes)
	}
	return found
}

// trimWebhookName removes the webhook name from an audit annotation key. It reports whether the key
// belongs to one of the validate-pod webhooks.
func trimWebhookName(key string) (string, bool) {
	webhook, bare, ok := strings.Cut(key, ".affinity.cozystack.io/")
	return bare, ok && strings.HasPrefix(webhook, "validate-pod")
}
