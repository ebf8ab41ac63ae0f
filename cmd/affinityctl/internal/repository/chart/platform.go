package chart

import (
	"context"
	"errors"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
)

// Platform simulates installing charts with Flux. Each HelmRelease is first mutated as admission would
// mutate it. Each rendered object gets the release's Flux labels, and nested releases are installed
// recursively.
type Platform struct {
	Input    check.Input        // classes, Tenants and releases
	Checkout *checkout.Checkout // where the charts are
	Values   map[string]any     // platform values, which every release's values override
	Lookup   *Lookup
	// KubeVersion and APIVersions are the capabilities for the charts of HelmReleases; see Options.
	KubeVersion string
	APIVersions []string

	requiredClass string       // see CheckReleases
	origin        check.Origin // of the release from a file that is being installed
	rendered      []rendered
	items         []check.Item
	admitter      *check.ReleaseAdmitter
	sources       flux.Index
	remarks       check.Report // the results and notes that are not about a rendered object
}

type rendered struct {
	chart     *Chart
	templates []Template
}

// loadInput indexes the input once for all releases.
func (p *Platform) loadInput(ctx context.Context) (err error) {
	p.sources = flux.Index{}
	p.sources.Add(p.Input.Context)
	p.admitter, err = p.Input.NewReleaseAdmitter(ctx)
	return err
}

// Check installs one chart with the given release and evaluates all resulting objects. CheckReleases does the same
// for releases from files, whose charts it has to find first.
func (p *Platform) Check(ctx context.Context, c *Chart, release *manifest.Document) (*check.Report, error) {
	if err := p.loadInput(ctx); err != nil {
		return nil, err
	}
	p.origin.FromRelease = true
	verdict, err := p.admitter.Admit(ctx, release)
	if err != nil {
		return nil, err
	}
	if verdict.Admits() {
		var noAncestors []string
		if err := p.install(ctx, c, release, noAncestors); err != nil {
			return nil, err
		}
	}

	// The user did not write this release, so it gets a result only if there is something to report. Otherwise it
	// becomes context, which informs the verdicts on its Pods but is not evaluated itself.
	if verdict.Admits() && len(verdict.Warnings) == 0 {
		p.Input.Context = append(slices.Clone(p.Input.Context), *release)
	} else if item, err := p.Input.Kinds.Item(release); err == nil { // if the release is not a valid item, it gets no result
		item.MarkRendered()
		p.items = slices.Insert(p.items, 0, item)
	}
	return p.evaluate(ctx, c.options.Dir)
}

// CheckReleases installs the charts of HelmReleases and applications from files, and evaluates all
// resulting objects. If class is set, a release that has another class is reported as not checked.
// releases must not be empty.
func (p *Platform) CheckReleases(ctx context.Context, releases []check.Item, class string) (*check.Report, error) {
	// Let spec.valuesFrom find the ConfigMaps and Secrets of the input. A document without JSON has only its metadata.
	withContent := slices.DeleteFunc(slices.Clone(p.Input.Context), func(d manifest.Document) bool { return d.JSON == nil })
	p.Lookup.addValuesSources(withContent)
	if err := p.loadInput(ctx); err != nil {
		return nil, err
	}

	p.requiredClass = class
	for i := range releases {
		release := *releases[i].Document()
		release.Object = new(*release.Object) // admission changes it

		p.origin = releases[i].Origin
		p.origin.Deployers = p.origin.DeployersThrough(&release)
		p.origin.FromRelease = true
		p.origin.Discovered = true // an invalid object of one chart does not end the check

		ancestors := []string{release.File}
		if err := p.addObject(ctx, &release, ancestors); err != nil {
			return nil, p.withTemplateLine(err)
		}
	}
	return p.evaluate(ctx, releases[0].Document().File)
}

// RenderedCharts returns the directories and archives of the charts that were rendered.
func (p *Platform) RenderedCharts() (dirs []string) {
	return output.MapSlice(p.rendered, func(r rendered) string { return r.chart.options.Dir })
}

// evaluate checks the installed objects. The results for unanswered lookups point at inputPath.
func (p *Platform) evaluate(ctx context.Context, inputPath string) (*check.Report, error) {
	in := p.Input
	in.Items = slices.Concat(in.Items, p.items)
	report, err := check.Run(ctx, in)
	if err != nil {
		return nil, p.withTemplateLine(err)
	}

	// Let each chart map the results in its templates back to their source lines.
	byFile := map[string][]*check.Result{}
	for i := range report.Results {
		r := &report.Results[i]
		byFile[r.Source.File] = append(byFile[r.Source.File], r)
	}
	for i := range p.rendered {
		c := p.rendered[i].chart
		var results []*check.Result
		for _, t := range p.rendered[i].templates {
			results = append(results, byFile[t.File]...)
			delete(byFile, t.File)
		}
		c.Trace(p.rendered[i].templates, results)
		if c.skippedSchema {
			report.NoteSkippedSchema(c.chart.Name())
		}
	}

	for _, object := range p.Lookup.absent {
		report.NoteAbsentLookup(object)
	}
	report.Append(&p.remarks)
	report.Add(p.Lookup.unanswered(inputPath)...)
	return report, nil
}

// withTemplateLine changes the position in a manifest error from the rendered line to the template line.
func (p *Platform) withTemplateLine(err error) error {
	where, ok := errors.AsType[*manifest.Error](err)
	if !ok {
		return err
	}

	for i := range p.rendered {
		r := p.rendered[i]
		if slices.ContainsFunc(r.templates, func(t Template) bool { return t.File == where.File }) {
			sourceMap := r.chart.Lines(r.templates)[where.File]
			firstSourceLine, _ := sourceMap.Region(where.Line, where.Line)
			where.Line = firstSourceLine
			break
		}
	}
	where.File = stripInstallNumber(where.File)
	return err
}
