package files

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file selects the manifests in a directory that the user names, as with affinityctl's -f flag.
// listManifests is the entry point. It skips Helm charts and kustomizations, whose raw files are not what would
// be applied, and records each skipped entry with its reason.

// DirectoryOptions control which entries of a directory are read. They do not apply to a file that is
// named directly.
type DirectoryOptions struct {
	// Exclude holds glob patterns for files and directories to leave out. A pattern matches the end of
	// a path, so "tests" and "apps/*/values.yaml" match at any depth. "**" matches any number of
	// directories.
	Exclude []string
	// SkipKustomized leaves out the files in a directory that has a kustomization, because
	// building it may change them. Otherwise only the kustomization file is left out.
	SkipKustomized bool
	// RejectUnbuilt makes a kustomization or a chart an error. It is for callers that evaluate what
	// would be applied, which the raw files do not show.
	RejectUnbuilt bool
	// OnSkip, if set, is called once for each directory in the paths that has skipped entries. Entries
	// that match Exclude are not reported.
	OnSkip func([]Skipped)
}

// Skipped is a file or directory that was not read.
type Skipped struct {
	Path   string
	Reason SkipReason
}

// SkipReason is the reason why a file or directory was not read.
type SkipReason string

// The reasons for skipping. Each completes the phrase "skipped ...".
const (
	SkippedForeign       SkipReason = "files without Kubernetes objects"
	SkippedHidden        SkipReason = "hidden directories"
	SkippedSubdirectory  SkipReason = "subdirectories, which are read only in recursive mode"
	SkippedLink          SkipReason = "symbolic links to directories"
	SkippedIrregular     SkipReason = "special files, and symbolic links that are broken or lead out of the directory"
	SkippedChart         SkipReason = "Helm charts, which were not rendered"
	SkippedKustomization SkipReason = "kustomizations, which were not built"
	SkippedKustomized    SkipReason = "files in the directory of a kustomization"
)

// DescribeSkipped returns one sentence for each reason, which names the first few paths.
func DescribeSkipped(skipped []Skipped) []string {
	const maxNamedPaths = 5

	var reasons []SkipReason // in order of first appearance
	paths := map[SkipReason][]string{}
	for _, entry := range skipped {
		if paths[entry.Reason] == nil {
			reasons = append(reasons, entry.Reason)
		}
		paths[entry.Reason] = append(paths[entry.Reason], entry.Path)
	}

	var notes []string
	for _, reason := range reasons {
		all := paths[reason]
		notes = append(notes, fmt.Sprintf("skipped %s: %s", reason, bounded.JoinTruncated(all, maxNamedPaths, len(all))))
	}
	return notes
}

// IsKustomizationFile reports whether a path has one of the names that kustomize looks for.
func IsKustomizationFile(file string) bool {
	return slices.Contains([]string{"kustomization.yaml", "kustomization.yml", "Kustomization"}, filepath.Base(file))
}

// directoryWalk collects the manifests below one directory.
type directoryWalk struct {
	DirectoryOptions
	source  Source
	root    string // the directory, without symbolic links
	files   []string
	skipped []Skipped
}

// listManifests returns the manifest files in a directory, in name order.
func (s Source) listManifests(dir string) ([]string, error) {
	root, err := resolve(dir)
	if err != nil {
		return nil, err
	}

	w := directoryWalk{source: s, root: root}
	if s.Directories != nil {
		w.DirectoryOptions = *s.Directories
	}
	for _, pattern := range w.Exclude {
		// Match against an empty name, only to check the pattern's syntax.
		if _, err := path.Match(filepath.ToSlash(pattern), ""); err != nil {
			return nil, fmt.Errorf("exclude pattern %q: %w", pattern, err)
		}
	}

	if err := w.walk(dir); err != nil {
		return nil, err
	}

	// A directory without manifests is an error, unless it has a kustomization or chart that the caller builds.
	callerBuilds := w.SkipKustomized && slices.ContainsFunc(w.skipped, func(entry Skipped) bool {
		return entry.Reason == SkippedKustomization || entry.Reason == SkippedChart
	})
	if len(w.files) == 0 && !callerBuilds {
		problem := fmt.Sprintf("%s: the directory has no .json, .yaml or .yml files", dir)
		if len(w.skipped) > 0 {
			problem += " to read; " + strings.Join(DescribeSkipped(w.skipped), "; ")
		}
		return nil, errors.New(problem)
	}

	if w.OnSkip != nil && len(w.skipped) > 0 {
		w.OnSkip(w.skipped)
	}
	return w.files, nil
}

