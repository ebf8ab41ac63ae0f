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

// This file asks the API server which HelmReleases, Tenants and Namespaces refer to an
// AffinityClass, and which Tenants a namespace contains.

// nameOnlyShape decodes only the namespace and name from an object's metadata.
var nameOnlyShape = bounded.Shape{"namespace": nil, "name": nil}

// Referrers lists, live, the HelmReleases, Tenants and Namespaces that refer to a class. It returns
// up to limit names, in that order, and the total count. A cluster that does not serve HelmReleases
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
	namespaces, err := p.namespaceReferrers(ctx, class)
	if err != nil {
		return nil, 0, err
	}
	names = append(names, namespaces...)
	return names[:min(limit, len(names))], len(names), nil
}

// namespaceReferrers returns the Namespaces whose annotations name the class. Namespaces that are
// not governed count too, because a label is enough to put their annotations into effect.
func (p *Policies) namespaceReferrers(ctx context.Context, class string) (names []string, err error) {
	annotations := bounded.Shape{policy.DefaultClassAnnotation: nil, policy.AllowedClassesAnnotation: nil}
	ctx = withListShape(ctx, bounded.Shape{"metadata": bounded.Shape{"name": nil, "annotations": annotations}})
	err = Cluster{Reader: p.reader}.Each(ctx, Metadata(state.Namespace.WithVersion("v1")), func(object client.Object) error {
		if namespace, _ := (policy.Scope{}).ReadMetadata(object.GetName(), nil, object.GetAnnotations()); slices.Contains(namespace.Classes(), class) {
			names = append(names, "Namespace "+object.GetName())
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list Namespaces: %w", err)
	}
	return names, nil
}

// underivedReferrers returns the releases that name the class but do not have its label yet. No
// label selector finds them, so they come from the State. Up to limit of them are confirmed with a
// live read.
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

// Subtenants lists, live, the Tenants in a namespace, charged to its tenant's quota. A tenant
// controls their number and size, so only limit of them are read, and the total comes from the API
// server's remaining item count.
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

// listedTenants holds the Tenants that were read and the number that were not.
type listedTenants struct {
	read []policy.Tenant
	more int
}

// releasePageSize is the page size for Tenant releases. It is small because no schema limits the
// size of their values.
const releasePageSize = 50

// listTenants lists up to limit Tenants live, or all if limit is 0. A cluster that does not serve
// the kind has none.
func (p *Policies) listTenants(ctx context.Context, namespace string, limit int) (found listedTenants, err error) {
	options := []client.ListOption{client.InNamespace(namespace)}
	if p.source() == state.FromReleases {
		options, limit = append(options, client.MatchingLabels{lineage.LabelApplicationKind: state.Tenant.Kind}, client.Limit(releasePageSize)), 0 // read all: some may not be Tenants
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
