package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/name"
	"golang.org/x/mod/semver"
)

// release holds the state of a release that is being built.
type release struct {
	version    string // with the leading v
	folder     string // output directory
	repository string // where images and charts are published, such as registry.example/owner
	sourceURL  string // of the GitHub repository that serves the source and the release's files; may be empty
	commit     string
	date       time.Time // of the commit
	source     string    // the source tree to build
	work       string    // temporary directory for the clone and the programs
	built      []program
}

func validateRepository(repository string) error {
	if repository == "" {
		return errors.New("set REPOSITORY to the registry path of the images and charts, such as registry.example/team")
	}
	if _, err := name.NewRepository(repository + "/" + server); err != nil {
		return fmt.Errorf("REPOSITORY: %w", err)
	}
	return nil
}

// cloneCommit clones and tags the current commit, so that go build stamps the version, commit and
// date into the programs. Uncommitted changes are not included.
func (r *release) cloneCommit(ctx context.Context, root string) (err error) {
	if semver.Canonical(r.version) != r.version {
		return fmt.Errorf("%q is not a version such as v0.2.0 or v0.2.0-rc.1", r.version)
	}
	if err := validateRepository(r.repository); err != nil {
		return err
	}
	if r.commit, err = git(ctx, root, "rev-parse", "HEAD"); err != nil {
		return err
	}
	if tagged, err := git(ctx, root, "rev-parse", "-q", "--verify", "refs/tags/"+r.version+"^{commit}"); err == nil && tagged != r.commit {
		return fmt.Errorf("tag %s is commit %s, and %s is checked out", r.version, tagged, r.commit)
	}
	if r.work, err = os.MkdirTemp("", "release"); err != nil {
		return err
	}
	r.source = filepath.Join(r.work, "source")
	return errors.Join(r.clone(ctx, root), os.RemoveAll(r.folder), os.MkdirAll(r.folder, 0o755))
}

func (r *release) clone(ctx context.Context, root string) error {
	for _, args := range [][]string{
		{"clone", "--quiet", "--shared", "--no-tags", "--no-checkout", root, r.source},
		{"-C", r.source, "checkout", "--quiet", "--detach", r.commit},
		{"-C", r.source, "tag", "--no-sign", r.version},
	} {
		if _, err := git(ctx, ".", args...); err != nil {
			return err
		}
	}
	text, err := git(ctx, r.source, "log", "-1", "--format=%ct")
	if err != nil {
		return err
	}
	seconds, err := strconv.ParseInt(text, 10, 64)
	r.date = time.Unix(seconds, 0).UTC()
	return err
}

func git(ctx context.Context, dir string, args ...string) (string, error) {
	out, err := output(exec.CommandContext(ctx, "git", append([]string{"-C", dir}, args...)...))
	return strings.TrimSpace(string(out)), err
}

// output runs a command and returns its standard output. An error includes its standard error.
func output(command *exec.Cmd) ([]byte, error) {
	out, err := command.Output()
	var failed *exec.ExitError
	if errors.As(err, &failed) {
		return nil, fmt.Errorf("%s: %w: %s", strings.Join(command.Args, " "), err, failed.Stderr)
	}
	return out, err
}

// bareVersion returns the version without the leading v, as charts and images use it.
func (r *release) bareVersion() string { return strings.TrimPrefix(r.version, "v") }

// read returns a file of the released commit.
func (r *release) read(name string) ([]byte, error) {
	return os.ReadFile(filepath.Join(r.source, filepath.FromSlash(name)))
}

// write adds a file to the release.
func (r *release) write(name string, text []byte) error {
	return os.WriteFile(filepath.Join(r.folder, name), text, 0o644)
}
