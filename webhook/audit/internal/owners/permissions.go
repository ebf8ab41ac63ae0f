package owners

import (
	"context"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// WithServerPermissions wraps begin so that reading an owner fails if the server may not read its
// kind. refusal returns the server's error for such a kind, and nil for any other. If refusal itself
// is nil, no kind is refused.
func WithServerPermissions(begin review.Begin, refusal func(schema.GroupKind) error) review.Begin {
	if refusal == nil {
		return begin
	}
	return func(namespace string) review.Reads {
		reads := begin(namespace)
		return restrictedReads{reads: reads, get: reads, refusal: refusal}
	}
}

// restrictedReads fails the reads of refused kinds and passes the others through.
type restrictedReads struct {
	reads   review.Reads   // kept for its Live method
	get     lineage.Getter // serves Get: either reads or reads.Live()
	refusal func(schema.GroupKind) error
}

func (p restrictedReads) Live() lineage.Getter {
	return restrictedReads{reads: p.reads, get: p.reads.Live(), refusal: p.refusal}
}

func (p restrictedReads) Get(ctx context.Context, ref lineage.Ref) (*lineage.Object, error) {
	if err := p.refusal(ref.GroupKind); err != nil {
		return nil, RefusalError{err, ref.GroupKind}
	}
	return p.get.Get(ctx, ref)
}

// RefusalError is an error that the server would get too.
type RefusalError struct {
	error
	Kind schema.GroupKind
}

func (e RefusalError) Unwrap() error { return e.error }
