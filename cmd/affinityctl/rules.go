package main

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/go-json-experiment/json"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// heldTo is what the server says of a namespace that it governs. Whoever forgets one of its flags
// reads the same cluster by milder rules, and this is how that shows.
type heldTo struct {
	namespace          string
	restricted, closed bool
}

// heldToOf is nil of any other object than the server's NamespaceAffinity.
func heldToOf(d *manifest.Document) *heldTo {
	if d.Object.GroupKind != audit.NamespaceAffinity || d.Object.Name != v1alpha1.NamespaceAffinityName {
		return nil
	}
	var told struct {
		Status struct {
			Restricted bool `json:"restricted"`
			Closed     bool `json:"closed"`
		} `json:"status"`
	}
	_ = json.Unmarshal(d.JSON, &told) // it is governed all the same
	return &heldTo{d.Object.Namespace, told.Status.Restricted, told.Status.Closed}
}

// serverRules gathers them.
type serverRules []*heldTo

func (r *serverRules) add(d *manifest.Document) error {
	return r.addHeld(&feed.Held{Reduced: heldToOf(d)})
}

func (r *serverRules) addHeld(held *feed.Held) error {
	if told, _ := held.Reduced.(*heldTo); told != nil {
		*r = append(*r, told)
	}
	return nil
}

// against has it unread in a State what holds where the server is stricter. It is no error: some
// tenants can write what is told of their namespace, and must not end the answers about all.
func (r serverRules) against(read *state.State) {
	var differing stricter
	for _, told := range r {
		_, known := state.Object[*corev1.Namespace](read, state.Namespace, types.NamespacedName{Name: told.namespace})
		ungoverned, unfenced := isOpen(read, told.namespace)
		if ungoverned && known || unfenced && told.restricted && (known || !told.closed) { // closed, it may be by its labels
			differing = append(differing, told.namespace)
		}
	}
	if len(differing) > 0 {
		read.SetUnread(audit.NamespaceAffinity, "", differing)
	}
}

// stricter are namespaces of which that is so.
type stricter []string

func (s stricter) Error() string {
	return fmt.Sprintf("the affinity webhook holds namespace %s to more than these flags do, says its NamespaceAffinity: give --platform-label and --tenant-source as the server has them", output.Some(s, audit.Shown))
}

// stricterIn is that error as far as it is of a namespace, or with "" of any; nil for none.
func stricterIn(read *state.State, namespace string) error {
	all, _ := errors.AsType[stricter](reasonOf(read, audit.NamespaceAffinity))
	switch {
	case slices.Contains(all, namespace):
		return stricter{namespace}
	case namespace == "" && len(all) > 0:
		return all
	}
	return nil
}

// compare holds a State of all namespaces against what the server tells them. Who may not list that
// has their flags taken at their word.
func (c *cluster) compare(ctx context.Context, read *state.State) error {
	var rules serverRules
	defer func() { rules.against(read) }()
	if all, followed := c.Mirror.List(audit.NamespaceAffinity, ""); followed {
		return visitAll(all, rules.addHeld)
	}
	kinds, err := feed.Served(c.kinds, audit.NamespaceAffinity)
	if len(kinds) > 0 {
		err = feed.Documents(ctx, c.config, kinds[0], "", rules.add)
	}
	if apierrors.IsForbidden(err) {
		return nil
	}
	return err
}
