package audit

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/audit/internal/assumed"
	"github.com/cozystack/affinityclass/webhook/audit/internal/owners"
	"github.com/cozystack/affinityclass/webhook/audit/internal/podrequest"
	"github.com/cozystack/affinityclass/webhook/audit/internal/volumes"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file defines Evaluator, which runs the admission logic on an existing object or a manifest.

// CreatorUnknown is the reason for a verdict that would be a denial unless the Pod's creator is
// named in an AffinityExemption. Neither files nor a cluster record who creates a Pod, and an
// exemption that could not be read might name any user.
const CreatorUnknown review.Reason = "CreatorUnknown"

// Evaluator runs the admission logic of package review on objects from files or from a cluster,
// outside an admission request. It is safe for concurrent use.
type Evaluator struct {
	*Kinds
	reviewer          *review.Reviewer
	exemptAllReviewer *review.Reviewer // behaves as if an exemption covered every Pod of assumed.AnyUser
	tenantless        *Evaluator       // ignores Tenants; nil if this Evaluator already does
	state             *state.State
	options           Options
	begin             review.Begin
	volumes           *volumes.Cache
	otherCreator      string                // creates the Pods whose creator cannot be inferred, if set
	nodes             func() []*corev1.Node // the State's nodes at the time of the first call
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
	Owners          *Owners // has no effect; pass it to Once
	// Objects reads what the State does not keep: claims, volumes, workloads and the conditions of
	// releases. If it is nil, they count as unread.
	Objects Objects
	// Refusal returns why the server may not read owners of a kind, or nil if it may. Such owners
	// count as unreadable even if the caller can read them. A nil Refusal refuses nothing.
	Refusal func(schema.GroupKind) error

	serverCredentials bool // owners are read with the server's own RBAC permissions
}

// NewEvaluator returns an Evaluator that reads policy from s and owners through begin. It uses the
// binary affinity rules that s was created with. The State must not change during an evaluation.
func NewEvaluator(s *state.State, begin review.Begin, kinds *Kinds, options Options) *Evaluator {
	known := state.Fixed{State: s}
	options.Binary, begin = s.Options().Binary, owners.WithServerPermissions(begin, options.Refusal)
	bound, nodes := &volumes.Cache{}, sync.OnceValue(func() []*corev1.Node { return state.Objects[*corev1.Node](s, state.Node) })
	reviewing := options.Options
	if reviewing.Nodes == nil {
		reviewing.Nodes = nodes
	}
	if reviewing.BoundVolumes == nil && options.Objects != nil {
		reviewing.BoundVolumes = bound.BoundVolumesFrom(volumeLister(options.Objects))
	}
	if reviewing.Admission == nil {
		reviewing.Admission = s
	}
	build := func(policies review.Policies, without *Evaluator) *Evaluator {
		if options.Mode != "" {
			policies = assumed.Labelled{Policies: policies, Mode: options.Mode, Excluded: func(namespace string) bool { return isExcluded(s, namespace) }}
		}
		return &Evaluator{
			Kinds: kinds, reviewer: review.New(begin, policies, reviewing), exemptAllReviewer: review.New(begin, assumed.ExemptAll{Policies: policies}, reviewing),
			tenantless: without, state: s, options: options, begin: begin, volumes: bound, nodes: nodes,
		}
	}
	return build(known, build(assumed.Tenantless{Fixed: known}, nil))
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
	return lineage.Trace(ctx, from, e.begin(from.Namespace))
}

// Mode returns the mode in which a namespace is evaluated, and whether the namespace is governed. An
// ungoverned namespace is evaluated in deny mode, to show what governing it would do.
func (e *Evaluator) Mode(namespace string) (mode policy.Mode, governed bool) {
	known, governed := e.state.Policy().Namespace(namespace)
	switch {
	case e.options.Mode != "":
		return e.options.Mode, !e.Never(namespace)
	case governed && known.Mode != "":
		return known.Mode, true
	default:
		return policy.Deny, false
	}
}

// Never reports whether a namespace is excluded from the webhook's scope, so that no label can make
// it governed.
func (e *Evaluator) Never(namespace string) bool { return isExcluded(e.state, namespace) }

func isExcluded(s *state.State, namespace string) bool {
	object, ok := state.Object[*corev1.Namespace](s, state.Namespace, types.NamespacedName{Name: namespace})
	return ok && s.Options().Scope.Excludes(namespace, object.Labels)
}

// Verdict returns the verdict that admission would give in the namespace's mode. If a read fails,
// the verdict is Unknown and its message is the API server's error, because the cause is usually the
// caller's own RBAC permissions.
//
// The Pod is evaluated as it would be after injection. An existing Pod is evaluated like its
// replacement, which does not inherit what was injected earlier. The exception is an existing Pod with
// scheduling gates: it is evaluated as it is, as the server will when the last gate is removed.
func (e *Evaluator) Verdict(ctx context.Context, request *review.Request) review.Verdict {
	return e.applyClusterSettings(ctx, request, e.verdictInMode(ctx, request))
}

func (e *Evaluator) verdictInMode(ctx context.Context, request *review.Request) review.Verdict {
	if !podrequest.IsGated(request) {
		return e.verdictOnCreation(ctx, request)
	}
	request.Mode = e.modeOf(request)
	ungated := *request
	ungated.Now, ungated.BeforeMutation, ungated.Pod.Spec.SchedulingGates = e.options.Now, false, nil
	return e.localVerdict(e.Told(request.Namespace, func(r *review.Reviewer) review.Verdict { return r.Update(ctx, &ungated, &request.Pod) }))
}

