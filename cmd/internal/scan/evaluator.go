package scan

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/volumes"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file is the public form of the Evaluator in evaluate. Most methods only forward to that one, which
// is the field core.

// Evaluator runs the admission logic of package review on objects from files or from a cluster,
// outside an admission request. It is safe for concurrent use.
type Evaluator struct {
	*Kinds
	core    *evaluate.Evaluator
	options Options
	begin   review.Begin
	volumes *volumes.Cache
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
	Objects Objects
	// Refusal returns why the server may not read owners of a kind, or nil if it may. Such owners
	// count as unreadable even if the caller can read them. A nil Refusal refuses nothing.
	Refusal func(schema.GroupKind) error

	serverCredentials bool // owners are read with the server's own RBAC permissions
}

// ForbiddenKindError is the result of Options.Refusal for a kind that the server's RBAC permissions do not cover.
type ForbiddenKindError = owners.ForbiddenKindError

// NewEvaluator returns an Evaluator that reads policy from s and owners through begin. It uses the
// binary affinity rules that s was created with. The State must not change during an evaluation.
func NewEvaluator(s *state.State, begin review.Begin, kinds *Kinds, options Options) *Evaluator {
	e := &Evaluator{Kinds: kinds, options: options, begin: begin, volumes: &volumes.Cache{}}
	if _, isSnapshot := options.Objects.(FileObjects); isSnapshot {
		e.volumes.Decoded = func(name string) *corev1.PersistentVolume { return s.Placement().Volume(name) }
	}

	reviewOptions := options.Options
	if reviewOptions.BoundVolumes == nil && options.Objects != nil {
		reviewOptions.BoundVolumes = e.volumes.BoundVolumesFrom(volumeLister(options.Objects))
	}

	scenario := inventory.Scenario{Mode: options.Mode, InServer: options.serverCredentials}
	e.core = evaluate.New(inventory.NewCluster(s, scenario, options.Now), begin, evaluate.Options{
		Options:         reviewOptions,
		Creator:         options.Creator,
		Running:         options.Running,
		AssumeNoCreator: options.AssumeNoCreator,
		Refusal:         options.Refusal,
	})
	return e
}

// Objects returns the source of complete objects.
func (e *Evaluator) Objects() Objects {
	if e.options.Objects == nil {
		return FileObjects{}
	}
	return e.options.Objects
}

// Lineage walks the owners of an object.
func (e *Evaluator) Lineage(ctx context.Context, from *lineage.Object) lineage.Outcome {
	return e.core.Lineage(ctx, from)
}

// Mode returns the mode in which a namespace is evaluated, and whether the namespace is governed. An
// ungoverned namespace is evaluated in deny mode, to show what governing it would do.
func (e *Evaluator) Mode(namespace string) (mode policy.Mode, governed bool) {
	return e.core.ModeOf(namespace)
}

// IsExcluded reports whether a namespace is excluded from the webhook's scope, so that no label can make
// it governed.
func (e *Evaluator) IsExcluded(namespace string) bool { return e.core.IsExcluded(namespace) }

// Verdict returns the verdict that admission would give in the namespace's mode. If a read fails,
// the verdict is Unknown and its message is the API server's error, because the cause is usually the
// caller's own RBAC permissions.
//
// The Pod is evaluated as it would be after injection. An existing Pod is evaluated like its
// replacement, which does not inherit what was injected earlier. The exception is an existing Pod with
// scheduling gates: it is evaluated as it is, as the server will when the last gate is removed.
//
// Verdict sets fields of the request, such as its Mode, so the caller must copy a request that is shared.
func (e *Evaluator) Verdict(ctx context.Context, request *review.Request) review.Verdict {
	return e.core.Verdict(ctx, request)
}

// Outside reports whether a node is outside the class or the allowed nodes of a Pod with this verdict.
func (e *Evaluator) Outside(namespace, node string, v *review.Verdict) bool {
	return admit.OutsideChecker(e.core.Cluster, namespace, v)(node)
}

// Labels returns the patch that admission would apply to the Pod's derived labels.
func (e *Evaluator) Labels(ctx context.Context, request *review.Request) []review.PatchOp {
	return e.core.Reviewer.Labels(ctx, request, slices.Concat(review.ApplicationLabels(), review.ClassLabels()))
}

// ErrNoPod is returned for an object that is not a Pod and has no Pod template.
var ErrNoPod = errors.New("it is not a Pod and has no Pod template")

// RequiredRequests is like Requests, but returns ErrNoPod if the object produces no Pods.
func (e *Evaluator) RequiredRequests(document *manifest.Document) ([]*review.Request, error) {
	requests, err := e.Requests(document)
	if err == nil && len(requests) == 0 {
		err = ErrNoPod
	}
	return requests, err
}

// WithoutTenants returns an Evaluator that ignores Tenants, or nil if e already does.
func (e *Evaluator) WithoutTenants() *Evaluator {
	if e.core.Tenantless == nil {
		return nil
	}
	without := *e
	without.core = e.core.Tenantless
	return &without
}

// Reviewer returns the underlying Reviewer.
func (e *Evaluator) Reviewer() *review.Reviewer { return e.core.Reviewer }

// ReviewerFor returns a Reviewer that can evaluate objects in the namespace. If the namespace's Tenants
// could not be read, the Reviewer ignores Tenants.
func (e *Evaluator) ReviewerFor(namespace string) *review.Reviewer {
	return e.core.ReviewerFor(namespace)
}

// RunReview runs one review: it calls ask with the Reviewer that ReviewerFor returns, and returns the verdict. If the
// namespace's Tenants could not be read, a verdict that admits the object becomes Unknown, because a Tenant might
// deny it. Use RunReview for a validation, and ReviewerFor for a mutation, which has no verdict.
func (e *Evaluator) RunReview(namespace string, ask func(*review.Reviewer) review.Verdict) review.Verdict {
	return e.core.RunReview(namespace, ask)
}

// ExemptionsOf returns the names of the exemptions that list a ServiceAccount of the namespace. Once
// the namespace is governed, its ServiceAccounts are no longer exempt anywhere.
func ExemptionsOf(known *policy.Snapshot, namespace string) (names []string) {
	prefix := "system:serviceaccount:" + namespace + ":"
	isInNamespace := func(account string) bool { return strings.HasPrefix(account, prefix) }
	for _, exemption := range known.Exemptions() {
		if slices.ContainsFunc(exemption.Usernames(), isInNamespace) {
			names = append(names, exemption.Name())
		}
	}
	return names
}
