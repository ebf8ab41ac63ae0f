package main

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"testing"
)

const project = "../.."

// The release under test. Set RELEASE, VERSION and REPOSITORY to test a real one that was built with a
// SOURCE_URL. By default the tests build one from two stand-in programs and the project's real charts
// and manifests.
var releaseDir, version, repository = os.Getenv("RELEASE"), os.Getenv("VERSION"), os.Getenv("REPOSITORY")

// sampleSourceURL is the SOURCE_URL of the releases that the tests build.
const sampleSourceURL = "https://git.example/Team/fork"

// here is this machine's platform.
const here = runtime.GOOS + "/" + runtime.GOARCH

func TestMain(m *testing.M) {
	os.Exit(func() int {
		if releaseDir != "" {
			return m.Run()
		}
		work, err := os.MkdirTemp("", "release")
		if err != nil {
			panic(err)
		}
		defer os.RemoveAll(work)
		releaseDir, version, repository = filepath.Join(work, "made"), "v0.0.3", "registry.example/owner"
		if err := makeSampleRelease(context.Background(), filepath.Join(work, "project"), releaseDir); err != nil {
			panic(err)
		}
		return m.Run()
	}())
}

func makeSampleRelease(ctx context.Context, root, folder string) error {
	if err := writeSampleProject(ctx, root); err != nil {
		return err
	}
	return makeRelease(ctx, root, &release{version: "v0.0.3", folder: folder, repository: repository, sourceURL: sampleSourceURL}, []string{here, "linux/arm64"})
}

// sampleProgram is a stand-in for both programs. It prints its version and ignores its arguments.
const sampleProgram = `package main

import (
	"os"
	"runtime/debug"
)

func main() {
	info, _ := debug.ReadBuildInfo()
	os.Stdout.WriteString("version " + info.Main.Version + "\n")
}
`

// writeSampleProject creates a Git repository with every file that a release reads.
func writeSampleProject(ctx context.Context, root string) error {
	for _, folder := range []string{"charts", "config", "docs"} {
		if err := os.CopyFS(filepath.Join(root, folder), os.DirFS(filepath.Join(project, folder))); err != nil {
			return err
		}
	}
	files := map[string]string{"LICENSE": "none\n", "go.mod": "module example.org/small\n\ngo 1.26.0\n",
		"cmd/affinityctl/main.go": sampleProgram, "cmd/affinity-webhook/main.go": sampleProgram}
	files["CHANGELOG.md"] = "# Changelog\n\n## Unreleased\n\n### Deprecated\n\n- A feature.\n"
	if err := writeFiles(root, files); err != nil {
		return err
	}
	script := `git init -q && git add -A && git -c user.name=test -c user.email=test@example.org -c commit.gpgsign=false commit -q -m "Begin"`
	command := exec.CommandContext(ctx, "sh", "-ec", script)
	command.Dir = root
	command.Env = append(os.Environ(), "GIT_AUTHOR_DATE=2026-01-02T03:04:05Z", "GIT_COMMITTER_DATE=2026-01-02T03:04:05Z")
	if out, err := command.CombinedOutput(); err != nil {
		return fmt.Errorf("%w: %s", err, out)
	}
	return nil
}

func writeFiles(root string, files map[string]string) error {
	for name, text := range files {
		path := filepath.Join(root, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			return err
		}
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			return err
		}
	}
	return nil
}
