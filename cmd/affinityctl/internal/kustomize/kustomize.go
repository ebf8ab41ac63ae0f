// Package kustomize builds a kustomization as kubectl kustomize does, but from local files only.
package kustomize

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// RemoteError means that a kustomization refers to a URL or a Git repository.
type RemoteError struct{ File, Reference string }

func (e *RemoteError) Error() string {
	return fmt.Sprintf("%s refers to %s, and remote files are not fetched", e.File, e.Reference)
}

// Builder builds kustomizations and remembers which files they read. The zero value is ready to use.
type Builder struct {
	read    map[string]bool                // by resolved path
	sources map[string][]manifest.Document // the objects of each resource file
}

// HasRead reports whether a build has read the file.
func (b *Builder) HasRead(file string) bool { return len(b.read) > 0 && b.read[Resolve(file)] }

// Build returns the objects of the kustomization in dir. Each has the position of the resource that it
// was made from, or else that of the kustomization. Objects without a namespace get the given one.
func (b *Builder) Build(dir, namespace string) ([]manifest.Document, error) {
	return b.BuildWith(dir, namespace, Options{})
}

// Options adjust one build. Both functions are optional.
type Options struct {
	Allow func(file string) error       // an error keeps the file from being read, and fails the build
	Edit  func(settings map[string]any) // changes the kustomization of the directory
}

// BuildWith is like Build, with options.
func (b *Builder) BuildWith(dir, namespace string, o Options) ([]manifest.Document, error) {
	if b.read == nil {
		b.read, b.sources = map[string]bool{}, map[string][]manifest.Document{}
	}
	options := krusty.MakeDefaultOptions()
	options.LoadRestrictions = types.LoadRestrictionsNone // as in Flux
	if _, err := os.Stat(dir); err != nil {
		if remoteReference.MatchString(dir) {
			return nil, &RemoteError{"-k", dir}
		}
		return nil, err
	}
	disk := &localFiles{FileSystem: filesys.MakeFsOnDisk(), root: Resolve(dir), read: b.read, Options: o}
	built, err := krusty.MakeKustomizer(options).Run(disk, disk.root)
	if disk.refused != nil { // kustomize drops or rewords the errors of its file system
		return nil, disk.refused
	}
	if err != nil {
		return nil, fmt.Errorf("build %s: %w", dir, err)
	}
	var documents []manifest.Document
	for _, object := range built.Resources() {
		made, err := b.convert(object, dir, filepath.Join(dir, disk.rootFile), namespace)
		if err != nil {
			return nil, fmt.Errorf("build %s: %s %s: %w", dir, object.GetKind(), object.GetName(), err)
		}
		documents = append(documents, made...)
	}
	return documents, nil
}

func (b *Builder) convert(object *resource.Resource, dir, file, namespace string) ([]manifest.Document, error) {
	if origin, err := object.GetOrigin(); err == nil && origin != nil && origin.Path != "" {
		file = filepath.Join(dir, origin.Path)
	}
	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	documents, err := manifest.Read(file, bytes.NewReader(text), manifest.DefaultNamespace(namespace))
	for i := range documents {
		d := &documents[i]
		index, line, end := b.locate(d)
		*d = manifest.Document{File: file, Index: index, Line: line, End: end, JSON: d.JSON, APIVersion: d.APIVersion, Object: d.Object, Defaulted: d.Defaulted}
	}
	return documents, err
}

// locate returns the position of a built object in its resource file. A kustomization may add a prefix
// and a suffix to a name, so the longest name that is a part of the built name wins.
func (b *Builder) locate(built *manifest.Document) (index, line, end int) {
	sources, known := b.sources[built.File]
	if !known {
		sources, _ = files.Source{}.Read([]string{built.File}) // on failure, the position is the start of the file
		b.sources[built.File] = sources
	}
	index, line = 1, 1
	longest := -1
	for i := range sources {
		if source := sources[i].Object; source.Kind == built.Object.Kind && strings.Contains(built.Object.Name, source.Name) && len(source.Name) > longest {
			index, line, end, longest = sources[i].Index, sources[i].Line, sources[i].End, len(source.Name)
		}
	}
	return index, line, end
}

// Resolve returns the absolute path without symbolic links, as kustomize computes it.
func Resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	return path
}

