package owners

import (
	"context"
	"fmt"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// This file wraps a review.Begin, which is the function that gives each admission review its reader of owners.
// affinityctl reads with the user's RBAC permissions, so it has to imitate the reads that would fail on the server.

// WithServerPermissions wraps begin so that reading an owner fails if the server may not read its
// kind. refusal returns the server's error for such a kind, and nil for any other. If refusal itself
// is nil, no kind is refused.
func WithServerPermissions(begin review.Begin, refusal func(schema.GroupKind) error) review.Begin {
	if refusal == nil {
		return begin
	}
	return Intercept(begin, func(ctx context.Context, ref lineage.Ref, next lineage.Getter) (*lineage.Object, error) {
		if err := refusal(ref.GroupKind); err != nil {
			return nil, RefusalError{err, ref.GroupKind}
		}
		return next.Get(ctx, ref)
	})
}

// Interceptor answers the read of an owner, or passes it to next.
type Interceptor func(ctx context.Context, ref lineage.Ref, next lineage.Getter) (*lineage.Object, error)

// Intercept wraps begin so that get serves both its cached and its live reads.
func Intercept(begin review.Begin, get Interceptor) review.Begin {
	return func(namespace string) review.Reads {
		reads := begin(namespace)
		return interceptedReads{reads: reads, next: reads, get: get}
	}
}

type interceptedReads struct {
	reads review.Reads   // kept for its Live method
	next  lineage.Getter // either reads or reads.Live()
	get   Interceptor
}

func (r interceptedReads) Live() lineage.Getter {
	return interceptedReads{reads: r.reads, next: r.reads.Live(), get: r.get}
}

func (r interceptedReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	return r.get(ctx, ref, r.next)
}

// RefusalError is an error that the server would get too.
type RefusalError struct {
	error
	Kind schema.GroupKind
}

func (e RefusalError) Unwrap() error { return e.error }

// ForbiddenKindError says that the server's RBAC permissions do not cover a kind.
type ForbiddenKindError struct {
	Kind     schema.GroupKind
	Resource schema.GroupResource
}

func (e ForbiddenKindError) Error() string {
	return fmt.Sprintf("its owner's kind %s is %v to the affinity webhook; ask the platform admin to add it to the chart value extraOwnerKinds", e.Kind, lineage.ErrForbidden)
}

func (ForbiddenKindError) Unwrap() error { return lineage.ErrForbidden }
