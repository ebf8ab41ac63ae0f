package kustomize

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"sigs.k8s.io/kustomize/api/resource"
	"sigs.k8s.io/kustomize/api/types"
	"sigs.k8s.io/kustomize/kyaml/filesys"
	"sigs.k8s.io/kustomize/kyaml/yaml"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// This file intercepts each file that kustomize reads. ReadFile passes a kustomization file to rewrite, and any
// other file to prepareResource. The order matters: rewrite records the resources that a kustomization lists, and
// prepareResource annotates only those files. In this file, "settings" is the decoded content of a kustomization
// file. A "saved" file is output that the user has made with kustomize build, for a directory that needs the network.

// localFiles is the disk as kustomize sees it. Kustomize has no option to turn off downloads, so remote
// resources are removed from each kustomization, and any other file that would cause one is withheld.
type localFiles struct {
	filesys.FileSystem
	Options
	builder   *Builder
	dir       string           // the directory being built, as it was given
	root      string           // the same, resolved
	rootName  string           // the name of its kustomization file
	resources sets.Set[string] // the paths that the kustomizations list as resources
	remote    error            // joins a RemoteError for each reference that was removed
	refused   error            // why the last withheld file was withheld
	warnings  warningFilter
}

// ReadFile implements filesys.FileSystem.
func (f *localFiles) ReadFile(path string) ([]byte, error) {
	info, statErr := os.Stat(path)
	isGenerated := f.isRoot(path) && f.Generated != nil

	var text []byte
	var err error // why the file is withheld
	switch {
	case statErr != nil && isGenerated: // applyOptions replaces this empty kustomization with Options.Generated
		text, err = f.prepare(path, []byte("{}"))
	case statErr != nil:
		return nil, statErr
	case info.IsDir(): // kustomize tries each resource as a file first
		return f.FileSystem.ReadFile(path)
	default:
		text, err = f.readRegular(path, info)
		if err == nil {
			text, err = f.prepare(path, text)
		}
	}

	if err != nil {
		f.refused = err
		return nil, err
	}
	return text, nil
}

// isRoot reports whether a path is the kustomization file of the directory being built.
func (f *localFiles) isRoot(path string) bool { return path == filepath.Join(f.root, f.rootName) }

// prepare returns the text of a file as kustomize should see it.
func (f *localFiles) prepare(path string, text []byte) ([]byte, error) {
	if files.IsKustomizationFile(path) {
		return f.rewrite(path, text)
	}
	return f.prepareResource(path, text)
}

func (f *localFiles) readRegular(path string, info os.FileInfo) ([]byte, error) {
	if f.Allow != nil {
		if err := f.Allow(path); err != nil {
			return nil, err
		}
	}
	if !info.Mode().IsRegular() {
		return nil, fmt.Errorf("%s is not a regular file", f.display(path))
	}
	if info.Size() > manifest.MaxObjectBytes {
		return nil, fmt.Errorf("%s: the file is larger than %d MiB", f.display(path), manifest.MaxObjectBytes>>20)
	}

	if f.builder.OnRead != nil {
		f.builder.OnRead(path)
	}
	return f.FileSystem.ReadFile(path)
}

// display returns a resolved path relative to the directory as it was given.
func (f *localFiles) display(path string) string {
	if relative, err := filepath.Rel(f.root, path); err == nil {
		return filepath.Join(f.dir, relative)
	}
	return path
}

// originAnnotation holds the file of an object during a build. Kustomize's own origin annotations also
// record each transformer on each object, which makes a build several times slower.
const originAnnotation = "affinityctl-origin"

// prepareResource returns a file other than a kustomization. If it is a resource, its objects get the
// originAnnotation.
func (f *localFiles) prepareResource(path string, text []byte) ([]byte, error) {
	if reference := firstRemote(pathsInPlugins(text)); reference != "" {
		return nil, &RemoteError{File: f.display(path), Reference: reference, Dir: f.savableDir()}
	}
	if !f.resources.Has(path) {
		return text, nil
	}
	if annotated, known := f.builder.annotated[path]; known {
		return annotated, nil
	}

	objects, err := resource.NewFactory(nil).RNodesFromBytes(text)
	if err != nil {
		return text, nil // kustomize reports the error
	}
	// Kustomize splits the raw bytes at "\n---", and silently reads only the first document of each part.
	// Detect that by counting the documents with our own reader. A single document cannot be lost in this way.
	documents, err := manifest.Read(path, bytes.NewReader(text))
	hasMoreObjects := err == nil && len(documents) > max(1, len(objects))
	if hasMoreObjects || errors.Is(err, manifest.ErrLineEnds) {
		return nil, fmt.Errorf("%s: kustomize would ignore some objects of this file; save it as UTF-8 with LF or CRLF line ends, and separate its documents with ---", f.display(path))
	}

	// If annotating fails, the objects get the position of the kustomization.
	var annotated []byte
	for _, object := range objects {
		if err := object.PipeE(yaml.SetAnnotation(originAnnotation, path)); err != nil {
			return text, nil
		}
		encoded, err := object.String()
		if err != nil {
			return text, nil
		}
		annotated = append(annotated, "---\n"+encoded...)
	}
	f.builder.annotated[path] = annotated
	return annotated, nil
}

