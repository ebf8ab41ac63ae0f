package cmd_test

import (
	"bytes"
	"compress/gzip"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

func TestPreview_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"text", []string{"-f", clitest.WebManifest}, 0, "preview.txt"},
		{"JSON", []string{"-f", clitest.WebManifest, "--replicas", "1", "-o", "json"}, 0, "preview.json"},
		{"a third replica finds no room", []string{"-f", clitest.WebManifest, "--replicas", "3"}, 3, "preview-full.txt"},
		{"explain", []string{"-f", clitest.UnschedulableManifest, "--explain"}, 1, "preview-explain.txt"},
		{"Unsatisfiable outranks NoCapacity", []string{"-f", clitest.WebManifest, "-f", clitest.UnschedulableManifest, "--replicas", "3"}, 1, "preview-worst.txt"},
		{"a node that is named is the only candidate", []string{"-f", clitest.WebManifest, "--node", "node-a"}, 3, "preview-node.txt"},
		{"binary affinity tiers", []string{"-f", clitest.BinaryPodsManifest, "--snapshot", clitest.TagsSnapshot}, 0, "preview-tiers.txt"},
		{"binary affinity tiers as JSON", []string{"-f", clitest.BinaryPodsManifest, "--snapshot", clitest.TagsSnapshot, "-o", "json"}, 0, "preview-tiers.json"},
		{"preference without effect", []string{"-f", clitest.BinaryPodsManifest, "--snapshot", clitest.TagsSnapshot, "--node", "node-a", "--node", "node-e"}, 0, "preview-no-choice.txt"},
		{"first Pod of a group", []string{"-f", "testdata/preview/first.yaml"}, 1, "preview-first.txt"},
		{"required tag allows only full nodes", []string{"-f", clitest.RequiredManifest, "--snapshot", clitest.TagsSnapshot}, 3, "preview-required.txt"},
		{"priority override", []string{"-f", clitest.WebManifest, "-f", clitest.UnschedulableManifest, "--priority", "Pod/nowhere=5"}, 1, "preview-priority.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"preview", "--snapshot", clitest.PreviewSnapshot}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestPreview_Volumes(t *testing.T) {
	t.Parallel()
	const volume, db = "testdata/preview/volume.yaml", "testdata/preview/db.yaml"
	for _, tt := range []struct {
		name     string
		snapshot string
		code     int
		file     string
	}{
		{"bound volume restricts the zone", volume, 0, "preview-volume.txt"},
		{"missing claim", clitest.PreviewSnapshot, 1, "preview-unread.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", "preview", "--snapshot", tt.snapshot, "-f", db)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestPreview_InvalidUsage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		args   []string
		code   int
		stderr string
	}{
		{"nothing to place", nil, 2, "nothing to preview"},
		{"files without a Pod", []string{"-f", clitest.PreviewSnapshot + ".none"}, 2, "dump.yaml.none"},
		{"unknown profile", []string{"-f", clitest.WebManifest, "--profile", "Fast"}, 2, `profile "Fast"`},
		{"a priority without a number", []string{"-f", clitest.WebManifest, "--priority", "web=high"}, 2, "OBJECT=NUMBER"},
		{"priority for an unknown object", []string{"-f", clitest.WebManifest, "--priority", "api=1"}, 2, "api: no such object"},
		{"invalid reasons", []string{"-f", clitest.WebManifest, "--reasons", "few"}, 2, "must be a positive number or all"},
		{"negative replicas", []string{"-f", clitest.WebManifest, "--replicas", "-1"}, 2, "must not be negative"},
		{"too many replicas", []string{"-f", clitest.WebManifest, "--replicas", "2000000000"}, 2, "Deployment web: 2000000000 Pods are too many to place at once"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, _, errs := clitest.Invoke(t, "", append([]string{"preview", "--snapshot", clitest.PreviewSnapshot}, tt.args...)...)
			if code != tt.code || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want %d and %q", code, errs, tt.code, tt.stderr)
			}
		})
	}
}

