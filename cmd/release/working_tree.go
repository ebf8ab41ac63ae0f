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
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
)

// This file builds the images of make install from the working tree, committed or not.

// localRepository holds the images of an archive. With this host name, a node that lacks an image
// does not pull someone else's from a public registry.
const localRepository = "localhost"

// pushWorkingTree builds both images from the files in root, and pushes them to the repository. For
// each image it prints the program name, the tag and the digest.
func pushWorkingTree(ctx context.Context, out io.Writer, root, repository string, platforms []string) error {
	if err := validateRepository(repository); err != nil {
		return err
	}
	if err := validateImagePlatforms(platforms...); err != nil {
		return err
	}
	// The build takes minutes, so find a wrong registry or a missing login first.
	for _, program := range []string{server, client} {
		if err := checkPushPermission(ctx, repository+"/"+program); err != nil {
			return fmt.Errorf("cannot push to %s/%s; check REPOSITORY, and run docker login: %w", repository, program, err)
		}
	}

	r, err := buildWorkingTree(ctx, root, platforms)
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.work)

	for _, program := range []string{server, client} {
		index, err := r.imageIndex(program)
		if err != nil {
			return err
		}
		digest, err := index.Digest()
		if err != nil {
			return err
		}
		tag, err := developmentTag(repository, program, digest)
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

// saveWorkingTree builds both images from the files in root, and writes them to one archive in the
// format of docker save, which containerd, Docker and CRI-O all load. For each image it prints the
// program name and the tag. That format has one platform for each tag, and does not keep the digest.
func saveWorkingTree(ctx context.Context, out io.Writer, root, file, platform string) error {
	if err := validateImagePlatforms(platform); err != nil {
		return err
	}
	r, err := buildWorkingTree(ctx, root, []string{platform})
	if err != nil {
		return err
	}
	defer os.RemoveAll(r.work)

	images := map[name.Tag]v1.Image{}
	for _, p := range r.built {
		image, err := r.image(p)
		if err != nil {
			return err
		}
		digest, err := image.Digest()
		if err != nil {
			return err
		}
		tag, err := developmentTag(localRepository, p.name, digest)
		if err != nil {
			return err
		}
		images[tag] = image
		fmt.Fprintln(out, p.name, tag.TagStr())
	}
	return tarball.MultiWriteToFile(file, images)
}

func validateImagePlatforms(platforms ...string) error {
	for _, platform := range platforms {
		if !strings.HasPrefix(platform, "linux/") {
			return fmt.Errorf("platform %q: images are built only for Linux, for example linux/amd64", platform)
		}
	}
	return nil
}

// checkPushPermission starts an upload to the image's repository, and cancels it.
func checkPushPermission(ctx context.Context, image string) error {
	reference, err := name.ParseReference(image)
	if err != nil {
		return err
	}

	// The library's check takes no context, and Ctrl-C must not wait for an unresponsive registry.
	result := make(chan error, 1)
	go func() {
		result <- remote.CheckPushPermission(reference, authn.DefaultKeychain, remote.DefaultTransport)
	}()
	select {
	case err := <-result:
		return err
	case <-ctx.Done():
		return ctx.Err()
	}
}

// buildWorkingTree compiles the programs in root. The caller removes the work directory of the result.
func buildWorkingTree(ctx context.Context, root string, platforms []string) (*release, error) {
	work, err := os.MkdirTemp("", "release")
	if err != nil {
		return nil, err
	}
	r := &release{version: "dev", source: root, work: work, date: time.Unix(0, 0).UTC()}
	if err := r.build(ctx, platforms); err != nil {
		os.RemoveAll(work)
		return nil, err
	}
	return r, nil
}

// developmentTag derives the tag from the digest, so that a changed image starts a rollout, and never
// untags an image that a cluster still runs.
func developmentTag(repository, program string, digest v1.Hash) (name.Tag, error) {
	return name.NewTag(repository + "/" + program + ":dev-" + digest.Hex[:12])
}
