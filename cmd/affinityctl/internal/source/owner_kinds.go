package source

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	rbacv1 "k8s.io/api/rbac/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/client-go/discovery"
	rbac "k8s.io/client-go/kubernetes/typed/rbac/v1"
	"k8s.io/component-helpers/auth/rbac/validation"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file finds out which kinds of owners the admission server may read. The server follows a Pod's owners to find
// its class. The user may have wider RBAC permissions than the server, so without this check the CLI could admit a Pod
// whose owner the server cannot read.

// OwnerKindChecker returns a function that fails for a kind of owner that the server's RBAC
// permissions do not cover. It uses the server's ClusterRoles and its published settings. If neither
// is visible, it assumes the chart's default owner kinds.
func (c *Cluster) OwnerKindChecker(ctx context.Context) func(schema.GroupKind) error {
	rules := sync.OnceValues(func() ([]rbacv1.PolicyRule, error) { return c.listOwnerRules(ctx) })
	alwaysReadable := []schema.GroupKind{state.HelmRelease, state.Tenant, state.Namespace, scan.ConfigMap} // the server reads these anyway
	var cache sync.Map                                                                                     // the result of checkOwnerKind for each kind

	return func(kind schema.GroupKind) error {
		// The common kinds need no request for the ClusterRoles.
		if kind.Group == "apps" || kind.Group == "batch" || slices.Contains(alwaysReadable, kind) {
			return nil
		}

		found, ok := cache.Load(kind)
		if !ok {
			found = c.checkOwnerKind(kind, rules)
			cache.Store(kind, found)
		}
		err, _ := found.(error) // the assertion fails for a cached nil, which leaves err nil
		return err
	}
}

// listOwnerRules returns the rules of the ClusterRoles with settings.OwnerKindsLabel, or nil if the user may not list them.
func (c *Cluster) listOwnerRules(ctx context.Context) (rules []rbacv1.PolicyRule, err error) {
	reader, err := rbac.NewForConfig(c.Config)
	if err != nil {
		return nil, err
	}
	roles, err := reader.ClusterRoles().List(ctx, metav1.ListOptions{LabelSelector: settings.OwnerKindsLabel + "=true"})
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

// checkOwnerKind returns an error if the server may not get objects of a kind. The kind passes if either the
// ClusterRoles or the published settings allow it. If neither is visible, the chart's defaults decide, unless listing
// the roles has failed with an error.
func (c *Cluster) checkOwnerKind(kind schema.GroupKind, rules func() ([]rbacv1.PolicyRule, error)) error {
	granted, rulesErr := rules()
	published := c.settings
	if len(granted) == 0 && published == nil {
		if rulesErr != nil {
			return rulesErr
		}
		published = settings.DefaultKinds()
	}
	served, err := c.Mapper.RESTMapping(kind)
	if err != nil {
		return nil //nolint:nilerr // reading the owner reports this error
	}

	wanted := rbacv1.PolicyRule{APIGroups: []string{kind.Group}, Resources: []string{served.Resource.Resource}, Verbs: []string{"get"}}
	if covered, _ := validation.Covers(granted, []rbacv1.PolicyRule{wanted}); covered {
		return nil
	}

	// The published settings also reflect other bindings. They come second, because they lag behind the roles.
	isKnownToBeForbidden := len(granted) > 0
	if published != nil {
		canGet, known := published.CanGet(served.Resource.GroupResource())
		if canGet {
			return nil
		}
		isKnownToBeForbidden = isKnownToBeForbidden || known
	}

	if !isKnownToBeForbidden {
		return rulesErr
	}
	return owners.ForbiddenKindError{Kind: kind, Resource: served.Resource.GroupResource()}
}

// OwnerKinds returns the served kinds that the server may read as owners, according to its published settings
// or the chart's defaults.
func (c *Cluster) OwnerKinds() (kinds []schema.GroupKind) {
	client, err := discovery.NewDiscoveryClientForConfig(c.Config)
	if err != nil {
		return nil
	}

	published := cmp.Or(c.settings, settings.DefaultKinds())
	lists, _ := client.ServerPreferredNamespacedResources() // despite an error, it returns the groups that responded
	for _, list := range lists {
		for _, resource := range list.APIResources {
			kind := schema.FromAPIVersionAndKind(list.GroupVersion, resource.Kind).GroupKind()
			if can, _ := published.CanGet(schema.GroupResource{Group: kind.Group, Resource: resource.Name}); can {
				kinds = append(kinds, kind)
			}
		}
	}
	return kinds
}