func TestPreview_InvalidSchedulerConfig(t *testing.T) {
	t.Parallel()
	const text = "apiVersion: kubescheduler.config.k8s.io/v1\nkind: KubeSchedulerConfiguration\nprofiles:\n- plugins:\n    score:\n      enabled:\n      - name: ImageLocality\n        weight: 5\n"
	for _, tt := range []struct{ right, wrong, want string }{
		{"ImageLocality", "ImageLocalty", `line 7: profiles[0].plugins.score.enabled[0].name: Unsupported value: "ImageLocalty"`},
		{"weight: 5", "weight: 0", "line 8: profiles[0].plugins.score.enabled[0].weight: Invalid value: 0"},
		{"weight: 5", "weight: 5000000000", "line 8: profiles[0].plugins.score.enabled[0].weight: "},
		{"/v1\n", "/v1beta3\n", "line 1: kubescheduler.config.k8s.io/v1beta3 KubeSchedulerConfiguration is not supported"},
	} {
		file := filepath.Join(t.TempDir(), "scheduler.yaml")
		if err := os.WriteFile(file, []byte(strings.Replace(text, tt.right, tt.wrong, 1)), 0o600); err != nil {
			t.Fatal(err)
		}
		code, _, errs := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--snapshot", clitest.PreviewSnapshot, "--scheduler-config", file)
		if code != 2 || !strings.Contains(errs, file+": document 1, "+tt.want) {
			t.Errorf("%s: exit code %d, stderr %q", tt.wrong, code, errs)
		}
	}
}

// A Pod that kube-scheduler cannot parse must not hide the other pending Pods.
func TestPreview_UnparsablePendingPod(t *testing.T) {
	t.Parallel()
	waits := func(name, spec string) string {
		return "---\napiVersion: v1\nkind: Pod\nmetadata: {namespace: shop, name: " + name + "}\nspec: {containers: [{name: c}]" + spec + "}\n"
	}
	more := waits("fine", "") + waits("stuck", `, affinity: {nodeAffinity: {preferredDuringSchedulingIgnoredDuringExecution: [{weight: 1, preference: {matchExpressions: [{key: ver, operator: Gt, values: ["150.1"]}]}}]}}`)
	const want = `any(.items[]; .object.name == "fine" and .verdict == "Fits") and
		any(.items[]; .object.name == "stuck" and .verdict == "Unsatisfiable" and (.reasons | tostring | contains("cannot parse")))`
	clitest.ExpectJSON(t, more, 1, want, "preview", "--pending", "--snapshot", clitest.PreviewSnapshot, "--snapshot", "-")
}

func TestPreview_MalformedSnapshot(t *testing.T) {
	t.Parallel()
	broken := "apiVersion: v1\nkind: Namespace\nmetadata: {name: shop}\n---\napiVersion: v1\nkind: Node\nspec: {taints: 7}\n"
	code, _, errs := clitest.Invoke(t, broken, "preview", "-f", clitest.WebManifest, "--snapshot", "-")
	if code != 2 || !strings.Contains(errs, "standard input: document 2, line 5") {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestPreview_GzipSnapshot(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile(clitest.PreviewSnapshot)
	if err != nil {
		t.Fatal(err)
	}
	var packed bytes.Buffer
	w := gzip.NewWriter(&packed)
	if _, err := w.Write(text); err != nil {
		t.Fatal(err)
	}
	if err := w.Close(); err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "dump.yaml.gz"), packed.Bytes(), 0o600); err != nil {
		t.Fatal(err)
	}
	_, want, _ := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--snapshot", clitest.PreviewSnapshot)
	code, got, errs := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--snapshot", dir)
	if code != 0 || got != want {
		t.Errorf("exit code %d, stderr %q, got\n%s\nwant\n%s", code, errs, got, want)
	}
}

