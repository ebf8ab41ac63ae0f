package gitops

import (
	"cmp"
	"strings"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/argocd"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/repository/check"
)

// This file matches ApplicationSets with the generated Applications that the user passed with -f.

// isApplicationSet reports whether an object is a valid ApplicationSet.
func isApplicationSet(d *manifest.Document) bool {
	return d.Object.GroupKind == check.ArgoApplicationSet && d.JSON != nil // an invalid object has no JSON
}

// setKey is the same for the copies of an ApplicationSet in several clusters.
func setKey(d *manifest.Document) string {
	return strings.Join([]string{d.File, d.Object.Name}, "\x00")
}

// findGenerated returns the keys of the ApplicationSets whose Applications are in the files that the user named.
// It adds a note about each to x.
func (e *expander) findGenerated(x *Expansion, clusters []*cluster) sets.Set[string] {
	var applications []*manifest.Document
	for i := range e.in.Items {
		d := e.in.Items[i].Document()
		isInNamedFile := !e.in.Items[i].Discovered
		if d.Object.GroupKind == check.ArgoApplication && isInNamedFile {
			applications = append(applications, d)
		}
	}

	// Skip the sets that were followed, which means that their Applications were read from a saved file in --charts.
	var unfollowed []*manifest.Document
	seen := sets.New[string]()
	for _, c := range clusters {
		for _, o := range c.objects {
			d := &o.Document
			if !o.followed && isApplicationSet(d) && !seen.Has(setKey(d)) {
				seen.Insert(setKey(d))
				unfollowed = append(unfollowed, d)
			}
		}
	}

	generated := sets.New[string]()
	files := argocd.FindGenerated(unfollowed, applications) // for each set, the file with its Applications, or ""
	for i, file := range files {
		if file == "" {
			continue
		}
		set := unfollowed[i]
		generated.Insert(setKey(set))
		x.Notes = append(x.Notes, "the Applications in "+file+" are taken for those of ApplicationSet "+cmp.Or(set.Object.Namespace, "-")+"/"+set.Object.Name)
	}
	return generated
}

// markApplicationSet records in the item of an ApplicationSet whether its Applications are in the input. It
// ignores other items. generated is the result of findGenerated.
//
// The caller must not pass a set that was followed. findGenerated skips such a set, so its Applications would be
// reported as missing.
func (e *expander) markApplicationSet(item *check.Item, generated sets.Set[string]) {
	d := item.Document()
	if !isApplicationSet(d) {
		return
	}

	// Mark the set as rendered even if its Applications are missing. Otherwise the report would have two omissions
	// for it: the specific one below, and the general one that its source was not followed.
	item.MarkRendered()
	if !generated.Has(setKey(d)) {
		item.Omit(e.NotGenerated(d))
	}
}
