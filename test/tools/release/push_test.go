package main

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

func TestPushWorkingTree_PushesUncommittedChangesUnderNewTags(t *testing.T) {
	root := t.TempDir()
	if err := writeSampleProject(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	served := httptest.NewServer(registry.New())
	defer served.Close()
	target := strings.TrimPrefix(served.URL, "http://") + "/project"
	var out strings.Builder
	for _, edit := range []string{"first", "second"} {
		source := strings.Replace(sampleProgram, "version ", edit, 1)
		if err := os.WriteFile(filepath.Join(root, "cmd", server, "main.go"), []byte(source), 0o644); err != nil {
			t.Fatal(err)
		}
		if err := pushWorkingTree(t.Context(), &out, root, target, []string{"linux/arm64"}); err != nil {
			t.Fatal(err)
		}
	}
	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 4 || lines[0] == lines[2] || lines[1] != lines[3] {
		t.Fatalf("want two server images and the same client image twice, got:\n%s", &out)
	}
	for _, line := range lines {
		fields := strings.Fields(line)
		tag, err := name.NewTag(target + "/" + fields[0] + ":" + fields[1])
		if err != nil {
			t.Fatal(err)
		}
		if found, err := remote.Head(tag); err != nil || found.Digest.String() != fields[2] {
			t.Errorf("%s: got %v, %v, want digest %s", tag, found, err, fields[2])
		}
	}
}

func TestPushWorkingTree_RejectsBadArguments(t *testing.T) {
	for _, tt := range []struct{ repository, platform, want string }{
		{"127.0.0.1:1/Upper Case", "linux/amd64", "REPOSITORY"},
		{"127.0.0.1:1/project", "darwin/arm64", "only for Linux"},
	} {
		err := pushWorkingTree(t.Context(), t.Output(), t.TempDir(), tt.repository, []string{tt.platform})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s %s: got %v, want an error with %q", tt.repository, tt.platform, err, tt.want)
		}
	}
}
