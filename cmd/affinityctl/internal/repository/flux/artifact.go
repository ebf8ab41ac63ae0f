package flux

import (
	"bytes"
	"cmp"
	"errors"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/fluxcd/pkg/sourceignore"
	"github.com/fluxcd/pkg/sourceignore/gitignore"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file decides which local files are in the artifact of a source. The artifact is the archive that Flux makes
// from a source, such as a GitRepository, and it may lack files that the working tree has.
//
// A file is in the artifact if it passes two tests. It must be selected, by spec.sparseCheckout and by the copy
// operations of an ArtifactGenerator. It must also not be ignored, by .sourceignore, spec.ignore or the exclusions
// of those copy operations. Only a file that is selected but ignored is recorded as not deployed.

// Artifact is the local copy of the files of a source.
type Artifact struct {
	Root string // the root of the repository
	Dir  string // the path that was asked for
	// Unsupported names the fields that may change the artifact, but are not applied.
	Unsupported error

	checkout     *checkout.Checkout
	source       *Source
	resolvedRoot string
	copies       []copyOperation                // nil unless an ArtifactGenerator makes it
	patterns     map[string][]gitignore.Pattern // see patternsIn
}

// Open finds a path in the source's artifact. file is the file of the object that refers to the source.
func (s *Source) Open(c *checkout.Checkout, lookup Lookup, wanted, file string) (*Artifact, error) {
	a := &Artifact{checkout: c, source: s, patterns: map[string][]gitignore.Pattern{}}
	if s.Kind == externalArtifact {
		var err error
		// followGenerator translates the path to one in the source that the generator copies from. It also updates
		// a.source and a.copies, so the code below uses a.source and not s.
		wanted, err = a.followGenerator(lookup, wanted)
		if err != nil {
			return nil, err
		}
	}

	a.Unsupported = a.source.Unsupported
	if layer := a.source.Spec.LayerSelector.MediaType; layer != "" && layer != fluxLayer {
		a.Unsupported = errors.Join(a.Unsupported, check.Omit(check.UnsupportedField, "%s %s: spec.layerSelector is supported only for charts", a.source.Kind, a.source.Name))
	}

	root, err := a.source.findRoot(c, lookup, wanted, file)
	if err != nil {
		return nil, cmp.Or(a.Unsupported, err) // the path may be in an included repository
	}
	a.Root = root
	a.resolvedRoot = kustomize.Resolve(root)
	a.Dir = filepath.Join(root, wanted)
	return a, nil
}

// fluxLayer is the media type of the layer that flux push artifact writes.
const fluxLayer = "application/vnd.cncf.flux.content.v1.tar+gzip"

// Lacks reports whether the source leaves a file of the repository out of its artifact.
func (a *Artifact) Lacks(file string) bool {
	name, inRepository := a.nameOf(file)
	return inRepository && (!a.selects(name) || a.ignores(name))
}

// nameOf returns the path of a file relative to the root of the repository.
func (a *Artifact) nameOf(file string) (name string, inRepository bool) {
	name, err := filepath.Rel(a.resolvedRoot, kustomize.Resolve(file))
	return filepath.ToSlash(name), err == nil && filepath.IsLocal(name) && !a.isOtherDownload(file)
}

// isOtherDownload reports whether a path is a download although the repository is not. Such a path is no part of
// the repository, even if it lies in the working tree.
func (a *Artifact) isOtherDownload(file string) bool {
	return a.checkout.IsDownload(file) && !a.checkout.IsDownload(a.Root)
}

// isGenerated reports whether an ArtifactGenerator copies the artifact's files from another source.
func (a *Artifact) isGenerated() bool { return a.copies != nil }

// selects reports whether a file is in the directories that are checked out and copied.
func (a *Artifact) selects(name string) bool {
	sparse := a.source.Spec.SparseCheckout
	isCheckedOut := len(sparse) == 0 || slices.ContainsFunc(sparse, func(dir string) bool { return checkout.IsWithin(path.Join(".", dir), name) })
	isCopied := !a.isGenerated() || slices.ContainsFunc(a.copies, func(o copyOperation) bool { return o.covers(name) })
	return isCheckedOut && isCopied
}

// ignores reports whether a pattern rules out a selected file.
func (a *Artifact) ignores(name string) bool {
	copiesFile := func(o copyOperation) bool { return o.covers(name) && !o.excludes(name) }
	if a.isGenerated() && !slices.ContainsFunc(a.copies, copiesFile) {
		return true
	}

	// A later pattern wins, so spec.ignore overrides the .sourceignore files.
	patterns := slices.Concat(a.patternsIn(path.Dir(name)), sourceignore.ReadPatterns(strings.NewReader(a.source.Spec.Ignore), nil))
	return patternsIgnoreFile(patterns, name)
}

// patternsIgnoreFile reports whether gitignore patterns rule out the file with a slash-separated name.
func patternsIgnoreFile(patterns []gitignore.Pattern, name string) bool {
	const isDir = false
	return sourceignore.NewMatcher(patterns).Match(strings.Split(name, "/"), isDir)
}

// patternsIn returns the patterns of the .sourceignore files in a directory and above it.
func (a *Artifact) patternsIn(dir string) []gitignore.Pattern {
	patterns, known := a.patterns[dir]
	if known {
		return patterns
	}

	var domain []string // the directory to which the patterns of its own file are relative
	if dir != "." {
		patterns = a.patternsIn(path.Dir(dir))
		domain = strings.Split(dir, "/")
	}

	// A file that cannot be read only causes more files to be checked.
	text, err := a.checkout.ReadFile(filepath.Join(a.Root, dir, sourceignore.IgnoreFile))
	if err == nil {
		patterns = slices.Concat(patterns, sourceignore.ReadPatterns(bytes.NewReader(text), domain))
	}
	a.patterns[dir] = patterns
	return patterns
}

// patternSyntax matches the characters of a file name that must be escaped in a pattern.
var patternSyntax = regexp.MustCompile(`[\\*?\[]`)

// leaveOutIgnored records the ignored files below Dir as not deployed, and returns the gitignore patterns that hide
// them. The patterns are for the Flux library that writes a kustomization for a directory without one. Here that
// library reads the working tree and not the artifact, so it would otherwise list the ignored files.
func (a *Artifact) leaveOutIgnored() string {
	// A source other than flux-system may deploy the root of the repository, and use spec.ignore to pick one part of
	// it. Other sources deploy the rest, so the files that it ignores are not recorded.
	isPartialView := kustomize.Resolve(a.Dir) == a.resolvedRoot && a.source.Name != bootstrapName
	record := !isPartialView
	patterns, _ := a.hideMissing(".", record)

	// Always return a pattern, because the library applies its default exclusions only if it gets one.
	return strings.Join(append(patterns, ".git/"), "\n")
}

// hideMissing returns the patterns that hide the files that the artifact lacks in a directory below Dir, and
// reports whether the artifact has any of its files. A directory without any gets one pattern. If record is set,
// it also records the hidden entries as not deployed.
func (a *Artifact) hideMissing(dir string, record bool) (patterns []string, hasFiles bool) {
	entries, err := os.ReadDir(filepath.Join(a.Dir, dir))
	if err != nil {
		return nil, true // the build reports the error
	}

	for _, entry := range entries {
		relative := path.Join(dir, entry.Name())
		file := filepath.Join(a.Dir, relative)
		pattern := "/" + patternSyntax.ReplaceAllString(relative, `\$0`)

		inArtifact := false
		switch {
		case entry.Name() == ".git" || a.isOtherDownload(file):
			// Neither is a part of the repository.
		case entry.IsDir():
			var below []string
			below, inArtifact = a.hideMissing(relative, record)
			if inArtifact {
				patterns = append(patterns, below...)
			}
		default:
			inArtifact = !a.Lacks(file)
			if inArtifact && a.isIncludedAgain(file) {
				patterns = append(patterns, "!"+pattern)
			}
		}
		if inArtifact {
			hasFiles = true
			continue
		}

		patterns = append(patterns, pattern)
		name, inRepository := a.nameOf(file)
		if record && inRepository && a.selects(name) {
			a.checkout.LeaveOut(file)
		}
	}
	return patterns, hasFiles
}

// isIncludedAgain reports whether spec.ignore has overridden a .sourceignore for a file of the artifact.
// Flux's library reads the .sourceignore files itself, so such a file needs a negated pattern.
func (a *Artifact) isIncludedAgain(file string) bool {
	if a.source.Spec.Ignore == "" {
		return false
	}
	name, inRepository := a.nameOf(file)
	return inRepository && patternsIgnoreFile(a.patternsIn(path.Dir(name)), name)
}
