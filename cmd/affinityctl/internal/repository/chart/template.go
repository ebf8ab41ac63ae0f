package chart

import (
	"errors"
	"fmt"
	"strings"

	"helm.sh/helm/v4/pkg/chart/v2/loader"
	"helm.sh/helm/v4/pkg/strvals"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
)

// This file renders a chart as helm template does, without a HelmRelease.

// Overrides are values that take precedence over those of Options, in the order of the fields.
type Overrides struct {
	Values         []byte            // YAML or JSON
	Set, SetString []string          // key=value, as for helm
	SetLiteral     map[string]string // by key
}

// Objects loads and renders a chart, and returns its objects with the positions of their templates.
// Lookups find nothing. The values schema is ignored, because it does not change the objects.
// If an encrypted value may change the objects, Objects returns both the objects and an error.
func Objects(o Options, overrides Overrides, namespace string) ([]manifest.Document, error) {
	o.skipSchema = true
	c, err := Load(o)
	if err != nil {
		return nil, err
	}
	if err := c.override(overrides); err != nil {
		return nil, fmt.Errorf("values of chart %s: %w", o.Dir, err)
	}

	templates, err := c.Render()
	if err != nil {
		return nil, err
	}

	// manifest.Read counts the lines of the rendered text. Region converts them to the lines of the template, both in
	// an error and in the documents.
	lines := c.Lines(templates)
	var all []manifest.Document
	for _, t := range templates {
		documents, err := manifest.Read(t.File, strings.NewReader(t.Text), manifest.DefaultNamespace(namespace))
		if where, ok := errors.AsType[*manifest.Error](err); ok {
			where.Line, _ = lines[t.File].Region(where.Line, where.Line)
		}
		if err != nil {
			return nil, err
		}

		for _, d := range documents {
			line, end := lines[t.File].Region(d.Line, max(d.Line, d.End)) // End is 0 if it is unknown
			all = append(all, manifest.Document{
				File: d.File, Index: d.Index, Line: line, End: end, JSON: d.JSON, APIVersion: d.APIVersion, Object: d.Object, GenerateName: d.GenerateName, Defaulted: d.Defaulted,
			})
		}
	}
	// No Flux variables apply here, so this looks only for encrypted values.
	return all, c.findUnknownValue(nil, all)
}

// override merges the overrides into the chart's values.
func (c *Chart) override(o Overrides) error {
	inline, err := parseValues(string(o.Values))
	if err != nil {
		return err
	}
	c.values = loader.MergeMaps(c.values, inline)

	for _, one := range o.Set {
		err = errors.Join(err, strvals.ParseInto(one, c.values))
	}
	for _, one := range o.SetString {
		err = errors.Join(err, strvals.ParseIntoString(one, c.values))
	}
	for key, text := range o.SetLiteral {
		err = errors.Join(err, strvals.ParseLiteralInto(key+"="+text, c.values))
	}
	return err
}
