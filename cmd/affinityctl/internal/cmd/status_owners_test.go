package cmd_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/status"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

const (
	victoriaMetrics = "operator.victoriametrics.com/v1"
	prometheus      = "monitoring.coreos.com/v1"
)

// ownersCluster returns a cluster whose server may read no custom resource. Its class pool has the node p1.
func ownersCluster(t *testing.T, unchecked settings.Resources, objects ...string) *apiserver.Server {
	t.Helper()
	published := clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings())
	if unchecked != nil {
		text, err := json.Marshal(unchecked)
		if err != nil {
			t.Fatal(err)
		}
		published = strings.Replace(published, `"metadata":{`, fmt.Sprintf(`"metadata":{"annotations":{"webhook.affinity.cozystack.io/unchecked-kinds":%q},`, text), 1)
	}

	cluster := apiserver.New(t, published)
	for kind, version := range map[string]string{"VTAgent": victoriaMetrics, "ServiceMonitor": prometheus, "Ledger": "example.org/v1"} {
		cluster.Serve(chains.Kind{GroupVersionKind: schema.FromAPIVersionAndKind(version, kind), Resource: strings.ToLower(kind) + "s"})
	}
	clitest.AddAll(t, cluster, strings.Join(append(objects,
		"{apiVersion: v1, kind: Namespace, metadata: {name: shop}}",
		clitest.Class("pool", inPool), sizedNode("p1", "pool: p", ""), sizedNode("other", "pool: other", ""),
		clitest.Class("empty", "nodeSelector: {pool: none}"),
	), "\n---\n"))
	return cluster
}

// ownerFindings returns the result, reason and object of each finding of the check owners that names an object, or
// that could not be checked.
func ownerFindings(t *testing.T, cluster *apiserver.Server) (found []string) {
	t.Helper()
	var report status.Report
	clitest.InvokeJSON(t, "", &report, "status", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
	for _, check := range report.Checks {
		for _, f := range check.Findings {
			switch {
			case check.Name != "owners":
			case f.Object != nil:
				found = append(found, fmt.Sprintf("%s %s %s/%s", f.Result, f.Reason, f.Object.Kind, f.Object.Name))
			case f.Reason == "Unread":
				found = append(found, fmt.Sprintf("%s %s", f.Result, f.Message))
			}
		}
	}
	slices.Sort(found)
	return found
}

func resourceWithClass(apiVersion, kind, name, class, metadata string) string {
	return clitest.Object(apiVersion, kind, name, "annotations: {affinity.cozystack.io/class: '"+class+"'}, "+metadata, "spec: {}")
}

func TestStatus_PredictsPodsOfOwnersThatBecomeReadable(t *testing.T) {
	t.Parallel()
	withPod := func(apiVersion, kind, name, class, spec string) string {
		return resourceWithClass(apiVersion, kind, name, class, "") + "\n---\n" +
			clitest.Object("apps/v1", "StatefulSet", name+"-set", clitest.OwnedBy(apiVersion, kind, name), "spec: {template: {spec: {containers: [{name: a}], "+spec+"}}}, status: {replicas: 1}") + "\n---\n" +
			clitest.Object("v1", "Pod", name+"-0", clitest.OwnedBy("apps/v1", "StatefulSet", name+"-set"), "spec: {containers: [{name: a}], nodeName: other, "+spec+"}, status: {phase: Running}")
	}
	cluster := ownersCluster(t, nil,
		withPod(victoriaMetrics, "VTAgent", "fits", "pool", ""),
		withPod(victoriaMetrics, "VTAgent", "typo", "polo", ""),
		withPod(victoriaMetrics, "VTAgent", "no-node", "empty", ""),
		withPod(victoriaMetrics, "VTAgent", "pending-anyway", "", "nodeSelector: {pool: none}"),
		withPod("example.org/v1", "Ledger", "conflict", "pool", "nodeSelector: {pool: other}"),
	)

	want := []string{"Problem ClassNotFound VTAgent/typo", "Problem ContractBroken Ledger/conflict", "Problem NoNodeInClass VTAgent/no-node"}
	if got := ownerFindings(t, cluster); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestWhy_ReportsRejectedClassInFiles(t *testing.T) {
	t.Parallel()
	cluster := ownersCluster(t, settings.DefaultKinds().UncheckedKinds)
	for class, isRejected := range map[string]bool{"pool": true, "": false} {
		manifests := "---\n" + resourceWithClass(prometheus, "ServiceMonitor", "web", class, "") + "\n---\n" +
			clitest.Object("apps/v1", "Deployment", "web", "", "spec: {template: {spec: {containers: [{name: a}]}}}")
		code, out, errs := clitest.Invoke(t, manifests, "why", "-f", "-", "--kubeconfig", cluster.Kubeconfig(t, "shop"))
		if (code != 0) != isRejected || strings.Contains(out, "extraOwnerKinds") != isRejected {
			t.Errorf("class %q: exit status %d, want a rejection: %t\n%s%s", class, code, isRejected, out, errs)
		}
	}
}
