package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/chart"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file runs "affinityctl check", which evaluates manifests as the admission server would.

// Options are the inputs of a check, apart from the manifests, which the source names.
type Options struct {
	ClassFiles   []string // files of AffinityClasses and other context, which is not evaluated
	Class        string   // evaluate every Pod against this class, whatever its release
	Creator      string   // the user who creates the Pods, for AffinityExemptions
	PathFiles    []string // files that locate the Pod constraints of custom kinds
	CRDFiles     []string // files of CustomResourceDefinitions
	ServerConfig string   // the server's configuration file
	Strict       bool     // treat unknown and duplicate fields as errors

	Chart          chart.Options // no chart is rendered if Dir is empty
	ChartDirs      []string      // directories of the charts that the chart's HelmReleases deploy
	Delivery       string        // a delivery form, or a file written by the deliver command
	PlatformValues []string      // files of values that the platform passes to every chart
	LookupFiles    []string      // files of objects that templates can look up
	Live           bool          // let templates look up objects in the cluster
}

// Run evaluates the files of the source, and the chart if there is one, as the server would.
func Run(ctx context.Context, src *source.Source, o Options) (*check.Report, error) {
	reader := src.FileReader(*src.Namespace)
	table, err := loadCustomKinds(o.PathFiles)
	if err != nil {
		return nil, err
	}
	kinds := check.NewKinds(table, o.Strict)
	definitions, err := reader.Read(o.CRDFiles)
	if err == nil {
		err = kinds.Define(definitions)
	}
	if err != nil {
		return nil, err
	}
	in := check.Input{Class: o.Class, Kinds: kinds, Rules: src.Rules, Creator: o.Creator, Now: time.Now(), Strict: o.Strict}
	if in.Deliveries, err = files.ReadDeliveryConfig(o.ServerConfig); err != nil {
		return nil, err
	}
	if in.Context, err = reader.Read(o.ClassFiles); err != nil {
		return nil, err
	}
	if err := rejectChartDirectories(src.Files); err != nil {
		return nil, err
	}
	in.Items, err = files.Parallel(reader, src.Files, files.Work[check.Item]{Reduce: in.Kinds.Item, Number: (*check.Item).Number})
	if err != nil {
		return nil, suggestValuesFlag(err)
	}
	if o.Chart.Dir != "" {
		return o.checkChart(ctx, src, in)
	}
	if err := validateInput(&in); err != nil {
		return nil, err
	}
	return check.Run(ctx, in)
}

// rejectChartDirectories returns an error if the user passed a chart with -f.
func rejectChartDirectories(paths []string) error {
	for _, file := range paths {
		if _, missing := os.Stat(filepath.Join(file, "Chart.yaml")); missing == nil {
			return fmt.Errorf("%s is a chart: use --chart %s", file, file)
		}
	}
	return nil
}

// suggestValuesFlag improves a read error if the user passed a values file with -f.
func suggestValuesFlag(err error) error {
	var where *manifest.Error
	if errors.Is(err, manifest.ErrNoAPIVersion) && errors.As(err, &where) && strings.Contains(filepath.Base(where.File), "values") {
		return fmt.Errorf("%w; if it is a values file, use --chart DIR --values %s", err, where.File)
	}
	return err
}

// validateInput rejects input that would pass only because nothing was checked: no objects, as after
// a failed render, or a --class that no file defines.
func validateInput(in *check.Input) error {
	if len(in.Items) == 0 {
		return errors.New("nothing to check: the files contain no objects")
	}
	if in.Class == "" {
		return nil
	}
	if _, err := in.Compiled(in.Class); errors.Is(err, policy.ErrClassNotFound) {
		return fmt.Errorf("%w; pass its file with --classes", err)
	}
	return nil
}

// loadCustomKinds returns the table of known operator kinds, extended by the --paths files.
func loadCustomKinds(paths []string) (*workload.Table, error) {
	table := workload.Operators()
	for _, file := range paths {
		text, err := os.ReadFile(file)
		if err != nil {
			return nil, err
		}
		entries, err := check.ReadPaths(text)
		if err != nil {
			return nil, fmt.Errorf("%s: %w", file, err)
		}
		table = table.With(entries...)
	}
	return table, nil
}
