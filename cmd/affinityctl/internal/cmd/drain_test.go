package cmd_test

import (
	"os"
	"slices"
	"strings"
	"testing"
	"unicode"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

func TestDrain_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", nil, 1, "drain.txt"},
		{"whole node", []string{"--whole-node"}, 1, "drain-whole.txt"},
		{"whole node with a required label", []string{"--whole-node", "--require-same", "node.kubernetes.io/instance-type"}, 1, "drain-same.txt"},
		{"limit", []string{"--limit", "cpu=16,memory=1Ti", "--in-use", "cpu=13"}, 1, "drain-limit.txt"},
		{"JSON", []string{"-o", "json"}, 1, "drain.json"},
		{"manifest", []string{"-o", "manifest", "--priority-class", "low", "-n", "surge", "--image", "example.com/pause:3"}, 0, "drain-manifest.yaml"},
		{"without require-absorb", []string{"--require-absorb=false"}, 0, "drain.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"drain", "n1", "--snapshot", clitest.DrainSnapshot}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestDrain_IgnoresNodeImages(t *testing.T) {
	t.Parallel()
	snapshot, err := os.ReadFile(clitest.DrainSnapshot)
	if err != nil {
		t.Fatal(err)
	}
	node := `
---
apiVersion: v1
kind: Node
metadata: {name: n9}
status: {images: [{names: ["example.com/pause:3.9"]}]}
`
	code, out, errs := clitest.Invoke(t, string(snapshot)+node, "drain", "n1", "--snapshot", "-", "-o", "manifest")
	if code != 2 || out != "" || !strings.Contains(errs, "--image is required") {
		t.Errorf("exit code %d, stderr %q, got %q", code, errs, out)
	}
}

func TestDrain_ModeFromClasses(t *testing.T) {
	t.Parallel()
	tests := []struct {
		name, reason string
		classes      func(string) string
		args         []string
		want         string
	}{
		{"one class does not set it", "every class of the node must set wholeNodeReservation", func(s string) string { return s }, nil, "A drain-sized one"},
		{"every class sets it", "the other class does not contain the node", func(s string) string { return strings.Replace(s, "type: m4", "type: m8", 1) }, nil,
			"Every class of the node asks for a whole-node placeholder: dc1"},
		{"flag disables it", "the flag overrides the classes", func(s string) string { return strings.Replace(s, "type: m4", "type: m8", 1) }, []string{"--whole-node=false"}, "A drain-sized one"},
		{"flag enables it", "the flag overrides the classes", func(s string) string { return s }, []string{"--whole-node"}, "A whole-node one"},
		{"no class, no whole node", "the default is off", func(string) string { return "" }, nil, "A drain-sized one"},
	}
	text, err := os.ReadFile(clitest.DrainClasses)
	if err != nil {
		t.Fatal(err)
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, tt.classes(string(text)), append([]string{"drain", "n1", "--snapshot", clitest.DrainSnapshot, "--snapshot", "-"}, tt.args...)...)
			if code != 1 || errs != "" || !strings.Contains(out, tt.want) {
				t.Errorf("%s: exit code %d, stderr %q, want %q in\n%s", tt.reason, code, errs, tt.want, out)
			}
		})
	}
}

// elsewhereOnly is a snapshot whose only Pod is not on n1.
const elsewhereOnly = `
apiVersion: v1
kind: Node
metadata: {name: n1}
---
apiVersion: v1
kind: Pod
metadata: {name: a, namespace: shop}
spec: {nodeName: n2, containers: [{name: a}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: a, namespace: shop}
`

