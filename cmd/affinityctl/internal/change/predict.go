package change

import (
	"context"
	"slices"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/lineage"
)

// InventoryFor returns the options of an Inventory to which the documents can be applied.
func InventoryFor(documents []manifest.Document) source.InventoryOptions {
	names := namesOf(documents)
	return source.InventoryOptions{
		Whole:            policyKinds, // keep these objects complete
		Neighbours:       true,
		AssumeGoverned:   namespaceNames(documents),
		SkipEvents:       true,
		KeepPodsAsOwners: true,
		Keep:             func(stored *lineage.Object) bool { return names.Has(stored.Name) },
	}
}

// IsApplied reports whether Predict includes a document. A Pod, or an object with a generated name, changes no
// stored object.
func IsApplied(d manifest.Document) bool {
	return d.Object.GroupKind != state.Pod && d.Object.Name != ""
}

// Predict applies the documents as "affinityctl impact" does without flags. The Inventory must have the namespaces of
// their workloads. The field After of the report has the conclusions about those workloads.
func Predict(ctx context.Context, in *source.Inventory, documents []manifest.Document) (*scan.ImpactReport, error) {
	documents = slices.DeleteFunc(slices.Clone(documents), func(d manifest.Document) bool { return !IsApplied(d) })
	for i := range documents {
		// New rejects a document whose namespace was only defaulted. Here the caller has chosen that
		// namespace as kubectl would, so it counts as written.
		documents[i].Defaulted = false
	}

	c, err := New(documents, Options{Tenants: in.State().Options().Tenants})
	if err != nil {
		return nil, err
	}
	result, err := c.Evaluate(ctx, in)
	if err != nil {
		return nil, err
	}
	return result.Report, nil
}

// Evaluation is the result of a Change.
type Evaluation struct {
	Report *scan.ImpactReport
	// Policies has the most likely version of the changed policy objects, and the other new objects that the scan models.
	Policies []scan.Change
	// Caveats name the objects that were skipped, because they do not change placement.
	Caveats []string
	// WhyUnclear explains a result that depends on whether an omitted field is removed.
	WhyUnclear string

	change *Change
	likely *merged
}

// Evaluate compares the scans before and after the change. It modifies the Inventory, so call it only once.
func (c *Change) Evaluate(ctx context.Context, in *source.Inventory) (*Evaluation, error) {
	likely, err := c.addChange(ctx, in)
	if err != nil {
		return nil, err
	}

	report, err := in.PredictChange(ctx, in.Evaluator, likely.policies...)
	if err != nil {
		return nil, err
	}
	addRejections(report, likely.rejections)

	return &Evaluation{
		Report:     report,
		Policies:   likely.policies,
		Caveats:    slices.Concat(likely.caveats, WriterCaveats(ctx, in.Evaluator, likely.applications...)),
		WhyUnclear: describeUnclear(likely.unclear, in.Snapshot != nil),
		change:     c,
		likely:     likely,
	}, nil
}

// Warnings returns the probable mistakes in the documents, such as a misspelled name. It may read more objects.
func (e *Evaluation) Warnings(ctx context.Context, evaluator *evaluate.Evaluator) []string {
	return slices.Concat(e.likely.warnings, e.change.keyWarnings(ctx, evaluator, e.likely))
}
