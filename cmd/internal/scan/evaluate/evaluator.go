// Package evaluate runs the admission logic of package review on one object, outside an admission request.
// The admit stage and scan.Evaluator use it.
package evaluate

import (
	"context"
	"fmt"
	"maps"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// CreatorUnknown means that the Pod would be denied unless an exemption covers it, which depends on its
// creator. Neither files nor a cluster record who creates a Pod, and an exemption that could not be read
// might name any user.
//
// Code: 403, 409. Fix: Pass `--creator`.
//
//reference:table affinityctl
const CreatorUnknown review.Reason = "CreatorUnknown"

// InvalidLabel means that a `nodeSelector` or node affinity has a key or value that is not a valid label,
// such as `${ZONE}`. The API server would reject the Pod. If any class reserves its nodes, this also
// covers tolerations.
//
// Fix: Substitute the variables first.
//
//reference:table affinityctl
const InvalidLabel review.Reason = "InvalidLabel"

// Evaluator evaluates objects against a Cluster. It is safe for concurrent use.
//
// A Tenant is an object that sets the allowed classes of a tree of namespaces. Many users may not read Tenants, so an
// Evaluator has a second one, Tenantless, that makes every other check.
type Evaluator struct {
	*inventory.Cluster
	Options    Options
	Reviewer   *review.Reviewer // the admission logic that the server runs
	Tenantless *Evaluator       // ignores Tenants; nil if this Evaluator already does
	DryRuns    DryRuns          // nil unless the scan may send dry runs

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

// Options has the fields of scan.Options that a Cluster lacks. See scan.Options for their full documentation.
type Options struct {
	review.Options
	Creator         string                       // the account that creates the Pods; empty if it is not known
	Running         bool                         // the objects exist, so their controllers create the Pods
	AssumeNoCreator bool                         // an unknown creator is never assumed to be exempt
	Refusal         func(schema.GroupKind) error // returns an error if the server may not read owners of a kind
}

// New returns an Evaluator that reads owners through begin.
func New(c *inventory.Cluster, begin review.Begin, options Options) *Evaluator {
	beginAsCaller := begin
	begin = owners.WithServerPermissions(begin, options.Refusal)
	options.BoundVolumes = reportingReads(options.BoundVolumes)
	options.Binary = c.State.Options().Binary
	options.ReservedNodes = c.State.Options().Scope.ReservedNodes
	if options.Nodes == nil {
		options.Nodes = c.Nodes
	}
	if options.Admission == nil {
		options.Admission = c.State
	}

	// Build two Evaluators. The one that New returns falls back on the other in a namespace whose Tenants could not
	// be read; see verdictWithoutTenants.
	assumesMode := c.Mode != ""
	build := func(policies review.Policies, tenantless *Evaluator) *Evaluator {
		if assumesMode {
			policies = labelledPolicies{Policies: policies, Excluded: c.IsExcluded}
		}
		return &Evaluator{
			Cluster:           c,
			Options:           options,
			Reviewer:          review.New(begin, policies, options.Options),
			Tenantless:        tenantless,
			exemptAllReviewer: review.New(begin, exemptAllPolicies{Policies: policies}, options.Options),
			begin:             begin,
			beginAsCaller:     beginAsCaller,
		}
	}

	known := state.Fixed{State: c.State}
	tenantless := build(tenantlessPolicies{Fixed: known}, nil)
	return build(known, tenantless)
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
// not be read, a verdict that admits the object becomes Unknown.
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
