package chart

import (
	"cmp"
	"fmt"
	"net/url"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/Masterminds/semver/v3"
	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
)

// This file finds the local copy of a chart, or the command that downloads one. Start at Find. The check never
// downloads anything itself. The user supplies charts with the flag --charts, whose value is either a directory of
// charts and downloads, or NAME=DIR for one chart.

// Reference names a chart in a chart repository or a registry.
type Reference struct {
	Name       string
	Version    string // a range, or a tag or digest of an OCI artifact; empty for any
	Repository string // a URL; empty if it is not known
	Insecure   bool   // the registry uses plain HTTP
}

// OCIReference returns the reference to the chart at a URL of a registry.
func OCIReference(address, version string) Reference {
	repository, name := path.Split(strings.TrimRight(address, "/"))
	return Reference{Name: name, Version: version, Repository: repository}
}

func (r Reference) String() string { return strings.TrimSpace(r.Name + " " + r.Version) }

// versionRange returns the versions that the reference accepts. An OCI tag cannot contain +, so Helm writes the
// version 1.0.0+build as 1.0.0_build. versionRange undoes that.
func (r Reference) versionRange() string { return strings.ReplaceAll(r.Version, "_", "+") }

// pinnedDir returns the subdirectory of --charts in which findCandidates looks for a reference with a digest or a tag
// such as latest, for example redis@latest. Chart.yaml shows neither, so only the directory identifies such a copy.
// It is "" for any other reference. Unlike downloadName, it does not depend on the repository.
func (r Reference) pinnedDir() string {
	if _, err := semver.NewConstraint(r.versionRange()); err == nil || r.Version == "" {
		return ""
	}
	return url.PathEscape(r.Name + "@" + r.Version)
}

// isPinned reports whether the reference has a digest or a tag such as latest, and not a version range.
func (r Reference) isPinned() bool { return r.pinnedDir() != "" }

// accepts reports whether a chart's version fits the reference. A digest or a tag such as latest accepts any.
func (r Reference) accepts(version string) bool {
	acceptsAny := r.Version == "" || r.Version == "*" || r.isPinned()
	return acceptsAny || chartutil.IsCompatibleRange(r.versionRange(), version)
}

// address returns the URL of the repository in a form that may be printed and compared.
func (r Reference) address() string {
	return strings.TrimRight(output.WithoutCredentials(r.Repository), "/")
}

// downloadName returns the subdirectory of --charts into which the suggested helm pull command saves the chart.
// It is the chart's name and a hash. Each repository and version range has its own, because an archive shows neither.
func (r Reference) downloadName() string {
	return checkout.DownloadName(r.Name, r.address(), r.Name, r.Version)
}

// Find returns the directory or archive of a chart in the wanted version. In order of precedence, that is:
//
//  1. The NAME=DIR entry of --charts. If there is one, nothing else is considered.
//  2. The download for exactly this reference; see downloadName.
//  3. Any copy in --charts or in the fallbacks, unless another repository uses it too.
//
// The fallbacks are further directories, which are searched after those of --charts; see siblings.
func Find(c *checkout.Checkout, wanted Reference, fallbacks ...string) (string, error) {
	if wanted.Name == "" {
		return "", check.Omit(check.InvalidInput, "it names no chart; if it is a patch, list it in a kustomization or leave it out with --exclude")
	}

	// Look for 1 or, if there is no such entry, for 3.
	found, problem := pickNewest(wanted, findCandidates(c, wanted, fallbacks))

	_, isNamed := c.NamedChart[wanted.Name]
	hasRepository := wanted.Repository != ""
	if !isNamed && hasRepository {
		// A copy does not show which repository it came from, so drop it if another repository claims it too. Claim it
		// even if there is a download. Otherwise a second repository with a chart of this name would be the only one
		// to claim the copy, and would use it although it may have come from this repository.
		if found != "" && !c.ClaimChart(found, wanted.address()) {
			problem = found + " may be the chart of that name from another repository"
			found = ""
		}

		// Look for 2, which replaces the copy. The directory of a download is specific to the version, so the version
		// of the chart in it is not checked, and pickNewest has no problem to report.
		if dir := c.FindDownload(wanted.downloadName()); dir != "" {
			anyVersion := Reference{}
			downloaded := c.ListByPrefix(dir, "")
			found, _ = pickNewest(anyVersion, [][]string{downloaded})
		}
	}
	if found != "" {
		return found, nil
	}

	detail := "the chart " + wanted.String() + " was not found"
	if problem != "" {
		detail += " (" + problem + ")"
	}
	return "", missingChart(c, wanted, detail)
}

// siblings returns the fallbacks for Find. parent is the file that contains a release, or the chart that renders it.
// A chart may keep the charts of its nested releases inside its own directory, or next to it.
func siblings(parent string) []string { return []string{parent, filepath.Dir(parent)} }

// pickNewest returns the newest acceptable chart of the first group that has one. Otherwise it describes
// a copy of another version, if there is one.
func pickNewest(wanted Reference, groups [][]string) (found, problem string) {
	for _, candidates := range groups {
		var best string
		var newest *semver.Version
		for _, candidate := range candidates {
			version := readVersion(candidate)
			switch {
			case version == nil: // use an unreadable copy as a last resort, so that loading it reports the error
				best = cmp.Or(best, candidate)
			case !wanted.accepts(version.Original()):
				problem = cmp.Or(problem, fmt.Sprintf("%s has version %s", candidate, version.Original()))
			case newest == nil || version.GreaterThan(newest):
				best = candidate
				newest = version
			}
		}
		if best != "" {
			return best, ""
		}
	}
	return "", problem
}

