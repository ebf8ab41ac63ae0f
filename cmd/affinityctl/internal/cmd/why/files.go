package why

import (
	"cmp"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file explains the Pods and workloads in files.

// readFiles returns the objects in the files of -f, and prints the warnings about their fields. It returns none if
// the user named an existing object instead.
func (o *Options) readFiles(src *source.Source) ([]manifest.Document, error) {
	if o.Object != "" {
		return nil, nil
	}

	namespace := cmp.Or(*src.Namespace, metav1.NamespaceDefault)
	readsCluster := len(src.Files) == 0 // src.Files is the snapshot, and o.Planned the files of -f
	if readsCluster {
		cluster, err := src.Connect()
		if err != nil {
			return nil, err
		}
		namespace = cluster.Namespace
	}

	documents, err := src.ManifestReader(namespace).Read(o.Planned)
	if err != nil {
		return nil, err
	}
	for i := range documents {
		findings, err := files.Inspect(&documents[i], o.Strict)
		if err != nil {
			return nil, err
		}
		if err := source.PrintWarnings(src.Stderr, findings); err != nil {
			return nil, err
		}
	}
	return documents, nil
}

// explainFiles explains the Pods and workloads among the documents, as they would be after all were applied.
//
// A workload is explained from one scan of the cluster with all documents applied. A Pod, or an object that is
// missing from that scan, is scanned alone.
func (e *explainer) explainFiles(report *Report, documents []manifest.Document) error {
	subjects, err := e.loadSubjects(report, documents)
	if err != nil {
		return err
	}

	e.inventory.Explains = func(workload *lineage.Object) bool {
		return slices.ContainsFunc(subjects, func(d *manifest.Document) bool { return describe.NameOf(d.Object) == describe.NameOf(workload) })
	}
	applied, err := e.scanApplied(report, documents)
	if err != nil {
		return err
	}

	for _, d := range subjects {
		if err := e.explainApplied(report, applied, d); err != nil {
			return d.WrapError(err)
		}
	}
	report.Notes = append(report.Notes, change.WriterCaveats(e.ctx, e.inventory.Evaluator, subjects...)...)
	return nil
}

// scanApplied returns the scan after applying the documents. It is empty if they change no stored object, or if the
// stored objects could not be read.
func (e *explainer) scanApplied(report *Report, documents []manifest.Document) (*scan.Scan, error) {
	// Leave out the objects whose Pods are unknown. The report lists them as not evaluated, so a mistake in one must
	// not stop the others.
	documents = slices.DeleteFunc(slices.Clone(documents), func(d manifest.Document) bool { return e.hasUnknownPods(&d) })
	if !slices.ContainsFunc(documents, change.IsApplied) {
		return &scan.Scan{}, nil
	}

	// Send no dry runs for the workloads that already exist. Only the objects of the files get one.
	e.inventory.NeedsDryRun = func(*lineage.Object) bool { return false }
	predicted, err := change.Predict(e.ctx, e.inventory, documents)
	if exit.CodeOf(err) == exit.CodeUnavailable {
		report.noteUnevaluated("the change to the stored objects: " + err.Error())
		return &scan.Scan{}, nil
	}
	if err != nil {
		return nil, err
	}

	for _, why := range predicted.Rejected {
		report.noteUnevaluated("the API server would reject a part of the files: " + why)
	}
	return predicted.After, nil
}

// loadSubjects returns the documents that are Pods or have Pod templates, and loads their namespaces. It adds a note
// to the report for each other document. Kinds.RequiredRequests tells them apart: it returns ErrNoPod for the others.
func (e *explainer) loadSubjects(report *Report, documents []manifest.Document) (subjects []*manifest.Document, err error) {
	for i := range documents {
		d := &documents[i]
		// The switch below handles the error from either RequiredRequests or loadNamespace.
		_, err := e.inventory.Evaluator.Kinds.RequiredRequests(d)
		if err == nil {
			subjects = append(subjects, d)
			err = e.loadNamespace(report, d.Object.Namespace)
		}

		switch {
		case e.hasUnknownPods(d):
			report.noteUnevaluated(fmt.Sprintf("%s, which may create Pods; use affinityctl check -f FILE", d.Object))
		case errors.Is(err, inventory.ErrNoPod):
			report.Notes = append(report.Notes, fmt.Sprintf("%s is not listed: %s", d.Object, inventory.ErrNoPod))
		case exit.HasCode(err): // it already has an exit status
			return nil, err
		case err != nil:
			return nil, d.WrapError(err)
		}
	}

	if len(subjects) == 0 {
		return nil, errors.New("nothing to evaluate: the files contain no Pods or workloads")
	}
	return subjects, nil
}

// hasUnknownPods reports whether an object may create Pods, but has no Pod template that why can evaluate.
func (e *explainer) hasUnknownPods(d *manifest.Document) bool {
	_, err := e.inventory.Evaluator.Kinds.RequiredRequests(d)
	return errors.Is(err, inventory.ErrNoPod) && check.MakesPods(d)
}

// explainApplied adds the items and problems of one object. applied is the scan after the change.
func (e *explainer) explainApplied(report *Report, applied *scan.Scan, d *manifest.Document) error {
	// IsApplied is false for a Pod and for an object with a generated name, which that scan does not include.
	if change.IsApplied(*d) {
		if record := e.addItemsOf(report, applied, d); record != nil {
			for _, p := range record.Problems {
				report.Problems = append(report.Problems, *p)
			}
			report.addUnread(applied)
			return nil
		}
	}

	alone, err := e.addItems(report, d)
	if err != nil {
		return err
	}
	report.Problems = slices.Concat(report.Problems, alone.Problems, alone.Notes)
	report.addUnread(alone)
	return nil
}
