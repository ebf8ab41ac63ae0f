package main

import (
	"bytes"
	"context"
	"fmt"
	"os"
	"path/filepath"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/remote"
)

// publish pushes a release to the repository that it was built for, which is where its charts
// expect the images.
func publish(ctx context.Context, folder, repository string) error {
	text, err := os.ReadFile(filepath.Join(folder, "install.yaml"))
	if err != nil {
		return err
	}
	if image := repository + "/" + server + ":"; !bytes.Contains(text, []byte("image: "+image)) {
		return fmt.Errorf("the release in %s does not use the image %s…: rebuild it with REPOSITORY=%s", folder, image, repository)
	}
	return pushLayout(ctx, folder, repository)
}

// pushLayout pushes every entry of the release's OCI layout, and prints each reference with its
// digest for signing.
func pushLayout(ctx context.Context, folder, repository string) error {
	index, err := layout.ImageIndexFromPath(filepath.Join(folder, "oci"))
	if err != nil {
		return err
	}
	manifest, err := index.IndexManifest()
	if err != nil {
		return err
	}
	for _, descriptor := range manifest.Manifests {
		to, err := name.ParseReference(repository + "/" + descriptor.Annotations[refName])
		if err != nil {
			return err
		}
		if err := push(ctx, index, descriptor, to); err != nil {
			return fmt.Errorf("push %s: %w", to, err)
		}
		fmt.Printf("%s@%s\n", to.Context(), descriptor.Digest)
	}
	return nil
}

func push(ctx context.Context, from v1.ImageIndex, descriptor v1.Descriptor, to name.Reference) error {
	options := []remote.Option{remote.WithContext(ctx), remote.WithAuthFromKeychain(authn.DefaultKeychain)}
	if descriptor.MediaType.IsIndex() {
		index, err := from.ImageIndex(descriptor.Digest)
		if err != nil {
			return err
		}
		return remote.WriteIndex(to, index, options...)
	}
	image, err := from.Image(descriptor.Digest)
	if err != nil {
		return err
	}
	return remote.Write(to, image, options...)
}
