package impact

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// This file lets "why -f" and "preview -f" use the scan of a change, so that they agree with "impact".

// InventoryFor returns the options of an Inventory to which Predict can apply the documents.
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

// Predict applies the documents to an Inventory that has the namespaces of their workloads. The field After of
// the report has the conclusions about those workloads.
func Predict(ctx context.Context, in *source.Inventory, documents []manifest.Document) (*scan.ImpactReport, error) {
	documents = slices.DeleteFunc(slices.Clone(documents), func(d manifest.Document) bool { return !IsApplied(d) })
	for i := range documents {
		// splitChange rejects a document whose namespace was only defaulted. Here the caller has chosen that
		// namespace as kubectl would, so it counts as written.
		documents[i].Defaulted = false
	}

	// Act as "impact" without flags.
	o := &Options{}
	c, err := o.splitChange(documents, in.State().Options().Tenants, metav1.NamespaceNone)
	if err != nil {
		return nil, err
	}

	_, report, err := o.evaluate(ctx, in, c)
	return report, err
}

// evaluate compares the scans before and after a change. Applying a file can have several results, depending on
// the tool that applies it. Besides the report, evaluate returns the objects of the most likely result.
func (o *Options) evaluate(ctx context.Context, in *source.Inventory, c *change) (*merged, *scan.ImpactReport, error) {
	likely, err := o.addChange(ctx, in, c)
	if err != nil {
		return nil, nil, err
	}

	report, err := in.PredictChange(ctx, in.Evaluator, likely.policies...)
	if err != nil {
		return nil, nil, err
	}
	addRejections(report, likely.rejections)
	return likely, report, nil
}