// savableDir returns the directory being built if the user can run kustomize build on it. It returns "" if the
// directory has no kustomization file on disk.
func (f *localFiles) savableDir() string {
	if FindFile(f.dir) == "" {
		return ""
	}
	return f.dir
}

// rewrite returns a kustomization file with the options applied and without remote resources.
func (f *localFiles) rewrite(path string, text []byte) ([]byte, error) {
	// settings differs from original only for the root kustomization, to which the options apply.
	original, err := decodeSettings(text)
	settings := original
	if err == nil && f.isRoot(path) {
		settings, err = f.applyOptions(text)
	}
	if err != nil {
		return nil, fmt.Errorf("%s: %w", f.display(path), err)
	}

	resolvedDir := filepath.Dir(path)
	displayPath := f.display(path)

	// The user cannot run kustomize build on a component, or on a kustomization that exists only in Options.Generated.
	canBeBuiltAlone := original["kind"] != types.ComponentKind && FindFile(resolvedDir) != ""

	// Choose the directory that a RemoteError tells the user to build and save.
	dirToSave := f.savableDir()
	if canBeBuiltAlone {
		dirToSave = filepath.Dir(displayPath)
	}

	// If the user has already saved the output of this kustomization, read that file instead of building it again.
	if canBeBuiltAlone && f.builder.Saved != nil {
		settings = useSaved(f.builder.Saved(dirToSave), resolvedDir, original, settings)
	}

	// The build goes on without remote resources. Any other remote reference, such as a patch, ends it.
	for _, reference := range removeRemote(settings) {
		f.remote = errors.Join(f.remote, &RemoteError{File: displayPath, Reference: reference, Dir: dirToSave})
	}
	if reference := firstRemote(pathsIn(settings, "")); reference != "" {
		return nil, &RemoteError{File: displayPath, Reference: reference, Dir: dirToSave}
	}

	f.noteResources(resolvedDir, settings)
	f.warnings.startIfDeprecated(settings)
	return json.Marshal(settings)
}

// noteResources records the resources of the kustomization in dir. One without resources gets an empty
// list, because kustomize rejects an empty kustomization.
func (f *localFiles) noteResources(dir string, settings map[string]any) {
	hasList := false
	for field, value := range settings {
		if !strings.EqualFold(field, "resources") { // kustomize ignores the case of field names
			continue
		}
		list, _ := value.([]any)
		hasList = list != nil
		for _, path := range pathsIn(list, "resources") {
			f.resources.Insert(filepath.Join(dir, path))
		}
	}

	if !hasList {
		settings["resources"] = []any{}
	}
}

// applyOptions decodes the root kustomization, with Options.Generated and Options.Edit applied.
func (f *localFiles) applyOptions(text []byte) (map[string]any, error) {
	if f.Generated != nil {
		text = f.Generated
	}
	settings, err := decodeSettings(text)
	if err == nil && f.Edit != nil {
		f.Edit(settings)
	}
	return settings, err
}

// useSaved returns a kustomization in dir that reads the saved output of the original one, and then
// makes the changes that edited has in addition. Without a saved file, it returns edited.
//
// For example, if edited adds one patch to the two of the original, the result has the saved file as its only
// resource, and only the new patch. The saved output already includes the other two.
func useSaved(saved, dir string, original, edited map[string]any) map[string]any {
	if saved == "" {
		return edited
	}
	relative, err := filepath.Rel(dir, Resolve(saved))
	if err != nil {
		return edited
	}

	added := map[string]any{}
	for field, value := range edited {
		before, _ := original[field].([]any)
		if list, isList := value.([]any); isList {
			added[field] = list[min(len(before), len(list)):] // an edit only appends to a list
		} else if !reflect.DeepEqual(value, original[field]) {
			added[field] = value
		}
	}
	added["resources"] = []any{relative}
	return added
}

// removeRemote removes the remote resources and the charts from a kustomization, and returns them.
func removeRemote(settings map[string]any) (removed []string) {
	for _, field := range slices.Sorted(maps.Keys(settings)) {
		list, _ := settings[field].([]any)
		if len(list) == 0 {
			continue
		}

		switch strings.ToLower(field) {
		case "helmcharts", "helmchartinflationgenerator":
			delete(settings, field)
			removed = append(removed, helmChartsField)
		case "resources", "bases":
			settings[field] = slices.DeleteFunc(list, func(element any) bool {
				path, _ := element.(string)
				if remoteReference.MatchString(path) {
					removed = append(removed, path)
					return true
				}
				return false
			})
		}
	}
	return removed
}

func decodeSettings(text []byte) (map[string]any, error) {
	converted, err := bounded.YAMLToJSON(text)
	if err != nil {
		return nil, errors.New(strings.TrimPrefix(err.Error(), "yaml: "))
	}

	var settings map[string]any
	if err := json.Unmarshal(converted, &settings); err != nil {
		return nil, err
	}
	if settings == nil {
		settings = map[string]any{}
	}
	return settings, nil
}
