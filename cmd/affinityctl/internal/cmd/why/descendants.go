package why

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	lineagecmd "github.com/cozystack/affinityclass/cmd/affinityctl/internal/cmd/lineage"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file turns the scan of a namespace into the items and problems of one object.

// explainNamed explains an existing Pod or workload, and what its template does not show, such as an
// older ReplicaSet whose Pods are denied. The object has its verdict, so a failure to list is only a note.
func (e *explainer) explainNamed(report *Report, d *manifest.Document, requests []*review.Request) error {
	if err := e.loadNamespace(report, d.Object.Namespace); err != nil {
		return err
	}
	scanner, _, unlisted := e.inventory.scanner(e.ctx, d.Object, false)
	scan, err := scanner.Scan(e.ctx, e.stored)
	if err != nil {
		return exit.Unavailable(err)
	}
	e.inventory.explainKueue(e.ctx, scan)
	explained := map[audit.Object]bool{}
	for _, s := range scan.Standings {
		if s.Object.Kind == d.Object.Kind && s.Object.Name == d.Object.Name && schema.FromAPIVersionAndKind(s.Object.APIVersion, s.Object.Kind).Group == d.Object.Group {
			explained[s.Object], report.Items = true, append(report.Items, e.itemOf(s))
		}
	}
	if len(explained) == 0 { // it has finished, its controller stands for it, or its kind could not be listed
		for _, request := range requests {
			request.Stored = request.Template == nil
			report.Items = append(report.Items, e.newItem(e.stored, d.Object, request, new(e.stored.Verdict(e.ctx, request))))
		}
	}
	if explained[audit.ObjectOf(d)] = true; d.Object.GroupKind != state.Pod {
		e.addDescendants(report, scan, d.Object, explained)
	}
	for _, err := range slices.Concat(unlisted, scan.Unread) {
		report.Notes = append(report.Notes, err.Error())
	}
	report.addProblems(scan, explained, "")
	return nil
}

// explainDescendants explains the workloads, operator resources and Pods whose lineage passes through
// an object, such as a release or an application.
func (e *explainer) explainDescendants(report *Report, ancestor *lineage.Object) error {
	scanner, namespaces, unlisted := e.inventory.scanner(e.ctx, ancestor, true)
	for _, namespace := range namespaces {
		if err := e.loadNamespace(report, namespace); err != nil {
			return err
		}
	}
	release := ""
	if ancestor.GroupKind == lineage.HelmRelease {
		release, scanner.ExtraReleases = ancestor.Namespace+"/"+ancestor.Name, []*lineage.Object{ancestor}
		e.noteReleaseClass(report, ancestor)
	}
	for _, err := range unlisted {
		scanner.Note(err.Error())
	}
	unevaluated := scanner.Notes()
	for _, note := range unevaluated {
		report.noteUnevaluated(note)
	}
	scan, err := scanner.Scan(e.ctx, e.stored)
	if err != nil {
		return exit.Unavailable(err)
	}
	e.inventory.explainKueue(e.ctx, scan)
	for _, err := range scan.Unread {
		if !slices.Contains(unevaluated, err.Error()) {
			report.Notes = append(report.Notes, err.Error())
		}
	}
	explained := map[audit.Object]bool{}
	e.addDescendants(report, scan, ancestor, explained)
	report.addProblems(scan, explained, release)
	switch {
	case len(report.Items) > 0:
		return nil
	case report.partial:
		return exit.Unavailable(fmt.Errorf("could not determine which workloads belong to %s: %s", ancestor, output.Some(report.Notes, audit.Shown)))
	}
	report.Notes = append(report.Notes, fmt.Sprintf("no Pod, workload or operator resource in namespace %s belongs to %s", strings.Join(namespaces, ", "), ancestor))
	return nil
}

