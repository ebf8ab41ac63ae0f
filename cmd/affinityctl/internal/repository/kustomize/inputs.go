package kustomize

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"sigs.k8s.io/kustomize/api/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
)

// This file finds the local files on which the output of kustomize build depends. Their digest is part of the name
// of a saved build, so that the build is not used after one of them changes. A saved build is the output that the
// user has made with kustomize build, for a kustomization that needs the network.

// Inputs describes the local input of a kustomization and of its bases.
type Inputs struct {
	Digest   string   // changes with the content of any file
	Paths    []string // the files and charts, including the charts that kustomize would unpack; resolved
	UsesHelm bool
}

type inputReader struct {
	Inputs
	root   string
	allow  func(file string) error
	hashes map[string][sha256.Size]byte // by path relative to root
}

// ReadInputs reads the input of the kustomization in dir. An error from allow ends it.
func ReadInputs(dir string, allow func(file string) error) (Inputs, error) {
	r := &inputReader{root: Resolve(dir), allow: allow, hashes: map[string][sha256.Size]byte{}}
	err := r.add(r.root, r.root)
	sum := sha256.Sum256(fmt.Append(nil, r.hashes)) // a map is printed in key order
	r.Digest = fmt.Sprintf("%x", sum[:6])
	return r.Inputs, err
}

// add reads a path that the kustomization in dir lists, and the files that it lists in turn.
func (r *inputReader) add(dir, listed string) error {
	// For a directory with a kustomization, read that kustomization, whose paths are relative to its own directory.
	// The paths in any other file are relative to dir.
	file := listed
	base := dir
	if kustomization := FindFile(listed); kustomization != "" {
		base = Resolve(listed)
		file = kustomization
	}
	text, err := r.readOnce(file)
	if text == nil { // it was read before, is not a file, or could not be read
		return err
	}

	var paths []string
	if files.IsKustomizationFile(file) {
		settings, _ := decodeSettings(text) // building it reports the error
		paths = pathsIn(settings, "")
		err = r.addCharts(base, text)
	} else {
		paths = pathsInPlugins(text)
	}

	// Go on after an error, and return the first one.
	for _, path := range paths {
		err = cmp.Or(err, r.add(base, joinUnlessAbsolute(base, path)))
	}
	return err
}

func joinUnlessAbsolute(dir, path string) string {
	if filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}

// readOnce adds a file to the inputs and returns its text. It returns nil for a file that was read before, and
// for anything other than a file, such as a URL.
func (r *inputReader) readOnce(file string) ([]byte, error) {
	file = Resolve(file)
	name, _ := filepath.Rel(r.root, file) // both are absolute
	_, seen := r.hashes[filepath.ToSlash(name)]
	info, err := os.Stat(file)
	if seen || err != nil || info.IsDir() {
		return nil, nil
	}

	if err := r.allow(file); err != nil {
		return nil, err
	}
	if !info.Mode().IsRegular() || info.Size() > manifest.MaxObjectBytes {
		return nil, fmt.Errorf("%s is not a regular file of at most %d MiB", file, manifest.MaxObjectBytes>>20)
	}

	text, err := os.ReadFile(file)
	r.hashes[filepath.ToSlash(name)] = sha256.Sum256(text)
	r.Paths = append(r.Paths, file)
	return text, err
}

// addCharts adds the helmCharts of a kustomization. The files of a chart from a repository are not in
// the digest, because the build itself unpacks them.
func (r *inputReader) addCharts(dir string, text []byte) error {
	var kustomization types.Kustomization
	if err := kustomization.Unmarshal(text); err != nil {
		return fmt.Errorf("%s: %w", dir, err)
	}
	kustomization.FixKustomization()
	globals := cmp.Or(kustomization.HelmGlobals, &types.HelmGlobals{})
	home := joinUnlessAbsolute(dir, cmp.Or(globals.ChartHome, types.HelmDefaultHome))

	var firstReadErr error
	for _, chart := range kustomization.HelmCharts {
		r.UsesHelm = true
		if strings.HasPrefix(chart.Name, "-") || strings.HasPrefix(chart.ReleaseName, "-") {
			return fmt.Errorf("%s: a name in helmCharts starts with a dash, so Helm would take it for a flag", dir)
		}

		// Kustomize unpacks a chart to HOME/NAME or, with a version, to HOME/NAME-VERSION/NAME.
		unpacked := Resolve(filepath.Join(home, chart.Name))
		if chart.Repo != "" && chart.Version != "" {
			unpacked = Resolve(filepath.Join(home, chart.Name+"-"+chart.Version, chart.Name))
			earlier, _ := filepath.Glob(filepath.Join(home, chart.Name+"-*.*", chart.Name)) // from builds of other versions
			r.Paths = append(r.Paths, earlier...)
		}
		if err := r.allow(unpacked); err != nil {
			return err
		}
		r.Paths = append(r.Paths, unpacked)

		firstReadErr = cmp.Or(firstReadErr, r.readChartFiles(&chart, dir, unpacked))
	}
	return firstReadErr
}

// readChartFiles reads the values files outside a chart and, if the chart is local, its own files. It returns
// the first error.
func (r *inputReader) readChartFiles(chart *types.HelmChart, dir, unpacked string) error {
	var firstErr error
	for _, file := range append(chart.AdditionalValuesFiles, chart.ValuesFile) {
		file = joinUnlessAbsolute(dir, file)
		if !strings.HasPrefix(file, unpacked+string(filepath.Separator)) {
			_, err := r.readOnce(file)
			firstErr = cmp.Or(firstErr, err)
		}
	}
	isRemote := chart.Repo != ""
	if isRemote {
		return firstErr
	}

	walkErr := filepath.WalkDir(unpacked, func(file string, _ fs.DirEntry, _ error) error {
		_, err := r.readOnce(file)
		return err
	})
	return cmp.Or(firstErr, walkErr)
}
