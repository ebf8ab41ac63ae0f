package checkout

import (
	"cmp"
	"fmt"
	"net/url"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file builds the commands that download a repository into a directory of --charts.

var (
	// remoteAddress matches a URL such as https://host/repo, or an address such as git@host:repo. It does not match
	// local paths or Git's remote helpers, which can run commands.
	remoteAddress = regexp.MustCompile(`^((https?|ssh|git|oci)://[\w\[]|\w[\w.-]*@\w[\w.-]*:)`)
	// notOneRevision matches version ranges, and other text that cannot be the name of a branch or tag.
	notOneRevision = regexp.MustCompile(`^[-=]|[\s*^~<>|?\[\\]|\.\.|^v?\d+(\.\d+)?(\.[xX])+$`)

	fullOrShortCommit = regexp.MustCompile(`^[0-9a-f]{7,40}$`)
	fullCommit        = regexp.MustCompile(`^[0-9a-f]{40}$`)
)

// IsCommit reports whether a revision is the full hash of a Git commit.
func IsCommit(revision string) bool { return fullCommit.MatchString(revision) }

// cloneName returns the name of the repository's directory in --charts, in the form OWNER+NAME@REVISION.
func (r Repository) cloneName() string {
	parts := strings.FieldsFunc(r.location(), func(c rune) bool { return c == '/' || c == ':' })
	owner := ""
	if len(parts) > 1 { // the name alone is not unique: many owners have a repository named charts
		owner = url.PathEscape(strings.ToLower(parts[len(parts)-2])) + "+"
	}
	return owner + url.PathEscape(r.name()) + "@" + url.PathEscape(cmp.Or(r.Revision, "HEAD"))
}

// needsRevision is needsClone for another revision of the checked repository.
func (c *Checkout) needsRevision(r Repository, path string) error {
	return c.needsClone(r, fmt.Sprintf("path %s is in revision %s of repository %s, which is not fetched", cmp.Or(path, "."), r.Revision, r.name()))
}

// needsClone returns the Omission for a repository that is not local. If its URL and revision are safe to put
// in a command, the Omission has the command that downloads it.
func (c *Checkout) needsClone(r Repository, detail string) error {
	if !remoteAddress.MatchString(output.WithoutCredentials(r.URL)) {
		return check.Omit(check.RemoteSource, "%s; its URL is not that of a remote repository, so correct it", detail)
	}
	dir := filepath.Join(c.Downloads(), r.cloneName())
	if r.IsRange || notOneRevision.MatchString(r.Revision) {
		return check.Omit(check.RemoteSource, "%s; %q does not name one revision, so save the deployed one in %s, and check with --charts %s", detail, r.Revision, dir, c.Downloads())
	}

	var commands []string
	for _, words := range r.cloneCommands(dir) {
		commands = append(commands, output.ShellWords(words...))
	}
	return c.NeedsDownload(check.RemoteSource, detail, strings.Join(commands, " && "))
}

// cloneCommands returns the words of the commands that save the revision in a directory.
func (r Repository) cloneCommands(dir string) [][]string {
	address := output.WithoutCredentials(r.URL)
	switch {
	case strings.HasPrefix(r.URL, "oci://"):
		separator := ":"
		if strings.Contains(r.Revision, ":") { // a digest
			separator = "@"
		}
		pull := []string{"flux", "pull", "artifact", address + separator + cmp.Or(r.Revision, "latest"), "--output", dir}
		if r.Insecure {
			pull = append(pull, "--insecure-registry")
		}
		return [][]string{{"mkdir", "-p", dir}, pull}

	case fullOrShortCommit.MatchString(r.Revision): // git clone --branch does not accept a commit
		return [][]string{
			{"git", "clone", "--no-checkout", "--", address, dir},
			{"git", "-C", dir, "checkout", r.Revision},
		}

	case strings.HasPrefix(r.Revision, "refs/"):
		return [][]string{
			{"git", "init", dir},
			{"git", "-C", dir, "fetch", "--depth=1", "--", address, r.Revision},
			{"git", "-C", dir, "checkout", "FETCH_HEAD"},
		}

	case r.Revision == "" || r.Revision == "HEAD":
		return [][]string{{"git", "clone", "--depth=1", "--", address, dir}}
	}
	return [][]string{{"git", "clone", "--depth=1", "--branch=" + r.Revision, "--", address, dir}}
}
