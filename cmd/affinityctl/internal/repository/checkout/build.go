package checkout

import (
	"errors"
	"path/filepath"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file builds kustomizations. One that needs the network, such as one with a remote base, cannot be built here.
// The first check then returns an Omission with a kustomize build command, which saves the output in the directory
// of --charts. A later check finds that saved build, and uses it for as long as the local input stays the same.

type buildKey struct{ dir, namespace, generated string }

// build is the result of a build. Many clusters of a repository often build the same directory.
type build struct {
	documents []manifest.Document
	read      []string // the resolved paths of the local input
	saved     []string // the saved builds that it used
	err       error
}

// Build builds the kustomization in dir. Unless o.Allow is set, it reads only files that Confine allows.
// If some resources are remote, it returns the other objects with the error.
func (c *Checkout) Build(dir, namespace string, o kustomize.Options) ([]manifest.Document, error) {
	documents, _, err := c.BuildAndList(dir, namespace, o)
	return documents, err
}

// BuildAndList is like Build, and also returns the resolved paths of the build's input.
func (c *Checkout) BuildAndList(dir, namespace string, o kustomize.Options) ([]manifest.Document, []string, error) {
	c.UseSource(dir)
	if o.Allow == nil {
		o.Allow = c.Confine
	}

	// A build with an Edit function is not cached, because functions cannot be compared.
	isCacheable := o.Edit == nil
	key := buildKey{dir, namespace, string(o.Generated)}
	b := c.builds[key]
	if b == nil || !isCacheable {
		b = c.runBuild(dir, namespace, o)
	}
	if isCacheable {
		c.builds[key] = b
	}

	// Record the files for a cached build too, because the caller may have replaced c.Usage since it ran.
	c.Usage.Used.Insert(b.read...)
	c.SavedOutput.Insert(b.saved...)
	return slices.Clone(b.documents), b.read, b.err
}

// runBuild runs kustomize, and records which files it reads.
func (c *Checkout) runBuild(dir, namespace string, o kustomize.Options) *build {
	b := &build{}
	c.builder.OnRead = func(file string) { b.read = append(b.read, kustomize.Resolve(file)) }
	c.builder.Saved = func(dir string) string { return c.findSavedBuild(b, dir, o.Allow) }

	documents, err := c.builder.Build(dir, namespace, o)
	b.documents = documents
	b.err = c.explainRemote(b, err, o.Allow)
	return b
}

// explainRemote replaces each RemoteError in a joined error by an Omission, which has the command that saves
// the output of kustomize. It adds the input of that command to b.
func (c *Checkout) explainRemote(b *build, err error, allow func(string) error) error {
	if joined, ok := err.(interface{ Unwrap() []error }); ok {
		var explained error
		for _, part := range joined.Unwrap() {
			explained = errors.Join(explained, c.explainRemote(b, part, allow))
		}
		return explained
	}

	remote, ok := errors.AsType[*kustomize.RemoteError](err)
	if !ok {
		return err
	}
	canBeSaved := remote.Dir != "" // there is a directory on which the user can run kustomize build
	if !canBeSaved {
		return check.Omit(check.ToolNotRun, "%v; pass the output of kustomize build with -f instead", remote)
	}

	inputs, err := kustomize.ReadInputs(remote.Dir, allow)
	b.read = append(b.read, inputs.Paths...)
	if err != nil {
		return err
	}

	words := []string{"kustomize", "build", "--load-restrictor=LoadRestrictionsNone"}
	if inputs.UsesHelm {
		words = append(words, "--enable-helm")
	}
	words = append(words, "-o", filepath.Join(c.Downloads(), savedBuildName(remote.Dir, inputs)), "--", kustomize.AsLocal(remote.Dir))

	detail := remote.Error()
	if c.hasSavedBuild(remote.Dir) {
		detail += "; its saved build is stale, because it was not made from the current files"
	}
	return c.NeedsDownload(check.ToolNotRun, detail, output.ShellWords(words...))
}

// findSavedBuild returns the output that kustomize made from the current files of a directory, or "". It
// records in b that the output and those files were used.
func (c *Checkout) findSavedBuild(b *build, dir string, allow func(string) error) string {
	if !c.hasSavedBuild(dir) {
		return ""
	}
	inputs, err := kustomize.ReadInputs(dir, allow)
	file := c.FindDownload(savedBuildName(dir, inputs))
	if err != nil || file == "" {
		return ""
	}

	b.read = append(b.read, inputs.Paths...)
	b.saved = append(b.saved, file)
	return file
}

// hasSavedBuild reports whether a directory has a saved build, whether or not that is stale.
func (c *Checkout) hasSavedBuild(dir string) bool {
	return slices.ContainsFunc(c.ChartDirs, func(charts string) bool {
		prefix := savedBuildPrefix(dir)
		withDigest := c.ListByPrefix(charts, prefix+"@")
		withoutDigest := c.ListByPrefix(charts, prefix+".yaml") // always stale, because no savedBuildName matches it
		return len(withDigest)+len(withoutDigest) > 0
	})
}

// savedBuildName has a digest of the input, so that a saved build is not found after the input changes.
func savedBuildName(dir string, inputs kustomize.Inputs) string {
	return savedBuildPrefix(dir) + "@" + inputs.Digest + ".yaml"
}

// savedBuildPrefix is made from the directory's path relative to the working directory.
func savedBuildPrefix(dir string) string {
	if relative, err := filepath.Rel(kustomize.Resolve("."), kustomize.Resolve(dir)); err == nil {
		dir = relative
	}
	return "kustomize+" + plainName(dir)
}
