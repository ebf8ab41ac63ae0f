package feed

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	lineagecluster "github.com/cozystack/affinityclass/lineage/cluster"
)

// Policies is the policy of a State that a watch keeps, and live reads of the same for a
// review that is about to deny: a State is never proof of a denial. Reviews that ask at
// once share reads. Each is one that all share, at its pace, or comes out of the share of a
// tenant, however many Tenants and namespaces it has or names. So none can take the others' turns.
type Policies struct {
	// Watch keeps the State; nil where that is complete.
	Watch *Watch

	state  *state.State
	reader client.Reader // uncached

	classes    *lineagecluster.Group[struct{}, []v1alpha1.AffinityClass]
	tenants    *lineagecluster.Group[client.ObjectKey, client.Object]
	namespaces *lineagecluster.Group[string, *corev1.Namespace]
	exemptions *lineagecluster.Group[struct{}, []v1alpha1.AffinityExemption]

	tenantLimits, namespaceLimits *lineagecluster.Shares // the client has a limit for each kind
}

// newTenantLimits are shares of the reads of one kind.
func newTenantLimits() *lineagecluster.Shares {
	return lineagecluster.NewShares(lineagecluster.Share{Holder: tenantv1.Top})
}

// NewPolicies reads live through reader, which must not be cached.
func NewPolicies(s *state.State, reader client.Reader) *Policies {
	sharing := lineagecluster.Sharing{Pace: 20 * time.Millisecond, PaceFactor: 2}
	return &Policies{
		state: s, reader: reader, tenantLimits: newTenantLimits(), namespaceLimits: newTenantLimits(),
		classes:    lineagecluster.NewGroup[struct{}, []v1alpha1.AffinityClass](sharing),
		tenants:    lineagecluster.NewGroup[client.ObjectKey, client.Object](sharing),
		namespaces: lineagecluster.NewGroup[string, *corev1.Namespace](sharing),
		exemptions: lineagecluster.NewGroup[struct{}, []v1alpha1.AffinityExemption](sharing),
	}
}

// Current is the policy as the watches last told it. Of a namespace that they did not
// tell of yet the labels and Tenants are read first: it may be new, and a tenant's. So
// they are while Tenants have not been read at all: a replica may be asked before it is ready.
func (p *Policies) Current(ctx context.Context, namespace string) (*policy.Snapshot, error) {
	complete := p.hasSynced(p.source().Kind().GroupKind()) // first: a snapshot from before may lack some
	known, err := p.cachedPolicy()
	if err != nil {
		return nil, err
	}
	if _, ok := known.Namespace(namespace); ok && complete {
		return known, nil
	}
	since := lineagecluster.Now()
	fresh, err := p.liveNamespace(ctx, since, namespace, known)
	if err != nil {
		return nil, err
	}
	tenants, err := p.liveTenants(ctx, since, namespace)
	for _, tenant := range tenants {
		fresh = fresh.WithTenant(tenant)
	}
	return fresh, err
}

var errNotSynced = errors.New("their first list is not complete")

// cachedPolicy is the policy of the State, once that has all namespaces: no exemption covers an account
// of one that is governed.
func (p *Policies) cachedPolicy() (*policy.Snapshot, error) {
	if !p.hasSynced(state.Namespace) {
		return nil, &policy.Unread{What: "the namespaces", Reason: errNotSynced}
	}
	return p.state.Policy(), nil
}

// Deploying returns the cached releases that may deploy into a namespace. It fails until the
// HelmRelease watch has synced.
func (p *Policies) Deploying(_ context.Context, namespace string) ([]*lineage.Object, error) {
	if !p.hasSynced(state.HelmRelease) {
		return nil, &policy.Unread{What: "the HelmReleases", Reason: errNotSynced}
	}
	return p.state.Releases().Deploying(namespace), nil
}

func (p *Policies) hasSynced(kind schema.GroupKind) bool {
	return p.Watch == nil || p.Watch.HasSynced(kind)
}

