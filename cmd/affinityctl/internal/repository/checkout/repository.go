package checkout

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file decides whether the repository of a source is the one that is checked, and finds its root. Repositories
// are compared by name, which is the last element of their URL. If the name of the checked repository is not known,
// a source counts as local when its path exists in the checkout.
//
// Three methods add to what the Checkout knows, so their order affects later results:
//   - Claim states that a repository is the checked one.
//   - Mention concludes the same only if the repository is one of the checkout's Git remotes. It also calls FindRoot.
//   - FindRoot records the root under which it found a path. KnownRoot only reads that record.

// Repository is a Git repository or an OCI artifact.
type Repository struct {
	URL      string // empty if it is not known
	Revision string
	IsRange  bool // Revision is a version range, even if it looks like a tag
	Insecure bool // the registry uses plain HTTP
	// OtherRevision is true if the working tree is known to stand for another revision.
	OtherRevision bool
}

// location returns the part of the URL that identifies the repository, which excludes credentials and the query.
func (r Repository) location() string {
	address, _, _ := strings.Cut(output.WithoutCredentials(r.URL), "?")
	return address
}

// name returns the last element of the URL. Forks and SSH URLs share it, and it holds no credentials.
func (r Repository) name() string {
	address := strings.TrimSuffix(strings.TrimRight(strings.ToLower(r.location()), "/"), ".git")
	return address[strings.LastIndexAny(address, "/:")+1:]
}

// IsSame reports whether two URLs name the same repository.
func (r Repository) IsSame(other Repository) bool { return r.URL != "" && r.name() == other.name() }

// identity is what is known about the names of the checked repository.
type identity struct {
	remotes  sets.Set[string]  // the names of the checkout's Git remotes
	ownNames sets.Set[string]  // the names that are known to mean the checked repository; empty if none is
	roots    map[string]string // the root of each repository in which a path was found, by name
}

var gitRemote = regexp.MustCompile(`(?m)^\s*url\s*=\s*(\S+)`)

// readRemotes reads the names of the Git remotes from .git/config.
func (c *Checkout) readRemotes() {
	for _, dir := range c.Dirs {
		file := filepath.Join(dir, ".git", "config")
		if c.Confine(file) != nil {
			continue
		}
		config, _ := files.ReadText(file) // without it, the path alone decides
		for _, match := range gitRemote.FindAllSubmatch(config, -1) {
			c.remotes.Insert(Repository{URL: string(match[1])}.name())
		}
	}
}

// Mention records that a source names a path in a repository.
//
// It counts the name of a Git remote as the checkout's own name only if the source uses it. The checkout may be a
// clone of a mirror whose name no source uses, and trusting that name would make every source foreign (see isForeign).
func (c *Checkout) Mention(r Repository, path string) {
	if c.remotes.Has(r.name()) {
		c.ownNames.Insert(r.name())
	}
	if !isRoot(path) { // the path "." exists in every checkout, so it proves nothing
		_, _ = c.FindRoot(r, path) // it records the root; rendering reports the error
	}
}

// Claim records that a repository is the checked one, under any of its names.
func (c *Checkout) Claim(r Repository) {
	c.ownNames = c.ownNames.Union(c.remotes)
	if r.URL != "" {
		c.ownNames.Insert(r.name())
	}
}

// KnownRoot returns the root of a repository, and whether the repository is known to be the checked one. It always
// returns false if only files are checked, and no directory.
func (c *Checkout) KnownRoot(r Repository) (string, bool) {
	if len(c.Dirs) == 0 {
		return "", false
	}

	// FindRoot has found one of its paths here. That counts unless its name has been ruled out since.
	if root, found := c.roots[r.name()]; found {
		return root, !c.isForeign(r)
	}
	if c.ownNames.Has(r.name()) {
		return c.Dirs[0], true
	}
	return "", false
}

// isForeign reports whether a repository is known not to be the checked one.
func (c *Checkout) isForeign(r Repository) bool {
	isCheckoutIdentified := len(c.ownNames) > 0
	return r.URL != "" && isCheckoutIdentified && !c.ownNames.Has(r.name())
}