func TestPreview_ClusterUnavailable(t *testing.T) {
	t.Parallel()
	if code, _, errs := clitest.Invoke(t, "", "preview", "-f", clitest.WebManifest, "--kubeconfig", "testdata/none"); code != 4 || errs == "" {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestPreview_MisspelledMachineValue(t *testing.T) {
	t.Parallel()
	const set = `{apiVersion: kairon.zyvor.dev/v1, kind: MachineSet, metadata: {name: web}, spec: {replicas: 2, template: {spec: {placement: {tolerations: [{operator: Exist}]}}}}}`
	const said = `unknown value "spec.template.spec.placement.tolerations[0].operator: Exist": did you mean "Exists"?`
	code, out, errs := clitest.Invoke(t, set, "preview", "-f", "-", "--snapshot", clitest.KaironSnapshot)
	if code != 0 || !strings.Contains(errs, said) || !strings.HasPrefix(out, "MachineSet default/web can run 2 Machines.") {
		t.Errorf("exit code %d, stderr %q:\n%s", code, errs, out)
	}
	if code, _, errs := clitest.Invoke(t, set, "preview", "-f", "-", "--snapshot", clitest.KaironSnapshot, "--strict"); code != 2 || !strings.Contains(errs, said) {
		t.Errorf("--strict: exit code %d, stderr %q", code, errs)
	}
}

func TestPreview_Kinds(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		code int
		file string
	}{
		{"DaemonSet includes cordoned nodes", []string{"-f", "testdata/preview/daemonset.yaml", "--snapshot", clitest.PreviewSnapshot}, 3, "preview-daemonset.txt"},
		{"replicas leave a DaemonSet as it is", []string{"-f", "testdata/preview/daemonset.yaml", "--snapshot", clitest.PreviewSnapshot, "--replicas", "9"}, 3, "preview-daemonset.txt"},
		{"a Machine needs a node that is ready", []string{"-f", "testdata/preview/machine.yaml", "--snapshot", clitest.KaironSnapshot}, 0, "preview-machine.txt"},
		{"third Machine exceeds the quota", []string{"-f", "testdata/preview/machine.yaml", "--snapshot", clitest.KaironSnapshot, "--replicas", "3"}, 3, "preview-machines.txt"},
		{"replicas of a Pod", []string{"-f", clitest.UnschedulableManifest, "--snapshot", clitest.PreviewSnapshot, "--replicas", "2", "--node", "node-b"}, 1, "preview-copies.txt"},
		{"PriorityClass", []string{"-f", "testdata/preview/classes.yaml", "--snapshot", clitest.PreviewSnapshot}, 3, "preview-classes.txt"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"preview"}, tt.args...)...)
			if code != tt.code || errs != "" {
				t.Errorf("exit code %d, want %d; stderr %q", code, tt.code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestPreview_IncompleteSnapshot(t *testing.T) {
	t.Parallel()
	const (
		node      = "apiVersion: v1\nkind: Node\nmetadata: {name: a}\nstatus: {allocatable: {cpu: 4, pods: 10}}\n---\n"
		selecting = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: zone, labelSelector: {}, namespaceSelector: {matchLabels: {team: a}}}]}}"
		running   = "apiVersion: v1\nkind: Pod\nmetadata: {name: b, namespace: bank}\nspec: {nodeName: a}\n---\n"
		wary      = "apiVersion: v1\nkind: Pod\nmetadata: {name: w, namespace: bank}\nspec: {nodeName: a, " + selecting + "}\n---\n"
		quota     = "apiVersion: v1\nkind: ResourceQuota\nmetadata: {name: q, namespace: other}\n---\n"
		bank      = "apiVersion: v1\nkind: Namespace\nmetadata: {name: bank}\n---\napiVersion: v1\nkind: Namespace\nmetadata: {name: default}\n---\n"
		plain     = "apiVersion: v1\nkind: Pod\nmetadata: {name: p}\n"
	)
	for _, tt := range []struct {
		name, snapshot, pod string
		notes               []string
		code                int
	}{
		{"complete snapshot", node + running + bank + quota + clitest.Class("dc1", inDC1), plain + "spec: {" + selecting + "}", nil, 0},
		{"unneeded kinds are missing", node + running + quota, plain, nil, 0},
		{"Pods", node + quota, plain, []string{"no Pods: every node is assumed to be empty"}, 0},
		{"quotas", node + running, plain, []string{"no ResourceQuotas: quotas are not checked"}, 0},
		{"namespaces selected by the Pod", node + running + quota, plain + "spec: {" + selecting + "}", []string{"lacks Namespace bank, default"}, 1},
		{"namespaces selected by an existing Pod", node + wary + quota, plain, []string{"lacks Namespace bank, default"}, 1},
		{"the priority class", node + running + quota, plain + "spec: {priorityClassName: gold}", []string{"has no PriorityClasses"}, 1},
	} {
		t.Run(tt.name, func(t *testing.T) {
			file := clitest.WriteFile(t, tt.snapshot)
			code, out, errs := clitest.Invoke(t, tt.pod, "preview", "-f", "-", "--snapshot", file)
			if code != tt.code || errs != "" || strings.Count(out, "note: ") != len(tt.notes) {
				t.Errorf("exit code %d, stderr %q, want %d and %d notes:\n%s", code, errs, tt.code, len(tt.notes), out)
			}
			for _, note := range tt.notes {
				if !strings.Contains(out, note) {
					t.Errorf("no note says %q:\n%s", note, out)
				}
			}
		})
	}
}

