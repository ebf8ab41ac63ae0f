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

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
)

// This file finds the local copy of a chart, or the command that downloads one.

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

// versionRange returns the versions that the reference accepts. A tag has _ in place of +.
func (r Reference) versionRange() string { return strings.ReplaceAll(r.Version, "_", "+") }

// pinnedDir returns the subdirectory of --charts for a digest or a tag such as latest, which the version
// of a chart does not show. It is "" for any other reference.
func (r Reference) pinnedDir() string {
	if _, err := semver.NewConstraint(r.versionRange()); err == nil || r.Version == "" {
		return ""
	}
	return url.PathEscape(r.Name + "@" + r.Version)
}

func (r Reference) accepts(version string) bool {
	return r.Version == "" || r.Version == "*" || r.pinnedDir() != "" || chartutil.IsCompatibleRange(r.versionRange(), version)
}

// siblings returns the directories in which a chart keeps the charts of its nested releases.
func siblings(parent string) []string { return []string{parent, filepath.Dir(parent)} }

// address returns the URL of the repository in a form that may be printed and compared.
func (r Reference) address() string {
	return strings.TrimRight(checkout.WithoutCredentials(r.Repository), "/")
}

// downloadName returns the subdirectory of --charts into which the chart is pulled. Each repository and
// version range has its own, because an archive shows neither.
func (r Reference) downloadName() string {
	return checkout.DownloadName(r.Name, r.address(), r.Name, r.Version)
}

