package checkout

import (
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file names and finds the downloads in the directories of --charts.
//
// The name says what a download may be used for:
//
//   - CHART@DIGEST/ is for one chart, repository URL and version range.
//   - OWNER+REPOSITORY@REVISION/ is for one revision of a Git repository or OCI artifact.
//   - kustomize+PATH@DIGEST.yaml is for a kustomization, while its local files are unchanged. The digest leaves out
//     the charts that kustomize unpacks from a repository.
//   - appset+NAME@DIGEST.yaml is for an ApplicationSet, while it is unchanged.
//
// A chart directly in --charts is found by its name and version.

// defaultDownloads is hidden, so that a directory walk skips it.
const defaultDownloads = ".charts"

// Downloads returns the directory in which the suggested commands save their output.
func (c *Checkout) Downloads() string {
	if len(c.ChartDirs) > 0 {
		return c.ChartDirs[0]
	}
	return defaultDownloads
}

// NeedsDownload returns an Omission whose commands save the missing input below Downloads. Each command
// is one line.
func (c *Checkout) NeedsDownload(cause check.Cause, detail, command string) *check.Omission {
	if strings.ContainsFunc(command, unicode.IsControl) {
		return check.Omit(check.InvalidInput, "%s; it cannot be downloaded, because a name or URL has a control character", detail)
	}
	return &check.Omission{
		Cause: cause, Detail: detail, Fix: "run these commands, and check with --charts " + c.Downloads(),
		Commands: []string{output.ShellWords("mkdir", "-p", c.Downloads()), command},
	}
}

// DownloadName returns a file name that starts with a label, and differs for each identity.
func DownloadName(label string, identity ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(identity, "\x00")))
	return fmt.Sprintf("%s@%x", plainName(label), sum[:6])
}

var specialCharacters = regexp.MustCompile(`[^\w.-]+`)

// plainName turns any text into a part of a file name. Of a long text, it keeps the end.
func plainName(text string) string {
	const maxLength = 150
	text = specialCharacters.ReplaceAllString(text, "+")
	return text[max(0, len(text)-maxLength):]
}

// FindDownload returns the path of an entry of a directory of --charts, or "". It ignores a directory
// without files, which a failed download leaves behind.
func (c *Checkout) FindDownload(name string) string {
	isContent := func(entry string) bool { return filepath.Base(entry) != ".git" }
	for _, dir := range c.ChartDirs {
		path := filepath.Join(dir, name)
		if IsRegular(path) || slices.ContainsFunc(c.ListByPrefix(path, ""), isContent) {
			return path
		}
	}
	return ""
}

// ListByPrefix returns the paths of the entries of a directory whose names have a prefix. It reads each
// directory once.
func (c *Checkout) ListByPrefix(dir, prefix string) (paths []string) {
	names, known := c.listings[dir]
	if !known {
		entries, _ := os.ReadDir(dir) // what cannot be listed is reported as missing
		for _, entry := range entries {
			names = append(names, entry.Name())
		}
		c.listings[dir] = names
	}

	first, _ := slices.BinarySearch(names, prefix) // os.ReadDir sorts by name
	for _, name := range names[first:] {
		if !strings.HasPrefix(name, prefix) {
			break
		}
		paths = append(paths, filepath.Join(dir, name))
	}
	return paths
}

// IsDownload reports whether a path was downloaded into a directory of --charts. Such a directory may also
// hold the repository's own charts, for which the result is false.
func (c *Checkout) IsDownload(path string) bool {
	return slices.ContainsFunc(c.ChartDirs, func(dir string) bool {
		relative, err := filepath.Rel(absolute(dir), absolute(path))
		if !filepath.IsLocal(relative) && filepath.IsAbs(path) { // the path may have its links resolved
			relative, err = filepath.Rel(kustomize.Resolve(dir), path)
		}
		if err != nil || !filepath.IsLocal(relative) {
			return false
		}

		// The suggested commands save their output under names with an @.
		entry, _, _ := strings.Cut(filepath.ToSlash(relative), "/")
		savedByCommand := strings.Contains(entry, "@") || filepath.Base(dir) == defaultDownloads
		if savedByCommand {
			return true
		}
		// Any other entry belongs to the repository, unless it is outside the checked directories. If only files
		// are checked, there is no directory to be outside of.
		return len(c.Dirs) > 0 && !c.Contains(path)
	})
}

// chartClaims records for which repositories each copy of a chart would be used. A copy does not show where it came
// from. If two releases want a chart named redis from different repositories, one local redis can serve neither.
// A pass is one rendering of the whole input.
type chartClaims struct {
	chartRepositories map[string]sets.Set[string] // by the path of the copy
	claimRevoked      bool                        // a copy that had one repository got a second one in this pass
}

// ClaimChart records that a copy of unknown origin matches a chart of a repository. It returns false if
// the copy also matches a chart of another repository.
func (c *chartClaims) ClaimChart(path, repository string) bool {
	claims := c.chartRepositories[path]
	if len(claims) == 1 && !claims.Has(repository) {
		c.claimRevoked = true
	}
	c.chartRepositories[path] = claims.Union(sets.New(repository))
	return len(c.chartRepositories[path]) == 1
}

// EndPass reports whether a successful ClaimChart has become ambiguous since the previous call of EndPass.
// The charts must then be rendered again.
func (c *chartClaims) EndPass() (outdated bool) {
	outdated = c.claimRevoked
	c.claimRevoked = false
	return outdated
}
