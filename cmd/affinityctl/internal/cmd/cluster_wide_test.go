package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestCommands_PreviewClusterWideSettings(t *testing.T) {
	clitest.AssumeLabelledOnly(t)
	const (
		general = `{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: general, annotations: {affinity.cozystack.io/is-default-class: "true"}}, spec: {nodeSelector: {zone: dc1}}}`
		all     = " --platform-all=warn --platform-inject"
	)
	gpu := clitest.Class("gpu", "nodeSelector: {pool: gpu}, tolerations: [{key: gpu}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}")
	workload := func(kind, spec string) string {
		return clitest.Object("apps/v1", kind, "web", "", "spec: {selector: {matchLabels: {app: web}}, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: c, image: i}], "+spec+"}}}")
	}
	tolerant, elsewhere := workload("Deployment", "tolerations: [{operator: Exists}]"), workload("Deployment", "nodeSelector: {zone: dc2}")
	const poolNode = "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: gpu, disk: fast}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}\n---\n"
	needsPool := poolNode + workload("Deployment", "nodeSelector: {disk: fast}, tolerations: [{operator: Exists}]")
	revoked := poolNode + clitest.Object("v1", "Pod", "train", `annotations: {affinity.cozystack.io/class: gpu,
affinity.cozystack.io/injected: '{"classes":["gpu"],"sources":{"gpu":"annotation"},"nodeSelector":{"pool":"gpu"},"tolerations":[{"key":"gpu"}]}'}`,
		"spec: {nodeSelector: {pool: gpu}, tolerations: [{key: gpu}], containers: [{name: c, image: i}]}")
	running := clitest.Object("v1", "Pod", "web", "", "spec: {nodeName: n2, containers: [{name: c, image: i}]}")
	helper := func(metadata string) string {
		return "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}\n---\n" +
			clitest.Object("v1", "Pod", "helper", metadata, "spec: {nodeName: n3, hostNetwork: true, containers: [{name: c, image: i}]}")
	}
	snapshotWith := func(object string) string {
		return strings.ReplaceAll(clitest.TwoZones("", "", general, gpu, object), "kind: Node,", `kind: Node, status: {conditions: [{type: Ready, status: "True"}]},`)
	}

	const deniedAsReserved = `any(.results[]; .verdict == "Denied" and .reason == "ClassReserved")`
	for _, tc := range []struct {
		object, command string
		code            int
		want            string // a jq expression
	}{
		{tolerant, "status --snapshot - --reserved-nodes=warn", 0, `any(.conclusions[]; .result == "Tolerated" and .reason == "ClassReserved")`},
		{tolerant, "status --snapshot - --reserved-nodes=deny", 1,
			`any(.conclusions[]; .object.name == "web" and .result == "Denied" and .reason == "ClassReserved") and [.blocked[] | [.object.name, .missing]] == [["web", 1]]`},
		{helper(`annotations: {affinity.cozystack.io/injected: '{"node":"n3","sources":{}}'}`), "audit -A --snapshot -" + all, 1, ".summary.denied == 1"},
		{tolerant, "check -f - --platform-all=deny", 1, deniedAsReserved},
		{revoked, "status --snapshot - --reserved-nodes=deny" + all, 0, `any(.conclusions[]; .object.name == "train" and .result == "Tolerated")`},
		{workload("DaemonSet", "tolerations: [{operator: Exists}]"), "check -f - --platform-all=deny", 1, deniedAsReserved},
	} {
		clitest.ExpectJSON(t, snapshotWith(tc.object), tc.code, tc.want, strings.Fields(tc.command)...)
	}

	// These cases check an explanation or a fix, which only the text has.
	for _, tc := range []struct {
		object, command string
		code            int
		want            string
	}{
		{tolerant, "status --snapshot -", 0, "set the chart value reservedNodes.mode to deny"},
		{tolerant, "status --snapshot - --reserved-nodes=deny --excluded-namespaces=shop", 0, "No Pod seems to be blocked by a class"},
		{running, "status --snapshot -" + all, 0, "(OutsideClass) it was admitted without the current constraints of its class fix: apply the settings first"},
		{tolerant, "why deployment/web -n shop --snapshot - --reserved-nodes=deny", 1, "the cluster reserves nodes in every namespace"},
		{running, "why pod/web -n shop --snapshot - --reserved-nodes=deny", 0, "so only reservedNodes applies to it"},
		{tolerant, "why deployment/web -n shop --snapshot -", 0, "namespace shop is not governed, so classes are not enforced there"},
		{running, "status --snapshot - --platform-all=warn", 0, "Pods do not get it where injection is off: shop"},
		{helper(""), "status --snapshot - --reserved-nodes=warn" + all, 0, "create an AffinityExemption"},
		{elsewhere, "check -f -", 0, ""},
		{elsewhere, "check -f - --platform-all=deny --platform-inject", 0, "1 has no class"},
		{tolerant, "check -f - --platform-all=deny --platform-inject", 0, "avoids the reserved nodes of gpu, a preference for the default class general"},
		{strings.Replace(tolerant, "shop", "new", 1), "check -f - --platform-all=deny", 1, "Namespace new is not in the input"},
		{tolerant, "audit -A --snapshot - --mode deny", 1, "it tolerates the taint"},
		{needsPool, "status --snapshot - --reserved-nodes=deny" + all, 1, `kept off the reserved nodes of class "gpu"`},
		{workload("DaemonSet", "hostNetwork: true, tolerations: [{operator: Exists}]"), "check -f - --platform-all=deny", 0, ""},
		{tolerant, "status --snapshot - --reserved-nodes=audit", 2, "must be one of off, deny, warn"},
	} {
		code, out, errs := clitest.Invoke(t, snapshotWith(tc.object), strings.Fields(tc.command)...)
		if code != tc.code || !strings.Contains(strings.Join(strings.Fields(out+errs), " "), tc.want) {
			t.Errorf("%s: got exit code %d, want %d and %q:\n%s%s", tc.command, code, tc.code, tc.want, out, errs)
		}
	}
}

