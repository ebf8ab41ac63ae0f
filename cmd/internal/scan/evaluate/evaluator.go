// Package evaluate runs the admission logic of package review on one object, outside an admission request.
// The admit stage of a scan and the commands use it.
package evaluate

import (
	"context"
	"fmt"
	"maps"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// CreatorUnknown means that the Pod would be denied unless an exemption covers it, which depends on its creator.
//
// Neither files nor a cluster record who creates a Pod, and an exemption that could not be read might name any user.
//
// Code: 403, 409. Fix: Pass `--creator`.
//
//reference:table affinityctl
const CreatorUnknown review.Reason = "CreatorUnknown"

// InvalidLabel means that a `nodeSelector` or node affinity has a key or value that is not a valid label, such as
// `${ZONE}`.
//
// The API server would reject the Pod. If any class reserves its nodes, this also covers tolerations.
//
// Fix: Substitute the variables first.
//
//reference:table affinityctl
const InvalidLabel review.Reason = "InvalidLabel"

// Evaluator runs the admission logic of package review on objects from files or from a cluster. It is safe for
// concurrent use.
//
// A Tenant is an object that sets the allowed classes of a tree of namespaces. Many users may not read Tenants, so an
// Evaluator has a second one, Tenantless, that makes every other check.
type Evaluator struct {
	*inventory.Cluster
	Kinds      inventory.Kinds
	Options    Options
	Volumes    *volumes.Cache   // the claims and volumes of Options.Objects
	Reviewer   *review.Reviewer // the admission logic that the server runs
	Tenantless *Evaluator       // ignores Tenants; nil if this Evaluator already does
	DryRuns    DryRuns          // nil unless the scan may send dry runs

	policies          review.Policies
	exemptAllReviewer *review.Reviewer // behaves as if an exemption covered every Pod of AnyUser
	begin             review.Begin     // returns the reader of owners for one review
	beginAsCaller     review.Begin     // also reads the kinds that the server may not read
}

// DryRuns sends Pods through the admission of a cluster, without storing them.
type DryRuns interface {
	// Template returns the complete Pod template of a workload, or nil if it is to get no dry run.
	Template(context.Context, inventory.Object) (*corev1.PodTemplateSpec, error)
	// Create returns the Pod as it would be stored.
	Create(context.Context, *corev1.Pod) (*corev1.Pod, error)
}

// Options configures an Evaluator.
type Options struct {
	review.Options
	Mode    policy.Mode // overrides the mode of every namespace, unless empty
	Creator string      // username that creates the Pods; empty if unknown
	Now     time.Time   // the time against which exemptions expire
	// Running is true if the objects come from a running cluster. The creator of a Pod is then
	// inferred from its controller where possible.
	Running bool
	// AssumeNoCreator keeps Running from assuming that the user of an exemption created the Pods that
	// it selects. Their verdict is Unknown instead.
	AssumeNoCreator bool
	// Objects reads what the State does not keep: claims, volumes, workloads and the conditions of
	// releases. If it is nil, they count as unread.
	Objects inventory.Objects
	// CheckOwnerKind returns why the server may not read owners of a kind, or nil if it may. Such owners
	// count as unreadable even if the caller can read them. If it is nil, the server may read every kind.
	// The error is an owners.ForbiddenKindError if the cause is the RBAC permissions of the server.
	CheckOwnerKind func(schema.GroupKind) error
	// InServer is true if the Evaluator runs inside the server, and so reads owners with the server's own RBAC permissions.
	InServer bool
}

// New returns an Evaluator that reads policy from s and owners through begin. It uses the binary affinity rules that s
// was created with. The State must not change during an evaluation.
func New(s *state.State, begin review.Begin, kinds inventory.Kinds, options Options) *Evaluator {
	cache := newVolumeCache(s, options.Objects)
	if options.Storage == nil {
		options.Storage = volumes.Storage{State: s, Cache: cache}
	}
	options.Binary = s.Options().Binary
	options.ReservedNodes = s.Options().Scope.ReservedNodes
	if options.Admission == nil {
		options.Admission = s
	}
	return build(s, begin, kinds, options, cache)
}

// AfterChange returns an Evaluator for the State as it is now, whose reads of owners pass through get. It shares the
// Volumes of e, because both scans of a change must see the same claims.
func (e *Evaluator) AfterChange(get owners.Interceptor) *Evaluator {
	return build(e.State, owners.Intercept(e.beginAsCaller, get), e.Kinds, e.Options, e.Volumes)
}

// build returns an Evaluator with its Tenantless one, on which it falls back in a namespace whose Tenants could not be
// read; see verdictWithoutTenants.
func build(s *state.State, begin review.Begin, kinds inventory.Kinds, options Options, cache *volumes.Cache) *Evaluator {
	cluster := inventory.NewCluster(s, inventory.Scenario{Mode: options.Mode, InServer: options.InServer}, options.Now)
	withPolicies := func(policies review.Policies) *Evaluator {
		if assumesMode := options.Mode != ""; assumesMode {
			policies = labelledPolicies{Policies: policies, Excluded: cluster.IsExcluded}
		}
		e := &Evaluator{
			Cluster:       cluster,
			Kinds:         kinds,
			Options:       options,
			Volumes:       cache,
			policies:      policies,
			begin:         owners.WithServerPermissions(begin, options.CheckOwnerKind),
			beginAsCaller: begin,
		}
		e.Reviewer, e.exemptAllReviewer = e.newReviewers()
		return e
	}

	known := state.Fixed{State: s}
	e := withPolicies(known)
	e.Tenantless = withPolicies(tenantlessPolicies{Fixed: known})
	return e
}

// newReviewers returns the values of the fields Reviewer and exemptAllReviewer.
func (e *Evaluator) newReviewers() (reviewer, exemptAll *review.Reviewer) {
	options := e.Options.Options
	if options.Nodes == nil {
		options.Nodes = e.Nodes
	}
	return review.New(e.begin, e.policies, options), review.New(e.begin, exemptAllPolicies{Policies: e.policies}, options)
}

// Objects returns the source of complete objects.
func (e *Evaluator) Objects() inventory.Objects {
	if e.Options.Objects == nil {
		return inventory.FileObjects{}
	}
	return e.Options.Objects
}

// WithScenario returns a copy of the Evaluator for a scan. The Scenario must have the Evaluator's mode, unless
// all its namespaces are governed already.
func (e *Evaluator) WithScenario(scenario inventory.Scenario) *Evaluator {
	copied := *e
	copied.Cluster = new(*e.Cluster)
	copied.Scenario = scenario
	return &copied
}

// WithCreator returns a copy of the Evaluator that assumes that account creates the Pods.
func (e *Evaluator) WithCreator(account string) *Evaluator {
	copied := *e
	copied.Options.Creator = account
	if e.Tenantless != nil {
		copied.Tenantless = e.Tenantless.WithCreator(account)
	}
	return &copied
}

// Lineage walks the owners of an object.
func (e *Evaluator) Lineage(ctx context.Context, from *lineage.Object) lineage.Outcome {
	return lineage.Trace(ctx, from, e.begin(from.Namespace))
}

// ReleaseVerdict returns the verdict that admission would give if the release were created now with its
// current class.
func (e *Evaluator) ReleaseVerdict(ctx context.Context, release *lineage.Object) review.Verdict {
	evaluate := func(tenantless *Evaluator) review.Verdict { return tenantless.ReleaseVerdict(ctx, release) }
	if v, ok := e.verdictWithoutTenants(release.Namespace, evaluate); ok {
		return v
	}

	// Build the release as a user would write it: without the class label, which the server derives. It names its
	// class in its values, unless it inherits the class.
	class := policy.OfRelease(release)
	written := &review.HelmRelease{}
	written.Metadata.Metadata = review.Metadata{Name: release.Name, UID: release.UID, OwnerReferences: release.Owners, Labels: maps.Clone(release.Labels)}
	delete(written.Metadata.Labels, policy.ClassLabel)
	inheritsClass := class.Source == policy.Parent
	if !inheritsClass {
		written.Spec.Values = fmt.Appendf(nil, `{"affinityClass":%q}`, class.Class)
	}

	request := &review.ReleaseRequest{Namespace: release.Namespace, Object: written, ClassOnly: true}

	// If the stored release has no class in its values, a message must name the real origin of the class instead.
	if release.Release != nil && release.Release.Class == "" {
		switch class.Source {
		case policy.Default:
			request.ClassOrigin = "the default when the release was created"
		case policy.FromValuesFrom:
			request.ClassOrigin = "spec.valuesFrom"
		default:
			request.ClassOrigin = "annotation " + policy.ClassAnnotation
		}
	}

	v := e.Reviewer.Release(ctx, request)
	v.Facts.Release = release
	return v
}

// ReviewerFor returns a Reviewer that can evaluate objects in the namespace. If the namespace's Tenants
// could not be read, the Reviewer ignores Tenants.
func (e *Evaluator) ReviewerFor(namespace string) *review.Reviewer {
	if e.Tenantless != nil && inventory.UnreadTenants(e.State, namespace) != nil {
		return e.Tenantless.Reviewer
	}
	return e.Reviewer
}

// RunReview calls run with a suitable Reviewer and returns its verdict. If the namespace's Tenants could
// not be read, a verdict that admits the object becomes Unknown, because a Tenant might deny it. Use RunReview for a
// validation, and ReviewerFor for a mutation, which has no verdict.
func (e *Evaluator) RunReview(namespace string, run func(*review.Reviewer) review.Verdict) review.Verdict {
	evaluate := func(tenantless *Evaluator) review.Verdict { return run(tenantless.Reviewer) }
	if v, ok := e.verdictWithoutTenants(namespace, evaluate); ok {
		return v
	}
	return run(e.Reviewer)
}

// verdictWithoutTenants handles a namespace whose Tenants could not be read. It evaluates without
// them, keeps a denial, and turns an admission into Unknown. It returns false if the Tenants were
// read, or if classes or namespaces are unread too.
func (e *Evaluator) verdictWithoutTenants(namespace string, evaluate func(*Evaluator) review.Verdict) (review.Verdict, bool) {
	missing := inventory.UnreadTenants(e.State, namespace)
	ignoresTenants := e.Tenantless == nil
	tenantsWereRead := missing == nil
	if ignoresTenants || tenantsWereRead {
		return review.Verdict{}, false
	}
	if e.State.Unread(namespace, state.AffinityClass, state.Namespace) != nil {
		return review.Verdict{}, false // the other checks need these kinds, so ignoring the Tenants would not help
	}

	v := evaluate(e.Tenantless)
	if v.Admits() {
		err := fmt.Errorf("it passes every other check, but its tenant may deny it: %w", missing)
		v.Kind = review.Unknown
		v.Reason = review.ClassUnreadable
		v.Facts.Err = err
		v.Message = err.Error()
		v.Problem = err.Error()
		v.Fixes = nil
	}
	return v, true
}
