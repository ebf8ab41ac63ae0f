package checkout

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/kustomize"
)

// This file builds kustomizations, with the saved output of kustomize for those that need the network.

type buildKey struct{ dir, namespace, generated string }

// build is the result of a build. Many clusters of a repository often build the same directory.
type build struct {
	documents []manifest.Document
	read      []string
	err       error
}

// Build builds the kustomization in dir. Unless o.Allow is set, it reads only files that Confine allows.
// If some resources are remote, it returns the other objects with the error.
func (c *Checkout) Build(dir, namespace string, o kustomize.Options) ([]manifest.Document, error) {
	c.UseSource(dir)
	if o.Allow == nil {
		o.Allow = c.Confine
	}
	key := buildKey{dir, namespace, string(o.Generated)}
	b := c.builds[key]
	if b == nil || o.Edit != nil {
		b = &build{}
		c.builder.OnRead = func(file string) { b.read = append(b.read, kustomize.Resolve(file)) }
		b.documents, b.err = c.builder.BuildWith(dir, namespace, o)
	}
	if o.Edit == nil {
		c.builds[key] = b
	}
	c.Usage.Used.Insert(b.read...)
	return slices.Clone(b.documents), c.explainRemote(b.err)
}

// explainRemote replaces each RemoteError in a joined error by an Omission.
func (c *Checkout) explainRemote(err error) (explained error) {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		for _, part := range joined.Unwrap() {
			explained = errors.Join(explained, c.explainRemote(part))
		}
		return explained
	}
	remote, ok := errors.AsType[*kustomize.RemoteError](err)
	if !ok {
		return err
	}
	if remote.Dir == "" {
		return check.Omit(check.ToolNotRun, "%v; pass the output of kustomize build with -f instead", remote)
	}
	words := []string{"kustomize", "build", "--load-restrictor=LoadRestrictionsNone"}
	if remote.Helm {
		words = append(words, "--enable-helm")
	}
	words = append(words, "-o", filepath.Join(c.Downloads(), savedBuildName(remote.Dir)), "--", remote.Dir)
	return c.NeedsDownload(check.ToolNotRun, remote.Error(), check.Command(words...))
}

func (c *Checkout) findSavedBuild(dir string) string { return c.findDownload(savedBuildName(dir)) }

// savedBuildName returns the name of the file for the output of a kustomization. It is made from the
// directory's path relative to the working directory.
func savedBuildName(dir string) string {
	if relative, err := filepath.Rel(kustomize.Resolve("."), kustomize.Resolve(dir)); err == nil {
		dir = relative
	}
	return "kustomize+" + strings.ReplaceAll(filepath.ToSlash(dir), "/", "+") + ".yaml"
}
