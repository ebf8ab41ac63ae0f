package source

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

// NamespaceRules is what the server says of a namespace that it governs. Whoever forgets one of its flags
// reads the same cluster by milder rules, and this is how that shows.
type NamespaceRules struct {
	namespace          string
	restricted, closed bool
}

// NamespaceRulesOf is nil of any other object than the server's NamespaceAffinity.
func NamespaceRulesOf(d *manifest.Document) *NamespaceRules {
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
	return &NamespaceRules{d.Object.Namespace, told.Status.Restricted, told.Status.Closed}
}

// ServerRules gathers them.
type ServerRules []*NamespaceRules

// Add records d if it is the server's NamespaceAffinity.
func (r *ServerRules) Add(d *manifest.Document) error {
	return r.AddCached(&feed.CachedObject{Reduced: NamespaceRulesOf(d)})
}

// AddCached is Add for a cached object.
func (r *ServerRules) AddCached(held *feed.CachedObject) error {
	if told, _ := held.Reduced.(*NamespaceRules); told != nil {
		*r = append(*r, told)
	}
	return nil
}

// Compare has it unread in a State what holds where the server is stricter. It is no error: some
// tenants can write what is told of their namespace, and must not end the answers about all.
func (r ServerRules) Compare(read *state.State) {
	var differing stricterServerError
	for _, told := range r {
		_, known := state.Object[*corev1.Namespace](read, state.Namespace, types.NamespacedName{Name: told.namespace})
		ungoverned, unfenced := unrestricted(read, told.namespace)
		if ungoverned && known || unfenced && told.restricted && (known || !told.closed) { // closed, it may be by its labels
			differing = append(differing, told.namespace)
		}
	}
	if len(differing) > 0 {
		read.SetUnread(audit.NamespaceAffinity, "", differing)
	}
}

// stricterServerError are namespaces of which that is so.
type stricterServerError []string

func (s stricterServerError) Error() string {
	return fmt.Sprintf("the NamespaceAffinity of namespace %s shows that the affinity webhook has stricter settings than this command; set --platform-label and --tenant-source to the server's values", output.Some(s, audit.Shown))
}

// RulesMismatch is that error as far as it is of a namespace, or with "" of any; nil for none.
func RulesMismatch(read *state.State, namespace string) error {
	all, _ := errors.AsType[stricterServerError](UnreadError(read, audit.NamespaceAffinity))
	switch {
	case slices.Contains(all, namespace):
		return stricterServerError{namespace}
	case namespace == "" && len(all) > 0:
		return all
	}
	return nil
}

// compareServerRules holds a State of all namespaces against what the server tells them. Who may not list that
// has their flags taken at their word.
func (c *Cluster) compareServerRules(ctx context.Context, read *state.State) error {
	var rules ServerRules
	defer func() { rules.Compare(read) }()
	if all, followed := c.Mirror.List(audit.NamespaceAffinity, ""); followed {
		return VisitAll(all, rules.AddCached)
	}
	kinds, err := feed.Served(c.Kinds, audit.NamespaceAffinity)
	if len(kinds) > 0 {
		err = feed.Documents(ctx, c.Config, kinds[0], "", rules.Add)
	}
	if apierrors.IsForbidden(err) {
		return nil
	}
	return err
}
