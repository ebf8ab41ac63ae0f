package chart

import (
	"os"
	"path/filepath"
	"strings"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	chartutil "helm.sh/helm/v4/pkg/chart/v2/util"
)

// findChart is like Find, and also tries the parent chart's directory and the one that contains it.
func (p *Platform) findChart(name, version, parent string) (string, bool) {
	return Find(p.Charts, name, version, parent, filepath.Dir(parent))
}

// Find returns the directory or archive of a chart. It tries a NAME=DIR entry of charts, then their
// other directories, then the fallbacks. Among archives it picks the newest that matches version.
func Find(charts []string, name, version string, fallbacks ...string) (string, bool) {
	if name == "" {
		return "", false
	}
	folders := []string{}
	for _, given := range charts {
		of, at, named := strings.Cut(given, "=")
		switch {
		case !named:
			folders = append(folders, given)
		case of == name:
			return at, true
		}
	}
	for _, folder := range append(folders, fallbacks...) {
		for _, candidate := range []string{filepath.Join(folder, filepath.FromSlash(name)), filepath.Join(folder, chartBaseName(name))} {
			if _, err := os.Stat(filepath.Join(candidate, "Chart.yaml")); err == nil {
				return candidate, true
			}
			if found := newestArchive(candidate, chartBaseName(name), version); found != "" {
				return found, true
			}
		}
	}
	return "", false
}

// newestArchive returns the chart's archive with the highest version in the range, or "".
func newestArchive(prefix, name, wanted string) (found string) {
	packages, _ := filepath.Glob(prefix + "*.tgz") // an invalid pattern matches nothing
	best := ""
	for _, file := range packages {
		c, err := loader.Load(file)
		if err != nil || c.Name() != name || wanted != "" && !chartutil.IsCompatibleRange(wanted, c.Metadata.Version) {
			continue
		}
		if best == "" || chartutil.IsCompatibleRange("> "+best+"-0", c.Metadata.Version) && c.Metadata.Version != best {
			found, best = file, c.Metadata.Version
		}
	}
	return found
}
