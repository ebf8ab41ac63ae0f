package source

import (
	"context"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/webhook/audit"
	"github.com/cozystack/affinityclass/webhook/review"
)

// LoadPolicies reads everything that determines verdicts in a namespace, or in all namespaces if it
// is "". It fails if classes, Namespaces or one of the needed kinds cannot be read, because a
// partial policy would give wrong verdicts. HelmReleases that may not be listed are fetched one by
// one later. Without Nodes, the only loss is that Pods outside their class are not found.
func (s *Source) LoadPolicies(ctx context.Context, cluster *Cluster, namespace string, needed ...schema.GroupKind) (*state.State, error) {
	rules := s.Rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	valuesFrom := &ValuesFromResolver{Cluster: cluster, AssumeGoverned: append(slices.Clip(s.AssumeGoverned), namespace)}
	rules.Observe.Object = valuesFrom.Observe
	st := state.New(rules)
	tenants := st.Options().Tenants.Kind().GroupKind()
	kinds := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node, state.RuntimeClass}
	if namespace == "" {
		kinds = append(kinds, state.Namespace)
	}
	err := cluster.List(ctx, st, "", kinds...)
	if err == nil {
		err = cluster.LoadTenancy(ctx, st, namespace)
	}
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	IgnoreUnserved(st, state.AffinityExemption)
	if missing := st.Unread(namespace, tenants); missing == nil || namespace == "" || !apierrors.IsForbidden(missing) {
		needed = append(needed, tenants) // if forbidden in one namespace, each Pod's verdict reports it
	}
	if err := RequireKinds(st, namespace, append(needed, state.AffinityClass, state.Namespace)...); err != nil {
		return nil, err
	}
	if missing := st.Unread(namespace, state.HelmRelease, state.Node); missing != nil && !apierrors.IsForbidden(missing) {
		return nil, exit.Unavailable(missing) // if forbidden, each Pod's verdict reports it
	}
	return st, valuesFrom.Resolve(ctx, st, namespace)
}

// newEvaluator returns an evaluator for existing objects. If mode is empty, each namespace's own mode
// applies.
func (c *Cluster) newEvaluator(ctx context.Context, st *state.State, owners *audit.Owners, mode policy.Mode) (*audit.Evaluator, error) {
	reader, err := c.NewLineageReader(st.Releases())
	if err != nil {
		return nil, err
	}
	options := audit.Options{Options: c.ServerOptions(), Mode: mode, Now: time.Now(), Running: true, Objects: c.Objects(), Refusal: c.OwnerKindChecker(ctx)}
	options.State = state.Neighbours{Fixed: state.Fixed{State: st}}
	options.Values = &ValuesFromResolver{Cluster: c}
	options.Deployers = audit.ListDeployers(c.Cluster)
	return audit.NewEvaluator(st, audit.Once(reader, owners), audit.KnownKinds(), options), nil
}

// Objects returns a reader for the cluster's complete objects.
func (c *Cluster) Objects() audit.Objects {
	return audit.ClusterObjects{Config: c.Config, Mapper: c.Kinds}
}

// ServerOptions returns the published settings that affect verdicts but are not part of a State. They
// are the defaults if the server publishes none.
func (c *Cluster) ServerOptions() review.Options { return c.settings.ReviewOptions() }
