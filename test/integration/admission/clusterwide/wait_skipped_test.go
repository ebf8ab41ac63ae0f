package clusterwide_test

import (
	"strings"
	"testing"
	"time"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/test/framework/harness/draws"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/harness/podstream"
)

// protectedNamespace forbids the server's writes in one namespace, as a provider does in its own.
const protectedNamespace = `{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicy, metadata: {name: provider},
spec: {matchConstraints: {resourceRules: [{apiGroups: [cozystack.io], apiVersions: ["*"], operations: [CREATE, UPDATE], resources: ["*"]}]},
validations: [{expression: "request.?namespace.orValue('') != 'provider-protected'"}]}}
---
{apiVersion: admissionregistration.k8s.io/v1, kind: ValidatingAdmissionPolicyBinding, metadata: {name: provider}, spec: {policyName: provider, validationActions: [Deny]}}`

// skipProviderNamespaces returns an edit that keeps namespaces from an entry in three ways: by the label control-plane,
// by the label managed if the entry is for Pods, and by a match condition for names that start with "provider-".
func skipProviderNamespaces(t *testing.T) func(entry map[string]any) {
	return func(entry map[string]any) {
		add := func(item map[string]any, path ...string) {
			items, _, err := unstructured.NestedSlice(entry, path...)
			objects.Must(t, err)
			objects.Must(t, unstructured.SetNestedSlice(entry, append(items, item), path...))
		}
		add(map[string]any{"key": "control-plane", "operator": "DoesNotExist"}, "namespaceSelector", "matchExpressions")
		if strings.Contains(entry["name"].(string), "-pod") {
			add(map[string]any{"key": "managed", "operator": "DoesNotExist"}, "namespaceSelector", "matchExpressions")
		}
		add(map[string]any{"name": "provider", "expression": "!request.namespace.startsWith('provider-')"}, "matchConditions")
	}
}

func TestWait_SkippedNamespaceGetsItsPods(t *testing.T) {
	const (
		mutating = "webhook/mutating.yaml"
		onSpare  = "nodeSelector: {pool: spare}"
	)
	c := start(t)
	c.createNamespace(t, "guest", "")
	skipped := map[string]string{
		"all-entries": "labels: {control-plane: manager}", "pod-entries": "labels: {managed: provider}", "provider-old": "", "provider-protected": "",
	}
	for name, metadata := range skipped {
		c.createNamespace(t, name, metadata)
	}
	c.expect(t, 0, "created", protectedNamespace, create)
	podstream.WaitUntilPodsWouldWait(t, c.Client, "guest")

	c.pointWebhooks(t, mutating, c.URL, skipProviderNamespaces(t))
	for name := range skipped {
		c.await(t, 0, "pool=<>", pod(name, "p", ""), selector)
	}

	t.Run("a new namespace gets its Pods", func(t *testing.T) {
		added := map[string]string{"new": "labels: {control-plane: manager}", "provider-new": ""}
		start := time.Now()
		for name, metadata := range added {
			c.createNamespace(t, name, metadata)
			c.expect(t, 0, "created", workload("Deployment", name, "operator", onSpare), create)
			skipped[name] = metadata
		}
		for name := range added {
			c.awaitNodes(t, name, "operator", "spare")
		}
		// The time depends on the load of the machine, so only make test-large, which runs one package at a time, checks it.
		if waited := time.Since(start); draws.Long() && waited > 30*time.Second {
			t.Errorf("the Pods started after %s", waited)
		}
	})
	t.Run("status warns", func(t *testing.T) {
		c.expect(t, 0, "^No problems found, 1 warning.*classes have no effect in all-entries, ", "", "affinityctl status")
		for name := range skipped {
			c.expect(t, 0, `"WebhookSkipped".*classes have no effect in `+name+",", "", "affinityctl status -o json -n "+name)
		}
	})
	t.Run("status fails for a Pod that only the injection would keep off reserved nodes", func(t *testing.T) {
		// Just after a change of the policy, the server asks for a retry instead, and status does not fail for that.
		c.await(t, 1, "denied the request.*reserve", pod("all-entries", "p", toleratesAll), dryRun)
		c.expect(t, 0, "created", workload("ReplicaSet", "all-entries", "addon", toleratesAll), create)
		c.awaitDenial(t, "all-entries", "addon")
		c.expect(t, 1, "all-entries/addon", "", "affinityctl status")
		c.expect(t, 0, "deleted", "", "kubectl delete -n all-entries replicaset/addon")
	})
	t.Run("only the other namespaces wait in an outage", func(t *testing.T) {
		c.pointWebhooks(t, mutating, blockedPort, skipProviderNamespaces(t))
		c.await(t, 1, waits, pod("guest", "p", ""), dryRun)
		for name := range skipped {
			c.expect(t, 0, "created", pod(name, "p", ""), dryRun)
		}
	})
	t.Run("Pods wait again once the namespace is not skipped", func(t *testing.T) {
		c.pointWebhooks(t, mutating, blockedPort)
		for name := range skipped {
			c.await(t, 1, waits, pod(name, "p", ""), dryRun)
		}
		c.expect(t, 1, waits, pod("guest", "p", ""), dryRun)

		c.pointWebhooks(t, mutating, c.URL)
		c.await(t, 0, "pool=<general>", pod("provider-old", "p", ""), selector)
		c.expect(t, 0, "^No problems found[.;]", "", "affinityctl status")
	})
}
