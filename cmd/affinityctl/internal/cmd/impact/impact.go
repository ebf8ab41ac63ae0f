package impact

import (
	"context"
	"errors"
	"fmt"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl impact", which reports the verdicts that a policy change would alter.

// Options describe the change.
type Options struct {
	Changes []string // files of the changed objects; "-" is standard input
	Delete  bool     // the objects are deleted instead of applied
}

// Run evaluates everything before and after a change, and reports the verdicts that differ.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	if err := files.CheckStdinOnce(slices.Concat(o.Changes, src.Files)...); err != nil {
		return nil, err
	}
	change, err := src.FileReader(metav1.NamespaceDefault).Read(o.Changes)
	if err == nil && len(change) == 0 {
		err = errors.New("no objects to change: specify them with -f")
	}
	var kinds []schema.GroupKind
	if err == nil {
		kinds, err = check.Deciding(change, src.Rules.Tenants)
	}
	if err != nil {
		return nil, err
	}
	src.Rules.Whole, src.AssumeGoverned = kinds, namespaceNames(change)
	impact, evaluator, err := Load(ctx, src, kinds)
	if err != nil {
		return nil, err
	}
	changes, warnings, err := check.Changes(ctx, impact.State(), change, o.Delete)
	if err != nil {
		return nil, err
	}
	for _, warning := range warnings {
		fmt.Fprintln(src.Stderr, "warning:", output.Line(warning))
	}
	report, err := impact.Foretell(ctx, evaluator, changes...)
	if err != nil {
		return nil, err
	}
	report.Namespace = *src.Namespace
	return &Report{report}, nil
}

func namespaceNames(documents []manifest.Document) (names []string) {
	for i := range documents {
		if object := documents[i].Object; object.GroupKind == state.Namespace {
			names = append(names, object.Name)
		}
	}
	return names
}
