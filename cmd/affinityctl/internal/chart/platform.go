package chart

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/lineage"
)

// Platform installs charts as a platform would: each from a HelmRelease that admission
// has completed, with the labels of that on every object, and the releases that a chart
// deploys after it.
type Platform struct {
	Input  check.Input    // what is known of classes, Tenants and releases
	Charts []string       // folders of charts by name, or NAME=DIR for one chart
	Values map[string]any // of the platform, below those of every release
	Lookup *Lookup

	rendered []rendered
	items    []check.Item
	results  []check.Result // what is found beside the objects
}

type rendered struct {
	chart     *Chart
	templates []Template
}

// Check installs the chart by the release, and judges all that comes of it.
func (p *Platform) Check(ctx context.Context, c *Chart, release *manifest.Document) (*check.Report, error) {
	verdict, err := p.Input.Admit(ctx, release)
	if err != nil {
		return nil, err
	}
	if verdict.Admits() {
		err = p.install(ctx, c, release, nil)
	}
	if err != nil {
		return nil, err
	}
	in := p.Input
	if verdict.Admits() && len(verdict.Warnings) == 0 {
		in.Context = append(slices.Clone(in.Context), *release)
	} else if item, err := in.Kinds.Item(release); err == nil {
		in.Items = append(slices.Clone(in.Items), item)
	}
	in.Items = append(slices.Clone(in.Items), p.items...)
	report, err := check.Run(ctx, in)
	if err != nil {
		return nil, p.traced(err)
	}
	for i := range p.rendered {
		p.rendered[i].chart.Trace(p.rendered[i].templates, report.Results)
	}
	report.Add(p.results...)
	report.Add(p.Lookup.unanswered(c.options.Dir)...)
	return report, nil
}

// install renders the chart with what the release gives it, and takes in every object. Above
// are the folders of the charts that it is a part of.
func (p *Platform) install(ctx context.Context, c *Chart, release *manifest.Document, above []string) error {
	spec, err := readSpec(release)
	if err != nil {
		return err
	}
	if err := p.compose(c, spec, release.Object.Namespace); err != nil {
		return err
	}
	c.options.number, c.lookup = len(p.rendered), p.Lookup.function()
	asked := len(p.Lookup.unknown)
	templates, err := c.Render()
	if closed := (*closedSchema)(nil); errors.As(err, &closed) {
		p.results = append(p.results, closed.result(release))
		return nil
	}
	if err != nil {
		return p.Lookup.blamed(err, asked)
	}
	p.rendered = append(p.rendered, rendered{c, templates})
	documents, err := p.objects(c, templates, release, spec)
	if err != nil {
		return p.traced(err)
	}
	if err := p.Input.Kinds.Define(documents); err != nil {
		return p.traced(err)
	}
	p.Input.Context = append(slices.Clone(p.Input.Context), p.Lookup.add(documents)...)
	for i := range documents {
		at := len(p.items)
		if err := p.take(ctx, &documents[i], append(above, c.options.Dir)); err != nil {
			return p.traced(err)
		}
		if twice := documents[i].Twice; len(twice) > 0 {
			p.items[at].Unchecked(twice[0] + " stands twice, for which Flux's helm-controller refuses the chart (mapping key already defined)")
		}
	}
	return nil
}

// objects are those of the templates, as they are applied for the release.
func (p *Platform) objects(c *Chart, templates []Template, release *manifest.Document, spec *releaseSpec) ([]manifest.Document, error) {
	var all []manifest.Document
	for i := range templates {
		documents, err := manifest.Read(templates[i].File, strings.NewReader(templates[i].Text), manifest.DefaultNamespace(c.options.Namespace))
		if err != nil {
			return nil, err
		}
		for d := range documents {
			document, err := postRendered(&documents[d], spec.PostRenderers, c.options.Namespace)
			if err == nil {
				document, err = labelled(document, release.Object)
			}
			if err != nil {
				return nil, &manifest.Error{File: documents[d].File, Index: documents[d].Index, Line: documents[d].Line, Err: err}
			}
			all = append(all, *document)
		}
	}
	return all, nil
}

// take takes in an object and, if it is a release, what comes of that.
func (p *Platform) take(ctx context.Context, document *manifest.Document, above []string) error {
	if document.Object.GroupKind != lineage.HelmRelease {
		return p.takeOther(ctx, document, above)
	}
	verdict, err := p.Input.Admit(ctx, document)
	if err != nil {
		return err
	}
	item, err := p.Input.Kinds.Item(document)
	if err != nil {
		return err
	}
	at := len(p.items)
	p.items = append(p.items, item)
	if !verdict.Admits() {
		return nil
	}
	why, err := p.child(ctx, document, above)
	if why != "" {
		p.items[at].Unchecked(why)
	}
	return err
}

// takeOther takes in an object that is no release. Of an application the platform makes one.
func (p *Platform) takeOther(ctx context.Context, document *manifest.Document, above []string) error {
	item, err := p.Input.Kinds.Item(document)
	if err != nil || !check.IsApplication(document.Object.GroupKind) {
		p.items = append(p.items, item)
		return err
	}
	release, why, err := p.released(document, above[len(above)-1])
	if why != "" {
		item.Unchecked(why)
	}
	p.items = append(p.items, item)
	if err != nil || release == nil {
		return err
	}
	return p.take(ctx, release, above)
}

// child installs what a release of a chart deploys; else it says why that is not looked at.
// What cannot be read, rendered or installed is not looked at either, and ends nothing else.
func (p *Platform) child(ctx context.Context, release *manifest.Document, above []string) (string, error) {
	spec, err := readSpec(release)
	if err != nil || spec.KubeConfig != nil {
		return "", err
	}
	version := spec.Chart.Spec.Version
	dir, found := p.find(spec.chart(), version, above[len(above)-1])
	if !found {
		return fmt.Sprintf("it deploys the chart %q%s, which is not at hand; name its folder with --charts %s=DIR", spec.chart(), inVersion(version), spec.chart()), nil
	}
	if slices.Contains(above, dir) {
		return "its chart is one that it is a part of: " + strings.Join(append(above, dir), " > "), nil
	}
	options := p.rendered[0].chart.options
	c, err := Load(Options{
		Dir: dir, Release: spec.name(release), Namespace: spec.namespace(release), KubeVersion: options.KubeVersion, APIVersions: options.APIVersions,
	})
	if err == nil {
		known := p.Input.Context
		p.Input.Context = append(slices.Clone(known), *release)
		err = p.install(ctx, c, release, above)
		p.Input.Context = known
	}
	if err == nil || p.Lookup.Failed != nil || ctx.Err() != nil {
		return "", err
	}
	return blanks.ReplaceAllString(strings.TrimSpace(err.Error()), ": "), nil
}

func inVersion(version string) string {
	if version == "" {
		return ""
	}
	return " " + version
}

// traced puts the line of the template in place of the rendered one.
func (p *Platform) traced(err error) error {
	var where *manifest.Error
	if !errors.As(err, &where) {
		return err
	}
	for i := range p.rendered {
		if lines, ok := p.rendered[i].chart.Lines(p.rendered[i].templates)[where.File]; ok {
			where.Line, _ = lines.Region(where.Line, where.Line)
			break
		}
	}
	where.File = plain(where.File)
	return err
}
