package evaluate

import (
	"context"
	"errors"
	"slices"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/internal/scan/owners"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/namedclass"
	"github.com/cozystack/affinityclass/webhook/review"
)

// IgnoredClass is a class that does not reach a Pod, because the server may not read one of the Pod's owners.
type IgnoredClass struct {
	Class     string
	NamedBy   *lineage.Object        // an owner or a release
	Forbidden []schema.GroupResource // of the owners that the server may not read
}

// FindIgnoredClass follows the owners of a Pod or template with the caller's own permissions, and returns the class
// that the server's verdict lacks. It returns nil if there is none, or if the caller may not read those owners either.
func (e *Evaluator) FindIgnoredClass(ctx context.Context, request *review.Request, v *review.Verdict) *IgnoredClass {
	if e.Options.CheckOwnerKind == nil {
		return nil
	}

	// The server misses nothing unless a forbidden read ends its walk.
	subject := e.requestSeenByServer(request).Subject()
	unread, _ := e.Lineage(ctx, subject).(lineage.Unknown)
	if !errors.Is(unread.Err, lineage.ErrForbidden) {
		return nil
	}

	outcome := lineage.Trace(ctx, subject, e.beginAsCaller(subject.Namespace))
	branches := []lineage.Outcome{outcome}
	if ambiguous, ok := outcome.(lineage.Ambiguous); ok {
		branches = nil
		for _, branch := range ambiguous.Branches {
			branches = append(branches, branch)
		}
	}

	for _, branch := range branches {
		ignored := missedClass(branch, request, v)
		ignored.Forbidden = e.forbiddenResources(lineage.Chain(branch))
		if ignored.Class != "" && len(ignored.Forbidden) > 0 {
			return &ignored
		}
	}
	return nil
}

// missedClass returns the class that the owners or releases on a walk give a Pod, unless the verdict has it. It has
// it if an operator copies the annotation to an object that the server can read.
func missedClass(outcome lineage.Outcome, request *review.Request, v *review.Verdict) IgnoredClass {
	hops := lineage.Chain(outcome)
	for _, hop := range hops {
		isRelease := hop.Object != nil && hop.Object.GroupKind == lineage.HelmRelease
		if isRelease && policy.OfRelease(hop.Object).Class != "" {
			return IgnoredClass{Class: policy.OfRelease(hop.Object).Class, NamedBy: hop.Object}
		}
	}

	_, isIncomplete := outcome.(lineage.Unknown)
	chain := namedclass.Chain{Owners: namedclass.OwnersOn(hops), Incomplete: isIncomplete, Host: request.Pod.MayBeNodeAgent()}
	named := namedclass.Find(request.Pod.Metadata.Annotations, chain)
	arrives := slices.Contains(v.Facts.Classes, named.Class) && !v.Facts.DefaultClass
	if arrives || named.Owner == nil {
		return IgnoredClass{}
	}
	return IgnoredClass{Class: named.Class, NamedBy: named.Owner}
}

// forbiddenResources returns the resources of the owners on a walk that the server may not read.
func (e *Evaluator) forbiddenResources(hops []lineage.Hop) (resources []schema.GroupResource) {
	for _, owner := range namedclass.OwnersOn(hops) {
		forbidden, ok := errors.AsType[owners.ForbiddenKindError](e.Options.CheckOwnerKind(owner.GroupKind))
		if ok && !slices.Contains(resources, forbidden.Resource) {
			resources = append(resources, forbidden.Resource)
		}
	}
	return resources
}
