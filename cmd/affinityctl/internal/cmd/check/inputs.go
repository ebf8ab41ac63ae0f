package check

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/gitops"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file reads and renders everything that is checked, apart from the charts of HelmReleases.
// Run uses it in this order:
//
//  1. readInputs reads the context files and the manifests. The directory walk skips kustomizations and
//     charts, and records them in inputs.skipped.
//  2. expand, which readInputs calls last, renders those and whatever else the manifests deploy.
//  3. After the evaluation, reportOmissions reports what was not read or rendered.
//
// A deployer is an object that deploys files of the repository: a Flux Kustomization or an Argo CD Application.

// inputs is everything that was read for a check.
type inputs struct {
	// Input has the objects to evaluate (Items), and those that only inform the verdicts (Context).
	check.Input
	// expansion records what expand rendered, and which files it used. It is nil until expand has run.
	expansion *gitops.Expansion

	checkout       *checkout.Checkout
	lookups        []manifest.Document // objects that templates can look up
	kustomizations []string            // those that the user named
	skipped        []files.Skipped     // entries of the checked directories that were not read
	badFiles       []badFile
}

// readInputs reads all files that the flags name, and renders what they deploy.
func (o *Options) readInputs(ctx context.Context, flags *source.Source) (*inputs, error) {
	table, err := loadCustomKinds(o.PathFiles)
	if err != nil {
		return nil, err
	}
	dirs := slices.DeleteFunc(slices.Concat(flags.Files, o.Kustomizations), func(path string) bool { return !isDir(path) })

	in := &inputs{
		Input: check.Input{
			Kinds:   check.NewKinds(table, o.Strict),
			Creator: o.Creator,
			Strict:  o.Strict,
			Inject:  o.Inject,
			Now:     time.Now(),
		},
		checkout:       checkout.New(dirs, o.ChartDirs),
		kustomizations: slices.Clone(o.Kustomizations),
	}

	// ConfigMaps may hold the values of a HelmRelease, so keep them if there is a directory to render from.
	in.Kinds.KeepValues = len(o.ChartDirs)+len(dirs) > 0

	reader := flags.FileReader(*flags.Namespace)
	if err := in.readContext(reader, o); err != nil {
		return nil, err
	}
	if err := in.readSettings(flags, o); err != nil {
		return nil, err
	}
	if in.ReadableOwners, err = in.newOwnerPredictor(ctx, flags, o.Live); err != nil {
		return nil, err
	}
	if err := in.readManifests(ctx, reader, flags.Files); err != nil {
		return nil, o.explainReadError(err)
	}
	return in, in.expand(o, flags)
}

// readContext reads the files that inform the verdicts but are not evaluated: those of --crds, --classes
// and --lookup.
func (in *inputs) readContext(reader files.Source, o *Options) error {
	definitions, err := reader.Read(o.CRDFiles)
	if err != nil {
		return err
	}
	if err := in.Kinds.Define(definitions); err != nil {
		return err
	}

	for _, path := range o.ClassFiles {
		documents, err := reader.Read([]string{path})
		if err != nil {
			return err
		}
		if len(documents) == 0 { // as after a failed kubectl get
			return fmt.Errorf("--classes %s is empty; it must contain AffinityClasses, Namespaces or other Kubernetes objects", path)
		}
		in.Context = append(in.Context, documents...)
	}
	// Given is the part of Context that describes the cluster as it is. Copy it now, because the evaluation
	// later adds objects of the repository to Context, such as its HelmReleases.
	in.Given = slices.Clone(in.Context)

	in.lookups, err = reader.Read(o.LookupFiles)
	if err != nil {
		return err
	}

	// A CustomResourceDefinition in any of these files adds an API that charts see in Capabilities.APIVersions.
	for _, d := range slices.Concat(definitions, in.Given, in.lookups) {
		in.Kinds.APIs.Add(&d)
		in.Kinds.Owners.Add(&d)
	}
	return nil
}

