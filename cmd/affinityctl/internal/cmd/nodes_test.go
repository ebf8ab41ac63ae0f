package cmd_test

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/nodes"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/root"
)

func TestNodes_Golden(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		name string
		args []string
		file string
	}{
		{"list", nil, "nodes.txt"},
		{"list as JSON", []string{"-o", "json"}, "nodes.json"},
		{"describe", []string{"node-a"}, "node.txt"},
		{"describe as JSON", []string{"node-a", "-o", "json"}, "node.json"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			code, out, errs := clitest.Invoke(t, "", append([]string{"nodes", "--snapshot", clitest.PreviewSnapshot}, tt.args...)...)
			if code != 0 || errs != "" {
				t.Errorf("exit code %d, stderr %q", code, errs)
			}
			clitest.Golden(t, tt.file, out)
		})
	}
}

func TestNodes_NotFound(t *testing.T) {
	t.Parallel()
	if code, _, errs := clitest.Invoke(t, "", "nodes", "node-z", "--snapshot", clitest.PreviewSnapshot); code != 2 || !strings.Contains(errs, `"node-z" not found`) {
		t.Errorf("exit code %d, stderr %q", code, errs)
	}
}

func TestNodes_YAMLMatchesJSON(t *testing.T) {
	t.Parallel()
	for _, args := range [][]string{{"nodes", "--snapshot", clitest.PreviewSnapshot}, {"nodes", "node-a", "--snapshot", clitest.PreviewSnapshot}, {"preview", "-f", clitest.WebManifest, "--snapshot", clitest.PreviewSnapshot}} {
		_, asJSON, _ := clitest.Invoke(t, "", append(args, "-o", "json")...)
		code, asYAML, errs := clitest.Invoke(t, "", append(args, "-o", "yaml")...)
		want, err := yaml.JSONToYAML([]byte(asJSON))
		if code != 0 || err != nil || asYAML != string(want) {
			t.Errorf("%v: exit code %d, %v, %s\n%s", args, code, err, errs, asYAML)
		}
	}
}

// cancelWriter calls cancel once text has been written the given number of times.
type cancelWriter struct {
	buffer bytes.Buffer
	text   string
	times  int
	cancel context.CancelFunc
}

func (u *cancelWriter) Write(text []byte) (int, error) {
	n, err := u.buffer.Write(text)
	if strings.Count(u.String(), u.text) >= u.times {
		u.cancel()
	}
	return n, err
}

func (u *cancelWriter) String() string { return u.buffer.String() }

func TestNodes_Watch(t *testing.T) {
	t.Parallel()
	for format, between := range map[output.Format]string{output.Text: "\n\nNAME", output.YAML: "\n---\nnodes:", output.JSON: "}\n\n{"} {
		t.Run(string(format), func(t *testing.T) {
			cluster := clitest.Serve(t, clitest.PreviewSnapshot)
			ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
			defer cancel()
			out := &cancelWriter{text: between, times: 2, cancel: cancel}
			var errs bytes.Buffer
			cmd := nodes.NewWithInterval(time.Millisecond)
			cmd.SetArgs([]string{"--watch", "-o", string(format), "--kubeconfig", cluster.Kubeconfig(t, "")})
			cmd.SetOut(out)
			if code := root.Execute(ctx, cmd, &errs); code != 0 || errs.Len() > 0 {
				t.Errorf("exit code %d: %s", code, errs.String())
			}
			if shown := strings.Count(out.String(), between); shown < 2 {
				t.Errorf("shown again %d times:\n%s", shown, out.String())
			}
		})
	}
}

func TestNodes_WatchRejectsSnapshot(t *testing.T) {
	t.Parallel()
	code, out, errs := clitest.Invoke(t, "", "nodes", "--watch", "--snapshot", clitest.PreviewSnapshot)
	if code != 2 || out != "" || !strings.Contains(errs, "--watch cannot be used with --snapshot") {
		t.Errorf("exit code %d: %s%s", code, out, errs)
	}
}

func TestNodes_WatchSurvivesErrors(t *testing.T) {
	t.Parallel()
	cluster := clitest.Serve(t, clitest.PreviewSnapshot)
	ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
	defer cancel()
	stderr := &cancelWriter{text: "error: list nodes", times: 2, cancel: cancel}
	cmd := nodes.NewWithInterval(time.Millisecond)
	cmd.SetArgs([]string{"--watch", "--kubeconfig", cluster.Kubeconfig(t, "")})
	cmd.SetOut(&cancelWriter{text: "NAME", times: 1, cancel: func() { cluster.Forbid("nodes") }})
	cmd.SetErr(stderr)
	if code := root.Execute(ctx, cmd, stderr); code != 0 || strings.Count(stderr.String(), "error: list nodes") < 2 {
		t.Errorf("exit code %d: %s", code, stderr.String())
	}
}
