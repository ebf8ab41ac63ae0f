package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestImpact_OtherPlatform(t *testing.T) {
	t.Parallel()
	const (
		unknown = "Could not determine the effect of the change"
		note    = "Check that the images run on nodes with kubernetes.io/arch=amd64"
		safe    = "The change is safe"
	)
	node := func(pool, arch string) string {
		return strings.Replace(zonalNode(pool, "a", ""), "labels: {", "labels: {kubernetes.io/arch: "+arch+", ", 1)
	}
	plain := classOfPool("new", "new", "")
	byDefault := strings.Replace(plain, "metadata: {", "metadata: {annotations: {affinity.cozystack.io/is-default-class: 'true'}, ", 1)

	for _, tt := range []struct {
		name, otherArch, otherClass, spec, class string
		code                                     int
		want                                     string
	}{
		{"it loses its class", "amd64", plain, "", "null", 1, unknown},
		{"the first fix keeps the class", "amd64", plain, "", "null", 1, `fix: keep StatefulSet db in class "old"`},
		{"the report names the flag", "amd64", plain, "", "null", 1, "If the failure is intended, add --fail-on -unknown"},
		{"it falls back to the default", "amd64", byDefault, "", "null", 1, unknown},
		{"it names another class", "amd64", plain, "", "new", 0, note},
		{"there is one platform", "arm64", plain, "", "null", 0, safe},
		{"it selects its platform", "amd64", plain, "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: " +
			"{nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [arm64]}]}]}}}", "null", 0, safe},
	} {
		t.Run(tt.name, func(t *testing.T) {
			db := settledSet("db", "1", tt.spec, "old-a")
			template, _, _ := strings.Cut(db, "\n---\n")
			objects := []string{node("old", "arm64"), node("new", tt.otherArch), classOfPool("old", "old", ""), tt.otherClass, db}
			change := strings.NewReplacer("class: old", "class: "+tt.class, "uid: db, ", "").Replace(template)
			expectReport(t, objects, change, "impact -f -", tt.code, tt.want)
		})
	}
}

func TestImpact_ReplacementOnOtherPlatform(t *testing.T) {
	t.Parallel()
	node := func(zone, arch string) string {
		return strings.Replace(zonalNode("old", zone, ""), "labels: {", "labels: {kubernetes.io/arch: "+arch+", ", 1)
	}

	objects := []string{node("a", "amd64"), node("b", "arm64"), classOfPool("old", "old", ""), settledSet("db", "1", "", "old-a")}
	expectReport(t, objects, node("a", "amd64"), "impact --delete -f -", 0, "that the images run on nodes with kubernetes.io/arch=arm64")
}

func TestImpact_RuntimeClassFromAnotherWebhook(t *testing.T) {
	t.Parallel()
	const (
		runtime   = "{apiVersion: node.k8s.io/v1, kind: RuntimeClass, metadata: {name: sandbox}, handler: other, scheduling: {nodeSelector: {zone: dc2}}}"
		plain     = "containers: [{name: a}]"
		sandboxed = plain + ", runtimeClassName: sandbox"
	)
	for _, tt := range []struct {
		name, template, zone string
		code                 int
	}{
		{"the default conflicts", plain, "dc1", 1},
		{"the default agrees", plain, "dc2", 0},
		{"the template has the RuntimeClass", sandboxed, "dc1", 0},
	} {
		world := clitest.TwoZones(clitest.Injecting, "", runtime, clitest.StatefulSet("", tt.template, sandboxed+", nodeSelector: {zone: dc2}", "n2"))
		change := strings.Replace(clitest.Class("general", "nodeSelector: {zone: "+tt.zone+"}"), "metadata: {", "metadata: {annotations: {affinity.cozystack.io/is-default-class: 'true'}, ", 1)

		code, out, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--fail-on", "denied", "--snapshot", clitest.WriteFile(t, world))
		if code != tt.code || strings.Contains(out, "of RuntimeClass sandbox") != (tt.code == 1) {
			t.Errorf("%s: exit code %d, want %d:\n%s%s", tt.name, code, tt.code, out, errs)
		}
	}
}

// The server of these scenarios may read only the built-in workloads.
func TestImpact_UnreadableOwnerHidesNoViolation(t *testing.T) {
	t.Parallel()
	const (
		restricted = "labels: {affinity.cozystack.io/enforce: deny}, annotations: {affinity.cozystack.io/allowed-classes: dc1}"
		warns      = "labels: {affinity.cozystack.io/enforce: warn, affinity.cozystack.io/inject: 'true'}"
		change     = "{apiVersion: v1, kind: Namespace, metadata: {name: shop, annotations: {affinity.cozystack.io/default-class: dc1}}}"
		node       = "{apiVersion: v1, kind: Node, metadata: {name: far, labels: {zone: far}}, status: {allocatable: {pods: '9'}}}"
	)
	for spec, wantCode := range map[string]int{"nodeSelector: {zone: far}": 1, "": 0} {
		pod := clitest.Object("v1", "Pod", "db-1", clitest.OwnedBy("postgresql.cnpg.io/v1", "Cluster", "db"), "spec: {nodeName: far, containers: [{name: a}], "+spec+"}")
		cluster := scenario{add: node + "\n---\n" + pod, replace: []string{restricted, warns}}

		code, out, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--fail-on", "warned", "--kubeconfig", cluster.serve(t))
		if code != wantCode || strings.Contains(out, "it can run on node far") != (wantCode == 1) {
			t.Errorf("%q: exit code %d, want %d:\n%s%s", spec, code, wantCode, out, errs)
		}
	}
}
