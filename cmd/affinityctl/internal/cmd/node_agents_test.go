package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
)

// agentCluster has an open node, a reserved node, and the namespaces owner, guest and confined.
const agentCluster = `---
{apiVersion: v1, kind: Node, metadata: {name: open, labels: {pool: open}},
  status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Node, metadata: {name: gpu, labels: {pool: gpu}}, spec: {taints: [{key: gpu, effect: NoSchedule}]},
  status: {allocatable: {cpu: 4, memory: 8Gi, pods: 110}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: open}, spec: {nodeSelector: {pool: open}}}
---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: gpu},
  spec: {nodeSelector: {pool: gpu}, exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: [owner]}}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: owner}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: guest}}
---
{apiVersion: v1, kind: Namespace, metadata: {name: confined, annotations: {affinity.cozystack.io/allowed-classes: open}}}
---
{apiVersion: v1, kind: Pod, metadata: {name: web, namespace: owner, uid: web}, spec: {nodeName: open, containers: [{name: c, image: web}]}, status: {phase: Running}}
`

func agentDaemonSet(metadata, annotations, spec string) string {
	return "---\n{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: logs, " + metadata + "}, spec: {selector: {matchLabels: {app: logs}},\n" +
		"  template: {metadata: {labels: {app: logs}, annotations: {" + annotations + "}}, spec: {containers: [{name: c, image: logs}], " + spec + "}}}}\n"
}

func TestNodeAgent_ReportsSayWhenItsWriterMatters(t *testing.T) {
	t.Parallel()
	const everywhere = "hostNetwork: true, tolerations: [{operator: Exists}]"
	cluster := agentCluster + "---\n" + clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings()) + "\n"

	for name, tt := range map[string]struct {
		namespace, annotations, spec string
		matters                      bool
	}{
		"it tolerates reserved nodes":      {"guest", "", everywhere, true},
		"it selects reserved nodes":        {"guest", "", everywhere + ", nodeSelector: {pool: gpu}", true},
		"it can leave its allowed classes": {"confined", "", "hostNetwork: true", true},
		"its namespace has the grant":      {"owner", "", everywhere, false},
		"it selects another pool":          {"guest", "", everywhere + ", nodeSelector: {pool: open}", false},
		"it names another pool":            {"guest", "affinity.cozystack.io/class: open", everywhere, false},
		"it has no toleration":             {"guest", "", "hostNetwork: true", false},
		"it has no host access":            {"guest", "", "tolerations: [{operator: Exists}]", false},
		"a team has written it":            {"guest", `affinity.cozystack.io/node-agent: "false"`, everywhere, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			manifest, snapshot := agentDaemonSet("namespace: "+tt.namespace, tt.annotations, tt.spec), clitest.WriteFile(t, cluster)
			for _, args := range [][]string{
				{"impact", "--snapshot", snapshot},
				{"why", "--snapshot", snapshot},
				{"check", "--classes", snapshot},
			} {
				code, stdout, stderr := clitest.Invoke(t, manifest, append(args, "-f", "-")...)
				text := strings.Join(strings.Fields(stdout+stderr), " ")
				if code != 0 || strings.Contains(text, evaluate.WriterCaveat) != tt.matters {
					t.Errorf("%s: got exit status %d, want 0 and the caveat: %t\n%s%s", args[0], code, tt.matters, stdout, stderr)
				}
			}

			// Anyone may edit a stored node agent.
			snapshot = clitest.WriteFile(t, cluster+agentDaemonSet("uid: logs, namespace: "+tt.namespace, tt.annotations, tt.spec))
			for _, command := range []string{"impact", "why"} {
				_, stdout, stderr := clitest.Invoke(t, strings.Replace(manifest, "image: logs", "image: newer", 1), command, "--snapshot", snapshot, "-f", "-")
				if strings.Contains(strings.Join(strings.Fields(stdout+stderr), " "), evaluate.WriterCaveat) {
					t.Errorf("%s: an edit has the caveat:\n%s%s", command, stdout, stderr)
				}
			}
		})
	}
}

