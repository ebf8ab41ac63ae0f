package audit

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// CreatorUnknown is the reason of a verdict that would be a denial unless somebody creates
// the Pod whom an AffinityExemption names: who creates it, neither files nor a cluster
// tell, and an exemption that could not be read may name anybody.
const CreatorUnknown review.Reason = "CreatorUnknown"

// Evaluator takes the production decision, package webhook/review, on objects that nobody
// sent just now. It is safe for concurrent use.
type Evaluator struct {
	*Kinds
	reviewer *review.Reviewer
	sparing  *review.Reviewer // where an exemption covers anybody
	open     *Evaluator       // in which Tenants have no say
	state    *state.State
	options  Options
	begin    review.Begin
}

// Options of an Evaluator.
type Options struct {
	review.Options
	Mode    policy.Mode // in place of that of every namespace; empty: theirs
	Creator string      // who creates the Pods; empty: not known
	Now     time.Time   // for exemptions that expire
	// Running says that what is judged runs in a cluster: who creates such Pods follows from
	// what controls them, as far as that is known.
	Running bool
	Owners  *Owners // that were listed; nil: none
	// Refusal returns why the server may not read owners of a kind, or nil if it may. Such owners
	// count as unreadable even if the caller can read them. A nil Refusal refuses nothing.
	Refusal func(schema.GroupKind) error

	serverCredentials bool // owners are read with the server's own RBAC permissions
}

// NewEvaluator asks a State that changes no more, by the rules that it was made with, and begin
// for lineage.
func NewEvaluator(s *state.State, begin review.Begin, kinds *Kinds, options Options) *Evaluator {
	known := state.Fixed{State: s}
	options.Binary, begin = s.Options().Binary, asServer(begin, options.Refusal)
	by := func(policies review.Policies, without *Evaluator) *Evaluator {
		return &Evaluator{kinds, review.New(begin, policies, options.Options), review.New(begin, sparing{policies}, options.Options), without, s, options, begin}
	}
	return by(known, by(open{known}, nil))
}

// Mode is the mode by which a namespace is judged, and whether a webhook is asked there.
// Where none is, deny shows what it would say.
func (d *Evaluator) Mode(namespace string) (mode policy.Mode, governed bool) {
	known, governed := d.state.Policy().Namespace(namespace)
	switch {
	case d.options.Mode != "":
		return d.options.Mode, !d.Never(namespace)
	case governed && known.Mode != "":
		return known.Mode, true
	default:
		return policy.Deny, false
	}
}

// Never says that no webhook can be asked in a namespace, whatever label opts it in: it
// is one of the platform's own.
func (d *Evaluator) Never(namespace string) bool {
	object, ok := state.Object[*corev1.Namespace](d.state, state.Namespace, types.NamespacedName{Name: namespace})
	if !ok {
		return false
	}
	labels := map[string]string{}
	maps.Copy(labels, object.Labels)
	labels[policy.EnforceLabel] = string(policy.Deny)
	_, could := d.state.Options().Scope.ModeOf(namespace, labels)
	return !could
}

// Verdict is what admission would say, in the mode of the namespace. An Unknown for want of
// a read is about the rights of whoever asks here, so it carries the cluster's own words.
func (d *Evaluator) Verdict(ctx context.Context, request *review.Request) review.Verdict {
	if v, ok := d.despite(request.Namespace, func(open *Evaluator) review.Verdict { return open.Verdict(ctx, request) }); ok {
		return v
	}
	request.Mode, _ = d.Mode(request.Namespace)
	request.Now, request.Creator.Username = d.options.Now, d.options.Creator
	if request.Creator.Groups != nil && d.state.Policy().Tenancy(request.Namespace).Restricted {
		request.Creator.Groups = nil // a tenant can write all that a mirror Pod is known by
	}
	v := d.reviewer.Pod(ctx, d.asSent(request))
	if d.failedLocally(&v) {
		v.Kind, v.Warnings, v.Repeated = review.Unknown, v.Warnings[:len(v.Warnings)-v.Repeated], 0
	}
	if v.Kind == review.Unknown && v.Facts.Err != nil {
		v.Message = v.Facts.Err.Error()
	}
	if v.Kind == review.Denied {
		return d.unlessExempt(ctx, request, v)
	}
	if d.options.Creator == "" {
		v, _ = d.running(request, v) // of who is exempt nothing is said in a milder mode either
	}
	return v
}