func TestDrain_EmptyNode(t *testing.T) {
	t.Parallel()
	snapshot := elsewhereOnly
	code, out, errs := clitest.Invoke(t, snapshot, "drain", "n1", "--snapshot", "-")
	if code != 0 || out != "The drain of n1 can go ahead: no Pod needs to move.\n" {
		t.Errorf("exit code %d, stderr %q, got %q", code, errs, out)
	}
	code, out, errs = clitest.Invoke(t, snapshot, "drain", "n1", "--snapshot", "-", "-o", "manifest", "--image", "pause")
	if code != 0 || out != "" || !strings.Contains(errs, "nothing to reserve") {
		t.Errorf("exit code %d, stderr %q, got %q", code, errs, out)
	}
}

func TestDrain_UnreservableResource(t *testing.T) {
	t.Parallel()
	snapshot := `
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "4"}}
---
apiVersion: v1
kind: Pod
metadata: {name: a, namespace: shop}
spec: {nodeName: n1, containers: [{name: a, resources: {requests: {example.com/gpu: "1"}}}]}
`
	for _, tt := range []struct {
		args []string
		code int
		want string
	}{
		{nil, 1, "the placeholder cannot request example.com/gpu: the node has none left"},
		{[]string{"--require-absorb=false"}, 0, "the placeholder cannot request example.com/gpu: the node has none left"},
		{[]string{"-o", "manifest", "--image", "pause"}, 1, "example.com/gpu: the node's allocatable minus its DaemonSet and static Pods is 0, so none can be reserved"},
	} {
		code, out, errs := clitest.Invoke(t, snapshot, append([]string{"drain", "n1", "--snapshot", "-"}, tt.args...)...)
		if code != tt.code || !strings.Contains(out+errs, tt.want) {
			t.Errorf("%v: exit code %d, stderr %q, got %q", tt.args, code, errs, out)
		}
	}
}

