package cmd_test

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// serveLargeCluster starts a cluster with Pods of realistic size, four per ReplicaSet and twenty per
// release. Every fifth Pod violates its class.
func serveLargeCluster(t testing.TB, pods int) *apiserver.Server {
	t.Helper()
	cluster := apiserver.New(t, `
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: dc1}, spec: {nodeSelector: {zone: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: node-0, labels: {zone: dc1}}}
---
{apiVersion: v1, kind: Node, metadata: {name: node-1, labels: {zone: dc2}}}
`)
	ballast := strings.Repeat("what a Pod has beside its constraints ", 150)
	for i := range pods {
		namespace, release, set := fmt.Sprintf("ns-%03d", i/100), fmt.Sprintf("app-%04d", i/20), fmt.Sprintf("set-%05d", i/4)
		if i%100 == 0 {
			addObject(t, cluster, "v1", "Namespace", map[string]any{"name": namespace, "labels": map[string]any{"affinity.cozystack.io/enforce": "warn"}}, nil)
		}
		if i%20 == 0 {
			addObject(t, cluster, "helm.toolkit.fluxcd.io/v2", "HelmRelease", map[string]any{"name": release, "namespace": namespace, "labels": map[string]any{
				"apps.cozystack.io/affinity-class": "dc1", "apps.cozystack.io/application.group": "apps.cozystack.io",
				"apps.cozystack.io/application.kind": "App", "apps.cozystack.io/application.name": release}}, map[string]any{"values": map[string]any{"text": ballast}})
		}
		if i%4 == 0 {
			addObject(t, cluster, "apps/v1", "Deployment", map[string]any{"name": set, "namespace": namespace, "uid": "d" + set,
				"labels": map[string]any{"helm.toolkit.fluxcd.io/name": release}}, map[string]any{"replicas": 0})
			addObject(t, cluster, "apps/v1", "ReplicaSet", map[string]any{"name": set, "namespace": namespace, "uid": "r" + set, "ownerReferences": ownedBy("Deployment", set, "d"+set)}, nil)
		}
		spec := map[string]any{"nodeName": fmt.Sprintf("node-%d", i%2), "containers": []any{map[string]any{"name": "c", "image": "i"}}}
		if i%5 != 0 {
			spec["nodeSelector"] = map[string]any{"zone": "dc1"}
		}
		addObject(t, cluster, "v1", "Pod", map[string]any{"name": fmt.Sprintf("%s-%d", set, i), "generateName": set + "-", "namespace": namespace, "uid": fmt.Sprint("p", i),
			"annotations": map[string]any{"ballast": ballast}, "ownerReferences": ownedBy("ReplicaSet", set, "r"+set)}, spec)
	}
	return cluster
}

func ownedBy(kind, name, uid string) any {
	return []any{map[string]any{"apiVersion": "apps/v1", "kind": kind, "name": name, "uid": uid, "controller": true}}
}

func addObject(t testing.TB, cluster *apiserver.Server, apiVersion, kind string, metadata, spec map[string]any) {
	t.Helper()
	text, err := json.Marshal(map[string]any{"apiVersion": apiVersion, "kind": kind, "metadata": metadata, "spec": spec})
	if err != nil {
		t.Fatal(err)
	}
	cluster.Add(t, text)
}

func TestAudit_ListsInPages(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := serveLargeCluster(t, 1200)
	const want = `.summary | [.pods, .allowed, .denied, .warned, .notGoverned, .unknown, .outside] == [1200, 960, 240, 0, 0, 0, 600]`
	if errs := clitest.ExpectJSON(t, "", 1, want, "audit", "-A", "--kubeconfig", cluster.Kubeconfig(t, "")); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	if most := cluster.Largest(); most > 500 {
		t.Errorf("a list had %d items", most)
	}
	for path, want := range map[string]int{
		"/api/v1/pods": 3, "/apis/helm.toolkit.fluxcd.io/v2/helmreleases": 1,
		"/apis/apps/v1/replicasets": 1, "/apis/apps/v1/namespaces/ns-000/replicasets/set-00000": 0,
		"/apis/helm.toolkit.fluxcd.io/v2/namespaces/ns-000/helmreleases/app-0000": 0,
	} {
		if got := cluster.RequestCount(path); got != want {
			t.Errorf("%s was read %d times, want %d", path, got, want)
		}
	}
}

func TestAudit_GetsEachUnlistableOwnerOnce(t *testing.T) {
	t.Parallel()
	clitest.AssumeNoInjection(t)
	cluster := serveLargeCluster(t, 100)
	cluster.ForbidLists("replicasets", "deployments", "helmreleases")
	const want = `.summary | [.pods, .allowed, .denied] == [100, 80, 20]`
	if errs := clitest.ExpectJSON(t, "", 1, want, "audit", "-A", "--kubeconfig", cluster.Kubeconfig(t, "")); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
	for _, path := range []string{"/apis/apps/v1/namespaces/ns-000/replicasets/set-00000", "/apis/apps/v1/namespaces/ns-000/deployments/set-00000"} {
		if got := cluster.RequestCount(path); got != 1 {
			t.Errorf("%s was read %d times", path, got)
		}
	}
	// Concurrent workers can each read the release before the first result is cached.
	if got := cluster.RequestCount("/apis/helm.toolkit.fluxcd.io/v2/namespaces/ns-000/helmreleases/app-0000"); got == 0 || got > 16 {
		t.Errorf("the release was read %d times", got)
	}
}