// walk adds the manifests of a directory, and records what it skips.
func (w *directoryWalk) walk(dir string) error {
	entries, err := os.ReadDir(dir)
	if err != nil {
		return err
	}
	entries = slices.DeleteFunc(entries, func(entry os.DirEntry) bool { return w.Excludes(filepath.Join(dir, entry.Name())) })

	// The files of a chart are templates, so the whole directory is skipped.
	if slices.ContainsFunc(entries, func(entry os.DirEntry) bool { return entry.Name() == "Chart.yaml" }) {
		if w.RejectUnbuilt {
			return fmt.Errorf("%s is a chart, which is not rendered here: pass the output of helm template instead, or exclude the directory", dir)
		}
		w.skip(dir, SkippedChart)
		return nil
	}

	// The kustomization file is never read as a manifest. The files beside it are, unless
	// SkipKustomized is set. Subdirectories are walked in either case.
	leaveToKustomization := false
	i := slices.IndexFunc(entries, func(entry os.DirEntry) bool { return !entry.IsDir() && IsKustomizationFile(entry.Name()) })
	if i >= 0 {
		kustomization := entries[i].Name()
		if w.RejectUnbuilt {
			argument := "DIR"
			if literalPath.MatchString(dir) {
				argument = dir
			}
			return fmt.Errorf("%s has a kustomization, which is not built here: pass the output of kubectl kustomize %s instead, or exclude %s to read the files as they are",
				dir, argument, kustomization)
		}
		w.skip(filepath.Join(dir, kustomization), SkippedKustomization)
		leaveToKustomization = w.SkipKustomized
	}

	for _, entry := range entries {
		name := filepath.Join(dir, entry.Name())
		switch {
		case entry.Name() == ".git": // not worth reporting
		case isDirectory(name, entry):
			if err := w.walkSubdirectory(name, entry); err != nil {
				return err
			}
		case !hasManifestExtension(name) || IsKustomizationFile(name): // not a manifest
		case leaveToKustomization:
			w.skip(name, SkippedKustomized)
		default:
			w.addFile(name, entry)
		}
	}
	return nil
}

// walkSubdirectory walks a subdirectory, or records why it is skipped. The entry may be a symbolic link to one.
func (w *directoryWalk) walkSubdirectory(name string, entry os.DirEntry) error {
	switch {
	case strings.HasPrefix(entry.Name(), "."):
		w.skip(name, SkippedHidden)
	case !w.source.Recursive:
		w.skip(name, SkippedSubdirectory)
	case !entry.IsDir():
		w.skip(name, SkippedLink)
	default:
		return w.walk(name)
	}
	return nil
}

func (w *directoryWalk) skip(name string, reason SkipReason) {
	w.skipped = append(w.skipped, Skipped{name, reason})
}

// addFile adds a file, unless it has no Kubernetes objects or is not a regular file inside the directory.
func (w *directoryWalk) addFile(file string, entry os.DirEntry) {
	if !entry.Type().IsRegular() && !w.linksToOwnFile(file) {
		w.skip(file, SkippedIrregular)
		return
	}

	// A foreign file is YAML or JSON without Kubernetes objects. A file that cannot be checked is
	// kept, so that its error is reported when it is read.
	foreign := false
	err := w.source.openFile(file, func(_ string, text io.Reader) (err error) {
		foreign, err = manifest.IsForeign(text)
		return err
	})
	if foreign && err == nil {
		w.skip(file, SkippedForeign)
	} else {
		w.files = append(w.files, file)
	}
}

// linksToOwnFile reports whether a path leads to a regular file inside the directory.
func (w *directoryWalk) linksToOwnFile(link string) bool {
	target, err := resolve(link)
	if err != nil {
		return false
	}
	relative, err := filepath.Rel(w.root, target)
	if err != nil || !filepath.IsLocal(relative) {
		return false
	}
	info, err := os.Stat(target)
	return err == nil && info.Mode().IsRegular()
}

// resolve returns the absolute path without symbolic links.
func resolve(name string) (string, error) {
	absolute, err := filepath.Abs(name)
	if err != nil {
		return "", err
	}
	return filepath.EvalSymlinks(absolute)
}

// isDirectory reports whether an entry is a directory or a symbolic link to one.
func isDirectory(name string, entry os.DirEntry) bool {
	if entry.Type()&os.ModeSymlink == 0 {
		return entry.IsDir()
	}
	info, err := os.Stat(name)
	return err == nil && info.IsDir()
}

func hasManifestExtension(file string) bool {
	extension := filepath.Ext(strings.TrimSuffix(file, ".gz"))
	return slices.Contains([]string{".json", ".yaml", ".yml"}, strings.ToLower(extension))
}

// Excludes reports whether one of the patterns of Exclude matches a path.
func (o *DirectoryOptions) Excludes(name string) bool {
	split := func(name string) []string { return strings.Split(path.Clean(filepath.ToSlash(name)), "/") }
	return slices.ContainsFunc(o.Exclude, func(pattern string) bool {
		atAnyDepth := append([]string{"**"}, split(pattern)...)
		return matchSegments(atAnyDepth, split(name))
	})
}

// matchSegments reports whether the segments of a glob pattern match all segments of a path.
func matchSegments(pattern, name []string) bool {
	switch {
	case len(pattern) == 0:
		return len(name) == 0
	case pattern[0] == "**": // it matches no segment, or one segment and perhaps more
		if matchSegments(pattern[1:], name) {
			return true
		}
		return len(name) > 0 && matchSegments(pattern, name[1:])
	case len(name) == 0:
		return false
	}
	matched, _ := path.Match(pattern[0], name[0]) // listManifests has validated the pattern
	return matched && matchSegments(pattern[1:], name[1:])
}

// literalPath matches a path that a shell takes literally, and that is not a flag.
var literalPath = regexp.MustCompile(`^[\w./][\w./-]*$`)
