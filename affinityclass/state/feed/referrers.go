package feed

import (
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
)

// Referrers lists the HelmReleases and Tenants that name the class, live: up to limit
// of them, releases before Tenants, and how many there are in all. A cluster that serves no HelmReleases
// has none.
func (p *Policies) Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(state.HelmRelease.WithVersion("v2").GroupVersion().WithKind("HelmReleaseList"))
	err = p.reader.List(ctx, list, client.MatchingLabels{policy.ClassLabel: class})
	if err != nil && !meta.IsNoMatchError(err) {
		return nil, 0, fmt.Errorf("list HelmReleases of AffinityClass %s: %w", class, err)
	}
	for _, item := range list.Items {
		names = append(names, "HelmRelease "+item.Namespace+"/"+item.Name)
	}
	underived, err := p.underived(ctx, class, limit)
	if err != nil {
		return nil, 0, err
	}
	names = append(names, underived...)
	tenants, _, err := p.listTenants(ctx)
	if err != nil {
		return nil, 0, err
	}
	slices.Sort(names)
	for _, tenant := range tenants {
		if tenant.Default == class || slices.Contains(tenant.Allowed, class) {
			names = append(names, "Tenant "+tenant.Namespace+"/"+tenant.Name)
		}
	}
	return names[:min(limit, len(names))], len(names), nil
}

// underived are the releases that name the class and do not bear its label yet: no label selects
// them, so the State tells which they are. Up to limit of them are read again, live.
func (p *Policies) underived(ctx context.Context, class string, limit int) (names []string, err error) {
	waits := func(release *lineage.Object) bool {
		return release.Labels[policy.ClassLabel] != class && slices.Contains(policy.Refers(release), class)
	}
	for _, release := range p.state.Releases().All() {
		if !waits(release) {
			continue
		}
		if len(names) < limit {
			now := &unstructured.Unstructured{}
			now.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))
			err := p.reader.Get(ctx, client.ObjectKey{Namespace: release.Namespace, Name: release.Name}, now)
			switch {
			case Absent(err):
				continue
			case err != nil:
				return nil, fmt.Errorf("read HelmRelease %s/%s: %w", release.Namespace, release.Name, err)
			case !waits(lineage.FromRelease(now, now.Object)):
				continue
			}
		}
		names = append(names, "HelmRelease "+release.Namespace+"/"+release.Name)
	}
	return names, nil
}

// Subtenants lists the Tenants in a namespace, live. No more than limit are read, and the others
// counted by the API server: a tenant says how many and how large they are.
func (p *Policies) Subtenants(ctx context.Context, namespace string, limit int) (names []string, total int, err error) {
	tenants, more, err := p.listTenants(ctx, client.InNamespace(namespace), client.Limit(limit))
	for _, tenant := range tenants {
		names = append(names, tenant.Name)
	}
	slices.Sort(names)
	return names[:min(limit, len(names))], len(names) + more, err
}

// listTenants reads Tenants live; a cluster that serves no such kind has none.
func (p *Policies) listTenants(ctx context.Context, options ...client.ListOption) (tenants []policy.Tenant, more int, err error) {
	if p.source() == state.FromReleases {
		options = append(options, client.MatchingLabels{lineage.LabelApplicationKind: state.Tenant.Kind}, client.Limit(0)) // not each of these is one
	}
	list, err := Cluster{}.emptyList(p.source().Kind())
	if err == nil {
		err = p.reader.List(ctx, list, options...)
	}
	if meta.IsNoMatchError(err) {
		return nil, 0, nil
	}
	if err != nil {
		return nil, 0, fmt.Errorf("list Tenants: %w", err)
	}
	if left := list.GetRemainingItemCount(); left != nil {
		more = int(*left)
	}
	err = visit(list, func(object client.Object) error {
		if tenant, ok := p.source().Read(object); ok {
			tenants = append(tenants, tenant)
		}
		return nil
	})
	return tenants, more, err
}
