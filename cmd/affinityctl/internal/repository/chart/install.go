package chart

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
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

// Check installs the chart with the release and evaluates all resulting objects.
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
		err = p.install(ctx, c, release, nil)
	}
	if err != nil {
		return nil, err
	}
	if verdict.Admits() && len(verdict.Warnings) == 0 {
		p.Input.Context = append(slices.Clone(p.Input.Context), *release)
	} else if item, err := p.Input.Kinds.Item(release); err == nil {
		item.MarkRendered()
		p.items = slices.Insert(p.items, 0, item)
	}
	return p.evaluate(ctx, c.options.Dir)
}

// CheckReleases installs the charts of HelmReleases and applications from files, and evaluates all
// resulting objects. If class is set, a release that has another class is reported as not checked.
func (p *Platform) CheckReleases(ctx context.Context, releases []check.Item, class string) (*check.Report, error) {
	p.Lookup.addValuesSources(slices.DeleteFunc(slices.Clone(p.Input.Context), func(d manifest.Document) bool { return d.JSON == nil }))
	if err := p.loadInput(ctx); err != nil {
		return nil, err
	}
	p.requiredClass = class
	for i := range releases {
		release := *releases[i].Document()
		p.origin = releases[i].Origin
		p.origin.Deployers, p.origin.FromRelease = p.origin.DeployersThrough(&release), true
		p.origin.Discovered = true            // an invalid object of one chart does not end the check
		release.Object = new(*release.Object) // admission changes it
		if err := p.addObject(ctx, &release, []string{release.File}); err != nil {
			return nil, p.withTemplateLine(err)
		}
	}
	return p.evaluate(ctx, releases[0].Document().File)
}

// RenderedCharts returns the directories and archives of the charts that were rendered.
func (p *Platform) RenderedCharts() (dirs []string) {
	for i := range p.rendered {
		dirs = append(dirs, p.rendered[i].chart.options.Dir)
	}
	return dirs
}

// evaluate checks the installed objects. Unanswered lookups are reported at the path origin.
func (p *Platform) evaluate(ctx context.Context, origin string) (*check.Report, error) {
	in := p.Input
	in.Items = slices.Concat(in.Items, p.items)
	report, err := check.Run(ctx, in)
	if err != nil {
		return nil, p.withTemplateLine(err)
	}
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
	report.Add(p.Lookup.unanswered(origin)...)
	return report, nil
}

// install renders the chart with the release's values and adds each object. ancestors are the
// directories of the charts that deploy this one.
func (p *Platform) install(ctx context.Context, c *Chart, release *manifest.Document, ancestors []string) error {
	spec, err := readSpec(release)
	if err != nil {
		return err
	}
	if err := p.mergeValues(c, spec, release.Object.Namespace); err != nil {
		return err
	}
	c.options.CustomAPIs, c.lookup = &p.Input.Kinds.APIs, p.Lookup.templateFunc()
	target := delivery.Target{
		Chart: spec.chart(), Annotations: release.Object.Annotations,
		Injected: p.admitter.Injects(c.options.Namespace), Given: spec.Values[delivery.SchedulingKey] != nil,
	}
	if how, err := p.Input.Deliveries.Select(target); err == nil {
		c.delivery, c.injected = how.Form, how.Form == delivery.Pod || target.Injected
	}
	skippedHooks, rendersUpgrade := "", c.mayChangeOnUpgrade()
	if rendersUpgrade {
		skippedHooks = "upgrade"
	}
	documents, err := p.render(c, release, spec, skippedHooks)
	if closed := (*closedSchemaError)(nil); errors.As(err, &closed) {
		result := closed.result(release)
		if p.Checkout.IsDownload(result.Source.File) {
			result.Source = check.SourceOf(release)
			result.Source.File = stripInstallNumber(release.File)
		}
		p.remarks.Add(result)
		return nil
	}
	if err != nil {
		return err
	}
	var incomplete error
	if rendersUpgrade {
		var upgraded []manifest.Document
		upgraded, incomplete = p.renderUpgrade(c, release, spec, documents)
		documents = append(documents, upgraded...)
	}
	p.admitter.AddValuesSources(p.Lookup.addValuesSources(documents))
	p.sources.Add(documents)
	for i := range documents {
		at := len(p.items)
		if err := p.addObject(ctx, &documents[i], append(ancestors, c.options.Dir)); err != nil {
			return p.withTemplateLine(err)
		}
		if twice := documents[i].Twice; len(twice) > 0 {
			p.items[at].Omit(check.Omit(check.InvalidInput, "%s is duplicated, so Flux's helm-controller rejects the chart (mapping key already defined)", twice[0]))
		}
	}
	incomplete = errors.Join(incomplete, c.findUnknownValue(p.origin.Variables, documents))
	switch {
	case len(ancestors) == 1: // the release is from a file
		return errors.Join(incomplete, flux.FindConsumed(p.origin.Variables, documents))
	case len(ancestors) == 0 && p.Lookup.Failed == nil: // the release of --chart has no item to report it
		p.remarks.AddSource(audit.ObjectOf(release), c.options.Dir, incomplete)
		return nil
	}
	return incomplete
}

