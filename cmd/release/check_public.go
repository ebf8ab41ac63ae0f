package main

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/google/go-containerregistry/pkg/authn"
	"github.com/google/go-containerregistry/pkg/name"
	"github.com/google/go-containerregistry/pkg/v1/remote"
	"github.com/google/go-containerregistry/pkg/v1/remote/transport"
)

const makePublicSteps = `GitHub creates a package as private. For each one, open the Packages tab of the repository's owner,
select the package, and choose Package settings > Change visibility > Public. If Public is disabled, an
owner of the organization must first allow it in Settings > Packages. Then repeat this check with
"Re-run failed jobs"; the release itself is complete.`

// checkPublic pulls the manifest of every image and chart of a release without credentials, as a
// user's Helm and kubelets will.
func checkPublic(ctx context.Context, version, repository string) error {
	if err := validateRepository(repository); err != nil {
		return err
	}
	packages := []string{server, client}
	for _, chart := range published {
		packages = append(packages, "charts/"+chart)
	}

	var private []string
	for _, packageName := range packages {
		tag, err := name.NewTag(repository + "/" + packageName + ":" + strings.TrimPrefix(version, "v"))
		if err != nil {
			return err
		}
		_, err = remote.Get(tag, remote.WithContext(ctx), remote.WithAuth(authn.Anonymous))
		switch {
		case isAccessDenied(err):
			private = append(private, packageName)
		case err != nil:
			return fmt.Errorf("pull %s: %w", tag, err)
		}
	}

	if len(private) > 0 {
		return fmt.Errorf("users cannot pull these packages from %s: %s\n%s", repository, strings.Join(private, ", "), makePublicSteps)
	}
	fmt.Printf("Anyone can pull the images and charts of %s from %s.\n", version, repository)
	return nil
}

func isAccessDenied(err error) bool {
	var response *transport.Error
	if !errors.As(err, &response) {
		return false
	}
	return response.StatusCode == http.StatusUnauthorized || response.StatusCode == http.StatusForbidden
}
