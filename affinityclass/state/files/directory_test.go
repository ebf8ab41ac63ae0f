package files_test

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

func TestRead_Directory(t *testing.T) {
	const pod = "apiVersion: v1\nkind: Pod\nmetadata: {name: a}\n"
	t.Chdir(t.TempDir())
	for name, text := range map[string]string{
		"repo/.git/a.yaml": pod, "repo/.github/ci.yaml": "on: push", "repo/.sops.yaml": "creation_rules: []", "repo/README.md": "# Apps",
		"repo/apps/tests/b.yaml": pod, "repo/apps/web/c.yaml": pod,
		"repo/chart/Chart.yaml": "name: web", "repo/chart/templates/pod.yaml": "apiVersion: v1\nkind: {{ .Kind }}",
		"repo/prod/kustomization.yaml": "resources: [d.yaml]", "repo/prod/d.yaml": pod, "repo/top.yaml": pod,
	} {
		if err := os.MkdirAll(filepath.Dir(name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(name, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	hidden, foreign := files.Skipped{Path: "repo/.github", Reason: files.SkippedHidden}, files.Skipped{Path: "repo/.sops.yaml", Reason: files.SkippedForeign}
	chart, kustomization := files.Skipped{Path: "repo/chart", Reason: files.SkippedChart}, files.Skipped{Path: "repo/prod/kustomization.yaml", Reason: files.SkippedKustomization}
	for _, tt := range []struct {
		name    string
		flat    bool
		options files.DirectoryOptions
		read    string
		skipped []files.Skipped
	}{
		{name: "recursive", read: "b c d top", skipped: []files.Skipped{hidden, foreign, chart, kustomization}},
		{
			name: "not recursive", flat: true, options: files.DirectoryOptions{Exclude: []string{".*", "chart", "prod"}},
			read: "top", skipped: []files.Skipped{{Path: "repo/apps", Reason: files.SkippedSubdirectory}},
		},
		{
			name: "without kustomized files", options: files.DirectoryOptions{SkipKustomized: true, Exclude: []string{".*", "./repo/chart/"}},
			read: "b c top", skipped: []files.Skipped{kustomization, {Path: "repo/prod/d.yaml", Reason: files.SkippedKustomized}},
		},
		{name: "patterns", options: files.DirectoryOptions{Exclude: []string{".*", "chart", "prod/**", "repo/**/tests", "web/*.json"}}, read: "c top"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			var skipped []files.Skipped
			tt.options.OnSkip = func(entries []files.Skipped) { skipped = append(skipped, entries...) }
			documents, err := files.Source{Recursive: !tt.flat, Directories: &tt.options}.Read([]string{"repo"})
			var read []string
			for _, d := range documents {
				read = append(read, strings.TrimSuffix(filepath.Base(d.File), ".yaml"))
			}
			if got := strings.Join(read, " "); err != nil || got != tt.read {
				t.Errorf("read %q, error %v; want %q", got, err, tt.read)
			}
			if diff := cmp.Diff(tt.skipped, skipped); diff != "" {
				t.Errorf("skipped: wanted (-), got (+):\n%s", diff)
			}
		})
	}
	for _, path := range []string{"repo/.sops.yaml", "repo/.github", "repo/chart"} {
		if _, err := (files.Source{}).Read([]string{path}); err == nil {
			t.Errorf("%s has no objects, but reading it succeeded", path)
		}
	}
}

func TestLoader_MisspelledKind(t *testing.T) {
	for object, hint := range map[string]string{
		"cozystack.io/v1alpha1 AffinityClas":       `"AffinityClass"`,
		"cozystack.io/v1alpha1 affinityexemption":  `"AffinityExemption"`,
		"cozystak.io/v1alpha1 AffinityClass":       "cozystack.io/v1alpha1",
		"apps.cozystack.io/v1alpha1 AffinityClass": "cozystack.io/v1alpha1",
		"cozystack.io/v1alpha1 Tenant":             "apps.cozystack.io/v1alpha1",
		"v1 Nodes":                                 `"Node"`,
		"v1 PodDisruptionBudget":                   "policy/v1",
		"apps/v1 Replicaset":                       `"ReplicaSet"`,
		"cozystack.io/v1alpha1 WorkloadMonitor":    "",
		"apps.cozystack.io/v1alpha1 Redis":         "",
		"longhorn.io/v1beta2 Node":                 "",
		"capsule.clastix.io/v1beta2 Tenant":        "",
		"v1 ConfigMap":                             "",
	} {
		version, kind, _ := strings.Cut(object, " ")
		source := files.Source{Stdin: strings.NewReader("apiVersion: " + version + "\nkind: " + kind + "\nmetadata: {name: a}\n")}
		err := source.Each([]string{"-"}, files.NewLoader(state.New(state.Options{})).Add)
		if (err != nil) != (hint != "") || err != nil && !strings.HasSuffix(err.Error(), " "+hint+"?") {
			t.Errorf("%s: got %v, want the hint %q", object, err, hint)
		}
	}
}

func TestLoader_UnknownKindInKubernetesGroup(t *testing.T) {
	const object = "{apiVersion: v1, kind: Server, metadata: {name: a}}\n---\n"
	loader := files.NewLoader(state.New(state.Options{}))
	err := files.Source{Stdin: strings.NewReader(object + object)}.Each([]string{"-"}, loader.Add)
	if err != nil || len(loader.Findings) != 1 || loader.Findings[0].Problem != state.UnknownValue {
		t.Errorf("got %v, %v", loader.Findings, err)
	}
}
