package source

import (
	"context"
	"slices"
	"time"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/webhook/review"
)

// LoadPolicies reads everything that determines verdicts in the namespaces; "" stands for all of
// them. It fails if classes, Namespaces or one of the needed kinds cannot be read, because a
// partial policy would give wrong verdicts. HelmReleases that may not be listed are fetched one by
// one later. Without Nodes, the only loss is that Pods outside their class are not found.
func (s *Source) LoadPolicies(ctx context.Context, cluster *Cluster, namespaces []string, needed ...schema.GroupKind) (*state.State, error) {
	l, err := s.newPolicyLoader(ctx, cluster, state.TagsOnly)
	if err != nil {
		return nil, err
	}
	for _, namespace := range namespaces {
		if err := l.loadStrictly(ctx, namespace, needed); err != nil {
			return nil, err
		}
	}
	return l.state, nil
}

// policyLoader reads the policy of a cluster into a State, one namespace at a time.
type policyLoader struct {
	cluster    *Cluster
	state      *state.State
	valuesFrom *ValuesFromResolver
}

// newPolicyLoader reads the kinds that apply to all namespaces.
func (s *Source) newPolicyLoader(ctx context.Context, cluster *Cluster, extent state.Extent) (*policyLoader, error) {
	l := &policyLoader{cluster: cluster, valuesFrom: &ValuesFromResolver{Cluster: cluster}}

	rules := s.Rules
	rules.Extent = extent
	// Also keep the tenant namespaces that are not governed.
	rules.Tentative = true
	// Collect the releases that may name their class in spec.valuesFrom.
	rules.Observe.Object = l.valuesFrom.Observe
	// Keep the complete objects of these kinds. Clip makes append copy the slice, which s.Rules shares.
	rules.Whole = append(slices.Clip(rules.Whole), state.Namespace, state.Node, state.AffinityClass)
	l.state = state.New(rules)

	if err := cluster.List(ctx, l.state, "", state.AffinityClass, state.AffinityExemption, state.Node, state.RuntimeClass); err != nil {
		return nil, exit.Unavailable(err)
	}
	IgnoreUnserved(l.state, state.AffinityExemption)
	return l, nil
}

// load reads a Namespace with its Tenants and releases, or all of them if namespace is "".
func (l *policyLoader) load(ctx context.Context, namespace string) error {
	if namespace == "" {
		if err := l.cluster.List(ctx, l.state, "", state.Namespace); err != nil {
			return exit.Unavailable(err)
		}
	}
	if err := l.cluster.LoadNamespacePolicy(ctx, l.state, namespace); err != nil {
		return exit.Unavailable(err)
	}

	// A user of one namespace often may not read Tenants. Each Pod's verdict then reports that.
	unreadTenants := l.state.Unread(namespace, l.state.Options().Tenants.Kind().GroupKind())
	isOneNamespace := namespace != ""
	isTolerated := isOneNamespace && isForbidden(unreadTenants)
	if unreadTenants != nil && !isTolerated {
		return exit.Unavailable(unreadTenants)
	}
	if err := RequireKinds(l.state, namespace, state.AffinityClass, state.Namespace); err != nil {
		return err
	}

	// Resolve the valuesFrom of the releases in the requested namespace even if it is not governed.
	l.valuesFrom.AssumeGoverned = append(l.valuesFrom.AssumeGoverned, namespace)
	return l.valuesFrom.Resolve(ctx, l.state, namespace)
}

// loadStrictly is like load, but also fails if a needed kind was not read, or if releases or nodes
// were not read for another reason than RBAC.
func (l *policyLoader) loadStrictly(ctx context.Context, namespace string, needed []schema.GroupKind) error {
	if err := l.load(ctx, namespace); err != nil {
		return err
	}
	if missing := l.state.Unread(namespace, state.HelmRelease, state.Node); missing != nil && !isForbidden(missing) {
		return exit.Unavailable(missing)
	}
	return RequireKinds(l.state, namespace, needed...)
}

// newEvaluator returns an evaluator that reads from the cluster what st and listed lack. It also returns the
// evaluator's reader of owners, which caches each read.
func (c *Cluster) newEvaluator(ctx context.Context, st *state.State, listed owners.Listed, options evaluate.Options) (*evaluate.Evaluator, review.Begin, error) {
	reader, err := c.NewLineageReader(st.Releases())
	if err != nil {
		return nil, nil, err
	}

	options.Now = time.Now()
	options.Objects = c.Objects()
	options.CheckOwnerKind = c.OwnerKindChecker(ctx)
	options.Values = &ValuesFromResolver{Cluster: c}
	options.Deployers = evaluate.ListDeployers(c.Cluster)

	begin := owners.Cached(reader, listed)
	return evaluate.New(st, begin, inventory.KnownKinds(), options), begin, nil
}

// Objects returns a reader for the cluster's complete objects.
func (c *Cluster) Objects() inventory.Objects {
	return inventory.ClusterObjects{Config: c.Config, Mapper: c.Kinds}
}

// ServerOptions returns the published settings that affect verdicts but are not part of a State. They
// are the defaults if the server publishes none.
func (c *Cluster) ServerOptions() review.Options { return c.settings.ReviewOptions() }
