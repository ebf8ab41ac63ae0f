package scan

import (
	"context"
	"slices"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// HasPodsOf reports whether an object owns an added Pod or workload, directly or through other owners. It compares
// owner references, so the object itself need not be readable.
func (sc *Scanner) HasPodsOf(ctx context.Context, evaluator *evaluate.Evaluator, owner *lineage.Object) bool {
	isOwned := func(object *lineage.Object) bool {
		return object != nil && slices.ContainsFunc(object.Owners, func(ref metav1.OwnerReference) bool {
			return ref.Name == owner.Name && schema.FromAPIVersionAndKind(ref.APIVersion, ref.Kind).GroupKind() == owner.GroupKind
		})
	}

	var previous *review.Request // the Pods of one template are adjacent, and share their request
	for _, s := range sc.inventory.Subjects {
		if s.Object.Namespace != owner.Namespace || s.Request == previous {
			continue
		}
		previous = s.Request

		subject := s.Request.Subject()
		hops := lineage.Chain(evaluator.Lineage(ctx, subject))
		if isOwned(subject) || slices.ContainsFunc(hops, func(hop lineage.Hop) bool { return isOwned(hop.Object) }) {
			return true
		}
	}
	return false
}

// Lineage follows the chain of owners of a scanned Pod or template. s is its entry in Scan.Results. Lineage returns
// the object at which the walk starts, and the outcome of the walk.
func (sc *Scanner) Lineage(ctx context.Context, evaluator *evaluate.Evaluator, s *ObjectResult) (*lineage.Object, lineage.Outcome) {
	start := s.item.Request.Subject()

	// Similar Pods share one request, so it may have the name and UID of another Pod.
	isPodRequest := s.item.Request.Template == nil
	if isPodRequest {
		start.Name = s.Object.Name
		start.UID = s.item.UID
	}
	return start, evaluator.Lineage(ctx, start)
}