func TestNodeAgent_ReportsNameTheAnnotationThatCostsReservedNodes(t *testing.T) {
	t.Parallel()
	const (
		annotated  = `affinity.cozystack.io/node-agent: "false"`
		everywhere = "hostNetwork: true, tolerations: [{operator: Exists}]"
		operator   = "---\n{apiVersion: example.org/v1, kind: Monitor, metadata: {name: main, namespace: guest, uid: main}}\n"
		owned      = ", ownerReferences: [{apiVersion: example.org/v1, kind: Monitor, name: main, uid: main, controller: true}]"
		strict     = "---\n{apiVersion: v1, kind: Namespace, metadata: {name: strict, labels: {affinity.cozystack.io/enforce: deny}}}\n"
		exemption  = `---
{apiVersion: cozystack.io/v1alpha1, kind: AffinityExemption, metadata: {name: agents},
  spec: {usernames: ["system:serviceaccount:kube-system:daemon-set-controller"], namespaces: [guest]}}
`
	)
	cluster := agentCluster + "---\n" + clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings()) + "\n"

	for name, tt := range map[string]struct {
		namespace, metadata, annotations, spec, others string
		isNoted                                        bool
	}{
		"it tolerates reserved nodes":    {"guest", "", annotated, everywhere, "", true},
		"it selects reserved nodes":      {"guest", "", annotated, everywhere + ", nodeSelector: {pool: gpu}", "", true},
		"it belongs to an operator":      {"guest", owned, annotated, everywhere, operator, true},
		"it is a node agent":             {"guest", "", "", everywhere, "", false},
		"it has no toleration":           {"guest", "", annotated, "hostNetwork: true", "", false},
		"it has no host access any more": {"guest", "", annotated, "tolerations: [{operator: Exists}]", "", false},
		"it selects another pool":        {"guest", "", annotated, everywhere + ", nodeSelector: {pool: open}", "", false},
		"it names another pool":          {"guest", "", annotated + ", affinity.cozystack.io/class: open", everywhere, "", false},
		"it is exempt":                   {"guest", "", annotated, everywhere, exemption, false},
		"its namespace has the grant":    {"owner", "", annotated, everywhere, "", false},
		"a node agent would be denied":   {"strict", "", annotated, everywhere, strict, false},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			snapshot := cluster + tt.others + agentDaemonSet("uid: logs, namespace: "+tt.namespace+tt.metadata, tt.annotations, tt.spec)
			for _, args := range [][]string{{"status"}, {"why", "-n", tt.namespace, "daemonset/logs"}} {
				_, stdout, stderr := clitest.Invoke(t, snapshot, append(args, "--snapshot", "-")...)
				text := strings.Join(strings.Fields(stdout), " ")
				isNoted := strings.Contains(text, "/logs misses the reserved nodes of class gpu") && strings.Contains(text, "remove that annotation")
				if isNoted != tt.isNoted || stdout == "" {
					t.Errorf("%s: want the note: %t\n%s%s", args[0], tt.isNoted, stdout, stderr)
				}
			}
		})
	}
}

func TestNodeAgent_TeamsDaemonSetIsDeniedOnReservedNodes(t *testing.T) {
	t.Parallel()
	snapshot := clitest.WriteFile(t, agentCluster+"---\n"+clitest.SettingsConfigMap(t, clitest.DefaultInstallationSettings())+"\n")
	manifest := agentDaemonSet("namespace: guest", `affinity.cozystack.io/node-agent: "false"`, "hostNetwork: true, tolerations: [{operator: Exists}], nodeSelector: {pool: gpu}")
	for _, args := range [][]string{{"impact", "--snapshot", snapshot}, {"why", "--snapshot", snapshot}, {"check", "--classes", snapshot}} {
		if code, stdout, _ := clitest.Invoke(t, manifest, append(args, "-f", "-")...); code != 1 || !strings.Contains(stdout, "reserved for other namespaces") {
			t.Errorf("%s: got exit status %d, want 1 and the reservation:\n%s", args[0], code, stdout)
		}
	}
}