func TestDrain_InvalidUsage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		args   []string
		stderr string
	}{
		{"no node", nil, "specify the node to drain: affinityctl drain NODE"},
		{"unknown node", []string{"n9", "--snapshot", clitest.DrainSnapshot}, `node "n9" not found`},
		{"a label that the node lacks", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--require-same", "rack"}, "node n1 has no label rack"},
		{"a limit without a quantity", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--limit", "cpu"}, `--limit "cpu" is not RESOURCE=QUANTITY`},
		{"a limit given twice", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--limit", "cpu=1,cpu=2"}, "--limit lists cpu twice"},
		{"a limit with an empty part", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--limit", "cpu=1,"}, `--limit "" is not RESOURCE=QUANTITY`},
		{"hostname label", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--require-same", "kubernetes.io/hostname"}, "no other node has the same hostname"},
		{"a limit of Pods", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--limit", "pods=5"}, "pods is not a resource that a placeholder can request"},
		{"in-use without a limit", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--in-use", "cpu=1"}, "--in-use requires --limit"},
		{"a blank image", []string{"n1", "--snapshot", clitest.DrainSnapshot, "--image", " "}, `--image " " is not a valid image name`},
		{"no image at all", []string{"n1", "--snapshot", clitest.DrainSnapshot, "-o", "manifest", "--image", ""}, `--image "" is not a valid image name`},
		{"invalid namespace", []string{"n1", "--snapshot", clitest.DrainSnapshot, "-n", "a.b"}, `-n "a.b" is not a valid namespace name`},
		{"unknown format", []string{"n1", "-o", "xml"}, "must be one of text, json, yaml, manifest"},
		{"missing snapshot", []string{"n1", "--snapshot", "testdata/none"}, "testdata/none"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, "", append([]string{"drain"}, tt.args...)...)
			if code != 2 || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want 2 and %q", code, errs, tt.stderr)
			}
		})
	}
}

func TestDrain_MalformedSnapshot(t *testing.T) {
	t.Parallel()
	broken := "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\napiVersion: policy/v1\nkind: PodDisruptionBudget\nspec: 7\n"
	code, _, errs := clitest.Invoke(t, broken, "drain", "n1", "--snapshot", "-")
	if code != 2 || !strings.Contains(errs, "standard input: document 2, line 5") {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestDrain_ClusterUnavailable(t *testing.T) {
	t.Parallel()
	if code, _, errs := clitest.Invoke(t, "", "drain", "n1", "--kubeconfig", "testdata/none"); code != 4 || errs == "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestDrain_IncompleteSnapshot(t *testing.T) {
	t.Parallel()
	nodes, _, _ := strings.Cut(elsewhereOnly, "---")
	code, out, errs := clitest.Invoke(t, nodes, "drain", "n1", "--snapshot", "-")
	if code != 2 || out != "" || !strings.Contains(errs, "the snapshot has no Pods, so a drain cannot be simulated") {
		t.Errorf("no Pods: exit code %d, stderr %q, got %q", code, errs, out)
	}
	snapshot := nodes + `
status: {allocatable: {cpu: "4", pods: "9"}}
---
apiVersion: v1
kind: Pod
metadata: {name: surge-n1, namespace: default}
spec: {nodeName: n2, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: a, namespace: shop}
spec:
  nodeName: n1
  priorityClassName: high
  containers: [{name: a}]
  affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, namespaceSelector: {matchLabels: {a: b}}}]}}
`
	for format, wantCode := range map[string]int{"text": 1, "json": 1, "manifest": 0} {
		code, out, errs := clitest.Invoke(t, snapshot, "drain", "n1", "--snapshot", "-", "-o", format, "--image", "pause")
		for _, want := range []string{
			"the snapshot lacks Namespace default, shop: affinity terms with a non-empty namespaceSelector are assumed not to match there",
			"the snapshot lacks PriorityClass high: priority 0 is assumed",
			"the snapshot has no ResourceQuotas: quotas are not checked",
			"the snapshot has no PodDisruptionBudgets: one could still block the drain",
			"Pod default/surge-n1 is already on n2: it is assumed to be this placeholder",
		} {
			if code != wantCode || errs != "" || !strings.Contains(out, want) {
				t.Errorf("-o %s: exit code %d, stderr %q, lacks %q:\n%s", format, code, errs, want, out)
			}
		}
	}
}

func TestDrain_ExistingPlaceholder(t *testing.T) {
	t.Parallel()
	snapshot := elsewhereOnly + "---\napiVersion: v1\nkind: Pod\nmetadata: {name: surge-n1, namespace: default}\nspec: {nodeName: n1, containers: [{name: a}]}\n"
	const want = `.reschedulable == [] and .machines == [] and any(.notes[]; contains("default/surge-n1 is already on n1"))`
	clitest.ExpectJSON(t, snapshot, 0, want, "drain", "n1", "--snapshot", "-")
}

func TestDrain_Quotas(t *testing.T) {
	t.Parallel()
	quota := func(namespace, pods string) string {
		return "\n---\napiVersion: v1\nkind: ResourceQuota\nmetadata: {name: few, namespace: " + namespace + "}\nstatus: {hard: {pods: \"" + pods + "\"}, used: {pods: \"5\"}}\n"
	}
	snapshot := elsewhereOnly + `---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "4", pods: "9"}}
---
apiVersion: v1
kind: Pod
metadata: {name: b, namespace: shop, ownerReferences: [{apiVersion: apps/v1, kind: ReplicaSet, name: b, controller: true}]}
spec: {nodeName: n1, containers: [{name: b}]}
`
	for _, tt := range []struct {
		name, quota string
		code        int
		want        string // a jq expression
	}{
		{"within quota", quota("shop", "5"), 0, `[.absorb[].node] == ["n2"] and .excluded == []`},
		{"Pod exceeds quota", quota("shop", "3"), 1, `[.elsewhere[] | [.pod, .verdict]] == [["shop/b", "Nowhere"]]`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			if errs := clitest.ExpectJSON(t, snapshot+tt.quota, tt.code, tt.want, "drain", "n1", "--snapshot", "-"); errs != "" {
				t.Errorf("stderr: %s", errs)
			}
		})
	}

	const exceeded = "the placeholder exceeds a quota, so even a new node would not help: quota few: pods"
	code, out, errs := clitest.Invoke(t, snapshot+quota("default", "5"), "drain", "n1", "--snapshot", "-", "--require-absorb")
	if code != 0 || errs != "" || !strings.Contains(out, exceeded) {
		t.Errorf("exit code %d, stderr %q, want 0 and %q in\n%s", code, errs, exceeded, out)
	}

	code, out, errs = clitest.Invoke(t, snapshot+quota("default", "5"), "drain", "n1", "--snapshot", "-", "--require-absorb", "-o", "manifest", "--image", "pause")
	if code != 1 || out != "" || !strings.Contains(errs, "no placeholder for n1 is printed") {
		t.Errorf("-o manifest: exit code %d, stderr %q, got %q", code, errs, out)
	}
}

// kubectl at the end of a pipe would apply the manifest regardless of the exit status.
func TestDrain_RequireAbsorbSuppressesManifest(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "drain", "n1", "--snapshot", clitest.DrainSnapshot, "--require-absorb", "-o", "manifest", "--image", "pause")
	if code != 1 || out != "" || !strings.Contains(errs, "no placeholder for n1 is printed") {
		t.Errorf("exit code %d, stderr %q, got %q", code, errs, out)
	}
}

func TestDrain_Machine(t *testing.T) {
	t.Parallel()
	const want = `any(.machines[]; .pod == "shop/old" and .verdict == "Contended" and .node == null)`
	if errs := clitest.ExpectJSON(t, "", 1, want, "drain", "node-a", "--snapshot", clitest.KaironSnapshot, "--snapshot", clitest.PreviewSnapshot, "--require-absorb"); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
}

func TestDrain_PriorityClass(t *testing.T) {
	t.Parallel()
	for class, want := range map[string]int{"high": 0, "system-node-critical": 0, "hihg": 2} {
		code, _, errs := clitest.Invoke(t, "", "drain", "node-a", "--snapshot", clitest.PreviewSnapshot, "--require-absorb=false", "--priority-class", class)
		if code != want || want != 0 && !strings.Contains(errs, `PriorityClass "hihg" not found`) {
			t.Errorf("%s: exit code %d, %s", class, code, errs)
		}
	}
}

// zones has n1 and n2 in zone a, and n3 in zone b.
const zones = `
apiVersion: v1
kind: Node
metadata: {name: n1, labels: {zone: a}}
---
apiVersion: v1
kind: Node
metadata: {name: n2, labels: {zone: a}}
status: {allocatable: {cpu: "4", pods: "9"}}
---
apiVersion: v1
kind: Node
metadata: {name: n3, labels: {zone: b}}
status: {allocatable: {cpu: "4", pods: "9"}}
---
apiVersion: cozystack.io/v1alpha1
kind: AffinityClass
metadata: {name: dc1}
spec: {nodeSelector: {zone: a}}
---
apiVersion: v1
kind: Pod
metadata: {name: a, namespace: shop, labels: {apps.cozystack.io/affinity-class: dc1}}
spec: {nodeName: n1, containers: [{name: a}]}
`

func TestDrain_PlaceholderStaysInClass(t *testing.T) {
	t.Parallel()
	const restricted = `[.absorb[].node] == ["n2"] and (.narrowing[0] | [.label, .value, .boundBy, .excluded]) == ["zone", "a", "shop/a", ["n3"]]`
	if errs := clitest.ExpectJSON(t, zones, 1, restricted, "drain", "n1", "--snapshot", "-"); errs != "" {
		t.Errorf("stderr: %s", errs)
	}

	const unrestricted = `[.absorb[].node] == ["n2", "n3"] and .excluded == []`
	if errs := clitest.ExpectJSON(t, zones, 1, unrestricted, "drain", "n1", "--snapshot", "-", "--no-require-same"); errs != "" {
		t.Errorf("stderr: %s", errs)
	}
}

// onlyMachine is a snapshot in which n1 runs only a Machine and n2 runs a Pod.
const onlyMachine = `
apiVersion: v1
kind: Node
metadata: {name: n1}
status: {allocatable: {cpu: "4", pods: "9"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Node
metadata: {name: n2}
status: {allocatable: {cpu: "4", pods: "9"}, conditions: [{type: Ready, status: "True"}]}
---
apiVersion: v1
kind: Pod
metadata: {name: far, namespace: shop}
spec: {nodeName: n2, containers: [{name: a}]}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {name: a, namespace: shop}
---
apiVersion: kairon.zyvor.dev/v1alpha1
kind: Machine
metadata: {name: vm, namespace: shop}
spec: {nodeName: n1, resources: {cpu: 2}}
`

func TestDrain_OnlyMachines(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, onlyMachine, "drain", "n1", "--snapshot", "-")
	if code != 0 || errs != "" || !strings.HasPrefix(out, "The drain of n1 can go ahead: 1 Machine needs to move") || !strings.Contains(out, "shop/vm would go to n2") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
	code, out, errs = clitest.Invoke(t, onlyMachine, "drain", "n1", "--snapshot", "-", "-o", "manifest", "--image", "pause")
	if code != 1 || out != "" || !strings.Contains(errs, "it has only Machines to move") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
}

func TestDrain_StoppedMachineDoesNotMove(t *testing.T) {
	t.Parallel()
	snapshot := strings.Replace(onlyMachine, "resources: {cpu: 2}", "powerState: Stopped, resources: {cpu: 8}", 1)
	for _, command := range []string{"drain", "maintain"} {
		if code, out, errs := clitest.Invoke(t, snapshot, command, "n1", "--snapshot", "-", "--require-absorb"); code != 0 || strings.Contains(out, "shop/vm") {
			t.Errorf("%s: exit code %d: %s%s", command, code, out, errs)
		}
	}
}

// The snapshot command in the help must name every kind that the simulation can depend on.
func TestSnapshotHelp_ListsEveryKind(t *testing.T) {
	t.Parallel()
	_, help, _ := clitest.Invoke(t, "", "help", "snapshots")
	words := strings.FieldsFunc(help, func(r rune) bool { return !unicode.IsLetter(r) })
	for _, kind := range state.Kinds(state.New(state.Options{}).Options()) {
		if !slices.Contains(words, kind.Resource) {
			t.Errorf("the help does not list %s", kind.Resource)
		}
	}
}

// stranded adds two Pods to n1, one of which fits on no other node.
const stranded = `
---
apiVersion: v1
kind: Pod
metadata: {name: pinned, namespace: shop}
spec: {nodeName: n1, nodeSelector: {kubernetes.io/hostname: n1}, containers: [{name: a}]}
---
apiVersion: v1
kind: Pod
metadata: {name: free, namespace: shop}
spec: {nodeName: n1, containers: [{name: a}]}
`

func TestDrain_StrandedPods(t *testing.T) {
	t.Parallel()
	for format, wantCode := range map[string]int{"text": 1, "manifest": 0} {
		code, out, errs := clitest.Invoke(t, onlyMachine+stranded, "drain", "n1", "--snapshot", "-", "-o", format, "--image", "pause")
		for _, want := range []string{
			"Pod shop/pinned: no other node fits", "  1 node(s): nodeSelector kubernetes.io/hostname=n1 not satisfied", "  A new node would not help either.",
			"note: move the Machines yourself: kubectl drain does not move them, and a placeholder reserves nothing for them",
			"note: delete the placeholder before the drain, or give it a low priority with --priority-class",
		} {
			if code != wantCode || errs != "" || !strings.Contains(out, want) {
				t.Errorf("-o %s: exit code %d, stderr %q, lacks %q:\n%s", format, code, errs, want, out)
			}
		}
	}
}

func TestDrain_ClassesDisagreeOnWholeNode(t *testing.T) {
	t.Parallel()
	_, out, _ := clitest.Invoke(t, "", "drain", "n1", "--snapshot", clitest.DrainSnapshot, "--snapshot", clitest.DrainClasses)
	if want := "AffinityClass dc1 sets wholeNodeReservation but m4 does not; reserve a whole node with --whole-node"; !strings.Contains(out, want) {
		t.Errorf("lacks %q:\n%s", want, out)
	}
}

func TestDrain_SnapshotWithoutMachines(t *testing.T) {
	t.Parallel()
	without, _, _ := strings.Cut(onlyMachine, "---\napiVersion: kairon")
	const want = "the snapshot has no Machines, although some nodes can run them: Machines that need to move are not shown"
	if _, out, _ := clitest.Invoke(t, without, "drain", "n1", "--snapshot", "-"); strings.Contains(out, want) {
		t.Errorf("unexpected note about Machines without Kairon nodes:\n%s", out)
	}
	with := strings.Replace(without, "{name: n2}", "{name: n2, labels: {kairon.zyvor.dev/capable: \"true\"}}", 1)
	if _, out, _ := clitest.Invoke(t, with, "drain", "n1", "--snapshot", "-"); !strings.Contains(out, want) {
		t.Errorf("lacks %q:\n%s", want, out)
	}
}

// The API server does not validate the quantities of a custom resource, so one tenant's invalid
// Machine or MachineQuota must not make the command fail.
func TestDrain_InvalidMachine(t *testing.T) {
	t.Parallel()
	const world = clitest.SingleNode + `{apiVersion: v1, kind: Node, metadata: {name: n2, labels: {kairon.zyvor.dev/capable: "true"}},
  status: {allocatable: {cpu: "4", pods: "9"}, conditions: [{type: Ready, status: "True"}]}}
---
{apiVersion: v1, kind: Pod, metadata: {name: a, namespace: shop}, spec: {nodeName: n1, containers: [{name: a}]}}
---
{apiVersion: kairon.zyvor.dev/v1, kind: Machine, metadata: {name: m, namespace: other}, spec: {nodeName: n1, MACHINE}}
---
{apiVersion: kairon.zyvor.dev/v1, kind: MachineQuota, metadata: {name: m, namespace: third}, spec: QUOTA}
`
	for _, tt := range []struct{ machine, quota, warns string }{
		{`resources: {cpu: "1"}`, `{maxTotalCpu: "1", maxTotalMemory: 1Ei}`, ""},
		{`resources: {cpu: lots}`, `{maxTotalCpu: lots}`, "spec.maxTotalCpu"},
		{`resources: {cpu: "1e-999999"}`, `{maxTotalCpu: "1e-999999"}`, "spec.resources.cpu"},
		{`resources: {cpu: "1e18"}`, `{maxTotalCpu: [1]}`, "spec.resources.cpu"},
		{`priority: high`, `none`, "spec.priority"},
		{`placement: {affinity: [{}]}`, `{}`, "topologyKey: required"},
	} {
		text := strings.NewReplacer("MACHINE", tt.machine, "QUOTA", tt.quota).Replace(world)
		isValid := tt.warns == ""
		want := `.machines[0] | .pod == "other/m" and .verdict == "Nowhere"`
		if isValid {
			want = `.machines[0] | .pod == "other/m" and .node == "n2"`
		}

		fromFile := clitest.ExpectJSON(t, "", 1, want, "drain", "n1", "--snapshot", clitest.WriteFile(t, text))
		fromCluster := clitest.ExpectJSON(t, "", 1, want, "drain", "n1", "--kubeconfig", apiserver.New(t, text).Kubeconfig(t, ""))
		if !strings.Contains(fromFile, tt.warns) {
			t.Errorf("%+v: stderr %q", tt, fromFile)
		}
		if isValid && fromFile+fromCluster != "" {
			t.Errorf("%+v: unexpected warning: %s%s", tt, fromFile, fromCluster)
		}
	}
}