// addDescendants adds the objects whose lineage passes through ancestor to explained. An object with a
// controller gets an item only if it has a problem that its controller's item does not show.
func (e *explainer) addDescendants(report *Report, scan *audit.Scan, ancestor *lineage.Object, explained map[audit.Object]bool) {
	named := maps.Clone(explained)
	for _, s := range scan.Standings {
		request, _ := s.Review()
		object := subjectOf(request)
		controlled := s.Workload.Object != s.Object && s.Workload.Standings[0].Path != ""
		switch chain := e.inventory.trace(e.ctx, object); {
		case named[s.Object]:
		case lineagecmd.PassesThrough(chain, ancestor):
			item := e.itemOf(s)
			if explained[s.Object], item.controlled = true, controlled; !controlled || report.isNews(&item) {
				report.Items = append(report.Items, item)
			}
		case chain.Outcome == "Unknown" && !controlled && len(named) == 0:
			report.noteUnevaluated(fmt.Sprintf("%s %s/%s, which may belong to it: %s", s.Object.Kind, s.Object.Namespace, s.Object.Name, chain.Why))
		}
	}
}

// itemOf converts the result for an existing Pod or template.
func (e *explainer) itemOf(s *audit.Standing) Item {
	shared, v := s.Review()
	request := new(*shared)
	if s.Path == "" {
		request.Pod.Metadata.Name = s.Object.Name
	}
	if s.Outdated && s.Verdict == review.Allowed && v.Kind == review.Denied {
		v = &review.Verdict{Kind: s.Verdict, Reason: s.Reason, Facts: v.Facts}
	}
	item := e.newItem(e.stored, subjectOf(request), request, v)
	item.Node, item.Outdated, item.Outside = s.Node, s.Outdated, s.Outside
	if item.Governed {
		item.Advice = s.Advice()
	}
	item.nodeUnread = len(v.Facts.Classes) > 0 && e.inventory.policies().Unread("", state.Node) != nil
	return item
}

// addProblems adds the findings about the explained objects and their releases. release is the release
// that was asked for, if any; a hook that names no release may belong to it.
func (r *Report) addProblems(scan *audit.Scan, explained map[audit.Object]bool, release string) {
	for _, record := range scan.Workloads {
		for _, p := range record.Problems {
			for _, object := range p.Objects {
				explained[object] = explained[object] || explained[record.Object] && record.Includes(object)
			}
		}
	}
	for _, p := range slices.Concat(scan.Problems, scan.Notes) {
		switch {
		case p.Objects[0].Kind == lineage.HelmRelease.Kind:
			if p.Release() != release && !slices.ContainsFunc(r.Items, func(i Item) bool { return i.Release == p.Release() }) {
				continue
			}
		case p.Reason != audit.HookWithoutRelease || release == "":
			p.Objects = slices.DeleteFunc(slices.Clone(p.Objects), func(o audit.Object) bool { return !explained[o] })
		}
		if len(p.Objects) > 0 {
			r.Problems = append(r.Problems, p)
		}
	}
}

// isNews reports whether the item of a controlled object shows a problem that no item of its owners
// does.
func (r *Report) isNews(item *Item) bool {
	refused := func(i *Item) bool { return i.Verdict == review.Denied || i.Verdict == review.Unknown }
	for n := range r.Items {
		if owner := &r.Items[n]; refused(owner) && slices.ContainsFunc(item.Lineage.Branches, func(b lineagecmd.Branch) bool {
			return slices.ContainsFunc(b.Hops, func(hop lineagecmd.Hop) bool { return hop.ObjectName == owner.Object })
		}) {
			return false
		}
	}
	return refused(item) || item.Outside
}

// noteReleaseClass adds a note if a release names no class, or has not received the class it names.
func (e *explainer) noteReleaseClass(report *Report, release *lineage.Object) {
	class := policy.OfRelease(release).Class
	switch {
	case class == "":
		report.Notes = append(report.Notes, release.String()+" names no AffinityClass")
	case policy.Underived(release) && e.loadNamespace(report, release.Namespace) == nil:
		reason, _ := audit.Underived(e.inventory.policies(), release)
		report.Notes = append(report.Notes, fmt.Sprintf("%s names AffinityClass %q but has not received it: %s; its Pods must still satisfy the class", release, class, reason))
	}
}