func (e *Evaluator) verdictOnCreation(ctx context.Context, request *review.Request) review.Verdict {
	v := e.evaluate(ctx, request)
	if unknown, found := e.findInvalidLabel(request, &v); found {
		return unknown
	}
	e.warnOfNamespaceSelector(request, &v)
	if v.Facts.Injection != nil {
		return e.checkInjectionExemptions(ctx, request, v)
	}
	if original := podrequest.WithoutPastInjection(request); original != nil && v.Admits() {
		if again := e.evaluate(ctx, original); review.RankOf(again.Kind, again.Message) > review.RankOf(v.Kind, v.Message) {
			return again
		}
	}
	return v
}

func (e *Evaluator) evaluate(ctx context.Context, request *review.Request) review.Verdict {
	if v, ok := e.verdictWithoutTenants(request.Namespace, func(tenantless *Evaluator) review.Verdict { return tenantless.evaluate(ctx, request) }); ok {
		return v
	}
	request.Mode = e.modeOf(request)
	request.BeforeMutation = true
	request.Now, request.Creator.Username = e.options.Now, e.options.Creator
	if request.Creator.Groups != nil && e.state.Policy().Tenancy(request.Namespace).Restricted {
		request.Creator.Groups = nil // a tenant can forge everything that identifies a mirror Pod
	}
	v := e.localVerdict(e.reviewer.Pod(ctx, e.requestSeenByServer(request)))
	if v.Kind == review.Denied {
		return e.checkExemptions(ctx, request, v)
	}
	if e.options.Creator == "" {
		v, _ = e.applyRunningExemption(request, v) // exempt Pods get no warning in warn or audit mode either
	}
	return v
}

// localVerdict makes a verdict report a read that failed with the caller's credentials.
func (e *Evaluator) localVerdict(v review.Verdict) review.Verdict {
	if e.failedLocally(&v) {
		v.Kind, v.Warnings, v.Repeated = review.Unknown, v.Warnings[:len(v.Warnings)-v.Repeated], 0
	}
	if v.Kind == review.Unknown && v.Facts.Err != nil {
		v.Message, v.Problem = v.Facts.Err.Error(), v.Facts.Err.Error()
		if _, refused := errors.AsType[owners.RefusalError](v.Facts.Err); !refused && !e.options.serverCredentials {
			v.Fixes = nil // they assume that the server's read failed
		}
	}
	return v
}

// failedLocally reports whether a verdict admits a Pod despite a read that failed here but may
// succeed on the server. The Pod was not evaluated, so the verdict must not be reported as the server's.
func (e *Evaluator) failedLocally(v *review.Verdict) bool {
	if v.Kind != review.Warned || v.Facts.Err == nil {
		return false
	}
	switch v.Reason {
	case review.OwnerForbidden:
		_, refused := errors.AsType[owners.RefusalError](v.Facts.Err)
		return !refused && !e.options.serverCredentials && !errors.Is(v.Facts.Err, lineage.ErrNoKind)
	case review.OwnerUnreadable, review.ClassForbidden, review.ClassUnreadable:
		return true
	}
	return false
}

// withCreator returns a copy of the Evaluator that assumes that account creates the Pods.
func (e *Evaluator) withCreator(account string) *Evaluator {
	copied := *e
	copied.options.Creator = account
	if e.tenantless != nil {
		copied.tenantless = e.tenantless.withCreator(account)
	}
	return &copied
}

// Anew returns the verdict that admission would give if the release were created now with its
// current class.
func (e *Evaluator) Anew(ctx context.Context, release *lineage.Object) review.Verdict {
	if v, ok := e.verdictWithoutTenants(release.Namespace, func(tenantless *Evaluator) review.Verdict { return tenantless.Anew(ctx, release) }); ok {
		return v
	}
	written := &review.HelmRelease{}
	written.Metadata.Metadata = review.Metadata{Name: release.Name, UID: release.UID, OwnerReferences: release.Owners, Labels: maps.Clone(release.Labels)}
	delete(written.Metadata.Labels, policy.ClassLabel)
	if class := policy.OfRelease(release); class.Source != policy.Parent {
		written.Spec.Values = fmt.Appendf(nil, `{"affinityClass":%q}`, class.Class)
	}
	request := &review.ReleaseRequest{Namespace: release.Namespace, Object: written, ClassOnly: true}
	if release.Release != nil && release.Release.Class == "" { // the class is in the values only for this evaluation
		source := map[policy.Source]string{policy.Default: "the default when the release was created", policy.Taken: "spec.valuesFrom"}[policy.OfRelease(release).Source]
		request.ClassOrigin = cmp.Or(source, "annotation "+policy.ClassAnnotation)
	}
	v := e.reviewer.Release(ctx, request)
	v.Facts.Release = release
	return v
}

// Labels returns the patch that admission would apply to the Pod's derived labels.
func (e *Evaluator) Labels(ctx context.Context, request *review.Request) []review.PatchOp {
	return e.reviewer.Labels(ctx, request, slices.Concat(review.ApplicationLabels(), review.ClassLabels()))
}

// ErrNoPod is returned for an object that is not a Pod and has no Pod template.
var ErrNoPod = errors.New("it is not a Pod and has no Pod template")

// Asked is like Requests, but returns ErrNoPod if the object produces no Pods.
func (e *Evaluator) Asked(document *manifest.Document) ([]*review.Request, error) {
	requests, err := e.Requests(document)
	if err == nil && len(requests) == 0 {
		err = ErrNoPod
	}
	return requests, err
}
