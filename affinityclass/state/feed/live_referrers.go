package feed

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/bounded"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// nameOnlyShape is the metadata of an object that is only counted and named.
var nameOnlyShape = bounded.Shape{"namespace": nil, "name": nil}

// Referrers lists the HelmReleases and Tenants that name the class, live: up to limit
// of them, releases before Tenants, and how many there are in all. A cluster that serves no HelmReleases
// has none.
func (p *Policies) Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(state.HelmRelease.WithVersion("v2").GroupVersion().WithKind("HelmReleaseList"))
	err = p.reader.List(withListShape(ctx, bounded.Shape{"metadata": nameOnlyShape}), list, client.MatchingLabels{policy.ClassLabel: class})
	if err != nil && !meta.IsNoMatchError(err) {
		return nil, 0, fmt.Errorf("list HelmReleases of AffinityClass %s: %w", class, err)
	}
	for _, item := range list.Items {
		names = append(names, "HelmRelease "+item.Namespace+"/"+item.Name)
	}
	underived, err := p.underivedReferrers(ctx, class, limit)
	if err != nil {
		return nil, 0, err
	}
	names = append(names, underived...)
	tenants, err := p.listTenants(ctx, "", 0)
	if err != nil {
		return nil, 0, err
	}
	slices.Sort(names)
	for _, tenant := range tenants.read {
		if tenant.Default == class || slices.Contains(tenant.Allowed, class) {
			names = append(names, "Tenant "+tenant.Namespace+"/"+tenant.Name)
		}
	}
	return names[:min(limit, len(names))], len(names), nil
}

// underivedReferrers are the releases that name the class and do not bear its label yet: no label selects
// them, so the State tells which they are. Up to limit of them are read again, live.
func (p *Policies) underivedReferrers(ctx context.Context, class string, limit int) (names []string, err error) {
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

// Subtenants lists the Tenants in a namespace, live and in its share. No more than limit are read, and
// the others counted by the API server: a tenant says how many and how large they are.
func (p *Policies) Subtenants(ctx context.Context, namespace string, limit int) (names []string, total int, err error) {
	tenants, err := lineagecluster.Within(p.tenantLimits, namespace, func(ctx context.Context) (listedTenants, error) {
		return p.listTenants(ctx, namespace, limit)
	})(ctx)
	for _, tenant := range tenants.read {
		names = append(names, tenant.Name)
	}
	slices.Sort(names)
	return names[:min(limit, len(names))], len(names) + tenants.more, err
}

// listedTenants are those that were read, and how many more there are.
type listedTenants struct {
	read []policy.Tenant
	more int
}

// releasePageSize is how many releases that may be Tenants are decoded at once: no schema bounds their lists.
const releasePageSize = 50

// listTenants reads Tenants live, with a limit of 0 all; a cluster that serves no such kind has none.
func (p *Policies) listTenants(ctx context.Context, namespace string, limit int) (found listedTenants, err error) {
	options := []client.ListOption{client.InNamespace(namespace)}
	if p.source() == state.FromReleases {
		options, limit = append(options, client.MatchingLabels{lineage.LabelApplicationKind: state.Tenant.Kind}, client.Limit(releasePageSize)), 0 // not each is one
	} else {
		ctx = withListShape(ctx, bounded.Shape{"metadata": nameOnlyShape, "spec": state.TenantShape()["spec"]})
	}
	keep := func(object client.Object) error {
		if tenant, ok := p.source().Read(object); ok {
			found.read = append(found.read, tenant)
		}
		return nil
	}
	list, err := Cluster{}.emptyList(p.source().Kind())
	if err == nil && limit == 0 {
		err = Cluster{Reader: p.reader}.Each(ctx, list, keep, options...)
	} else if err == nil {
		err = cmp.Or(p.reader.List(ctx, list, append(options, client.Limit(limit))...), visitItems(list, keep))
		found.more = int(*cmp.Or(list.GetRemainingItemCount(), new(int64)))
	}
	if err != nil && !meta.IsNoMatchError(err) {
		return listedTenants{}, fmt.Errorf("list Tenants: %w", err)
	}
	return found, nil
}
