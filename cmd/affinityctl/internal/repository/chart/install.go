package chart

import (
	"context"
	"errors"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/delivery"
	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/flux"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file installs one release: it renders the chart, and adds each object to the Platform. A nested
// release leads back to install through addObject and installChild. Nothing is sent to a cluster: to install is to
// append to p.items, which Platform.evaluate checks afterwards.
//
// An omission records on an item why some of its Pods were not checked. It makes the item's result Unknown.

// install renders the chart with the release's values and appends each object to p.items.
//
// ancestors is the chain that led to this release. It is empty for the release of --chart. Otherwise it starts with
// the file of the outermost release, or with the directory of --chart, and has one more chart directory for each
// level of nesting.
//
// The caller decides what an error means. addObject records it as an omission on the release's item, and the check
// continues, unless a query of the cluster has failed or ctx is done. Check, which installs the release of --chart,
// ends with the error.
func (p *Platform) install(ctx context.Context, c *Chart, release *manifest.Document, ancestors []string) error {
	spec, err := readSpec(release)
	if err != nil {
		return err
	}
	if err := p.configure(c, release, spec); err != nil {
		return err
	}

	// 1. Render the installation. If the upgrade is rendered too, its hooks come from that rendering.
	rendersUpgrade := c.mayChangeOnUpgrade()
	skippedHooks := "" // the Helm action whose hooks this rendering leaves out, if any
	if rendersUpgrade {
		skippedHooks = "upgrade"
	}
	documents, err := p.render(c, release, spec, skippedHooks)
	if closed, ok := errors.AsType[*closedSchemaError](err); ok {
		p.addClosedSchema(closed, release)
		return nil
	}
	if err != nil {
		return err
	}

	// 2. Render the upgrade. If that fails, the objects of the installation are still checked.
	var incomplete error // collects the reasons why the objects may differ in a cluster; see step 4
	if rendersUpgrade {
		var upgraded []manifest.Document
		upgraded, incomplete = p.renderUpgrade(c, release, spec, documents)
		documents = append(documents, upgraded...)
	}

	// 3. Add the objects. Sources come first, because a nested release may refer to any of them.
	valuesSources := p.Lookup.addValuesSources(documents)
	p.admitter.AddValuesSources(valuesSources)
	p.sources.Add(documents)
	for i := range documents {
		at := len(p.items)
		if err := p.addObject(ctx, &documents[i], append(ancestors, c.options.Dir)); err != nil {
			return p.withTemplateLine(err)
		}
		// Twice lists the duplicate keys. The object's own item is the first one that addObject appended.
		if duplicates := documents[i].DuplicateFields; len(duplicates) > 0 {
			p.items[at].Omit(check.Omit(check.InvalidInput, "%s is duplicated, so Flux's helm-controller rejects the chart (mapping key already defined)", duplicates[0]))
		}
	}

	// 4. Report what may make the objects differ in a cluster.
	incomplete = errors.Join(incomplete, c.findUnknownValue(p.origin.Variables, documents))
	mayBeFromFile := len(ancestors) == 1
	isFromChartFlag := len(ancestors) == 0
	switch {
	// Flux substitutes variables only in the release from a file, and not in the releases that its chart renders.
	// A release that the chart of --chart renders also has one ancestor. That is harmless: with --chart there are no
	// variables, so FindConsumed returns nil.
	case mayBeFromFile:
		return errors.Join(incomplete, flux.FindConsumed(p.origin.Variables, documents))
	// The release of --chart has no item, so the omission goes directly into the report. After a failed query of
	// the cluster, the error is returned instead, which ends the check.
	case isFromChartFlag && p.Lookup.Failed == nil:
		p.remarks.AddSource(inventory.ObjectOf(release), c.options.Dir, incomplete)
		return nil
	}
	return incomplete
}

// configure gives a chart the values, lookups and delivery of its release.
func (p *Platform) configure(c *Chart, release *manifest.Document, spec *releaseSpec) error {
	if err := p.mergeValues(c, spec, release.Object.Namespace); err != nil {
		return err
	}
	c.options.CustomAPIs = &p.Input.Kinds.APIs
	c.lookup = p.Lookup.findForTemplate

	// Admission has already delivered the class. The hints need to know how.
	target := delivery.Target{
		Chart:       spec.chart(),
		Annotations: release.Object.Annotations,
		Injected:    p.admitter.Injects(c.options.Namespace),
		Given:       spec.Values[delivery.SchedulingKey] != nil,
	}
	if selected, err := p.Input.Deliveries.Select(target); err == nil {
		c.delivery = selected.Form
		c.injected = selected.Form == delivery.Pod || target.Injected
	}
	return nil
}

// addClosedSchema reports that the values schema of a release's chart rejects the class. For a downloaded chart
// the result points at the release, because the schema is not in the repository.
func (p *Platform) addClosedSchema(closed *closedSchemaError, release *manifest.Document) {
	result := closed.result(release)
	if p.Checkout.IsDownload(result.Source.File) {
		result.Source = check.SourceOf(release)
		result.Source.File = stripInstallNumber(release.File)
	}
	p.remarks.Add(result)
}

// render returns the objects that the release creates from the chart, with its post renderers and Flux
// labels applied. For skippedHooks, see releaseSpec.creates.
func (p *Platform) render(c *Chart, release *manifest.Document, spec *releaseSpec, skippedHooks string) ([]manifest.Document, error) {
	// The number becomes part of the file name of each template, which tells two renderings of one chart apart.
	// stripInstallNumber removes it for the report.
	c.options.number = len(p.rendered)
	earlierLookups := len(p.Lookup.unknown)
	templates, err := c.Render()
	if err != nil {
		return nil, p.Lookup.explainRenderError(err, earlierLookups)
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

	objects, err = spec.postRender(objects, release.Object, c.options.Namespace)
	if err != nil {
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
	// Remember the index and not a pointer, because installChild appends further items.
	at := len(p.items)
	item.MarkRendered()
	p.items = append(p.items, item)
	if !verdict.Admits() {
		return nil
	}

	// With --class, a release of another class is not installed. A release for another cluster (Remote) is never
	// evaluated, so its class does not matter.
	class := verdict.Facts.Class()
	hasOtherClass := p.requiredClass != "" && class != p.requiredClass
	if hasOtherClass && !document.Object.Release.Remote {
		p.items[at].Omit(check.Omit(check.OutOfScope, "its class is %q, not %s; leave out --class to check each release against its own class", class, p.requiredClass))
		return nil
	}

	err = p.installChild(ctx, document, ancestors)
	// A failed query of the cluster, or a cancellation, is not a problem of this chart, so it ends the check.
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
	if err != nil {
		return err
	}
	deploysToOtherCluster := spec.KubeConfig != nil
	if deploysToOtherCluster {
		return nil
	}

	options, err := Locate(p.Checkout, p.sources.Find, release, siblings(ancestors[len(ancestors)-1])...)
	if err != nil {
		return err
	}
	if slices.Contains(ancestors, options.Dir) {
		return errors.New("its chart deploys itself recursively: " + strings.Join(append(ancestors, options.Dir), " > "))
	}

	options.Release = spec.name(release)
	options.Namespace = spec.namespace(release)
	options.KubeVersion = p.KubeVersion
	options.APIVersions = p.APIVersions
	options.skipSchema = spec.Install.SkipSchema
	c, err := Load(options)
	if err != nil {
		return err
	}
	return p.install(ctx, c, release, ancestors)
}
