package main

import (
	"bytes"
	"encoding/json"
	"fmt"

	v1 "github.com/google/go-containerregistry/pkg/v1"
	"github.com/google/go-containerregistry/pkg/v1/partial"
	"github.com/google/go-containerregistry/pkg/v1/static"
	"github.com/google/go-containerregistry/pkg/v1/types"
)

// This file stores a packaged Helm chart as an OCI artifact.

// The media types of a Helm chart in an OCI registry, from Helm's documentation.
const (
	chartConfig  types.MediaType = "application/vnd.cncf.helm.config.v1+json"
	chartContent types.MediaType = "application/vnd.cncf.helm.chart.content.v1.tar+gzip"
)

// chartImage is a chart as an OCI artifact: its metadata is the config, and its archive is the only
// layer.
type chartImage struct {
	metadata, manifest []byte
	layer              v1.Layer
}

func newChartArtifact(metadata, packed []byte, annotations map[string]string) (v1.Image, error) {
	digest, size, err := v1.SHA256(bytes.NewReader(metadata))
	if err != nil {
		return nil, err
	}
	layer := static.NewLayer(packed, chartContent)
	content, err := partial.Descriptor(layer)
	if err != nil {
		return nil, err
	}
	manifest, err := json.Marshal(v1.Manifest{SchemaVersion: 2, MediaType: types.OCIManifestSchema1,
		Config: v1.Descriptor{MediaType: chartConfig, Digest: digest, Size: size},
		Layers: []v1.Descriptor{*content}, Annotations: annotations})
	if err != nil {
		return nil, err
	}
	return partial.CompressedToImage(chartImage{metadata, manifest, layer})
}

func (c chartImage) RawConfigFile() ([]byte, error)      { return c.metadata, nil }
func (c chartImage) RawManifest() ([]byte, error)        { return c.manifest, nil }
func (c chartImage) MediaType() (types.MediaType, error) { return types.OCIManifestSchema1, nil }

// LayerByDigest returns the chart archive.
func (c chartImage) LayerByDigest(digest v1.Hash) (partial.CompressedLayer, error) {
	if own, err := c.layer.Digest(); err != nil || own != digest {
		return nil, fmt.Errorf("a chart has no layer %s", digest)
	}
	return c.layer, nil
}
