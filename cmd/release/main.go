// Command release builds the files, images and charts of a release, and pushes images and charts to
// a registry.
//
// A release is reproducible: it is built from a clean clone and dated by its commit, so the same
// commit and Go version give the same bytes in any directory. The push and save commands instead
// build only the images, from the working tree, for `make install`.
package main

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/signal"
	"strings"
)

var errUsage = errors.New(`usage:
  release make VERSION FOLDER REPOSITORY OS/ARCH...   for example release make v0.2.0 dist/v0.2.0 registry.example/team linux/amd64
  release publish FOLDER REPOSITORY                   pushes images and charts with the credentials of docker login
  release check-public VERSION REPOSITORY             pulls the published images and charts without credentials
  release push REPOSITORY OS/ARCH...                  builds the images from the working tree and pushes them
  release save FILE OS/ARCH                           builds them from the working tree into an archive, as docker save writes it`)

func main() {
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt)
	err := run(ctx, os.Args[1:])
	stop()
	if err != nil {
		fmt.Fprintf(os.Stderr, "release: %v\n", err)
		os.Exit(1)
	}
}

func run(ctx context.Context, args []string) error {
	switch {
	case len(args) >= 5 && args[0] == "make":
		sourceURL := strings.TrimSuffix(os.Getenv("SOURCE_URL"), "/")
		return makeRelease(ctx, ".", &release{version: args[1], folder: args[2], repository: args[3], sourceURL: sourceURL}, args[4:])
	case len(args) == 3 && args[0] == "publish":
		return publish(ctx, args[1], args[2])
	case len(args) == 3 && args[0] == "check-public":
		return checkPublic(ctx, args[1], args[2])
	case len(args) >= 3 && args[0] == "push":
		return pushWorkingTree(ctx, os.Stdout, ".", args[1], args[2:])
	case len(args) == 3 && args[0] == "save":
		return saveWorkingTree(ctx, os.Stdout, ".", args[1], args[2])
	}
	return errUsage
}

// makeRelease writes the release of the commit that is checked out in root.
func makeRelease(ctx context.Context, root string, r *release, platforms []string) error {
	defer func() { os.RemoveAll(r.work) }()
	if err := r.cloneCommit(ctx, root); err != nil {
		return err
	}
	if err := r.build(ctx, platforms); err != nil {
		return err
	}
	steps := []func(context.Context) error{
		r.collectLicenses, r.writeNotes, r.writeArchives, r.writeImages, r.writeCharts,
		r.writeInstallManifest, r.writeKrewManifest, r.writeSBOMs, r.writeChecksums,
	}
	for _, step := range steps {
		if err := step(ctx); err != nil {
			return err
		}
	}
	return nil
}