// defaultCluster returns a cluster with the default settings, whose node n3 is reserved for others than shop.
func defaultCluster(t *testing.T, objects ...string) string {
	t.Helper()
	const node = "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]}}"
	class := clitest.Class("gpu", "nodeSelector: {pool: gpu}, tolerations: [{key: gpu}], exclusive: {taints: [{key: gpu, effect: NoSchedule}]}")
	objects = append(objects, node, class, clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings()))

	const readyNode = `kind: Node, status: {allocatable: {pods: "10"}, conditions: [{type: Ready, status: "True"}]},`
	return strings.ReplaceAll(clitest.TwoZones("", "", objects...), "kind: Node,", readyNode)
}

// onReservedNode has the fields of a Pod that its controller has pinned to node n3.
const onReservedNode = `nodeName: n3, affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {
nodeSelectorTerms: [{matchFields: [{key: metadata.name, operator: In, values: [n3]}]}]}}}`

func TestAudit_TreatsNodeAgentsAsTheServerDoes(t *testing.T) {
	t.Parallel()
	const spec = "containers: [{name: c, image: i}], tolerations: [{operator: Exists}], volumes: [{name: logs, hostPath: {path: /var/log}}]"
	cluster := defaultCluster(t,
		clitest.Object("apps/v1", "DaemonSet", "logs", "", "spec: {selector: {matchLabels: {app: logs}}, template: {metadata: {labels: {app: logs}}, spec: {"+spec+"}}}"),
		clitest.Object("v1", "Pod", "logs-a", "ownerReferences: [{apiVersion: apps/v1, kind: DaemonSet, name: logs, uid: logs, controller: true}]", "spec: {"+onReservedNode+", "+spec+"}"))

	code, out, errs := clitest.Invoke(t, cluster, "audit", "-A", "--snapshot", "-", "--fail-on", "+foreign")
	if headline, _, _ := strings.Cut(out, "\n"); code != 0 || !strings.Contains(headline, "in deny mode") {
		t.Errorf("got exit status %d, want 0 and the mode in the headline:\n%s%s", code, out, errs)
	}

	withoutHostPath := strings.ReplaceAll(cluster, "hostPath: {path: /var/log}", "emptyDir: {}")
	clitest.ExpectJSON(t, withoutHostPath, 1, ".summary.denied == 1", "audit", "-A", "--snapshot", "-")

	kubeconfig := apiserver.New(t, cluster).Kubeconfig(t, "shop")
	clitest.ExpectJSON(t, "", 1, ".audit.summary.denied == 1", "adopt", "shop", "--kubeconfig", kubeconfig)
}

func TestStatus_AcceptsExemptionOfHelper(t *testing.T) {
	t.Parallel()
	const (
		spec     = "spec: {containers: [{name: c, image: i}], tolerations: [{operator: Exists}], " + onReservedNode + "}"
		bare     = "labels: {app: mount}"
		owned    = bare + ", ownerReferences: [{apiVersion: v1, kind: ConfigMap, name: volume, uid: volume, controller: true}]"
		selector = "podSelector: {matchLabels: {app: mount}}"
		passes   = "No problems found"
		narrowIt = "add an ownerKind or a podSelector"
	)
	for _, tc := range []struct {
		pod, scope string
		code       int
		want       string
	}{
		{owned, "namespaces: [other]", 1, "create an AffinityExemption with its username and a podSelector"},
		{owned, selector, 0, passes},
		{bare, selector, 0, passes},
		{bare, "namespaces: [shop]", 0, passes},
		{owned, "namespaces: [shop]", 1, narrowIt},
		{bare, "", 1, narrowIt},
	} {
		exemption := `{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: helpers},
spec: {usernames: ["system:serviceaccount:shop:storage"], reason: mounts volumes, ` + tc.scope + "}}"
		cluster := defaultCluster(t, exemption, clitest.Object("v1", "ConfigMap", "volume", "", "data: {}"), clitest.Object("v1", "Pod", "mount", tc.pod, spec))

		if code, out, errs := clitest.Invoke(t, cluster, "status", "--snapshot", "-"); code != tc.code || !strings.Contains(out, tc.want) {
			t.Errorf("status of %+v: got exit status %d:\n%s%s", tc, code, out, errs)
		}
		if code, out, errs := clitest.Invoke(t, cluster, "audit", "--snapshot", "-"); code != tc.code {
			t.Errorf("audit of %+v: got exit status %d:\n%s%s", tc, code, out, errs)
		}
	}
}