// expand renders the kustomizations, charts, Applications and Flux Kustomizations of the input. It sets
// in.expansion and edits in.Input: rendered objects replace the items that were read from the same files.
func (in *inputs) expand(o *Options, flags *source.Source) (err error) {
	options := gitops.Options{
		Renderer: argocd.Renderer{
			Checkout:    in.checkout,
			Namespace:   *flags.Namespace,
			KubeVersion: o.Chart.KubeVersion,
			APIVersions: o.Chart.APIVersions,
			CustomAPIs:  &in.Kinds.APIs,
		},
		Given:       slices.Concat(in.Context, in.lookups),
		Directories: files.DirectoryOptions{Exclude: flags.Exclude},
	}

	for _, dir := range in.kustomizations {
		if files.IsKustomizationFile(dir) {
			dir = filepath.Dir(dir)
		}
		options.NamedKustomizations = append(options.NamedKustomizations, dir)
	}

	// The directory walk skipped the kustomizations and charts, so that they are rendered here.
	// The chart of --chart is left out, because checkChart renders it.
	for _, entry := range in.skipped {
		if entry.Reason == files.SkippedKustomization {
			options.Kustomizations = append(options.Kustomizations, entry.Path)
		}
		if entry.Reason == files.SkippedChart && !sameFile(entry.Path, o.Chart.Dir) {
			options.Charts = append(options.Charts, entry.Path)
		}
	}

	in.expansion, err = gitops.Expand(&in.Input, options)
	return err
}

// isEmpty reports whether there is nothing to report on. A kustomization or chart with an error gets a
// result even if it produced no objects, so the input is then not empty.
func (in *inputs) isEmpty() bool {
	hasRenderError := slices.ContainsFunc(in.expansion.Sources, func(s gitops.Source) bool { return s.Err != nil })
	hasObjects := len(in.Items) > 0 || len(in.expansion.OtherClusters) > 0
	return !hasObjects && len(in.badFiles) == 0 && !hasRenderError
}

// reportOmissions adds the results for the kustomizations, charts and files that were not evaluated in
// full, and notes for the other skipped entries. renderedCharts has the charts that the evaluation rendered
// for HelmReleases.
func (in *inputs) reportOmissions(report *check.Report, renderedCharts []string) {
	// Sources has the kustomizations and charts that expand handled, each with its error. Skip a chart that the
	// evaluation has since rendered for a HelmRelease, because the report already has those results.
	// For example, if chart A creates the HelmRelease of chart B, expand does not see that release and handles
	// B alone. The evaluation later finds the release, and renders B for it.
	for _, s := range in.expansion.Sources {
		isSameChart := func(chart string) bool { return sameFile(chart, s.Object.Name) }
		isRendered := s.Object.Kind == check.ChartKind && slices.ContainsFunc(renderedCharts, isSameChart)
		if !isRendered {
			report.AddSource(s.Object, s.File, s.Err)
		}
	}

	// Report the files that could not be read, with two exceptions. A file that a deployer or a kustomization
	// uses (HasUsed) is evaluated through that object. A file that include, exclude or ignore rules drop
	// (HasLeftOut) is not meant to be deployed.
	irregular, unread := in.splitSkipped()
	for _, file := range slices.Concat(in.badFiles, irregular) {
		if !in.expansion.HasUsed(file.path) && !in.expansion.HasLeftOut(file.path) {
			report.AddBadFile(file.path, file.err)
		}
	}

	for _, text := range in.expansion.Warnings {
		report.Warn(text)
	}
	for _, file := range in.expansion.Undeployed {
		unread = append(unread, files.Skipped{Path: file, Reason: "files that a source's include, exclude or ignore leaves out"})
	}
	report.Notes = slices.Concat(report.Notes, files.DescribeSkipped(unread), in.expansion.Notes)
}

// splitSkipped returns the skipped entries that nothing has rendered since: the irregular files, such as
// broken symbolic links, which get a result, and the others, which get a note.
func (in *inputs) splitSkipped() (irregular []badFile, unread []files.Skipped) {
	for _, entry := range in.skipped {
		// Skipped kustomizations and charts were passed to expand, so they do not count as unread.
		wasExpanded := entry.Reason == files.SkippedKustomization || entry.Reason == files.SkippedChart
		if wasExpanded || in.expansion.HasUsed(entry.Path) {
			continue
		}

		switch entry.Reason {
		case files.SkippedIrregular:
			irregular = append(irregular, badFile{entry.Path, errors.New("it is not a regular file inside the checked directory, and was not read")})
		case files.SkippedKustomized:
			unread = append(unread, files.Skipped{Path: entry.Path, Reason: "files that the kustomization of their directory does not list"})
		default:
			unread = append(unread, entry)
		}
	}
	return irregular, unread
}

func isDir(path string) bool {
	info, err := os.Stat(path)
	return err == nil && info.IsDir()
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
		text, err := files.ReadYAML(file)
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