func TestPreview_UnusableInput(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name   string
		args   []string
		stderr string
	}{
		{"unknown node", []string{"-f", clitest.WebManifest, "--snapshot", clitest.PreviewSnapshot, "--node", "node-a", "--node", "node-z"}, `node "node-z" not found`},
		{"a snapshot without nodes", []string{"-f", clitest.WebManifest, "--snapshot", clitest.WebManifest}, "the snapshot has no Nodes"},
		{"standard input for both", []string{"-f", "-", "--snapshot", "-"}, "can be read only once"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"preview"}, tt.args...)...)
			if code != 2 || out != "" || !strings.Contains(errs, tt.stderr) {
				t.Errorf("exit code %d, stderr %q; want 2 and %q", code, errs, tt.stderr)
			}
		})
	}
}

func TestPreview_SnapshotNamesAndNamespaces(t *testing.T) {
	t.Parallel()
	const (
		node = "apiVersion: v1\nkind: Node\nmetadata: {name: a, labels: {kubernetes.io/hostname: a}}\nstatus: {allocatable: {cpu: 4, pods: 10}}\n---\n"
		db   = "apiVersion: v1\nkind: Pod\nmetadata: {name: db, labels: {app: db}}\nspec: {nodeName: a}\n"
		near = "apiVersion: v1\nkind: Pod\nmetadata: {name: web}\nspec: {affinity: {podAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [" +
			"{topologyKey: kubernetes.io/hostname, labelSelector: {matchLabels: {app: db}}}]}}}\n"
	)
	if code, out, errs := clitest.Invoke(t, near, "preview", "-f", "-", "--snapshot", clitest.WriteFile(t, node+db)); code != 0 || errs != "" {
		t.Errorf("Pods without a namespace must share the default one: exit code %d, stderr %q\n%s", code, errs, out)
	}
	nameless := strings.Replace(db, "name: db", "generateName: db-", 1)
	code, _, errs := clitest.Invoke(t, near, "preview", "-f", "-", "--snapshot", clitest.WriteFile(t, node+nameless))
	if code != 2 || !strings.Contains(errs, "Pod has no metadata.name") || !strings.Contains(errs, "document 2") {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestPreview_SnapshotWithoutPods(t *testing.T) {
	t.Parallel()
	const node = `{apiVersion: v1, kind: Node, metadata: {name: n1}, status: {allocatable: {cpu: "4", pods: "9"}, conditions: [{type: Ready, status: "True"}]}}`
	const running = "\n---\n{apiVersion: v1, kind: Pod, metadata: {name: other}, spec: {nodeName: n1, containers: [{name: c}]}}"
	const pod = "{apiVersion: v1, kind: Pod, metadata: {name: web}, spec: {containers: [{name: c}]}}"
	for _, tt := range []struct {
		name, snapshot, flag string
		wantCode             int
		wantNote             bool
	}{
		{"by default", node, "--strict=false", 0, true},
		{"strict", node, "--strict", 1, true},
		{"strict with Pods", node + running, "--strict", 0, false},
	} {
		t.Run(tt.name, func(t *testing.T) {
			want := fmt.Sprintf(`[.items[].verdict] == ["Fits"] and any(.notes[]?; contains("has no Pods")) == %t`, tt.wantNote)
			clitest.ExpectJSON(t, pod, tt.wantCode, want, "preview", "-f", "-", "--snapshot", clitest.WriteFile(t, tt.snapshot), tt.flag)
		})
	}
}
