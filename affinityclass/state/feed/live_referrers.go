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
)

// This file asks the API server which HelmReleases, Tenants and Namespaces refer to an
// AffinityClass, and which Tenants a namespace contains.

// nameOnlyShape decodes only the namespace and name from an object's metadata.
var nameOnlyShape = bounded.Shape{"namespace": nil, "name": nil}

// Referrers lists, live, the HelmReleases, Tenants and Namespaces that refer to a class. It returns
// up to limit names, in that order, and the total count. A cluster that does not serve HelmReleases
// has none.
func (p *Policies) Referrers(ctx context.Context, class string, limit int) (names []string, total int, err error) {
	releases, err := p.labelledReferrers(ctx, class)
	if err != nil {
		return nil, 0, err
	}
	underived, err := p.underivedReferrers(ctx, class, limit)
	if err != nil {
		return nil, 0, err
	}
	names = slices.Concat(releases, underived)
	slices.Sort(names)

	tenants, err := p.listTenants(ctx, metav1.NamespaceAll, noLimit)
	if err != nil {
		return nil, 0, err
	}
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

// labelledReferrers returns the releases that have the label of the class.
func (p *Policies) labelledReferrers(ctx context.Context, class string) ([]string, error) {
	list := &metav1.PartialObjectMetadataList{}
	list.SetGroupVersionKind(state.HelmRelease.WithVersion("v2").GroupVersion().WithKind("HelmReleaseList"))
	ctx = withListShape(ctx, bounded.Shape{"metadata": nameOnlyShape})
	err := p.reader.List(ctx, list, client.MatchingLabels{policy.ClassLabel: class})
	if err != nil && !meta.IsNoMatchError(err) {
		return nil, fmt.Errorf("list HelmReleases of AffinityClass %s: %w", class, err)
	}

	var names []string
	for _, item := range list.Items {
		names = append(names, "HelmRelease "+item.Namespace+"/"+item.Name)
	}
	return names, nil
}

// namespaceReferrers returns the Namespaces whose annotations name the class. Namespaces that are
// not governed count too, because a label is enough to put their annotations into effect.
func (p *Policies) namespaceReferrers(ctx context.Context, class string) ([]string, error) {
	annotations := bounded.Shape{policy.DefaultClassAnnotation: nil, policy.AllowedClassesAnnotation: nil}
	ctx = withListShape(ctx, bounded.Shape{"metadata": bounded.Shape{"name": nil, "annotations": annotations}})

	var names []string
	err := Cluster{Reader: p.reader}.Each(ctx, Metadata(state.Namespace.WithVersion("v1")), func(object client.Object) error {
		// The scope and the labels decide whether the namespace is governed, which does not matter here.
		settings, _ := policy.Scope{}.ReadMetadata(object.GetName(), nil, object.GetAnnotations())
		if slices.Contains(settings.Classes(), class) {
			names = append(names, "Namespace "+object.GetName())
		}
		return nil
	})
	if err != nil {
		return nil, fmt.Errorf("list Namespaces: %w", err)
	}
	return names, nil
}

// underivedReferrers returns the releases that name the class, but that admission has not labelled yet. No
// label selector finds them, so they come from the State. Up to limit of them are confirmed with a
// live read.
func (p *Policies) underivedReferrers(ctx context.Context, class string, limit int) ([]string, error) {
	refersWithoutLabel := func(release *lineage.Object) bool {
		return release.Labels[policy.ClassLabel] != class && slices.Contains(policy.Refers(release), class)
	}

	var names []string
	for _, release := range p.state.Releases().All() {
		if !refersWithoutLabel(release) {
			continue
		}

		// Only the first limit names can be shown. Later ones are counted from the cache, without a read.
		if len(names) < limit {
			live := &unstructured.Unstructured{}
			live.SetGroupVersionKind(state.HelmRelease.WithVersion("v2"))
			err := p.reader.Get(ctx, client.ObjectKey{Namespace: release.Namespace, Name: release.Name}, live)
			switch {
			case IsAbsent(err):
				continue
			case err != nil:
				return nil, fmt.Errorf("read HelmRelease %s/%s: %w", release.Namespace, release.Name, err)
			case !refersWithoutLabel(lineage.FromRelease(live, live.Object)):
				continue
			}
		}
		names = append(names, "HelmRelease "+release.Namespace+"/"+release.Name)
	}
	return names, nil
}

// Subtenants lists the Tenants in a namespace from the API server, under the rate limits of the namespace's tenant.
// It returns up to limit names, and the total count. A tenant controls the number and size of those objects, so
// where possible only limit of them are read, and the total comes from the API server's remaining item count.
func (p *Policies) Subtenants(ctx context.Context, namespace string, limit int) (names []string, total int, err error) {
	leave, err := p.tenantLimits.Enter(ctx, namespace)
	if err != nil {
		return nil, 0, err
	}
	defer leave()

	tenants, err := p.listTenants(ctx, namespace, limit)
	if err != nil {
		return nil, 0, err
	}

	for _, tenant := range tenants.read {
		names = append(names, tenant.Name)
	}
	slices.Sort(names)
	return names[:min(limit, len(names))], len(names) + tenants.more, nil
}

// listedTenants holds the Tenants that were read and the number that were not.
type listedTenants struct {
	read []policy.Tenant
	more int
}

// releasePageSize is the page size for Tenant releases. It is small because no schema limits the
// size of their values.
const releasePageSize = 50

// noLimit makes listTenants read all Tenants.
const noLimit = 0

// listTenants lists up to limit Tenants from the API server. It ignores limit if the Tenants are read from
// HelmReleases. A cluster that does not serve the kind has none.
func (p *Policies) listTenants(ctx context.Context, namespace string, limit int) (listedTenants, error) {
	readsAll := limit == noLimit
	options := []client.ListOption{client.InNamespace(namespace)}
	if p.tenantSource() == state.FromReleases {
		options = append(options, client.MatchingLabels{lineage.LabelApplicationKind: state.Tenant.Kind}, client.Limit(releasePageSize))
		readsAll = true // some labelled releases may not be Tenants, so the API server cannot count the rest
	} else {
		ctx = withListShape(ctx, bounded.Shape{"metadata": nameOnlyShape, "spec": state.TenantShape()["spec"]})
	}

	list, err := Cluster{}.emptyList(p.tenantSource().Kind())
	if err != nil {
		return listedTenants{}, fmt.Errorf("list Tenants: %w", err)
	}

	var found listedTenants
	keep := func(object client.Object) error {
		if tenant, ok := p.tenantSource().Read(object); ok {
			found.read = append(found.read, tenant)
		}
		return nil
	}
	if readsAll {
		err = Cluster{Reader: p.reader}.Each(ctx, list, keep, options...)
	} else {
		listErr := p.reader.List(ctx, list, append(options, client.Limit(limit))...)
		err = cmp.Or(listErr, visitItems(list, keep))
		if remaining := list.GetRemainingItemCount(); remaining != nil {
			found.more = int(*remaining)
		}
	}
	if err != nil && !meta.IsNoMatchError(err) {
		return listedTenants{}, fmt.Errorf("list Tenants: %w", err)
	}
	return found, nil
}
