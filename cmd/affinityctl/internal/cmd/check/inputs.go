package check

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"sigs.k8s.io/kustomize/api/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/kustomize"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// This file reads the files and builds the kustomizations that are checked.

// inputs is everything that was read for a check.
type inputs struct {
	check.Input
	lookups   []manifest.Document // objects that templates can look up
	skipped   []files.Skipped     // entries of the checked directories that were not read
	unfetched []check.Result      // kustomizations that need a download

	otherClusters []check.Input // what Argo CD Applications deploy to further clusters
	warnings      []string
}

func (o *Options) readInputs(src *source.Source) (*inputs, error) {
	table, err := loadCustomKinds(o.PathFiles)
	if err != nil {
		return nil, err
	}
	in := &inputs{Input: check.Input{Kinds: check.NewKinds(table, o.Strict), Rules: src.Rules, Creator: o.Creator, Strict: o.Strict, Inject: o.Inject, Now: time.Now()}}
	in.Kinds.KeepValues = len(o.ChartDirs) > 0
	reader := src.FileReader(*src.Namespace)
	definitions, err := reader.Read(o.CRDFiles)
	if err != nil {
		return nil, err
	}
	if err := in.Kinds.Define(definitions); err != nil {
		return nil, err
	}
	if in.Deliveries, err = files.ReadDeliveryConfig(o.ServerConfig); err != nil {
		return nil, err
	}
	for _, path := range o.ClassFiles {
		documents, err := reader.Read([]string{path})
		if err != nil {
			return nil, err
		}
		if len(documents) == 0 { // as after a failed kubectl get
			return nil, fmt.Errorf("--classes %s is empty; it must contain AffinityClasses, Namespaces or other Kubernetes objects", path)
		}
		in.Context = append(in.Context, documents...)
	}
	if in.lookups, err = reader.Read(o.LookupFiles); err != nil {
		return nil, err
	}
	if err := in.readManifests(reader, src.Files); err != nil {
		return nil, o.explainReadError(err, src.Files)
	}
	if err := in.buildKustomizations(o.Kustomizations, *src.Namespace); err != nil {
		return nil, err
	}
	return in, in.renderApplications(o, src)
}

// renderApplications adds the objects of the Argo CD Applications in the input.
func (in *inputs) renderApplications(o *Options, src *source.Source) (err error) {
	r := &argocd.Renderer{Charts: o.ChartDirs, Namespace: *src.Namespace, KubeVersion: o.Chart.KubeVersion, APIVersions: o.Chart.APIVersions}
	for _, path := range slices.Concat(src.Files, o.Kustomizations) {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			r.Dirs = append(r.Dirs, path)
		}
	}
	in.otherClusters, err = r.Expand(&in.Input)
	in.warnings = r.Warnings
	in.skipped = slices.DeleteFunc(in.skipped, func(entry files.Skipped) bool { return r.HasUsed(entry.Path) })
	for _, file := range r.Undeployed {
		in.skipped = append(in.skipped, files.Skipped{Path: file, Reason: "files that an Application's include or exclude leaves out"})
	}
	return err
}

// readManifests reads the paths of -f. It leaves out kustomizations and their files, whose verdicts
// would not be those of the objects that are applied.
func (in *inputs) readManifests(reader files.Source, paths []string) (err error) {
	var plain []string
	for _, path := range paths {
		if _, missing := os.Stat(filepath.Join(path, "Chart.yaml")); missing == nil {
			return fmt.Errorf("%s is a chart: use --chart %s", path, path)
		}
		if _, missing := os.Stat(path); missing == nil && files.IsKustomizationFile(path) {
			in.skipped = append(in.skipped, files.Skipped{Path: path, Reason: files.SkippedKustomization})
		} else {
			plain = append(plain, path)
		}
	}
	var skipped []files.Skipped // written by the reader's goroutine, which has ended only after a success
	reader.Directories.SkipKustomized = true
	reader.Directories.OnSkip = func(entries []files.Skipped) { skipped = append(skipped, entries...) }
	if in.Items, err = files.Parallel(reader, plain, files.Work[check.Item]{Reduce: in.Kinds.Item, Number: (*check.Item).Number}); err != nil {
		return err
	}
	in.skipped = append(in.skipped, skipped...)
	return nil
}