// failedLocally reports whether a verdict admits a Pod despite a read that failed here but may
// succeed on the server. The Pod was not evaluated, so the verdict must not be reported as the server's.
func (d *Evaluator) failedLocally(v *review.Verdict) bool {
	if v.Kind != review.Warned || v.Facts.Err == nil {
		return false
	}
	switch v.Reason {
	case review.OwnerForbidden:
		_, refused := errors.AsType[serverRefusal](v.Facts.Err)
		return !refused && !d.options.serverCredentials && !errors.Is(v.Facts.Err, lineage.ErrNoKind)
	case review.OwnerUnreadable, review.ClassForbidden, review.ClassUnreadable:
		return true
	}
	return false
}

// by is the same Evaluator of Pods that an account creates.
func (d *Evaluator) by(account string) *Evaluator {
	asked := *d
	asked.options.Creator = account
	if d.open != nil {
		asked.open = d.open.by(account)
	}
	return &asked
}

// Anew is what admission would say of a release that were written now, in the class that it
// stands for.
func (d *Evaluator) Anew(ctx context.Context, release *lineage.Object) review.Verdict {
	if v, ok := d.despite(release.Namespace, func(open *Evaluator) review.Verdict { return open.Anew(ctx, release) }); ok {
		return v
	}
	written := &review.HelmRelease{}
	written.Metadata.Metadata = review.Metadata{Name: release.Name, UID: release.UID, OwnerReferences: release.Owners, Labels: maps.Clone(release.Labels)}
	delete(written.Metadata.Labels, policy.ClassLabel)
	if class := policy.OfRelease(release); class.Source != policy.Parent {
		written.Spec.Values = fmt.Appendf(nil, `{"affinityClass":%q}`, class.Class)
	}
	v := d.reviewer.Release(ctx, &review.ReleaseRequest{Namespace: release.Namespace, Object: written, ClassOnly: true})
	v.Facts.Release = release
	return v
}

// unlessExempt is the verdict where it rests on who creates the Pod. Whom it would spare
// is found by asking the decision itself.
func (d *Evaluator) unlessExempt(ctx context.Context, request *review.Request, v review.Verdict) review.Verdict {
	missing := d.state.Unread("", state.AffinityExemption)
	if missing != nil && !errors.Is(missing, state.ErrNotInFiles) && spares(ctx, d.sparing, request, anybody) {
		v.Kind, v.Reason = review.Unknown, CreatorUnknown
		v.Message += "; cannot determine whether an AffinityExemption covers it: " + missing.Error()
		return v
	}
	if d.options.Creator != "" {
		return v
	}
	if settled, ok := d.running(request, v); ok {
		return settled
	}
	for _, exemption := range d.state.Policy().Exemptions() {
		for _, username := range exemption.Usernames() {
			if spares(ctx, d.reviewer, request, someone(username)) {
				v.Kind, v.Reason = review.Unknown, CreatorUnknown
				v.Message += fmt.Sprintf("; admitted only if %s creates it (AffinityExemption %s)", username, exemption.Name())
				return v
			}
		}
	}
	return v
}

// spares says whether the Pod would pass by an exemption if the account created it.
func spares(ctx context.Context, reviewer *review.Reviewer, request *review.Request, account string) bool {
	asked := *request
	asked.Creator.Username = account
	verdict := reviewer.Pod(ctx, &asked)
	return verdict.Reason == review.Exempt || verdict.Reason == review.OwnerBroken && verdict.Admits()
}

// someone is an account that an exemption's username stands for.
func someone(username string) string {
	if namespace, all := strings.CutSuffix(username, ":*"); all {
		return namespace + ":any"
	}
	return username
}

// Labels is what admission would change of the Pod's derived labels.
func (d *Evaluator) Labels(ctx context.Context, request *review.Request) []review.PatchOp {
	return d.reviewer.Labels(ctx, request, slices.Concat(review.ApplicationLabels(), review.ClassLabels()))
}

// ErrNoPod says that an object's kind has no Pod.
var ErrNoPod = errors.New("it is not a Pod and has no Pod template")

// Asked are the requests that admission would see for an object, or for the Pods of its
// templates.
func (d *Evaluator) Asked(document *manifest.Document) ([]*review.Request, error) {
	requests, err := d.Requests(document)
	if err == nil && len(requests) == 0 {
		err = ErrNoPod
	}
	return requests, err
}
