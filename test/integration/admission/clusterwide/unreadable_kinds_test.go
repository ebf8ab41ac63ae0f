package clusterwide_test

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const (
	namesSpare = "annotations: {affinity.cozystack.io/class: spare}, "
	restored   = "labels: {velero.io/restore-name: nightly}, "
)

// unreadableClass matches the message of the policy and of its prediction, and captures the entry for extraOwnerKinds.
var unreadableClass = regexp.MustCompile(`its class may have no effect, because the affinity webhook may not read this kind\W+(?:fix: )?as an admin, add (\{.*?\}) to the chart value extraOwnerKinds`)

func TestUnreadableKinds(t *testing.T) {
	c := start(t)
	c.createNamespace(t, "shop", "")
	for _, mode := range []string{"deny", "warn", "audit"} {
		c.createNamespace(t, mode, "labels: {affinity.cozystack.io/enforce: "+mode+"}")
	}
	c.createNamespace(t, "system", "labels: {cozystack.io/system: 'true'}")
	c.defineKind(t, "example.org", "Cache", "caches", "Namespaced")
	c.defineKind(t, "example.org", "Fleet", "fleets", "Cluster")
	c.defineKind(t, "argoproj.io", "EventBus", "eventbus", "Namespaced")
	c.defineKind(t, "kubernetes.dask.org", "DaskWorkerGroup", "daskworkergroups", "Namespaced")
	c.defineKind(t, "operator.victoriametrics.com", "VMServiceScrape", "vmservicescrapes", "Namespaced")
	c.defineKind(t, "operator.victoriametrics.com", "VMDistributed", "vmdistributed", "Namespaced")
	c.defineKind(t, "argoproj.io", "Workflow", "workflows", "Namespaced")
	c.defineKind(t, "monitoring.coreos.com", "ServiceMonitor", "servicemonitors", "Namespaced")

	c.await(t, 1, "readable-owner", cache("shop", "new", namesSpare), dryRun)
	c.await(t, 0, "readableKindsComplete..: true", "", "kubectl get -n kube-public configmap/affinity-webhook-settings -o json")
	c.expect(t, 0, "created", cache("shop", "stored", "annotations: {affinity.cozystack.io/class: gpu}, "+restored), create)
	c.expect(t, 0, "created", cache("shop", "plain", ""), create)
	c.expect(t, 0, "created", cache("shop", "copy", c.ownedByCache(t, "plain")), create)
	c.expect(t, 0, "created", custom("example.org/v1", "Fleet", "name: stored, "+namesSpare+restored), create)

	t.Run("the policy and the commands agree", c.checkUnreadableWrites)
	t.Run("a Pod that names no class starts", func(t *testing.T) {
		c.expect(t, 0, "created", ownedPod("plain", c.ownedByCache(t, "plain"), "nodeSelector: {pool: spare}"), create)
		c.awaitNodes(t, "shop", "plain", "spare")
	})
	t.Run("the advice works", c.followOwnerAdvice)

	t.Run("the policy needs the server's role, but not the server", func(t *testing.T) {
		fleet := custom("example.org/v1", "Fleet", "name: new, "+namesSpare)
		objects.Must(t, c.ControlPlane.Terminate(platform.Server))
		c.expect(t, 1, "Forbidden.*readable-owner", fleet, dryRun)
		c.expect(t, 0, "deleted", "", "kubectl delete clusterrolebinding affinity-webhook-owner-kinds")
		c.await(t, 0, "created", fleet, dryRun)
	})
}

