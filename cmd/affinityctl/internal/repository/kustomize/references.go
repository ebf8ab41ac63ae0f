package kustomize

import (
	"bytes"
	"cmp"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"

	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// This file finds the paths and URLs that a kustomization refers to, without building it.

// References returns the existing files that a kustomization file lists, with the kustomization file of
// each listed directory, and reports whether it is a component. An invalid file lists nothing.
func References(file string) (listed []string, isComponent bool) {
	text, err := files.ReadText(file)
	if err != nil {
		return nil, false
	}

	settings, _ := decodeSettings(text) // building it reports the error
	for _, path := range pathsIn(settings, "") {
		path = filepath.Join(filepath.Dir(file), path)
		if _, err := os.Stat(path); err == nil {
			listed = append(listed, cmp.Or(FindFile(path), path))
		}
	}
	return listed, settings["kind"] == types.ComponentKind
}

// remoteReference matches what kustomize downloads: a URL, or the address of a Git repository.
var remoteReference = regexp.MustCompile(`(?i)^(git::|[a-z][a-z0-9+]*://|https?:|[a-z][a-z0-9-]*@|github\.com[/:])`)

// AsLocal returns the path of a directory in a form that kustomize does not take for a Git repository.
func AsLocal(dir string) string {
	if remoteReference.MatchString(dir) {
		return "./" + dir
	}
	return dir
}

// pathFields are the fields, in lower case, whose values kustomize and its built-in plugins load.
var pathFields = []string{
	"bases", "components", "configurations", "crds", "env", "envs", "files", "generators", "patches", "patchesstrategicmerge",
	"path", "paths", "resources", "targetfilepath", "transformers", "validators",
}

// firstRemote returns a remote reference among the paths, or "". It sorts paths in place, because pathsIn
// returns them in random order.
func firstRemote(paths []string) string {
	slices.Sort(paths)
	if at := slices.IndexFunc(paths, remoteReference.MatchString); at >= 0 {
		return paths[at]
	}
	return ""
}

// pathsIn returns the paths and URLs in a decoded value. field is the lower-case name of the field that has the
// value, or "" for a whole document.
func pathsIn(value any, field string) (found []string) {
	switch value := value.(type) {
	case map[string]any:
		for name, below := range value {
			found = append(found, pathsIn(below, strings.ToLower(name))...)
		}
	case []any:
		for _, below := range value {
			found = append(found, pathsIn(below, field)...)
		}
	case string:
		if _, path, named := strings.Cut(value, "="); named && field == "files" { // key=path
			value = path
		}
		if value != "" && slices.Contains(pathFields, field) {
			return append(pathsInPlugins([]byte(value)), value) // a plugin may be configured inline
		}
	}
	return found
}

// pathsInPlugins returns the paths and URLs in the configurations of built-in plugins in text.
func pathsInPlugins(text []byte) (found []string) {
	if !bytes.Contains(text, []byte("builtin")) {
		return nil
	}

	objects, _ := resource.NewFactory(nil).RNodesFromBytes(text) // kustomize rejects what this cannot parse
	for _, object := range objects {
		if settings, err := object.Map(); err == nil && object.GetApiVersion() == "builtin" {
			found = append(found, pathsIn(settings, "")...)
		}
	}
	return found
}