// findCandidates returns the copies of a chart in any version, in groups of decreasing precedence.
func findCandidates(c *checkout.Checkout, wanted Reference, fallbacks []string) (groups [][]string) {
	if dir, named := c.NamedChart[wanted.Name]; named {
		return [][]string{{dir}}
	}

	// For a chart from a remote repository, search the fallbacks only if one of them is a chart, which may bundle the
	// charts of its nested releases. Beside a plain file, a directory with the same name is not that remote chart.
	isRemote := wanted.Repository != ""
	if isRemote {
		hasEnclosingChart := slices.ContainsFunc(fallbacks, checkout.IsChart)
		if !hasEnclosingChart {
			fallbacks = nil
		}
	}

	// For the name stable/redis, try both stable/redis and redis. The leading slash keeps ".." from leaving the folder.
	full := path.Clean("/" + wanted.Name)
	base := path.Base(full)
	names := slices.Compact([]string{full, "/" + base})

	for _, folder := range slices.Concat(c.ChartDirs, fallbacks) {
		folder = filepath.Join(folder, wanted.pinnedDir())
		for _, name := range names {
			prefix := filepath.Join(folder, filepath.FromSlash(name))
			if checkout.IsChart(prefix) {
				groups = append(groups, []string{prefix})
			}
			archives := c.ListByPrefix(filepath.Dir(prefix), base)
			groups = append(groups, slices.DeleteFunc(archives, func(file string) bool { return !isArchiveOf(file, base) }))
		}
	}
	return groups
}

// isArchiveOf reports whether a file is named NAME.tgz or NAME-VERSION.tgz.
func isArchiveOf(file, name string) bool {
	if !strings.HasSuffix(file, ".tgz") {
		return false
	}
	rest := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), name), ".tgz")
	if rest == "" {
		return true
	}

	version, hasVersion := strings.CutPrefix(rest, "-")
	_, err := semver.NewVersion(strings.ReplaceAll(version, "_", "+"))
	return hasVersion && err == nil
}

// readVersion returns the version of a chart, or nil if it cannot be read.
func readVersion(chart string) *semver.Version {
	var text string
	if file := filepath.Join(chart, chartutil.ChartfileName); checkout.IsRegular(file) {
		if metadata, err := chartutil.LoadChartfile(file); err == nil {
			text = metadata.Version
		}
	} else if checkout.IsRegular(chart) {
		if loaded, err := loader.Load(chart); err == nil {
			text = loaded.Metadata.Version
		}
	}
	version, _ := semver.NewVersion(text) // nil if text is empty or invalid
	return version
}

var repositoryURL = regexp.MustCompile(`^[a-z][a-z0-9+]*://`)

// missingChart returns the Omission for a chart that was not found. If Helm can pull the chart, the Omission
// has the command.
func missingChart(c *checkout.Checkout, wanted Reference, detail string) error {
	repository := wanted.address()
	dir := filepath.Join(c.Downloads(), wanted.downloadName())

	looksLikeFlag := strings.HasPrefix(wanted.Name, "-") || strings.HasPrefix(wanted.Version, "-")
	isTagOrDigest := wanted.isPinned()
	switch {
	case strings.Contains(wanted.String()+repository, "${"):
		return &check.Omission{Cause: check.MissingVariable, Detail: "the chart " + wanted.String() + " or its repository has a variable without a value", Fix: check.VariableFix}
	case !repositoryURL.MatchString(repository):
		return check.Omit(check.MissingChart, "%s, and its repository is not in the input; pass a copy with --charts %s=DIR", detail, wanted.Name)
	case looksLikeFlag, isTagOrDigest && !wanted.isOCI():
		return check.Omit(check.MissingChart, "%s, and Helm cannot pull a chart with this name or version; correct it", detail)
	case isTagOrDigest && !wanted.isDigest():
		return check.Omit(check.MissingChart, "%s, and Helm cannot pull a tag that is not a version; name a version or a digest, or save the chart in %s", detail, dir)
	}

	return c.NeedsDownload(check.MissingChart, detail, output.ShellWords("mkdir", "-p", dir)+" && "+wanted.pullCommand(dir))
}

func (r Reference) isOCI() bool { return strings.HasPrefix(r.address(), "oci://") }

func (r Reference) isDigest() bool { return strings.Contains(r.Version, ":") }

// pullCommand returns the helm command that saves the chart in a directory.
func (r Reference) pullCommand(dir string) string {
	chart := r.Name
	var flags []string
	if r.isOCI() {
		chart = r.address() + "/" + r.Name
	} else {
		flags = append(flags, "--repo", r.address())
	}

	switch {
	case r.isDigest():
		chart += "@" + r.versionRange()
	case r.Version != "":
		flags = append(flags, "--version", r.versionRange())
	}
	if r.isOCI() && r.Insecure {
		flags = append(flags, "--plain-http")
	}

	return output.ShellWords(slices.Concat([]string{"helm", "pull", chart}, flags, []string{"-d", dir})...)
}

// DependenciesIn returns an Options.FindDependency that looks in a checkout.
func DependenciesIn(c *checkout.Checkout) func(string, Reference) (string, error) {
	return func(parent string, wanted Reference) (string, error) {
		if relative, isLocal := strings.CutPrefix(wanted.Repository, "file://"); isLocal {
			dir := filepath.Join(parent, relative)
			return dir, c.UseChart(dir)
		}

		found, err := Find(c, wanted)
		if err != nil {
			return "", err
		}
		return found, c.UseChart(found)
	}
}
