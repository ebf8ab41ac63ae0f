package cmd_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/denials"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// Anyone who can edit a namespace can create any number of Events of 1.5 MiB each.
func TestDenials_TruncatesLargeEvents(t *testing.T) {
	t.Parallel()
	cluster, long := apiserver.New(t, ""), strings.Repeat("a", 10<<10)
	for i := range 200 {
		cluster.Add(t, fmt.Appendf(nil, `{"apiVersion":"v1","kind":"Event","metadata":{"name":"e%d","namespace":"shop"},"type":"Warning","source":{"component":"affinity-webhook"},
"reason":%[2]q,"message":"\nforged row %[2]s","involvedObject":{"kind":%[2]q,"name":%[2]q}}`, i, long))
	}
	code, out, errs := clitest.Invoke(t, "", "denials", "--kubeconfig", cluster.Kubeconfig(t, ""))
	if code != 0 || len(out) > 8<<10 || strings.Contains(out, "\nforged") || cluster.Largest() > 50 {
		t.Errorf("exit code %d, %d bytes, %d Events at once: %s", code, len(out), cluster.Largest(), errs)
	}
}

func TestDenials_VerdictAndState(t *testing.T) {
	t.Parallel()
	objects := `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: shop, labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: dc1}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: broken, namespace: shop}, spec: {template: {spec: {containers: [{name: a}]}}}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: fixed, namespace: shop}, spec: {template: {spec: {nodeSelector: {zone: dc1}, containers: [{name: a}]}}}, status: {replicas: 1, updatedReplicas: 1}}
---
{apiVersion: apps/v1, kind: Deployment, metadata: {name: podless, namespace: shop}, spec: {template: {spec: {nodeSelector: {zone: dc1}, containers: [{name: a}]}}}}
`
	events := []struct{ object, reason, prefix, inCluster, inSnapshot, whenForbidden string }{
		{"Deployment/broken", "FenceBroken", "", "Denied Current", "Denied Current", "Denied Unknown"},
		{"Deployment/broken", "FenceBroken", "admitted with a warning: ", "Warned Current", "Warned Current", "Warned Unknown"},
		{"Deployment/fixed", "FenceBroken", "", "Denied Resolved", "Denied Resolved", "Denied Unknown"},
		{"Deployment/podless", "FenceBroken", "", "Denied Unknown", "Denied Unknown", "Denied Unknown"},
		{"Deployment/deleted", "FenceBroken", "", "Denied Resolved", "Denied Unknown", "Denied Unknown"},
		{"Deployment/fixed", "BinaryWeighted", "", "Warned Unknown", "Warned Unknown", "Warned Unknown"},
		{"Gadget/custom", "FenceBroken", "", "Denied Unknown", "Denied Unknown", "Denied Unknown"},
		{"HelmRelease/hook", "ContractBroken", "", "Denied Unknown", "Denied Unknown", "Denied Unknown"},
	}
	for i, e := range events {
		kind, name, _ := strings.Cut(e.object, "/")
		objects += fmt.Sprintf("---\n{apiVersion: v1, kind: Event, metadata: {name: e%d, namespace: shop}, type: Warning, source: {component: affinity-webhook}, reason: %s, message: '%s%[1]d', involvedObject: {kind: %[4]s, name: %s}}\n", i, e.reason, e.prefix, kind, name)
	}
	states := func(args ...string) map[string]string {
		code, out, errs := clitest.Invoke(t, objects, append([]string{"denials", "-o", "json"}, args...)...)
		var report denials.Report
		if err := json.Unmarshal([]byte(out), &report); err != nil || code != 0 {
			t.Fatalf("exit code %d, %v: %s", code, err, errs)
		}
		found := map[string]string{}
		for _, d := range report.Denials {
			found[d.Message] = fmt.Sprint(d.Verdict, " ", d.State)
		}
		return found
	}
	cluster := apiserver.New(t, objects)
	inCluster, inSnapshot := states("--kubeconfig", cluster.Kubeconfig(t, "")), states("--snapshot", "-")
	cluster.Forbid("deployments")
	whenForbidden := states("--kubeconfig", cluster.Kubeconfig(t, ""))
	for i, e := range events {
		message := fmt.Sprint(e.prefix, i)
		if got := [3]string{inCluster[message], inSnapshot[message], whenForbidden[message]}; got != [3]string{e.inCluster, e.inSnapshot, e.whenForbidden} {
			t.Errorf("%+v: got %q", e, got)
		}
	}
}

func TestDenials_PrintsEachCauseOnce(t *testing.T) {
	t.Parallel()
	event := func(name, cause string) string {
		message := fmt.Sprintf("Pod shop/%s-5d8f-*: %s; %s on Deployment %[1]s", name, cause, strings.Repeat("change it ", 12))
		return clitest.Object("v1", "Event", name, "", fmt.Sprintf("type: Warning, source: {component: affinity-webhook}, reason: FenceBroken, "+
			"message: '%s', involvedObject: {kind: Deployment, name: %s}", message, name))
	}
	objects := []string{event("odd", "another old cause")}
	for i := range 5 {
		name := fmt.Sprint("web", i)
		objects = append(objects, event(name, "unused"), event(fmt.Sprint("gone", i), "the shared old cause"),
			clitest.Object("apps/v1", "Deployment", name, "", "spec: {template: {spec: {containers: [{name: a}]}}}"))
	}

	snapshot := clitest.TwoZones(clitest.Denying, "affinity.cozystack.io/allowed-classes: dc1", objects...)
	_, out, errs := clitest.Invoke(t, snapshot, "denials", "--snapshot", "-")
	for text, want := range map[string]int{
		"Deployment/": 11, "allows only dc1": 1, "the shared old cause": 1, "another old cause": 1, "The same holds for the next 4 rows": 2,
	} {
		if got := strings.Count(out, text); got != want {
			t.Errorf("%q is printed %d times, want %d:\n%s%s", text, got, want, out, errs)
		}
	}
	for line := range strings.Lines(out) {
		if len(line) > output.MaxLine && !strings.HasPrefix(line, "  run: ") {
			t.Errorf("the line is too long: %s", line)
		}
	}
}

func TestStatus_NotesDeniedPodsWithoutOwner(t *testing.T) {
	t.Parallel()
	denial := func(pod string, age time.Duration) string {
		return clitest.Object("v1", "Event", pod, "", fmt.Sprintf("type: Warning, source: {component: affinity-webhook}, reason: ClassReserved, message: denied, "+
			"involvedObject: {apiVersion: v1, kind: Pod, name: %s}, lastTimestamp: '%s'", pod, time.Now().Add(-age).UTC().Format(time.RFC3339)))
	}
	for _, labels := range []string{"", clitest.Denying} {
		cluster := apiserver.New(t, clitest.TwoZones(labels, "", denial("helper", time.Minute), denial("forgotten", time.Hour),
			denial("corrected", time.Minute), clitest.Object("v1", "Pod", "corrected", "", "spec: {nodeName: n1}")))
		const notesOnlyHelper = `any(.checks[].findings[]?; .result == "Note" and (.object | .kind == "Pod" and .namespace == "shop" and .name == "helper")) and
			(.checks | tostring | test("forgotten|corrected") | not)`
		// The exit status is 1 because the cluster has no admission server.
		clitest.ExpectJSON(t, "", 1, notesOnlyHelper, "status", "-n", "shop", "--kubeconfig", cluster.Kubeconfig(t, ""))
	}
}
