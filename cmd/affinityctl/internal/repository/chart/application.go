package chart

import (
	"bytes"
	"encoding/json"
	"fmt"

	"k8s.io/apimachinery/pkg/labels"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/lineage"
)

// applicationDefinition holds the fields of a Cozystack ApplicationDefinition, which maps a kind of
// application to a chart.
// Source: the API types of Cozystack.
type applicationDefinition struct {
	Metadata struct {
		Name string `json:"name"`
	} `json:"metadata"`
	Spec struct {
		Application struct {
			Kind string `json:"kind"`
		} `json:"application"`
		Release struct {
			ChartRef struct {
				Name string `json:"name"`
			} `json:"chartRef"`
			Prefix string            `json:"prefix"`
			Labels map[string]string `json:"labels"`
		} `json:"release"`
	} `json:"spec"`
}

// findDefinition returns the ApplicationDefinition for a kind from the context documents, or nil.
func (p *Platform) findDefinition(kind string) (*applicationDefinition, error) {
	for i := range p.Input.Context {
		document := &p.Input.Context[i]
		if document.Object.GroupKind != check.ApplicationDefinition {
			continue
		}

		found := &applicationDefinition{}
		if err := json.Unmarshal(document.JSON, found); err != nil {
			return nil, &manifest.Error{File: document.File, Index: document.Index, Line: document.Line, Err: err}
		}
		if found.Spec.Application.Kind == kind {
			return found, nil
		}
	}
	return nil, nil
}

// releaseForApplication returns the HelmRelease that Cozystack creates for an application, or nil if the
// definition of its kind is missing. parent is the chart or file that contains the application.
func (p *Platform) releaseForApplication(application *manifest.Document, parent string) (*manifest.Document, error) {
	object := application.Object
	definition, err := p.findDefinition(object.Kind)
	if err != nil || definition == nil {
		return nil, err
	}
	template := definition.Spec.Release

	// Look for the chart by its chartRef name, then by the name of the definition.
	chart := template.ChartRef.Name
	if _, err := Find(p.Checkout, Reference{Name: chart}, siblings(parent)...); err != nil {
		chart = definition.Metadata.Name
	}

	// The spec of the application becomes the values of the release.
	var content struct {
		Spec json.RawMessage `json:"spec"`
	}
	if err := json.Unmarshal(application.JSON, &content); err != nil {
		return nil, fmt.Errorf("%s: %w", object, err)
	}

	identity := lineage.Application{Group: object.Group, Kind: object.Kind, Name: object.Name}
	releaseLabels := labels.Merge(template.Labels, identity.Labels())

	text, err := json.Marshal(map[string]any{
		"apiVersion": lineage.HelmRelease.Group + "/v2",
		"kind":       lineage.HelmRelease.Kind,
		"metadata":   map[string]any{"name": template.Prefix + object.Name, "namespace": object.Namespace, "labels": releaseLabels},
		"spec":       map[string]any{"chartRef": map[string]any{"name": chart}, "values": content.Spec},
	})
	if err != nil {
		return nil, err
	}
	documents, err := manifest.Read(application.File, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}

	// Results point at the application, because the release is in no file.
	release := &documents[0]
	release.Index, release.Line = application.Index, application.Line
	return release, nil
}
