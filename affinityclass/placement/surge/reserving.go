package surge

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/types"
)

// Reserving returns the placeholder for a drain without auditing it. It returns nil if there is
// nothing to reserve or a resource cannot be reserved.
func Reserving(q *Question) (*v1.Pod, error) {
	a, err := newAuditor(q)
	if err != nil {
		return nil, err
	}
	a.constrainPlaceholder()
	reservation := Reserve(a.candidate, q.Mode)
	if !reservation.Reserves() {
		return nil, nil
	}
	return a.placeholder.Pod(a.candidate, reservation)
}

// Key returns the namespace and name of the placeholder for a node.
func (p *Placeholder) Key(node string) types.NamespacedName {
	return types.NamespacedName{Namespace: p.Namespace, Name: placeholderName(node)}
}
