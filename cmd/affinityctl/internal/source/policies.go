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
)

// LoadPolicies reads what decides in a namespace, or in all of them. A policy in part would
// give another verdict; releases that may not be listed are read one by one, and without
// nodes it is only not known who is outside, unless they are needed.
func (s *Source) LoadPolicies(ctx context.Context, cluster *Cluster, namespace string, needed ...schema.GroupKind) (*state.State, error) {
	rules := s.Rules
	rules.Extent, rules.Tentative = state.TagsOnly, true
	rules.Whole = append(rules.Whole, state.Namespace, state.Node)
	taken := &ValuesFromResolver{Cluster: cluster, AssumeGoverned: append(slices.Clip(s.AssumeGoverned), namespace)}
	rules.Observe.Object = taken.Observe
	read := state.New(rules)
	tenants := read.Options().Tenants.Kind().GroupKind()
	kinds := []schema.GroupKind{state.AffinityClass, state.AffinityExemption, state.Node}
	if namespace == "" {
		kinds = append(kinds, state.Namespace)
	}
	err := cluster.List(ctx, read, "", kinds...)
	if err == nil {
		err = cluster.LoadTenancy(ctx, read, namespace)
	}
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	IgnoreUnserved(read, state.AffinityExemption)
	if missing := read.Unread(namespace, tenants); missing == nil || namespace == "" || !apierrors.IsForbidden(missing) {
		needed = append(needed, tenants) // else each Pod says so for itself, as below
	}
	if err := RequireKinds(read, namespace, append(needed, state.AffinityClass, state.Namespace)...); err != nil {
		return nil, err
	}
	if missing := read.Unread(namespace, state.HelmRelease, state.Node); missing != nil && !apierrors.IsForbidden(missing) {
		return nil, exit.Unavailable(missing) // forbidden, each Pod says so for itself
	}
	return read, taken.Resolve(ctx, read, namespace)
}

// NewEvaluator judges what is in a namespace, or in all of them, by what was read; an empty mode
// is that of each namespace.
func (c *Cluster) NewEvaluator(ctx context.Context, read *state.State, namespace string, mode policy.Mode) (*audit.Decision, error) {
	owners, err := audit.ListOwners(ctx, c.Cluster, namespace)
	if err != nil {
		return nil, exit.Unavailable(err)
	}
	reads, err := c.NewLineageReader(read.Releases())
	if err != nil {
		return nil, err
	}
	options := audit.Options{Mode: mode, Now: time.Now(), Running: true, Owners: owners, Refusal: c.OwnerKindChecker(ctx)}
	options.State = state.Neighbours{Fixed: state.Fixed{State: read}}
	options.Deployers = audit.ListDeployers(c.Cluster)
	return audit.NewDecision(read, audit.Once(reads, owners), audit.KnownKinds(), options), nil
}
