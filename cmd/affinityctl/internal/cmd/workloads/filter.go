package workloads

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/describe"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file selects a part of a report: by the filter flags, or by the name of a release or workload.
// The Parts of a release are its Pods and Pod templates. They are listed only on request, so the functions here
// build them from the release's results.

// Filter selects releases and workloads. An empty field matches all.
type Filter struct {
	Class   string
	Verdict string
	Node    string // also lists each release's Pods on this node
}

// Validate checks the verdict.
func (f Filter) Validate() error {
	if f.Verdict != "" && !slices.Contains(describe.VerdictOrder, review.Kind(f.Verdict)) {
		return fmt.Errorf("--verdict %q is not one of %v", f.Verdict, describe.VerdictOrder)
	}
	return nil
}

// Filter returns a report with the matching releases and workloads. It does not modify r.
func (r *Report) Filter(f Filter) (*Report, error) {
	if err := f.Validate(); err != nil {
		return nil, err
	}

	chosen := *r
	chosen.Workloads = slices.DeleteFunc(slices.Clone(r.Workloads), func(w Workload) bool { return !w.Matches(f) })
	chosen.Releases = make([]Release, 0, len(r.Releases))
	for _, release := range r.Releases { // release is a copy, so appending parts does not modify r
		hasClass := f.Class == "" || release.usesClass(f.Class)
		hasVerdict := f.Verdict == "" || release.Verdict == review.Kind(f.Verdict)
		if !hasClass || !hasVerdict {
			continue
		}

		if f.Node != "" {
			for _, s := range release.results {
				if s.Node == f.Node {
					release.Parts = append(release.Parts, newPart(s))
				}
			}
			if len(release.Parts) == 0 {
				continue
			}
		}
		chosen.Releases = append(chosen.Releases, release)
	}
	return &chosen, nil
}

// usesClass reports whether the release, or one of its Pods or templates, has a class or prefers it.
func (r *Release) usesClass(class string) bool {
	listsClass := func(other OtherClass) bool {
		return slices.Contains(strings.Split(other.Class, ","), class) // a Pod can have several classes
	}
	return r.Class == class || slices.ContainsFunc(r.OtherClasses, listsClass) || prefers(scan.PreferredDefaultOf(r.results), class)
}

func prefers(preferred *scan.PreferredDefault, class string) bool {
	return preferred != nil && preferred.Class == class
}

// detail returns a report for one release, listing each part with the lineage that trace returns. It
// returns false if the release does not exist.
func (r *Report) detail(namespace, name string, trace func(*scan.ObjectResult) *describe.OwnerChain) (*Report, bool) {
	at := slices.IndexFunc(r.Releases, func(one Release) bool { return one.Namespace == namespace && one.Name == name })
	// A HelmRelease may deploy into this namespace from another one, so fall back to the name alone. An empty name
	// stands for the objects of a namespace that belong to no release, and has no such fallback.
	if at < 0 && name != "" {
		at = slices.IndexFunc(r.Releases, func(one Release) bool { return one.Name == name })
	}
	if at < 0 {
		return nil, false
	}

	one := r.Releases[at]
	one.Parts = tracedParts(one.results, trace)
	return &Report{
		Namespace:  r.Namespace,
		Releases:   []Release{one},
		Workloads:  r.workloadsByGroup()[groupKey{one.Namespace, name}],
		Notes:      r.Notes,
		incomplete: r.incomplete,
	}, true
}

// workloadDetail returns a report for the workloads that are, or control, the object ref: one for each
// namespace that has such an object. Their releases list only the parts of those workloads.
func (r *Report) workloadDetail(ref source.ObjectRef, trace func(*scan.ObjectResult) *describe.OwnerChain) (*Report, error) {
	found := &Report{Namespace: r.Namespace, Notes: r.Notes, incomplete: r.incomplete, byWorkload: true}
	groups := r.workloadsByGroup()
	for _, release := range r.Releases {
		for _, w := range groups[groupKey{release.Namespace, release.Name}] {
			if !w.includes(ref) {
				continue
			}
			found.Workloads = append(found.Workloads, w)
			release.Parts = append(release.Parts, tracedParts(w.results, trace)...)
		}
		if len(release.Parts) > 0 {
			found.Releases = append(found.Releases, release)
		}
	}
	if len(found.Workloads) > 0 {
		return found, nil
	}

	where := "any namespace"
	if r.Namespace != "" {
		where = "namespace " + r.Namespace
	}
	notFound := fmt.Sprintf("workload %s not found in %s", ref, where)
	return nil, errors.New(strings.Join(append([]string{notFound}, r.Notes...), "; "))
}

func tracedParts(results []*scan.ObjectResult, trace func(*scan.ObjectResult) *describe.OwnerChain) (parts []Part) {
	for _, s := range results {
		part := newPart(s)
		part.Lineage = trace(s)
		parts = append(parts, part)
	}
	return parts
}
