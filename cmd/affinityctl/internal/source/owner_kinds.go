package source

import (
	"context"
	"fmt"
	"slices"
	"sync"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	rbac "k8s.io/client-go/kubernetes/typed/rbac/v1"
	"k8s.io/component-helpers/auth/rbac/validation"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit"
)

// ownerKindsSelector selects the ClusterRoles that say which kinds of owners the server may read.
const ownerKindsSelector = "affinity.cozystack.io/owner-kinds=true"

// OwnerKindChecker say why the server reads no owner of a kind. Where no such role can be seen, it is taken
// to read what the user does.
func (c *Cluster) OwnerKindChecker(ctx context.Context) func(schema.GroupKind) error {
	rules := sync.OnceValues(func() ([]rbacv1.PolicyRule, error) { return c.listOwnerRules(ctx) })
	others := []schema.GroupKind{state.HelmRelease, state.Tenant, state.Namespace, audit.ConfigMap} // that it reads for other ends
	var known sync.Map
	return func(kind schema.GroupKind) error {
		if kind.Group == "apps" || kind.Group == "batch" || slices.Contains(others, kind) { // as most, of which no role is asked
			return nil
		}
		found, ok := known.Load(kind)
		if !ok {
			found = c.checkOwnerKind(kind, rules)
			known.Store(kind, found)
		}
		err, _ := found.(error)
		return err
	}
}

// listOwnerRules are those of the roles; none where these may not be listed.
func (c *Cluster) listOwnerRules(ctx context.Context) (rules []rbacv1.PolicyRule, err error) {
	reader, err := rbac.NewForConfig(c.Config)
	if err != nil {
		return nil, err
	}
	roles, err := reader.ClusterRoles().List(ctx, metav1.ListOptions{LabelSelector: ownerKindsSelector})
	if apierrors.IsForbidden(err) || apierrors.IsNotFound(err) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("list the ClusterRoles of the affinity webhook: %w", err)
	}
	for i := range roles.Items {
		rules = append(rules, roles.Items[i].Rules...)
	}
	return rules, nil
}

// checkOwnerKind is why the server reads no owner of a kind; nil where it does.
func (c *Cluster) checkOwnerKind(kind schema.GroupKind, rules func() ([]rbacv1.PolicyRule, error)) error {
	given, err := rules()
	if len(given) == 0 {
		return err
	}
	served, err := c.Mapper.RESTMapping(kind)
	if err != nil {
		return nil //nolint:nilerr // the read says what is wrong
	}
	wanted := rbacv1.PolicyRule{APIGroups: []string{kind.Group}, Resources: []string{served.Resource.Resource}, Verbs: []string{"get"}}
	if may, _ := validation.Covers(given, []rbacv1.PolicyRule{wanted}); !may {
		return fmt.Errorf("its owner's kind %s is %w to the affinity webhook; ask the platform admin to add it to the chart value extraOwnerKinds", kind, lineage.ErrForbidden)
	}
	return nil
}
