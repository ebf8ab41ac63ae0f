package main

import (
	"bytes"
	"context"
	"io"
	"os"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/empty"
	"github.com/google/go-containerregistry/pkg/v1/layout"
	"github.com/google/go-containerregistry/pkg/v1/mutate"
	"github.com/google/go-containerregistry/pkg/v1/tarball"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// This file builds the container images without a container runtime.

// refName is the annotation that names an entry of an OCI layout.
const refName = "org.opencontainers.image.ref.name"

// writeImages creates the OCI layout with a multi-platform image of the server and one of the
// client, which runs the web UI. An image contains only its program and the licenses. It has no CA
// bundle, so it trusts only the CA that its Pod is given.
func (r *release) writeImages(context.Context) error {
	path, err := layout.Write(r.layoutDir(), empty.Index)
	if err != nil {
		return err
	}
	for _, name := range []string{server, client} {
		index, err := r.imageIndex(name)
		if err != nil {
			return err
		}
		if err := path.AppendIndex(index, layout.WithAnnotations(map[string]string{refName: name + ":" + r.bareVersion()})); err != nil {
			return err
		}
	}
	return nil
}

// imageIndex returns the multi-platform image of the named program.
func (r *release) imageIndex(name string) (v1.ImageIndex, error) {
	index := mutate.IndexMediaType(empty.Index, types.OCIImageIndex)
	for _, p := range r.built {
		if p.name != name || p.os != "linux" {
			continue
		}
		image, err := r.image(p)
		if err != nil {
			return nil, err
		}
		index = mutate.AppendManifests(index, mutate.IndexAddendum{Add: image,
			Descriptor: v1.Descriptor{Platform: &v1.Platform{OS: p.os, Architecture: p.arch}}})
	}
	return mutate.Annotations(index, r.labels(name)).(v1.ImageIndex), nil
}

func (r *release) image(p program) (v1.Image, error) {
	text, err := os.ReadFile(p.path)
	if err != nil {
		return nil, err
	}
	packed, err := pack(r.date, append([]entry{{p.name, 0o755, text}}, p.licenses...))
	if err != nil {
		return nil, err
	}
	opened := func() (io.ReadCloser, error) { return io.NopCloser(bytes.NewReader(packed)), nil }
	layer, err := tarball.LayerFromOpener(opened, tarball.WithMediaType(types.OCILayer))
	if err != nil {
		return nil, err
	}
	base, err := mutate.ConfigFile(empty.Image, &v1.ConfigFile{OS: p.os, Architecture: p.arch, Created: v1.Time{Time: r.date},
		RootFS: v1.RootFS{Type: "layers"},
		Config: v1.Config{User: "65532:65532", Entrypoint: []string{"/" + p.name}, Labels: r.labels(p.name)}})
	if err != nil {
		return nil, err
	}
	base = mutate.ConfigMediaType(mutate.MediaType(base, types.OCIManifestSchema1), types.OCIConfigJSON)
	return mutate.Append(base, mutate.Addendum{Layer: layer, History: v1.History{Created: v1.Time{Time: r.date}, CreatedBy: "make release"}})
}

// labels returns the standard OCI annotations for an image or chart.
func (r *release) labels(title string) map[string]string {
	labels := map[string]string{
		"org.opencontainers.image.title":    title,
		"org.opencontainers.image.version":  r.bareVersion(),
		"org.opencontainers.image.revision": r.commit,
		"org.opencontainers.image.created":  r.date.Format("2006-01-02T15:04:05Z"),
		"org.opencontainers.image.licenses": "Apache-2.0",
	}
	if r.sourceURL != "" {
		labels["org.opencontainers.image.source"] = r.sourceURL
	}
	return labels
}
