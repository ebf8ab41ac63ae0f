package check

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/checkout"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/gitops"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/kustomize"
)

// This file reads the paths of -f. An error in a file that the user names ends the check, and one in a
// file of a directory is a finding.

// badFile is a file of a directory that could not be read in full.
type badFile struct {
	path string
	err  error
}

// readManifests reads the paths of -f. It leaves out kustomizations and their files, whose verdicts
// would not be those of the objects that are applied.
func (in *inputs) readManifests(ctx context.Context, reader files.Source, paths []string) error {
	reader.Directories.SkipKustomized = true
	reader.Directories.OnSkip = func(entries []files.Skipped) { in.skipped = append(in.skipped, entries...) }

	for _, path := range paths {
		var err error
		switch {
		case checkout.IsChart(path) && !reader.Recursive:
			err = fmt.Errorf("%s is a chart: use --chart %s", path, path)
		case path != "-" && isDir(path): // "-" is standard input, even if a directory has that name
			err = in.readDirectory(ctx, reader, path)
		case checkout.Exists(path) && files.IsKustomizationFile(path):
			in.kustomizations = append(in.kustomizations, path)
		default:
			err = in.readFile(reader, path, check.Origin{}, &in.Items)
		}
		if err != nil {
			return err
		}
	}

	in.readBootstrapFiles(reader)
	return nil
}

// readBootstrapFiles reads the files that someone applies by hand to start a deployment. Such a file has a
// Flux Kustomization, an Argo CD Application or a Flux source. The directory walk skipped it because it is
// beside a kustomization, but no kustomization lists it, so it would otherwise not be evaluated.
func (in *inputs) readBootstrapFiles(reader files.Source) {
	listed := sets.New[string]()
	for _, entry := range in.skipped {
		if entry.Reason == files.SkippedKustomization {
			listed.Insert(in.checkout.References(kustomize.Resolve(entry.Path))...)
		}
	}

	// The callback reads each candidate file. If the file starts a deployment, the callback adds its objects
	// to in.Items and removes it from in.skipped.
	in.skipped = slices.DeleteFunc(in.skipped, func(entry files.Skipped) bool {
		isUnlisted := entry.Reason == files.SkippedKustomized && !listed.Has(kustomize.Resolve(entry.Path))
		// Confine rejects a special file, or a symbolic link that leaves the given directories.
		if !isUnlisted || in.checkout.Confine(entry.Path) != nil {
			return false
		}

		// A read error is reported only if the objects before it show that the file starts a deployment.
		var items []check.Item
		err := in.readFile(reader, entry.Path, check.Origin{Discovered: true}, &items)
		if !slices.ContainsFunc(items, startsDeployment) {
			return false
		}

		in.Items = append(in.Items, items...)
		if err != nil {
			in.badFiles = append(in.badFiles, badFile{entry.Path, err})
		}
		return true
	})
}

func startsDeployment(item check.Item) bool {
	return gitops.IsDeployer(item.Document()) || check.IsFluxSource(item.Document().Object.GroupKind)
}

// readFile appends the objects of a file to items, up to an error.
func (in *inputs) readFile(reader files.Source, path string, origin check.Origin, items *[]check.Item) error {
	reduce := func(d *manifest.Document) (check.Item, error) { return in.Kinds.ItemFrom(d, origin) }
	return files.Visit(reader, []string{path}, files.Work[check.Item]{Reduce: reduce, Number: (*check.Item).Number}, func(read []check.Item) error {
		*items = append(*items, read...)
		return nil
	})
}

// readDirectory reads the files of a directory on all CPUs, and adds their objects in the order of the files.
func (in *inputs) readDirectory(ctx context.Context, reader files.Source, dir string) error {
	paths, err := reader.List(dir)
	if err != nil {
		return err
	}

	items := make([][]check.Item, len(paths))
	errs := make([]error, len(paths))
	workqueue.ParallelizeUntil(ctx, runtime.GOMAXPROCS(0), len(paths), func(i int) {
		errs[i] = in.readFile(reader, paths[i], check.Origin{Discovered: true}, &items[i])
	})

	for i, path := range paths {
		if errs[i] != nil {
			in.badFiles = append(in.badFiles, badFile{path, errs[i]})
		}
	}
	in.Items = append(in.Items, slices.Concat(items...)...)
	return ctx.Err()
}

// explainReadError adds advice to an error in a file that the user named. If the file's first document is not
// a Kubernetes object, the user has probably passed a values file with -f, as one does in helm.
func (o *Options) explainReadError(err error) error {
	where, located := errors.AsType[*manifest.Error](err)
	if !located || where.File == "standard input" {
		return err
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
