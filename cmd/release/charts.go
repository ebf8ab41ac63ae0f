package main

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/v1/layout"
	"sigs.k8s.io/yaml"
)

// This file packages the Helm charts of a release.

// published lists the charts in a release. The other charts are examples.
var published = []string{server, "cozy-lib", "tenant"}

func (r *release) layoutDir() string { return filepath.Join(r.folder, "oci") }

// writeCharts writes each chart as an archive, and adds it to the OCI layout as helm push would.
func (r *release) writeCharts(context.Context) error {
	into, err := layout.FromPath(r.layoutDir())
	if err != nil {
		return err
	}
	for _, name := range published {
		metadata, packed, err := r.packChart(name)
		if err != nil {
			return err
		}
		if err := r.write(name+"-"+r.bareVersion()+".tgz", packed); err != nil {
			return err
		}
		image, err := newChartArtifact(metadata, packed, r.labels(name))
		if err != nil {
			return err
		}
		if err := into.AppendImage(image, layout.WithAnnotations(map[string]string{refName: "charts/" + name + ":" + r.bareVersion()})); err != nil {
			return err
		}
	}
	return nil
}

// These match the lines that a release rewrites in its charts: the versions and the image
// repositories.
var (
	versions = regexp.MustCompile(`(?m)^(version|appVersion): .*$`)
	images   = regexp.MustCompile(`(?m)^( +repository): .*/(` + server + `|` + client + `)$`)
)

// packChart returns a chart's metadata as JSON, and its archive without the tests.
func (r *release) packChart(name string) (metadata, packed []byte, err error) {
	var entries []entry
	folder := filepath.Join(r.source, "charts", name)
	err = fs.WalkDir(os.DirFS(folder), ".", func(file string, found fs.DirEntry, err error) error {
		if err != nil || found.IsDir() || strings.HasPrefix(file, "tests/") {
			return err
		}
		text, err := os.ReadFile(filepath.Join(folder, file))
		switch file {
		case "Chart.yaml":
			text = versions.ReplaceAll(text, []byte("$1: "+r.bareVersion()))
			text = append(text, r.chartLinks()...)
			metadata = text
		case "README.md":
			text = r.resolveLinks(text)
		case "values.yaml":
			text = images.ReplaceAll(text, []byte("$1: "+r.repository+"/$2"))
		}
		entries = append(entries, entry{path.Join(name, file), 0o644, text})
		return err
	})
	if err != nil {
		return nil, nil, err
	}
	var chart map[string]any
	if err := yaml.Unmarshal(metadata, &chart); err != nil {
		return nil, nil, err
	}
	if metadata, err = json.Marshal(chart); err != nil {
		return nil, nil, err
	}
	packed, err = pack(r.date, entries)
	return metadata, packed, err
}

// chartLinks returns the lines of Chart.yaml that name the source. A checkout does not know its URL.
func (r *release) chartLinks() string {
	if r.sourceURL == "" {
		return ""
	}
	return fmt.Sprintf("home: %[1]q\nsources: [%[1]q]\n", r.sourceURL)
}

// resolveLinks points the relative links of a chart's README to the manual of this release, because a
// packaged chart is read outside the source tree.
func (r *release) resolveLinks(readme []byte) []byte {
	if r.sourceURL == "" {
		return readme
	}
	return bytes.ReplaceAll(readme, []byte("](../../"), []byte("]("+r.sourceURL+"/blob/"+r.version+"/"))
}