// Ambiguity returns a warning if the paths of several repositories were taken for local ones, or "".
func (c *Checkout) Ambiguity() string {
	names := sets.KeySet(c.roots).Delete("") // "" is the name of a repository whose URL is not known
	isCheckoutIdentified := len(c.ownNames) > 0
	if len(names) < 2 || isCheckoutIdentified {
		return ""
	}
	return "the paths of several repositories were found in the checked directory: " + strings.Join(sets.List(names), ", ") +
		"; to tell them apart, check a Git checkout"
}

// FindRoot returns the root of a repository under which a path exists. The root is one of these:
//   - a clone in --charts
//   - a checked directory
//   - a parent of a checked directory, if that is only a part of the repository
//   - one of moreRoots
func (c *Checkout) FindRoot(r Repository, path string, moreRoots ...string) (string, error) {
	if !filepath.IsLocal(filepath.Join(".", path)) {
		return "", outside("path " + path)
	}
	hasURL := r.URL != ""

	// 1. A clone of the revision takes precedence over the checkout.
	clone := c.FindDownload(r.cloneName())
	if hasURL && clone != "" {
		if !Exists(filepath.Join(clone, path)) {
			return "", check.Omit(check.InvalidInput, "path %s does not exist in %s", path, clone)
		}
		return clone, nil
	}

	// 2. Rule out the checkout if it holds another repository or another revision.
	//
	// The path "." exists in every checkout, so finding it does not identify a repository. If the checkout already
	// holds the paths of another repository, an unidentified repository that only asks for "." counts as remote.
	_, isKnownLocal := c.KnownRoot(r)
	isUnidentified := hasURL && !isKnownLocal
	holdsSomeRepository := len(c.roots) > 0
	mayBeOtherRoot := isUnidentified && isRoot(path) && holdsSomeRepository
	switch {
	case len(c.Dirs) == 0:
		return "", check.Omit(check.RemoteSource, "no directory was given; pass the root of the repository with -f DIR")
	case r.OtherRevision:
		return "", c.needsRevision(r, path)
	case c.isForeign(r) || mayBeOtherRoot:
		return "", c.needsClone(r, fmt.Sprintf("path %s is in the remote repository %s, which is not fetched", cmp.Or(path, "."), r.name()))
	}

	// 3. Look for the path in the checkout, and record where the repository's root is.
	if root, found := c.findLocalRoot(path, moreRoots); found {
		c.roots[r.name()] = root
		return root, nil
	}

	// 4. Explain why the path is missing.
	isDefaultBranch := slices.Contains([]string{"", "HEAD", "main", "master"}, r.Revision)
	switch {
	case isUnidentified:
		return "", c.needsClone(r, fmt.Sprintf("path %s of repository %s is not in the checked directory, and remote sources are not fetched", path, r.name()))
	case hasURL && !isDefaultBranch:
		return "", c.needsRevision(r, path)
	}
	return "", check.Omit(check.RemoteSource, "path %s is not in the checked directory; correct it, or check the whole repository", path)
}

// findLocalRoot returns a directory from which a path leads to an existing file in a checked directory. For
// example, if /repo/apps is checked, the root for the path apps/web is /repo.
func (c *Checkout) findLocalRoot(path string, moreRoots []string) (root string, found bool) {
	for _, dir := range c.Dirs {
		for _, root := range append(withParents(dir), moreRoots...) {
			candidate := filepath.Join(root, path)
			if IsWithin(absolute(dir), absolute(candidate)) && Exists(candidate) {
				return root, true
			}
		}
	}
	return "", false
}

// withParents returns a directory and all those above it.
func withParents(dir string) []string {
	dirs := []string{dir}
	for absolute(dir) != filepath.Dir(absolute(dir)) {
		dir = filepath.Join(dir, "..")
		dirs = append(dirs, dir)
	}
	return dirs
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

func isRoot(path string) bool { return filepath.Join(".", path) == "." }