// render returns the objects that the release creates from the chart, with its post renderers and Flux
// labels applied. For skippedHooks, see releaseSpec.creates.
func (p *Platform) render(c *Chart, release *manifest.Document, spec *releaseSpec, skippedHooks string) ([]manifest.Document, error) {
	c.options.number = len(p.rendered)
	asked := len(p.Lookup.unknown)
	templates, err := c.Render()
	if err != nil {
		return nil, p.Lookup.explainRenderError(err, asked)
	}
	p.rendered = append(p.rendered, rendered{c, templates})
	var definitions, objects []manifest.Document
	for _, t := range templates {
		documents, err := manifest.Read(t.File, strings.NewReader(t.Text), manifest.DefaultNamespace(c.options.Namespace))
		switch {
		case err != nil:
			return nil, p.withTemplateLine(err)
		case t.isCRD: // Helm installs these as they are
			definitions = append(definitions, documents...)
		default:
			objects = append(objects, documents...)
		}
	}
	if objects, err = spec.finish(objects, release.Object, c.options.Namespace); err != nil {
		return nil, p.withTemplateLine(err)
	}
	objects = slices.DeleteFunc(objects, func(d manifest.Document) bool { return !spec.creates(&d, skippedHooks, c.runsAllHooks) })
	objects = append(definitions, objects...)
	return objects, p.withTemplateLine(p.Input.Kinds.Define(objects))
}

// addObject adds an object for evaluation. For a HelmRelease it also installs the chart.
func (p *Platform) addObject(ctx context.Context, document *manifest.Document, ancestors []string) error {
	if document.Object.GroupKind != lineage.HelmRelease {
		return p.addNonRelease(ctx, document, ancestors)
	}
	verdict, err := p.admitter.Admit(ctx, document)
	if err != nil {
		return err
	}
	item, err := p.Input.Kinds.ItemFrom(document, p.origin)
	if err != nil {
		return err
	}
	at := len(p.items)
	item.MarkRendered()
	p.items = append(p.items, item)
	if !verdict.Admits() {
		return nil
	}
	if class := verdict.Facts.Class(); p.requiredClass != "" && class != p.requiredClass && !document.Object.Release.Remote {
		p.items[at].Omit(check.Omit(check.OutOfScope, "its class is %q, not %s; leave out --class to check each release against its own class", class, p.requiredClass))
		return nil
	}
	err = p.installChild(ctx, document, ancestors)
	if p.Lookup.Failed != nil || ctx.Err() != nil {
		return err
	}
	p.items[at].Omit(err) // a chart that cannot be loaded or rendered does not stop the rest of the check
	return nil
}

// addNonRelease adds an object that is not a HelmRelease. For a Cozystack application it also adds the
// release that Cozystack would create.
func (p *Platform) addNonRelease(ctx context.Context, document *manifest.Document, ancestors []string) error {
	item, err := p.Input.Kinds.ItemFrom(document, p.origin)
	if err != nil || !check.IsApplication(document.Object.GroupKind) {
		p.items = append(p.items, item)
		return err
	}
	release, err := p.releaseForApplication(document, ancestors[len(ancestors)-1])
	item.MarkRendered()
	if release == nil {
		item.Omit(check.Omit(check.MissingObject, "Cozystack creates a HelmRelease from it; pass the ApplicationDefinition of its kind with -f, and its chart directory with --charts"))
	}
	p.items = append(p.items, item)
	if err != nil || release == nil {
		return err
	}
	return p.addObject(ctx, release, ancestors)
}

// installChild installs the chart of a release, unless it deploys to another cluster.
func (p *Platform) installChild(ctx context.Context, release *manifest.Document, ancestors []string) error {
	spec, err := readSpec(release)
	if err != nil || spec.KubeConfig != nil {
		return err
	}
	options, err := Locate(p.Checkout, p.sources.Find, release, siblings(ancestors[len(ancestors)-1])...)
	if err != nil {
		return err
	}
	if slices.Contains(ancestors, options.Dir) {
		return errors.New("its chart deploys itself recursively: " + strings.Join(append(ancestors, options.Dir), " > "))
	}
	options.Release, options.Namespace = spec.name(release), spec.namespace(release)
	options.KubeVersion, options.APIVersions, options.skipSchema = p.KubeVersion, p.APIVersions, spec.Install.SkipSchema
	c, err := Load(options)
	if err != nil {
		return err
	}
	return p.install(ctx, c, release, ancestors)
}

// withTemplateLine changes the position in a manifest error from the rendered line to the template line.
func (p *Platform) withTemplateLine(err error) error {
	var where *manifest.Error
	if !errors.As(err, &where) {
		return err
	}
	for i := range p.rendered {
		if r := p.rendered[i]; slices.ContainsFunc(r.templates, func(t Template) bool { return t.File == where.File }) {
			where.Line, _ = r.chart.Lines(r.templates)[where.File].Region(where.Line, where.Line)
			break
		}
	}
	where.File = stripInstallNumber(where.File)
	return err
}
