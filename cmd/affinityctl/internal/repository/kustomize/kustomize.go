// Package kustomize builds a kustomization as kubectl kustomize does, but from local files only.
package kustomize

import (
	"bytes"
	"cmp"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/kustomize/api/konfig"
	"sigs.k8s.io/kustomize/api/krusty"
	"sigs.k8s.io/kustomize/api/resmap"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// RemoteError means that a kustomization refers to a URL or a Git repository, or has helmCharts.
type RemoteError struct {
	// File is the file that has the reference, or the flag -k if the directory to build is itself remote.
	// Reference is the URL, or helmChartsField.
	File, Reference string
	// Dir is the kustomization whose saved output would resolve the error, or empty if there is none.
	Dir string
}

const helmChartsField = "helmCharts"

func (e *RemoteError) Error() string {
	if e.Reference == helmChartsField {
		return e.File + " has helmCharts, which are not rendered"
	}
	return fmt.Sprintf("%s refers to %s, and remote files are not fetched", e.File, e.Reference)
}

// Builder builds kustomizations. The zero value is ready to use.
type Builder struct {
	// OnRead, if set, is called for each file that a build reads.
	OnRead func(file string)
	// Saved, if set, returns the file that holds the output of kustomize build for a directory, or "".
	// That file then stands for the directory's kustomization.
	Saved func(dir string) string

	sources   map[string][]manifest.Document // the objects of each resource file
	annotated map[string][]byte              // each resource file, with an originAnnotation that names it on its objects
}

// Options adjust one build. All are optional.
type Options struct {
	Allow func(file string) error       // an error keeps the file from being read, and fails the build
	Edit  func(settings map[string]any) // changes the kustomization of the directory
	// Generated replaces the kustomization file of the directory, which need not exist.
	Generated []byte
}

// Build returns the objects of the kustomization in dir. Each has the position of the resource that it
// was made from, or else that of the kustomization. Objects without a namespace get the given one.
//
// If some resources are remote, Build returns the other objects, and a RemoteError for each reference.
func (b *Builder) Build(dir, namespace string, o Options) ([]manifest.Document, error) {
	if b.sources == nil {
		b.sources = map[string][]manifest.Document{}
		b.annotated = map[string][]byte{}
	}
	if _, err := os.Stat(dir); err != nil {
		if remoteReference.MatchString(dir) {
			return nil, &RemoteError{File: "-k", Reference: dir}
		}
		return nil, err
	}

	rootFile := cmp.Or(FindFile(dir), filepath.Join(dir, konfig.DefaultKustomizationFileName()))
	disk := &localFiles{
		FileSystem: filesys.MakeFsOnDisk(),
		Options:    o,
		builder:    b,
		dir:        dir,
		root:       Resolve(dir),
		rootName:   filepath.Base(rootFile),
		resources:  sets.New[string](),
	}
	built, err := run(disk)
	if disk.refused != nil { // kustomize drops or rewords the errors of its file system
		return nil, errors.Join(disk.refused, disk.remote)
	}
	if err != nil {
		// Prefer the remote errors. Removing a remote resource may be why the build failed, for example if a patch
		// targets it.
		return nil, cmp.Or(disk.remote, fmt.Errorf("build %s: %w", dir, err))
	}

	var documents []manifest.Document
	for _, object := range built.Resources() {
		made, err := b.convert(object, disk, rootFile, namespace)
		if err != nil {
			return nil, fmt.Errorf("build %s: %s %s: %w", dir, object.GetKind(), object.GetName(), err)
		}
		documents = append(documents, made...)
	}
	return documents, disk.remote
}

// run builds the kustomization at the root of disk.
func run(disk *localFiles) (built resmap.ResMap, err error) {
	defer disk.warnings.stop() // restore standard error, which is redirected if the build meets a deprecated field
	defer func() {
		if cause := recover(); cause != nil { // kustomize panics on some invalid objects
			err = fmt.Errorf("kustomize failed: %v", cause)
		}
	}()

	options := krusty.MakeDefaultOptions()
	options.LoadRestrictions = types.LoadRestrictionsNone // as in Flux
	return krusty.MakeKustomizer(options).Run(disk, disk.root)
}

// FindFile returns the kustomization file of a directory, or "" if it has none.
func FindFile(dir string) string {
	for _, name := range konfig.RecognizedKustomizationFileNames() {
		if info, err := os.Stat(filepath.Join(dir, name)); err == nil && !info.IsDir() {
			return filepath.Join(dir, name)
		}
	}
	return ""
}

// convert returns a built object as documents with the position of its resource. It removes the
// originAnnotation. For an object without one, such as a generated ConfigMap, the position is in rootFile, which is
// the kustomization.
func (b *Builder) convert(object *resource.Resource, disk *localFiles, rootFile, namespace string) ([]manifest.Document, error) {
	file := rootFile
	annotations := object.GetAnnotations()
	if origin := annotations[originAnnotation]; origin != "" {
		file = disk.display(origin)
		delete(annotations, originAnnotation)
		if err := object.SetAnnotations(annotations); err != nil {
			return nil, err
		}
	}

	text, err := object.MarshalJSON()
	if err != nil {
		return nil, err
	}
	documents, err := manifest.Read(file, bytes.NewReader(text), manifest.DefaultNamespace(namespace))

	// The positions that Read found refer to the generated JSON. Rebuild each Document with the position in its file.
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

	var best *manifest.Document
	for i := range sources {
		source := sources[i].Object
		if source.Kind != built.Object.Kind || !strings.Contains(built.Object.Name, source.Name) {
			continue
		}
		if best == nil || len(source.Name) > len(best.Object.Name) {
			best = &sources[i]
		}
	}

	if best == nil {
		return 1, 1, 0 // the first object and line of the file, with an unknown end
	}
	return best.Index, best.Line, best.End
}

// Resolve returns the absolute path without symbolic links, as kustomize computes it. It skips a step that fails,
// for example because the path does not exist.
func Resolve(path string) string {
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	return path
}