// Live is the policy with the named classes, those that the Tenants of the namespace
// allow, these Tenants and all exemptions, read after the call began; reviews that ask
// at once share reads. Which other namespaces are governed is as the watch last told
// it. Its error is the API server's: what is absent is no error but absent from the
// snapshot.
func (p *Policies) Live(ctx context.Context, namespace string, names []string) (*policy.Snapshot, error) {
	since := lineagecluster.Now()
	tenants, err := p.liveTenants(ctx, since, namespace)
	if err != nil {
		return nil, err
	}
	known, err := p.cachedPolicy()
	if err != nil {
		return nil, err
	}
	governed, err := p.liveNamespace(ctx, since, namespace, known)
	if err != nil {
		return nil, err
	}
	tenancy := governed.Only(nil, nil, tenants).Tenancy(namespace)
	if len(names) == 0 && !tenancy.Tenant {
		return governed.Only(nil, nil, tenants), nil // nothing is held there, so nothing to be exempt from
	}
	classes, err := p.liveClasses(ctx, since, neededClasses(names, tenancy))
	if err != nil {
		return nil, err
	}
	exemptions, err := p.exemptions.Do(ctx, struct{}{}, since, p.listExemptions)
	if err != nil {
		return nil, err
	}
	return governed.Only(classes, exemptions, tenants), nil
}

// neededClasses are the classes named, and those that tenants leave; sorted.
func neededClasses(names []string, tenancy *policy.Tenancy) []string {
	all := slices.Concat(names, tenancy.Allowed)
	if tenancy.Default != "" {
		all = append(all, tenancy.Default)
	}
	slices.Sort(all)
	return slices.Compact(all)
}

// liveClasses lists all classes, and gives those of the sorted names.
func (p *Policies) liveClasses(ctx context.Context, since lineagecluster.Ticket, names []string) ([]*v1alpha1.AffinityClass, error) {
	if len(names) == 0 {
		return nil, nil
	}
	all, err := p.classes.Do(ctx, struct{}{}, since, func(ctx context.Context) ([]v1alpha1.AffinityClass, error) {
		list := &v1alpha1.AffinityClassList{}
		if err := p.reader.List(ctx, list); err != nil {
			return nil, fmt.Errorf("list AffinityClasses: %w", err)
		}
		return list.Items, nil
	})
	var found []*v1alpha1.AffinityClass
	for i := range all {
		if _, asked := slices.BinarySearch(names, all[i].Name); asked {
			found = append(found, &all[i])
		}
	}
	return found, err
}

func (p *Policies) listExemptions(ctx context.Context) ([]v1alpha1.AffinityExemption, error) {
	list := &v1alpha1.AffinityExemptionList{}
	if err := p.reader.List(ctx, list); err != nil {
		return nil, &policy.Unread{What: "the AffinityExemptions", Reason: err}
	}
	return list.Items, nil
}

// liveTenants reads the Tenants on the path to a namespace; those that do not exist are
// left out.
func (p *Policies) liveTenants(ctx context.Context, since lineagecluster.Ticket, namespace string) ([]policy.Tenant, error) {
	var found []policy.Tenant
	for _, key := range TenantsOf(namespace) {
		governs, _ := tenantv1.Namespace(key.Namespace, key.Name)
		object, err := p.tenants.Do(ctx, key, since, lineagecluster.Within(p.tenantLimits, governs, func(ctx context.Context) (client.Object, error) {
			return p.readTenant(ctx, key)
		}))
		switch {
		case Absent(err), p.source() == state.FromReleases && meta.IsNoMatchError(err):
			continue
		case err != nil:
			return nil, err
		}
		if tenant, ok := p.source().Read(object); ok {
			found = append(found, tenant)
		}
	}
	return found, nil
}

func (p *Policies) readTenant(ctx context.Context, key client.ObjectKey) (client.Object, error) {
	object := p.source().Kind().New()
	key.Name = p.source().Name(key.Name)
	if err := p.reader.Get(ctx, key, object); err != nil {
		return nil, fmt.Errorf("read Tenant %s: %w", key, err)
	}
	return object, nil
}

func (p *Policies) source() state.TenantSource { return p.state.Options().Tenants }

// liveNamespace is a policy with what the labels of a namespace say now.
func (p *Policies) liveNamespace(ctx context.Context, since lineagecluster.Ticket, name string, known *policy.Snapshot) (*policy.Snapshot, error) {
	namespace, err := p.namespaces.Do(ctx, name, since, lineagecluster.Within(p.namespaceLimits, name, func(ctx context.Context) (*corev1.Namespace, error) {
		namespace := &metav1.PartialObjectMetadata{}
		namespace.SetGroupVersionKind(corev1.SchemeGroupVersion.WithKind("Namespace"))
		if err := p.reader.Get(ctx, client.ObjectKey{Name: name}, namespace); err != nil {
			return nil, &policy.Unread{What: "Namespace " + name, Reason: err}
		}
		return &corev1.Namespace{ObjectMeta: namespace.ObjectMeta}, nil
	}))
	if Absent(err) {
		return known.WithoutNamespace(name), nil // a Tenant comes before its namespace
	}
	if err != nil {
		return nil, err
	}
	return p.state.WithNamespace(known, namespace), nil
}