// explainReadError adds advice to an error in the paths of -f.
func (o *Options) explainReadError(err error, paths []string) error {
	where, located := errors.AsType[*manifest.Error](err)
	if !located || where.File == "standard input" {
		return err
	}
	if !slices.Contains(paths, where.File) {
		return fmt.Errorf("%w; to leave the file out, use --exclude %s", err, where.File)
	}
	noObject := where.Index == 1 && (errors.Is(err, manifest.ErrNoAPIVersion) || errors.Is(err, manifest.ErrNoKind))
	switch {
	case noObject && o.Chart.Dir != "":
		return fmt.Errorf("%w; unlike in helm, -f names manifests: pass a values file with --values %s", err, where.File)
	case noObject && strings.Contains(filepath.Base(where.File), "values"):
		return fmt.Errorf("%w; if it is a values file, use --chart DIR --values %s", err, where.File)
	}
	return err
}

func (in *inputs) buildKustomizations(dirs []string, namespace string) error {
	var builder kustomize.Builder
	for _, dir := range dirs {
		if files.IsKustomizationFile(dir) {
			dir = filepath.Dir(dir)
		}
		pipe := fmt.Sprintf("kustomize build %s | affinityctl check -f -", dir)
		documents, err := builder.Build(dir, namespace)
		if _, remote := errors.AsType[*kustomize.RemoteError](err); remote {
			in.unfetched = append(in.unfetched, unbuiltKustomization(dir, dir, err.Error()+"; run "+pipe))
			continue
		}
		if err != nil && strings.Contains(err.Error(), "--enable-helm") {
			return fmt.Errorf("build %s: -k does not run helm; run %s", dir, strings.Replace(pipe, "build", "build --enable-helm", 1))
		}
		if err != nil {
			return err
		}
		for i := range documents {
			item, err := in.Kinds.Item(&documents[i])
			if err != nil {
				return err
			}
			in.Items = append(in.Items, item)
		}
	}
	in.skipped = slices.DeleteFunc(in.skipped, func(entry files.Skipped) bool { return builder.HasRead(entry.Path) })
	return nil
}

func unbuiltKustomization(dir, file, why string) check.Result {
	object := audit.Object{APIVersion: types.KustomizationVersion, Kind: types.KustomizationKind, Name: dir}
	return check.Unlooked(object, check.Source{File: file, Document: 1, Line: 1}, "", why)
}

// reportSkipped adds an Unknown result for each kustomization that was not built and each chart that
// was not rendered, and notes for the other skipped entries.
func (in *inputs) reportSkipped(report *check.Report, renderedCharts []string) {
	report.Add(in.unfetched...)
	for _, text := range in.warnings {
		report.Warn(text)
	}
	var others []files.Skipped
	for _, entry := range in.skipped {
		switch dir := entry.Path; entry.Reason {
		case files.SkippedKustomization:
			dir = filepath.Dir(entry.Path)
			report.Add(unbuiltKustomization(dir, entry.Path, "-f does not build a kustomization; use -k "+dir))
		case files.SkippedChart:
			if !slices.ContainsFunc(renderedCharts, func(chart string) bool { return sameFile(chart, dir) }) {
				report.Add(check.Unlooked(audit.Object{APIVersion: "v2", Kind: "Chart", Name: dir}, check.Source{File: filepath.Join(dir, "Chart.yaml"), Document: 1, Line: 1}, "",
					fmt.Sprintf("-f does not render a chart; use --chart %s, --charts %s for the HelmReleases in the input, or --exclude %s", dir, filepath.Dir(dir), dir)))
			}
		default:
			others = append(others, entry)
		}
	}
	report.Notes = append(report.Notes, files.DescribeSkipped(others)...)
}

// hasUnbuilt reports whether the input has a kustomization or a chart that contributed no items.
func (in *inputs) hasUnbuilt() bool {
	return len(in.unfetched) > 0 || slices.ContainsFunc(in.skipped, func(entry files.Skipped) bool {
		return entry.Reason == files.SkippedKustomization || entry.Reason == files.SkippedChart
	})
}

func sameFile(a, b string) bool {
	first, errFirst := os.Stat(a)
	second, errSecond := os.Stat(b)
	return errFirst == nil && errSecond == nil && os.SameFile(first, second)
}

// loadCustomKinds returns the table of known operator kinds, extended by the --paths files.
func loadCustomKinds(paths []string) (*workload.Table, error) {
	table := workload.Operators()
	for _, file := range paths {
		text, err := files.ReadText(file)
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
