package checkout

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file decides whether the repository of a source is the one that is checked, and finds its root.

// Repository is a Git repository or an OCI artifact.
type Repository struct {
	URL      string // empty if it is not known
	Revision string
	IsRange  bool // Revision is a version range, even if it looks like a tag
	Insecure bool // the registry uses plain HTTP
	// OtherRevision is true if the working tree is known to stand for another revision.
	OtherRevision bool
}

// name returns the last element of the URL. Forks and SSH URLs share it, and it holds no credentials.
func (r Repository) name() string {
	address := strings.TrimSuffix(strings.TrimRight(strings.ToLower(r.URL), "/"), ".git")
	return address[strings.LastIndexAny(address, "/:")+1:]
}

// IsSame reports whether two URLs name the same repository.
func (r Repository) IsSame(other Repository) bool { return r.URL != "" && r.name() == other.name() }

// identity is what is known about the names of the checked repository.
type identity struct {
	remotes  sets.Set[string]  // the names of the checkout's Git remotes
	ownNames sets.Set[string]  // empty if unknown
	roots    map[string]string // the root of each repository in which a path was found, by name
}

var gitRemote = regexp.MustCompile(`(?m)^\s*url\s*=\s*(\S+)`)

func (c *Checkout) readRemotes() {
	c.identity = identity{remotes: sets.New[string](), ownNames: sets.New[string](), roots: map[string]string{}}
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

// Mention records that a source names a path in a repository. A Git remote identifies the checkout only
// once it is mentioned, because the checkout may come from a mirror.
func (c *Checkout) Mention(r Repository, path string) {
	if c.remotes.Has(r.name()) {
		c.ownNames.Insert(r.name())
	}
	if !isRoot(path) {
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

// KnownRoot returns the root of a repository that is known to be the checked one.
func (c *Checkout) KnownRoot(r Repository) (string, bool) {
	root, found := c.roots[r.name()]
	if !found && c.ownNames.Has(r.name()) {
		return c.Dirs[0], true
	}
	return root, found && !c.isForeign(r)
}

func (c *Checkout) isForeign(r Repository) bool {
	return r.URL != "" && len(c.ownNames) > 0 && !c.ownNames.Has(r.name())
}

// Ambiguity returns a warning if the paths of several repositories were taken for local ones, or "".
func (c *Checkout) Ambiguity() string {
	names := sets.KeySet(c.roots).Delete("")
	if len(names) < 2 || len(c.ownNames) > 0 {
		return ""
	}
	return "the paths of several repositories were found in the checked directory: " + strings.Join(sets.List(names), ", ") +
		"; to tell them apart, check a Git checkout"
}

// FindRoot returns the root of a repository under which a path exists. That is a clone in --charts, a
// checked directory, one of its parents if it is only a part of the repository, or one of moreRoots.
func (c *Checkout) FindRoot(r Repository, path string, moreRoots ...string) (string, error) {
	if !filepath.IsLocal(filepath.Join(".", path)) {
		return "", outside("path " + path)
	}
	if clone := c.FindDownload(r.cloneName()); clone != "" && r.URL != "" {
		if !Exists(filepath.Join(clone, path)) {
			return "", check.Omit(check.InvalidInput, "path %s does not exist in %s", path, clone)
		}
		return clone, nil
	}
	_, known := c.KnownRoot(r)
	// Every directory has the root path, so that path does not show which repository is checked.
	mayBeOtherRoot := isRoot(path) && len(c.roots) > 0 && !known && r.URL != ""
	switch {
	case len(c.Dirs) == 0:
		return "", check.Omit(check.RemoteSource, "no directory was given; pass the root of the repository with -f DIR")
	case r.OtherRevision:
		return "", c.needsRevision(r, path)
	case c.isForeign(r) || mayBeOtherRoot:
		return "", c.needsClone(r, fmt.Sprintf("path %s is in the remote repository %s, which is not fetched", cmp.Or(path, "."), r.name()))
	}
	for _, dir := range c.Dirs {
		for _, root := range append(withParents(dir), moreRoots...) {
			if candidate := filepath.Join(root, path); IsWithin(absolute(dir), absolute(candidate)) && Exists(candidate) {
				c.roots[r.name()] = root
				return root, nil
			}
		}
	}
	if known && r.URL != "" && !slices.Contains([]string{"", "HEAD", "main", "master"}, r.Revision) {
		return "", c.needsRevision(r, path)
	}
	if known || r.URL == "" {
		return "", check.Omit(check.RemoteSource, "path %s is not in the checked directory; correct it, or check the whole repository", path)
	}
	return "", c.needsClone(r, fmt.Sprintf("path %s of repository %s is not in the checked directory, and remote sources are not fetched", path, r.name()))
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

var commitPattern = regexp.MustCompile(`^[0-9a-f]{40}$`)

// IsCommit reports whether a revision is the hash of a Git commit.
func IsCommit(revision string) bool { return commitPattern.MatchString(revision) }

// cloneName returns the name of the repository's directory in --charts.
func (r Repository) cloneName() string {
	parts := strings.FieldsFunc(WithoutCredentials(r.URL), func(c rune) bool { return c == '/' || c == ':' })
	owner := ""
	if len(parts) > 1 { // many owners have a repository named charts
		owner = url.PathEscape(strings.ToLower(parts[len(parts)-2])) + "+"
	}
	return owner + url.PathEscape(r.name()) + "@" + url.PathEscape(cmp.Or(r.Revision, "HEAD"))
}

func (c *Checkout) needsRevision(r Repository, path string) error {
	return c.needsClone(r, fmt.Sprintf("path %s is in revision %s of repository %s, which is not fetched", cmp.Or(path, "."), r.Revision, r.name()))
}

var (
	// remoteAddress leaves out local paths and Git's remote helpers, which can run commands.
	remoteAddress = regexp.MustCompile(`^((https?|ssh|git|oci)://[\w\[]|\w[\w.-]*@\w[\w.-]*:)`)
	// notOneRevision matches version ranges, and other text that cannot be the name of a branch or tag.
	notOneRevision = regexp.MustCompile(`^[-=]|[\s*^~<>|?\[\\]|\.\.|^v?\d+(\.\d+)?(\.[xX])+$`)
	shortCommit    = regexp.MustCompile(`^[0-9a-f]{7,40}$`)
)

func (c *Checkout) needsClone(r Repository, detail string) error {
	dir, address := filepath.Join(c.Downloads(), r.cloneName()), WithoutCredentials(r.URL)
	var steps [][]string
	switch {
	case !remoteAddress.MatchString(address):
		return check.Omit(check.RemoteSource, "%s; its URL is not that of a remote repository, so correct it", detail)
	case r.IsRange || notOneRevision.MatchString(r.Revision):
		return check.Omit(check.RemoteSource, "%s; %q does not name one revision, so save the deployed one in %s, and check with --charts %s", detail, r.Revision, dir, c.Downloads())
	case strings.HasPrefix(r.URL, "oci://"):
		separator := ":"
		if strings.Contains(r.Revision, ":") { // a digest
			separator = "@"
		}
		pull := []string{"flux", "pull", "artifact", address + separator + cmp.Or(r.Revision, "latest"), "--output", dir}
		if r.Insecure {
			pull = append(pull, "--insecure-registry")
		}
		steps = [][]string{{"mkdir", "-p", dir}, pull}
	case shortCommit.MatchString(r.Revision):
		steps = [][]string{{"git", "clone", "--no-checkout", "--", address, dir}, {"git", "-C", dir, "checkout", r.Revision}}
	case strings.HasPrefix(r.Revision, "refs/"):
		steps = [][]string{{"git", "init", dir}, {"git", "-C", dir, "fetch", "--depth=1", "--", address, r.Revision}, {"git", "-C", dir, "checkout", "FETCH_HEAD"}}
	case r.Revision == "" || r.Revision == "HEAD":
		steps = [][]string{{"git", "clone", "--depth=1", "--", address, dir}}
	default:
		steps = [][]string{{"git", "clone", "--depth=1", "--branch=" + r.Revision, "--", address, dir}}
	}
	var commands []string
	for _, words := range steps {
		commands = append(commands, check.Command(words...))
	}
	return c.NeedsDownload(check.RemoteSource, detail, strings.Join(commands, " && "))
}

// WithoutCredentials returns a URL that may be printed.
func WithoutCredentials(address string) string {
	parsed, err := url.Parse(address)
	if err != nil || parsed.User == nil || parsed.Scheme == "ssh" {
		return address
	}
	parsed.User = nil
	return parsed.String()
}