// localFiles is the disk as kustomize sees it. Kustomize has no option to turn off downloads, so a file
// that would cause one is withheld.
type localFiles struct {
	filesys.FileSystem
	Options
	root     string // the directory being built
	rootFile string // the name of its kustomization file
	read     map[string]bool
	refused  error
}

func (f *localFiles) ReadFile(path string) ([]byte, error) {
	if _, missing := os.Stat(path); f.Allow != nil && missing == nil {
		if err := f.Allow(path); err != nil {
			f.refused = err
			return nil, err
		}
	}
	if info, err := os.Stat(path); err == nil && info.Size() > manifest.MaxObjectBytes {
		f.refused = fmt.Errorf("%s: the file is larger than %d MiB", path, manifest.MaxObjectBytes>>20)
		return nil, f.refused
	}
	text, err := f.FileSystem.ReadFile(path)
	if err != nil {
		return nil, err
	}
	f.read[Resolve(path)] = true
	reference := findInPlugins(text)
	if files.IsKustomizationFile(path) {
		var settings map[string]any
		if err := unmarshalYAML(text, &settings); err != nil {
			f.refused = fmt.Errorf("%s: %w", path, err)
			return nil, f.refused
		}
		if f.Edit != nil && filepath.Dir(path) == f.root && settings != nil {
			f.Edit(settings)
		}
		reference = findRemote(settings, "")
		if reference == "" && filepath.Dir(path) == f.root && settings != nil {
			f.rootFile, settings["buildMetadata"] = filepath.Base(path), []string{types.OriginAnnotations}
			return json.Marshal(settings)
		}
	}
	if reference != "" {
		f.refused = &RemoteError{path, reference}
		return nil, f.refused
	}
	if losesObjects(path, text) {
		f.refused = fmt.Errorf("%s: kustomize would ignore some objects of this file; save it as UTF-8 with LF or CRLF line ends, and separate its documents with ---", path)
		return nil, f.refused
	}
	return text, nil
}

// losesObjects reports whether kustomize finds fewer objects in a file than it has. Kustomize splits
// the raw bytes at "\n---", and silently reads only the first document of each part.
func losesObjects(path string, text []byte) bool {
	documents, err := manifest.Read(path, bytes.NewReader(text))
	if err != nil || len(documents) < 2 {
		return false
	}
	found, err := resource.NewFactory(nil).RNodesFromBytes(text)
	return err == nil && len(found) < len(documents)
}

func unmarshalYAML(text []byte, into any) error {
	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}
	return json.Unmarshal(converted, into)
}

// remoteReference matches what kustomize downloads: a URL, or the address of a Git repository.
var remoteReference = regexp.MustCompile(`(?i)^(git::|[a-z][a-z0-9+]*://|https?:|[a-z][a-z0-9-]*@|github\.com[/:])`)

// pathFields are the fields, in lower case, whose values kustomize and its built-in plugins load.
var pathFields = []string{
	"bases", "components", "configurations", "crds", "env", "envs", "files", "generators", "patches", "patchesstrategicmerge",
	"path", "paths", "resources", "targetfilepath", "transformers", "validators",
}

// findRemote returns a remote reference in the decoded value of a field, or "".
func findRemote(value any, field string) string {
	var found []string
	switch value := value.(type) {
	case map[string]any:
		for name, below := range value {
			found = append(found, findRemote(below, strings.ToLower(name)))
		}
	case []any:
		for _, below := range value {
			found = append(found, findRemote(below, field))
		}
	case string:
		if _, path, named := strings.Cut(value, "="); named && field == "files" { // key=path
			value = path
		}
		if !slices.Contains(pathFields, field) {
			return ""
		}
		if remoteReference.MatchString(value) {
			return value
		}
		return findInPlugins([]byte(value)) // a plugin may be configured inline
	}
	return slices.Max(append(found, ""))
}

// findInPlugins returns a remote reference in the configurations of built-in plugins in text, or "".
func findInPlugins(text []byte) string {
	if !bytes.Contains(text, []byte("builtin")) {
		return ""
	}
	objects, _ := resource.NewFactory(nil).RNodesFromBytes(text) // kustomize rejects what this cannot parse
	for _, object := range objects {
		if settings, err := object.Map(); err == nil && object.GetApiVersion() == "builtin" {
			if reference := findRemote(settings, ""); reference != "" {
				return reference
			}
		}
	}
	return ""
}
