package main

import (
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/registry"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/validate"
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

// The source directory is empty, so a build would fail with another error.
func TestPushWorkingTree_ChecksPermissionBeforeBuilding(t *testing.T) {
	for _, readOnly := range []string{server, client} {
		t.Run(readOnly, func(t *testing.T) {
			open := registry.New()
			served := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
				if r.Method == http.MethodPost && strings.Contains(r.URL.Path, readOnly) {
					w.WriteHeader(http.StatusForbidden)
					return
				}
				open.ServeHTTP(w, r)
			}))
			defer served.Close()
			target := strings.TrimPrefix(served.URL, "http://") + "/project"

			err := pushWorkingTree(t.Context(), t.Output(), t.TempDir(), target, []string{"linux/amd64"})

			want := "cannot push to " + target + "/" + readOnly
			if err == nil || !strings.Contains(err.Error(), want) {
				t.Errorf("got %v, want an error with %q", err, want)
			}
		})
	}
}

func TestPushWorkingTree_RejectsBadArguments(t *testing.T) {
	for _, tt := range []struct{ repository, platform, want string }{
		{"127.0.0.1:1/Upper Case", "linux/amd64", "REPOSITORY"},
		{"", "linux/amd64", "set REPOSITORY"},
		{"127.0.0.1:1/project", "darwin/arm64", "only for Linux"},
	} {
		err := pushWorkingTree(t.Context(), t.Output(), t.TempDir(), tt.repository, []string{tt.platform})
		if err == nil || !strings.Contains(err.Error(), tt.want) {
			t.Errorf("%s %s: got %v, want an error with %q", tt.repository, tt.platform, err, tt.want)
		}
	}
}

func TestSaveWorkingTree_WritesBothImagesUnderLocalNames(t *testing.T) {
	root := t.TempDir()
	if err := writeSampleProject(t.Context(), root); err != nil {
		t.Fatal(err)
	}
	archive := filepath.Join(t.TempDir(), "images.tar")
	var out strings.Builder
	if err := saveWorkingTree(t.Context(), &out, root, archive, "linux/arm64"); err != nil {
		t.Fatal(err)
	}

	lines := strings.Split(strings.TrimSpace(out.String()), "\n")
	if len(lines) != 2 {
		t.Fatalf("want two images, got:\n%s", &out)
	}
	for _, line := range lines {
		program, printedTag, _ := strings.Cut(line, " ")
		tag, err := name.NewTag("localhost/" + program + ":" + printedTag)
		if err != nil {
			t.Fatal(err)
		}
		image, err := tarball.ImageFromPath(archive, &tag)
		if err != nil {
			t.Fatal(err)
		}
		if err := validate.Image(image); err != nil {
			t.Errorf("%s: %v", tag, err)
		}
		config, err := image.ConfigFile()
		if err != nil {
			t.Fatal(err)
		}
		if config.Architecture != "arm64" || config.Config.Entrypoint[0] != "/"+program {
			t.Errorf("%s runs %v on %s", tag, config.Config.Entrypoint, config.Architecture)
		}
	}
}
