package main

import (
	"context"
	"encoding/json"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/google/go-containerregistry/pkg/v1/layout"
	"sigs.k8s.io/yaml"
)

// published are the charts that a release has; the others are examples.
var published = []string{server, "cozy-lib", "tenant"}

func (r *release) layout() string { return filepath.Join(r.folder, "oci") }

// charts packs each chart for whoever downloads it, and puts it into the layout as
// Helm would push it.
func (r *release) charts(context.Context) error {
	into, err := layout.FromPath(r.layout())
	if err != nil {
		return err
	}
	for _, name := range published {
		metadata, packed, err := r.chart(name)
		if err != nil {
			return err
		}
		if err := r.write(name+"-"+r.plain()+".tgz", packed); err != nil {
			return err
		}
		image, err := artifact(metadata, packed, r.labels(name))
		if err != nil {
			return err
		}
		if err := into.AppendImage(image, layout.WithAnnotations(map[string]string{refName: "charts/" + name + ":" + r.plain()})); err != nil {
			return err
		}
	}
	return nil
}

// What a release sets in its charts: their versions, and where the image is.
var (
	versions = regexp.MustCompile(`(?m)^(version|appVersion): .*$`)
	images   = regexp.MustCompile(`(?m)^( +repository): .*/(` + server + `|` + client + `)$`)
)

// chart gives a chart's metadata as JSON, and the chart packed, without its tests.
func (r *release) chart(name string) (metadata, packed []byte, err error) {
	var entries []entry
	folder := filepath.Join(r.source, "charts", name)
	err = fs.WalkDir(os.DirFS(folder), ".", func(file string, found fs.DirEntry, err error) error {
		if err != nil || found.IsDir() || strings.HasPrefix(file, "tests/") {
			return err
		}
		text, err := os.ReadFile(filepath.Join(folder, file))
		switch file {
		case "Chart.yaml":
			text = versions.ReplaceAll(text, []byte("$1: "+r.plain()))
			metadata = text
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