// checkUnreadableWrites gives each manifest to the API server, and to each command that predicts the policy.
func (c cluster) checkUnreadableWrites(t *testing.T) {
	_, settings := c.run(t, "", "kubectl get -n kube-public configmap/affinity-webhook-settings -o json")
	_, exported := c.run(t, "", "kubectl get -A affinityclasses,namespaces,nodes,caches,fleets -o json")
	_, definitions := c.run(t, "", "kubectl get crd/fleets.example.org crd/eventbus.argoproj.io -o json")
	export := writeFile(t, "cluster.yaml", "---\n"+settings+"\n---\n"+exported+"\n---\n"+definitions)

	const rejected, warned, admitted = "rejected", "warned", "admitted"
	const inShop = "name: new, namespace: shop, " + namesSpare
	for name, tt := range map[string]struct{ manifest, want string }{
		"standard mode":         {cache("shop", "new", namesSpare), rejected},
		"deny mode":             {cache("deny", "new", namesSpare), rejected},
		"warn mode":             {cache("warn", "new", namesSpare), warned},
		"audit mode":            {cache("audit", "new", namesSpare), warned},
		"excluded by name":      {cache("kube-system", "new", namesSpare), admitted},
		"excluded by label":     {cache("system", "new", namesSpare), admitted},
		"an empty class":        {cache("shop", "new", "annotations: {affinity.cozystack.io/class: ''}"), admitted},
		"an operator's copy":    {cache("shop", "new", namesSpare+c.ownedByCache(t, "plain")), admitted},
		"a stored owner":        {cache("shop", "copy", namesSpare), admitted},
		"a restore":             {cache("shop", "new", namesSpare+restored), admitted},
		"an unchanged class":    {cache("shop", "stored", "annotations: {affinity.cozystack.io/class: gpu}, labels: {tier: web}"), admitted},
		"a removed class":       {cache("shop", "stored", "annotations: {affinity.cozystack.io/class: null}"), admitted},
		"an added class":        {cache("shop", "plain", namesSpare), rejected},
		"an edit after restore": {cache("shop", "stored", namesSpare+restored), rejected},

		"a new cluster-scoped object":    {custom("example.org/v1", "Fleet", "name: new, "+namesSpare), rejected},
		"a stored cluster-scoped object": {custom("example.org/v1", "Fleet", "name: stored, labels: {tier: web}, "+namesSpare), admitted},

		"a core kind":                 {"{apiVersion: v1, kind: Secret, metadata: {" + inShop + "}}", admitted},
		"a built-in kind":             {"{apiVersion: rbac.authorization.k8s.io/v1, kind: Role, metadata: {" + inShop + "}}", admitted},
		"a listed kind":               {custom("argoproj.io/v1", "Workflow", inShop), admitted},
		"an irregular plural":         {custom("operator.victoriametrics.com/v1", "VMDistributed", inShop), admitted},
		"a Dask operator's copy":      {custom("kubernetes.dask.org/v1", "DaskWorkerGroup", inShop), admitted},
		"a converted monitor":         {custom("operator.victoriametrics.com/v1", "VMServiceScrape", inShop), admitted},
		"an operator's monitor":       {custom("monitoring.coreos.com/v1", "ServiceMonitor", inShop+c.ownedByCache(t, "plain")), admitted},
		"a listed group's other kind": {custom("monitoring.coreos.com/v1", "ServiceMonitor", inShop), rejected},
		"a shared group's kind":       {custom("argoproj.io/v1", "EventBus", inShop), rejected},
	} {
		var entry string // that the API server prints
		for _, command := range []struct{ line, rejection string }{
			{"kubectl apply --dry-run=server -f -", `Error from server \(Forbidden\)`},
			{"affinityctl check -f - --classes " + export, "Denied 403"},
			{"affinityctl check -R -f - --live", "Denied 403"},
			{"affinityctl impact -f -", "the API server would reject"},
			{"affinityctl impact -f - --snapshot " + export, "the API server would reject"},
		} {
			code, out := c.run(t, tt.manifest, command.line)
			isKubectl := strings.HasPrefix(command.line, "kubectl")
			if code == 2 || isKubectl && (code != 0) != (tt.want == rejected) {
				t.Errorf("%s: %s exited with status %d: %s", name, command.line, code, out)
			}

			got := admitted
			if match := unreadableClass.FindStringSubmatch(out); match != nil {
				got = warned
				if code != 0 && regexp.MustCompile(command.rejection).MatchString(out) {
					got = rejected
				}
				if isKubectl {
					entry = match[1]
				} else if match[1] != entry {
					t.Errorf("%s: %s prints the entry %s, and the API server %s", name, command.line, match[1], entry)
				}
			}
			if got != tt.want {
				t.Errorf("%s: %s: %s, want %s: %s", name, command.line, got, tt.want, out)
			}
		}
	}
}

