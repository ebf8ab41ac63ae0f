package check

import (
	"errors"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// Item is what is kept of one document: its object for lineage, and what is judged
// of it. The rest of the text is let go, so that thousands may be held at once.
type Item struct {
	document  manifest.Document // with its JSON only where that has rules of its own
	requests  []*review.Request
	unchecked string // the field by which its kind seems to make Pods
	elsewhere string // why Pods that are made elsewhere were not looked at
	findings  []feed.Located
}

// Kinds reads documents by what is known of the kinds of workloads. It may be used
// by many goroutines at once.
type Kinds struct {
	audit.Kinds
	strict bool
}

// NewKinds knows the built-in workloads and the custom resources of the table. A field that
// is misspelt, or stands twice, is an error where strict is set.
func NewKinds(custom *workload.Table, strict bool) *Kinds {
	return &Kinds{audit.Kinds{Custom: custom}, strict}
}

// Item reduces a document to what is judged of it. An error says what of it cannot
// be read, and where.
func (k *Kinds) Item(document *manifest.Document) (Item, error) {
	item := Item{document: *document}
	switch document.Object.GroupKind {
	case state.AffinityClass, state.AffinityExemption, state.Tenant, state.Namespace, lineage.HelmRelease, ApplicationDefinition:
		return item, nil // a State reads them, and the last says of which chart an application is
	}
	err := state.Refusal(document.Object.GroupKind, document.JSON)
	if err != nil {
		return Item{}, at(document, err)
	}
	if item.findings, err = feed.Inspect(document, k.strict); err != nil {
		return Item{}, err
	}
	if IsApplication(document.Object.GroupKind) {
		return item, nil
	}
	if !mayNameAClass(document) {
		item.document.JSON = nil
	}
	var where *manifest.Error
	if item.requests, err = k.Requests(document); err != nil && !errors.As(err, &where) {
		err = at(document, err)
	}
	if err != nil {
		return Item{}, err
	}
	switch kind := document.Object.GroupKind; {
	case item.requests != nil:
	case k.Custom.Bare(kind):
		item.Unchecked("its CustomResourceDefinition has places for the constraints of Pods, and it sets none")
	case k.Custom.Described(kind) || isBuiltIn(kind):
	case ofKubernetes(kind.Group):
		item.Unchecked(misnamed(document))
	default:
		if item.unchecked = podLike(document.JSON); item.unchecked == "" && k.Custom.Operates(kind.Group) && !k.Custom.Has(kind) {
			item.Unchecked("its operator makes Pods, and of kind " + kind.String() + " it is not known whether any come of it; describe the kind in a file for --paths, or give its definition with --crds")
		}
	}
	return item, nil
}

// MakesPods says whether Pods may come of an object, by what is known of its kind or by its look.
func MakesPods(document *manifest.Document) bool {
	if kind := document.Object.GroupKind; kind == lineage.HelmRelease || IsApplication(kind) {
		return true
	}
	item, err := NewKinds(workload.Operators(), false).Item(document)
	return err != nil || len(item.requests) > 0 || item.unchecked+item.elsewhere != ""
}

// Number counts the item on from the objects before it in its file.
func (i *Item) Number(before int) {
	i.document.Index += before
	for n := range i.findings {
		i.findings[n].Index += before
	}
}