// Find returns the directory or archive of a chart in the wanted version. It tries a NAME=DIR entry of
// --charts, then the download for this reference, then any copy in --charts or in the fallbacks.
func Find(c *checkout.Checkout, wanted Reference, fallbacks ...string) (string, error) {
	if wanted.Name == "" {
		return "", check.Omit(check.InvalidInput, "it names no chart; if it is a patch, list it in a kustomization or leave it out with --exclude")
	}
	found, problem := pickNewest(wanted, findCandidates(c, wanted, fallbacks))
	if _, named := c.NamedChart[wanted.Name]; !named && wanted.Repository != "" {
		if found != "" && !c.ClaimChart(found, wanted.address()) {
			found, problem = "", found+" may be the chart of that name from another repository"
		}
		if dir := c.FindDownload(wanted.downloadName()); dir != "" {
			found, _ = pickNewest(Reference{}, [][]string{c.ListByPrefix(dir, "")})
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

// pickNewest returns the newest acceptable chart of the first group that has one. Otherwise it describes
// a copy of another version, if there is one.
func pickNewest(wanted Reference, groups [][]string) (found, problem string) {
	for _, candidates := range groups {
		var best string
		var newest *semver.Version
		for _, candidate := range candidates {
			version := readVersion(candidate)
			switch {
			case version == nil: // loading it reports the error
				best = cmp.Or(best, candidate)
			case !wanted.accepts(version.Original()):
				problem = cmp.Or(problem, fmt.Sprintf("%s has version %s", candidate, version.Original()))
			case newest == nil || version.GreaterThan(newest):
				best, newest = candidate, version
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
	if wanted.Repository != "" && !slices.ContainsFunc(fallbacks, checkout.IsChart) {
		fallbacks = nil // a directory beside a release's file is not the chart of a remote repository
	}
	base := chartBaseName(wanted.Name)
	for _, folder := range slices.Concat(c.ChartDirs, fallbacks) {
		folder = filepath.Join(folder, wanted.pinnedDir())
		for _, name := range slices.Compact([]string{path.Clean("/" + wanted.Name), "/" + base}) {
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
	rest := strings.TrimSuffix(strings.TrimPrefix(filepath.Base(file), name), ".tgz")
	version, versioned := strings.CutPrefix(rest, "-")
	_, err := semver.NewVersion(strings.ReplaceAll(version, "_", "+"))
	return strings.HasSuffix(file, ".tgz") && (rest == "" || versioned && err == nil)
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
	version, _ := semver.NewVersion(text)
	return version
}

var repositoryURL = regexp.MustCompile(`^[a-z][a-z0-9+]*://`)

func missingChart(c *checkout.Checkout, wanted Reference, detail string) error {
	repository := wanted.address()
	dir := filepath.Join(c.Downloads(), wanted.downloadName())
	isOCI := strings.HasPrefix(repository, "oci://")
	switch {
	case strings.Contains(wanted.String()+repository, "${"):
		return &check.Omission{Cause: check.MissingVariable, Detail: "the chart " + wanted.String() + " or its repository has a variable without a value", Fix: check.VariableFix}
	case !repositoryURL.MatchString(repository):
		return check.Omit(check.MissingChart, "%s, and its repository is not in the input; pass a copy with --charts %s=DIR", detail, wanted.Name)
	case strings.HasPrefix(wanted.Name, "-"), strings.HasPrefix(wanted.Version, "-"), !isOCI && wanted.pinnedDir() != "":
		return check.Omit(check.MissingChart, "%s, and Helm cannot pull a chart with this name or version; correct it", detail)
	case wanted.pinnedDir() != "" && !strings.Contains(wanted.Version, ":"):
		return check.Omit(check.MissingChart, "%s, and Helm cannot pull a tag that is not a version; name a version or a digest, or save the chart in %s", detail, dir)
	}
	words, version := []string{"helm", "pull", wanted.Name, "--repo", repository}, wanted.versionRange()
	if isOCI {
		words = []string{"helm", "pull", repository + "/" + wanted.Name}
	}
	switch {
	case strings.Contains(version, ":"):
		words[2] += "@" + version
	case version != "":
		words = append(words, "--version", version)
	}
	if isOCI && wanted.Insecure {
		words = append(words, "--plain-http")
	}
	return c.NeedsDownload(check.MissingChart, detail, check.Command("mkdir", "-p", dir)+" && "+check.Command(append(words, "-d", dir)...))
}

// DependenciesIn returns an Options.FindDependency that looks in a checkout.
func DependenciesIn(c *checkout.Checkout) func(string, Reference) (string, error) {
	return func(parent string, wanted Reference) (found string, err error) {
		if relative, local := strings.CutPrefix(wanted.Repository, "file://"); local {
			found = filepath.Join(parent, relative)
		} else if found, err = Find(c, wanted); err != nil {
			return "", err
		}
		return found, c.UseChart(found)
	}
}

// Locate returns the options that load the chart of a HelmRelease.
func Locate(c *checkout.Checkout, lookup flux.Lookup, release *manifest.Document, fallbacks ...string) (Options, error) {
	spec, err := readSpec(release)
	if err != nil {
		return Options{}, check.Omit(check.InvalidInput, "%v", err)
	}
	l := locator{c, lookup, release.File, fallbacks}
	var o Options
	if spec.ChartRef.Name != "" {
		o, err = l.byReference(spec.ChartRef, release.Object.Namespace)
	} else {
		o, err = l.bySpec(&spec.Chart.Spec, release.Object.Namespace)
	}
	if err != nil {
		return o, err
	}
	o.FindDependency = DependenciesIn(c)
	c.Use(o.Dir)
	if c.Contains(o.Dir) { // any other chart is one that the user named, or is next to one
		err = c.ConfineTree(o.Dir)
	}
	return o, err
}

// locator finds the chart of one HelmRelease.
type locator struct {
	*checkout.Checkout
	lookup    flux.Lookup
	file      string // of the release
	fallbacks []string
}

// byReference follows a chartRef. The name of the source says nothing about its chart, so it is used
// only for NAME=DIR, and for the releases of Cozystack applications, whose reference has no kind.
func (l locator) byReference(ref flux.Reference, namespace string) (o Options, err error) {
	source, err := flux.ReadSource(l.lookup, ref, namespace)
	switch _, named := l.NamedChart[ref.Name]; {
	case err != nil:
	case source.Unsupported != nil:
		err = source.Unsupported
	case source.Found && ref.Kind == "HelmChart":
		return l.bySpec(&source.Spec.ChartSpec, source.Namespace)
	case source.Found && ref.Kind == "OCIRepository":
		wanted := OCIReference(source.Spec.URL, cmp.Or(source.Revision(), "latest"))
		wanted.Insecure = source.Spec.Insecure
		o.Dir, err = Find(l.Checkout, wanted, l.fallbacks...)
	case named || ref.Kind == "":
		o.Dir, err = Find(l.Checkout, Reference{Name: ref.Name}, l.fallbacks...)
	case source.Generator(l.lookup) != nil:
		artifact, err := source.Open(l.Checkout, l.lookup, ".", l.file)
		if err != nil {
			return o, err
		}
		return Options{Dir: artifact.Dir, isIgnored: artifact.Lacks}, artifact.Unsupported
	default:
		err = check.Omit(check.MissingChart, "the URL of %s %s/%s in spec.chartRef is not in the input; add its manifest, or pass the chart with --charts %[3]s=DIR",
			ref.Kind, source.Namespace, ref.Name)
	}
	return o, err
}

func (l locator) bySpec(spec *flux.ChartSpec, namespace string) (o Options, err error) {
	source, err := flux.ReadSource(l.lookup, spec.SourceRef, namespace)
	if err != nil {
		return o, err
	}
	if source.Unsupported != nil {
		return o, source.Unsupported
	}
	o.defaults = defaultValues{files: spec.ValuesFiles, ignoreMissing: spec.IgnoreMissingFiles}
	if isPath := source.Kind == "GitRepository" || source.Kind == "Bucket"; !isPath || spec.Chart == "" {
		o.Dir, err = Find(l.Checkout, Reference{Name: spec.Chart, Version: spec.Version, Repository: source.Spec.URL, Insecure: source.Spec.Insecure}, l.fallbacks...)
		return o, err
	}
	// The chart and its values files are paths in the source, and Flux ignores the version.
	artifact, notLocal := source.Open(l.Checkout, l.lookup, spec.Chart, l.file)
	if _, named := l.NamedChart[spec.Chart]; notLocal == nil && !named {
		o.Dir, o.isIgnored = artifact.Dir, artifact.Lacks
		o.defaults.read = func(name string) ([]byte, error) { return l.ReadFile(filepath.Join(artifact.Root, name)) }
		return o, nil
	}
	o.defaults.chartPath = spec.Chart
	if o.Dir, err = Find(l.Checkout, Reference{Name: spec.Chart}, l.fallbacks...); err != nil && source.Found {
		err = notLocal
	}
	return o, err
}