// followOwnerAdvice gives the chart the entry that the rejection and the first fix of why print.
func (c cluster) followOwnerAdvice(t *testing.T) {
	c.expect(t, 0, "created", custom("example.org/v1", "Cache", "name: books, namespace: shop, "+namesSpare+restored), create)
	c.expect(t, 0, "tainted", "", "kubectl taint node spare spare:NoSchedule")
	c.expect(t, 0, "patched", "", `kubectl patch affinityclass spare --type=merge -p {"spec":{"tolerations":[{"key":"spare","operator":"Exists"}]}}`)
	set := strings.Replace(workload("StatefulSet", "shop", "books", "nodeSelector: {pool: spare}"), "name: books}", "name: books, "+c.ownedByCache(t, "books")+"}", 1)
	c.expect(t, 0, "created", set, create)
	c.await(t, 0, "Unschedulable", "", "kubectl get -n shop pod/books-0 -o jsonpath={.status.conditions}")

	_, rejection := c.run(t, cache("shop", "new", namesSpare), create)
	match := unreadableClass.FindStringSubmatch(rejection)
	if match == nil {
		t.Fatalf("the rejection has no entry: %s", rejection)
	}
	_, report := c.run(t, "", "affinityctl why statefulset/books -n shop")
	if _, first, _ := strings.Cut(report, "fix: "); !regexp.MustCompile(`^as an admin, add ` + regexp.QuoteMeta(match[1]) + `[^:]*, and delete`).MatchString(first) {
		t.Fatalf("the first fix is not the entry %s: %s", match[1], report)
	}

	options := platform.Options{}
	options.ValuesFiles = []string{writeFile(t, "values.yaml", "extraOwnerKinds: ["+match[1]+"]")}
	objects.Must(t, c.Upgrade(t.Context(), options))
	c.await(t, 0, "created", cache("shop", "new", namesSpare), create)
	c.await(t, 0, "yes", "", "kubectl auth can-i get caches -A --as "+platform.Account)
	c.expect(t, 0, "deleted", "", "kubectl delete -n shop pod/books-0")
	c.awaitNodes(t, "shop", "books", "spare")
}

func (c cluster) defineKind(t *testing.T, group, kind, plural, scope string) {
	t.Helper()
	c.expect(t, 0, "created", fmt.Sprintf(`{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: %[3]s.%[1]s},
spec: {group: %[1]s, scope: %[4]s, names: {kind: %[2]s, plural: %[3]s}, versions: [{name: v1, served: true, storage: true,
schema: {openAPIV3Schema: {type: object, properties: {spec: {type: object}}}}}]}}`,
		group, kind, plural, scope), create)
	c.await(t, 0, "", "", "kubectl get "+plural+"."+group)
}

// ownedByCache returns the metadata of an object that a Cache in the namespace shop controls.
func (c cluster) ownedByCache(t *testing.T, name string) string {
	t.Helper()
	_, uid := c.run(t, "", "kubectl get -n shop -o jsonpath={.metadata.uid} caches/"+name)
	return fmt.Sprintf("ownerReferences: [{apiVersion: example.org/v1, kind: Cache, name: %s, uid: %s, controller: true}]", name, uid)
}

func custom(apiVersion, kind, metadata string) string {
	return fmt.Sprintf("{apiVersion: %s, kind: %s, metadata: {%s}, spec: {}}", apiVersion, kind, metadata)
}

func cache(namespace, name, metadata string) string {
	return custom("example.org/v1", "Cache", fmt.Sprintf("name: %s, namespace: %s, %s", name, namespace, metadata))
}

func ownedPod(name, owner, spec string) string {
	return strings.Replace(pod("shop", name, spec), "name: "+name, "name: "+name+", labels: {app: "+name+"}, "+owner, 1)
}

func writeFile(t *testing.T, name, content string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), name)
	objects.Must(t, os.WriteFile(path, []byte(content), 0o600))
	return path
}
