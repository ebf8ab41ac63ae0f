package workloads

import (
	"context"
	"fmt"
	"slices"
	"strings"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/files"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/lineage"
)

// This file runs "affinityctl workloads".

// NoRelease is the name that selects the Pods and workloads of a namespace that belong to no release.
const NoRelease = "-"

// Options select the workloads and releases to list.
type Options struct {
	Name   string // a release as NAME, or a release or workload as KIND/NAME; its report includes all its parts
	Filter Filter // ignored if Name is set
}

// Run lists workloads and HelmReleases with their class and the verdicts on their Pods and Pod templates.
func Run(ctx context.Context, src *source.Source, o Options) (*Report, error) {
	if err := files.CheckStdinOnce(src.Files...); err != nil {
		return nil, err
	}

	// If no namespace is selected, a workload is looked for in all namespaces, but a release only in "default".
	name := releaseName(o.Name)
	namespace := *src.Namespace
	var workload source.ObjectRef
	if namesWorkload(o.Name) {
		ref, err := source.ParseObjectRef(name)
		if err != nil {
			return nil, err
		}
		workload = ref
	} else if name != "" && namespace == "" {
		namespace = metav1.NamespaceDefault
	}

	all, trace, err := scanReport(ctx, src, namespace)
	if err != nil {
		return nil, err
	}
	if name == "" {
		return all.Filter(o.Filter)
	}

	if namesWorkload(o.Name) {
		return all.workloadDetail(workload, trace)
	}

	entryName := strings.TrimPrefix(name, NoRelease) // the report's entry for NoRelease has an empty name
	found, ok := all.detail(all.Namespace, entryName, trace)
	switch {
	case ok:
	case name == NoRelease: // a release may have adopted them, so this names no missing object
		return nil, source.NotFound("", "namespace %s has no Pods or workloads without a HelmRelease", all.Namespace)
	case all.releasesUnread != nil && len(src.Files) == 0:
		return nil, exit.Unavailable(fmt.Errorf("could not read HelmRelease %s: %w", name, all.releasesUnread))
	default:
		return nil, source.NotFound("HelmRelease "+name, "HelmRelease %s not found in namespace %s; name a workload as KIND/NAME, such as deployment/%[1]s", name, all.Namespace)
	}

	// The scan of a snapshot has followed the release into its target namespace.
	if target := found.Releases[0].target; target != "" && target != namespace && len(src.Files) == 0 {
		return found.withTarget(ctx, src, target), nil
	}
	return found, nil
}

// scanReport returns the whole report on a namespace, and a function that returns the owners of its Pods and templates.
func scanReport(ctx context.Context, src *source.Source, namespace string) (*Report, func(*scan.ObjectResult) *describe.OwnerChain, error) {
	shared, err := src.ScanIncluding(ctx, namespace)
	if err != nil {
		return nil, nil, err
	}
	loaded, scanned := shared.Inventory, shared.Scan
	helmReleases := loaded.Releases()
	if coversMore := loaded.Selected() != namespace; coversMore {
		scanned = scanOfNamespace(scanned, namespace)
		helmReleases = loaded.State().Releases().Releases([]string{namespace})
	}

	all := newReport(loaded.Scanner, helmReleases, scanned)
	all.Namespace = namespace
	all.releasesUnread = loaded.State().Unread(namespace, state.HelmRelease)
	all.incomplete = isIncomplete(scanned, loaded.PodsUnread())
	trace := func(s *scan.ObjectResult) *describe.OwnerChain {
		return describe.NewOwnerChain(loaded.Lineage(ctx, loaded.Evaluator, s))
	}
	return all, trace, nil
}

// withTarget returns the report on one release with its workloads in the target namespace. If it finds none there, it
// returns r, whose notes say that the namespace was not read.
func (r *Report) withTarget(ctx context.Context, src *source.Source, target string) *Report {
	own := &r.Releases[0]
	all, trace, err := scanReport(ctx, src, target)
	if err != nil {
		r.Notes = append(slices.Clone(r.Notes), err.Error())
		return r
	}
	found, ok := all.detail(own.Namespace, own.Name, trace)
	if !ok || found.Releases[0].Namespace != own.Namespace {
		return r
	}

	// Only the scan of its own namespace has described the HelmRelease itself.
	merged := &found.Releases[0]
	merged.Application, merged.Class, merged.Source, merged.Underived = own.Application, own.Class, own.Source, own.Underived
	merged.Problems = slices.Concat(own.Problems, merged.Problems)
	found.Namespace = r.Namespace
	return found
}

// scanOfNamespace returns the part of a scan that newReport needs for one namespace.
func scanOfNamespace(all *scan.Scan, namespace string) *scan.Scan {
	return &scan.Scan{
		Workloads: slices.DeleteFunc(slices.Clone(all.Workloads), func(w *scan.WorkloadRecord) bool { return w.Object.Namespace != namespace }),
		Results:   slices.DeleteFunc(slices.Clone(all.Results), func(s *scan.ObjectResult) bool { return s.Object.Namespace != namespace }),
		Problems:  slices.DeleteFunc(slices.Clone(all.Problems), func(p scan.Problem) bool { return p.Objects[0].Namespace != namespace }),
		Unread:    all.Unread,
	}
}

// releaseName removes the kind from an argument, as printed by -o name or typed for kubectl.
func releaseName(arg string) string {
	return source.TrimKind(arg, "helmrelease", "helmreleases", "hr", "helmrelease."+lineage.HelmRelease.Group)
}

// namesWorkload reports whether an argument is the KIND/NAME of a workload.
func namesWorkload(arg string) bool { return strings.Contains(arg, "/") && releaseName(arg) == arg }
