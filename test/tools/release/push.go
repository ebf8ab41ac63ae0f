package main

import (
	"context"
	"fmt"
	"io"
	"os"
	"strings"
	"time"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// pushWorkingTree builds both images from the files in root, committed or not, and pushes them to
// the repository. For each image it prints the program name, the tag and the digest. The tag is
// derived from the digest, so a later push never untags an image that a cluster still runs.
func pushWorkingTree(ctx context.Context, out io.Writer, root, repository string, platforms []string) error {
	if _, err := name.NewRepository(repository + "/" + server); err != nil {
		return fmt.Errorf("REPOSITORY: %w", err)
	}
	for _, platform := range platforms {
		if !strings.HasPrefix(platform, "linux/") {
			return fmt.Errorf("platform %q: images are built only for Linux, for example linux/amd64", platform)
		}
	}
	work, err := os.MkdirTemp("", "release")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	r := &release{version: "dev", repository: repository, source: root, work: work, date: time.Unix(0, 0).UTC()}
	if err := r.build(ctx, platforms); err != nil {
		return err
	}
	for _, program := range []string{server, client} {
		index, err := r.imageIndex(program)
		if err != nil {
			return err
		}
		digest, err := index.Digest()
		if err != nil {
			return err
		}
		tag, err := name.NewTag(repository + "/" + program + ":dev-" + digest.Hex[:12])
		if err != nil {
			return err
		}
		if err := remote.WriteIndex(tag, index, remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)); err != nil {
			return fmt.Errorf("push %s with the credentials of docker login: %w", tag, err)
		}
		fmt.Fprintln(out, program, tag.TagStr(), digest)
	}
	return nil
}
