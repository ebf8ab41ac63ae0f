package cmd_test

import (
	"os"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// headlines returns the unindented lines of the output: the answer, one per result, and the notes.
func headlines(text string) []string {
	var lines []string
	for line := range strings.Lines(text) {
		if line != "\n" && !strings.HasPrefix(line, " ") && !strings.Contains(line, "the snapshot has no ResourceQuotas") {
			lines = append(lines, strings.TrimSpace(line))
		}
	}
	return lines
}

func TestPreview_ExistingObjects(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.PreviewSnapshot)
	waiting, err := os.ReadFile("testdata/preview/pending.yaml")
	if err != nil {
		t.Fatal(err)
	}
	for document := range strings.SplitSeq(string(waiting), "\n---\n") {
		object, err := yaml.YAMLToJSON([]byte(document))
		if err != nil {
			t.Fatal(err)
		}
		cluster.Add(t, object)
	}
	pods, machines := cluster.Kubeconfig(t, "shop"), clitest.Serve(t, clitest.KaironSnapshot).Kubeconfig(t, "shop")
	for _, tt := range []struct {
		name    string
		cluster string
		args    []string
		code    int
		want    []string
	}{
		{"a Pod's own resources are freed", pods, []string{"pod/db"}, 0, []string{"Pod shop/db can be scheduled.", "Pod shop/db: Fits, 2 of 4 nodes, KubeScheduler would choose node-a (2 nodes tied)"}},
		{"its node is left out", pods, []string{"pods/db", "--elsewhere"}, 0, []string{"Pod shop/db can be scheduled.", "Pod shop/db: Fits, 1 of 3 nodes, KubeScheduler would choose node-b"}},
		{"a Machine", machines, []string{"machine/old"}, 0, []string{"Machine shop/old can be scheduled.", "Machine shop/old: Fits, 1 of 2 nodes, LeastLoaded would choose node-a"}},
		{"a Machine without its node", machines, []string{"machine/old", "--elsewhere"}, 1, []string{"Machine shop/old cannot be scheduled.", "Machine shop/old: Unsatisfiable, 0 of 1 nodes"}},
		{"pending Pods in the scheduler's order", pods, []string{"--pending"}, 3, []string{
			"1 of 3 waiting Pods cannot be scheduled.",
			"Pod shop/later: NoCapacity, 0 of 4 nodes, 2 cpu short",
			"Pod shop/first, shop/earlier would go to node-b.",
			"note: skipped 1 Pod(s) that are blocked by scheduling gates",
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"preview", "--kubeconfig", tt.cluster}, tt.args...)...)
			if diff := cmp.Diff(tt.want, headlines(out)); diff != "" || code != tt.code || errs != "" {
				t.Errorf("exit code %d, %s (-want +got):\n%s", code, errs, diff)
			}
		})
	}
}

func TestPreview_NothingPending(t *testing.T) {
	t.Parallel()
	code, out, _ := clitest.Invoke(t, "", "preview", "--pending", "--snapshot", clitest.PreviewSnapshot)
	if code != 0 || out != "No Pod or Machine is waiting for a node.\n" {
		t.Errorf("exit code %d: %s", code, out)
	}
	nodesOnly := clitest.WriteFile(t, "apiVersion: v1\nkind: Node\nmetadata: {name: a}\n")
	if code, out, errs := clitest.Invoke(t, "", "preview", "--pending", "--snapshot", nodesOnly); code != 2 || !strings.Contains(errs, "no Pods") {
		t.Errorf("a snapshot without Pods: exit code %d: %s%s", code, out, errs)
	}
}

func TestPreview_ExistingObjectsInvalidUsage(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		args []string
		want string
	}{
		{[]string{"pod/nope", "-n", "shop"}, "pod/nope not found in namespace shop"},
		{[]string{"deployment/web"}, "deployment/web not found in namespace default"},
		{[]string{"db"}, "specify files with -f"},
		{[]string{"pod/db", "--pending"}, "specify only one of"},
		{[]string{"pod/db", "-f", clitest.WebManifest}, "specify only one of"},
		{[]string{"--pending", "--elsewhere"}, "--elsewhere requires pod/NAME"},
		{[]string{"pod/db", "-n", "shop", "--replicas", "2"}, "--replicas applies only to manifests"},
	} {
		code, _, errs := clitest.Invoke(t, "", append([]string{"preview", "--snapshot", clitest.PreviewSnapshot}, tt.args...)...)
		if code != 2 || !strings.Contains(errs, tt.want) {
			t.Errorf("%v: exit code %d, %q, want %q", tt.args, code, errs, tt.want)
		}
	}
}

func TestPreview_ExplainsExistingWorkloadOnce(t *testing.T) {
	t.Parallel()
	spec := "nodeSelector: {zone: a}, " + cpu("1")
	workload := controller("ReplicaSet", spec, "selector: {matchLabels: {app: app}}", "")
	snapshot := threeNodes + namespace("shop", injecting, "affinity.cozystack.io/default-class: dc2") + workload + running("ReplicaSet", "", spec)
	change := strings.Replace(workload, "spec: {template", "spec: {replicas: 2, template", 1)

	code, out, errs := clitest.Invoke(t, change, "preview", "-f", "-", "--snapshot", clitest.WriteFile(t, snapshot))
	if code != 1 || !strings.HasPrefix(out, "ReplicaSet shop/app ") || strings.Count(out, "conflicts with") != 1 {
		t.Errorf("exit code %d, want 1 and the denial once:\n%s%s", code, out, errs)
	}
}

// The preview and the scan of the change both read the snapshot.
func TestPreview_ExistingWorkloadWithSnapshotOnStdin(t *testing.T) {
	t.Parallel()
	const dir = "internal/cases/testdata/preview/attached-disk/"
	code, out, errs := clitest.Invoke(t, clitest.ReadSnapshot(t, dir+"snapshot.yaml"), "preview", "-f", dir+"change.yaml", "--snapshot", "-")
	if code != 1 || !strings.HasPrefix(out, "Deployment notes/wiki cannot run all its Pods: new Pods would stay Pending.\n\nits rollout would stall") || strings.Contains(out, "Fits") {
		t.Errorf("exit code %d:\n%s%s", code, out, errs)
	}
}
