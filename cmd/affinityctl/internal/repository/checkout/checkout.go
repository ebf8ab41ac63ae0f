// Package checkout gives the renderers of a check their files. It keeps all reads inside the
// directories that the user gave, and records which files were used, so that a file which something deploys is not
// also evaluated on its own. A resolved path is absolute and has no symbolic links.
//
// Nothing is downloaded. For input that is not local, it returns a check.Omission with the command
// that saves the input in a directory for --charts.
//
// The working tree normally stands for whatever revision a source names. A clone of that revision is needed only if
// a GitRepository names another revision than the source flux-system does, or if the working tree lacks the path
// and the revision is not HEAD, main or master.
package checkout

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// Checkout is the checked directories and the directories of --charts. It is not safe for concurrent use.
type Checkout struct {
	Dirs       []string          // the checked directories
	ChartDirs  []string          // directories that contain charts and other downloads
	NamedChart map[string]string // single charts, by name
	// Usage records the files that are used from now on. The caller may replace it.
	Usage *Usage
	// SavedOutput holds the files of --charts that were used in place of running a tool.
	SavedOutput sets.Set[string]

	allowed    []string // the paths of Dirs, ChartDirs and NamedChart, resolved
	builder    kustomize.Builder
	builds     map[buildKey]*build
	references map[string][]string // by resolved kustomization file
	listings   map[string][]string // the sorted names in each directory
	chartClaims
	identity
}

// Usage holds the resolved paths of the files, charts and source directories that rendering has used.
type Usage struct {
	Used    sets.Set[string]
	LeftOut sets.Set[string] // the files that the include, exclude or ignore rules of a source leave out
}

// NewUsage returns an empty Usage.
func NewUsage() *Usage { return &Usage{Used: sets.New[string](), LeftOut: sets.New[string]()} }

// New returns a Checkout of the directories. charts holds the values of --charts.
func New(dirs, charts []string) *Checkout {
	c := &Checkout{
		Dirs:        dirs,
		NamedChart:  map[string]string{},
		Usage:       NewUsage(),
		SavedOutput: sets.New[string](),
		builds:      map[buildKey]*build{},
		references:  map[string][]string{},
		listings:    map[string][]string{},
		chartClaims: chartClaims{chartRepositories: map[string]sets.Set[string]{}},
		identity:    identity{remotes: sets.New[string](), ownNames: sets.New[string](), roots: map[string]string{}},
	}
	for _, dir := range dirs {
		c.allowed = append(c.allowed, kustomize.Resolve(dir))
	}

	// A value of --charts is DIR or NAME=DIR.
	for _, value := range charts {
		name, dir, isNamed := strings.Cut(value, "=")
		if isNamed {
			c.NamedChart[name] = dir
			c.allowed = append(c.allowed, kustomize.Resolve(dir))
		} else {
			c.ChartDirs = append(c.ChartDirs, value)
			c.allowed = append(c.allowed, kustomize.Resolve(value))
		}
	}

	c.readRemotes()
	return c
}

// Use records that a file or a chart was used.
func (c *Checkout) Use(path string) { c.Usage.Used.Insert(kustomize.Resolve(path)) }

// LeaveOut records that a file is in the directory of a source, but is not deployed by it.
func (c *Checkout) LeaveOut(file string) { c.Usage.LeftOut.Insert(kustomize.Resolve(file)) }

// UseSource records that a directory is the source of a deployment, whether or not it renders. For a
// kustomization, that includes everything that it lists.
func (c *Checkout) UseSource(dir string) {
	c.Use(dir)
	if file := kustomize.FindFile(dir); file != "" {
		c.useKustomization(kustomize.Resolve(file), sets.New[string]())
	}
}

// useKustomization records that a file was used. If it is a kustomization file, it does the same for each file that
// it lists. seen holds the kustomization files that were visited already.
func (c *Checkout) useKustomization(file string, seen sets.Set[string]) {
	c.Usage.Used.Insert(file)
	if seen.Has(file) || !files.IsKustomizationFile(file) {
		return
	}
	seen.Insert(file)
	for _, listed := range c.References(file) {
		c.useKustomization(listed, seen)
	}
}

// References returns the resolved paths of the files that a kustomization file lists. It returns nil if Confine
// rejects the file.
func (c *Checkout) References(file string) []string {
	listed, known := c.references[file]
	if !known && c.Confine(file) == nil {
		listed, _ = kustomize.References(file) // the second result reports whether it is a component
		for i := range listed {
			listed[i] = kustomize.Resolve(listed[i])
		}
		c.references[file] = listed
	}
	return listed
}

// UseChart checks that a chart may be read, and records that it was used.
func (c *Checkout) UseChart(dir string) error {
	c.Use(dir)
	return c.ConfineTree(dir)
}

// ReadFile returns the text of a file, and records that it was used.
func (c *Checkout) ReadFile(path string) ([]byte, error) {
	c.Use(path)
	if err := c.Confine(path); err != nil {
		return nil, err
	}
	return files.ReadText(path)
}

// Confine returns an error if the path leads outside the checked directories and those of --charts, or to a
// special file such as a FIFO. It follows symbolic links. The path need not exist.
func (c *Checkout) Confine(path string) error {
	resolved := kustomize.Resolve(path)
	if !slices.ContainsFunc(c.allowed, func(dir string) bool { return IsWithin(dir, resolved) }) {
		return outside(path)
	}
	if info, err := os.Stat(resolved); err == nil && !info.IsDir() && !info.Mode().IsRegular() {
		return check.Omit(check.InvalidInput, "%s is not a regular file, and was not read", path)
	}
	return nil
}

// Contains reports whether a path is in a checked directory. Unlike Confine, it does not follow symbolic links.
func (c *Checkout) Contains(path string) bool {
	return slices.ContainsFunc(c.Dirs, func(dir string) bool { return IsWithin(absolute(dir), absolute(path)) })
}

func outside(path string) error {
	return &check.Omission{
		Cause: check.OutOfScope, Detail: fmt.Sprintf("%s leads outside the checked directory, and was not read", path),
		Fix: "pass the root of the repository with -R -f, or a kustomization with -k",
	}
}

// ConfineTree is Confine for a directory and everything in it, for the libraries that follow links.
func (c *Checkout) ConfineTree(dir string) error { return c.confineTree(dir, sets.New[string]()) }

func (c *Checkout) confineTree(dir string, seen sets.Set[string]) error {
	if err := c.Confine(dir); err != nil {
		return err
	}
	root := kustomize.Resolve(dir)
	if seen.Has(root) {
		return nil // links may form a cycle
	}
	seen.Insert(root)

	// WalkDir does not follow links, so check each one separately. The root itself was checked above.
	return filepath.WalkDir(root, func(path string, entry fs.DirEntry, err error) error {
		if err != nil {
			return err
		}
		isLinkOrSpecial := !entry.IsDir() && !entry.Type().IsRegular()
		if isLinkOrSpecial && path != root {
			return c.confineTree(path, seen)
		}
		return nil
	})
}

// IsWithin reports whether a path is in or below a directory, without following links.
func IsWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// Exists reports whether a path exists.
func Exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// IsRegular reports whether a path leads to a regular file.
func IsRegular(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.Mode().IsRegular()
}

// IsChart reports whether a directory is a chart.
func IsChart(dir string) bool { return Exists(filepath.Join(dir, "Chart.yaml")) }
