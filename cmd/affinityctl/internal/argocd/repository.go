package argocd

import (
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/kustomize"
)

// This file finds the files of a source, and keeps all reads inside the directories that were given.

// unavailableError means that a source is not made of local files that can be rendered.
type unavailableError string

func (e unavailableError) Error() string { return string(e) }

func unavailable(format string, values ...any) error {
	return unavailableError(fmt.Sprintf(format, values...))
}

func absolute(path string) string {
	if full, err := filepath.Abs(path); err == nil {
		return full
	}
	return path
}

func isWithin(dir, path string) bool {
	relative, err := filepath.Rel(dir, path)
	return err == nil && filepath.IsLocal(relative)
}

// confine returns an error unless the path, with its symbolic links followed, is in a checked directory
// or in one of the chart directories.
func (r *Renderer) confine(path string) error {
	for _, dir := range r.Dirs {
		if isWithin(kustomize.Resolve(dir), kustomize.Resolve(path)) {
			return nil
		}
	}
	for _, given := range r.Charts {
		if isWithin(kustomize.Resolve(given[strings.Index(given, "=")+1:]), kustomize.Resolve(path)) {
			return nil
		}
	}
	return fmt.Errorf("%s leads outside the checked directory, and was not read", path)
}

// confineTree is confine for a directory and everything in it, since Helm follows symbolic links.
func (r *Renderer) confineTree(dir string, seen map[string]bool) error {
	if err := r.confine(dir); err != nil || seen[kustomize.Resolve(dir)] {
		return err
	}
	dir = kustomize.Resolve(dir)
	seen[dir] = true
	return filepath.WalkDir(dir, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.Type()&fs.ModeSymlink == 0 {
			return err
		}
		return r.confineTree(path, seen)
	})
}

// findRoot returns the repository root under which a path of a source exists in a checked directory.
// That is the directory itself or, if it is only a part of the repository, one of its parents.
func (r *Renderer) findRoot(repoURL, path string) (string, error) {
	switch {
	case !filepath.IsLocal(filepath.Join(".", path)):
		return "", fmt.Errorf("path %s leads outside the checked directory, and was not read", path)
	case len(r.Dirs) == 0:
		return "", unavailable("no directory was given; pass the root of the repository with -f DIR")
	case len(r.ownNames) > 0 && !slices.Contains(r.ownNames, repositoryName(repoURL)),
		isRoot(path) && len(r.repositories) > 0 && !r.repositories.Has(repositoryName(repoURL)):
		return "", unavailable("path %s is in the remote repository %s, which is not fetched", path, repositoryName(repoURL))
	}
	for _, dir := range r.Dirs {
		for root := dir; ; root = filepath.Join(root, "..") {
			if candidate := filepath.Join(root, path); isWithin(absolute(dir), absolute(candidate)) && exists(candidate) {
				r.repositories.Insert(repositoryName(repoURL))
				return root, nil
			}
			if absolute(root) == filepath.Dir(absolute(root)) {
				break
			}
		}
	}
	return "", unavailable("path %s of repository %s is not in the checked directory, and remote sources are not fetched", path, repositoryName(repoURL))
}

// isRoot reports whether a path is the root of its repository. Every directory has that path, so it does
// not tell which repository is checked.
func isRoot(path string) bool { return filepath.Join(".", path) == "." }

func exists(path string) bool {
	_, err := os.Stat(path)
	return err == nil
}

// repositoryName returns the last element of a Git URL. Forks and SSH URLs share it, and it holds no
// credentials.
func repositoryName(url string) string {
	url = strings.TrimSuffix(strings.TrimRight(strings.ToLower(url), "/"), ".git")
	return url[strings.LastIndexAny(url, "/:")+1:]
}

var gitRemote = regexp.MustCompile(`(?m)^\s*url\s*=\s*(\S+)`)

// identify sets ownNames from the Git remotes of the checked directories. Remotes that no Application
// names are ignored, because the checkout may come from a mirror. It also records the repositories whose
// paths exist.
func (r *Renderer) identify(applications []pending) {
	for _, dir := range r.Dirs {
		file := filepath.Join(dir, ".git", "config")
		if r.confine(file) != nil {
			continue
		}
		config, _ := files.ReadText(file) // without it, the path alone decides
		for _, match := range gitRemote.FindAllSubmatch(config, -1) {
			name := repositoryName(string(match[1]))
			if slices.ContainsFunc(applications, func(p pending) bool {
				return slices.ContainsFunc(p.sources(), func(s source) bool { return repositoryName(s.RepoURL) == name })
			}) {
				r.ownNames = append(r.ownNames, name)
			}
		}
	}
	for _, p := range applications {
		for _, s := range p.sources() {
			if !isRoot(s.Path) {
				_, _ = r.findRoot(s.RepoURL, s.Path) // rendering reports the error
			}
		}
	}
}
