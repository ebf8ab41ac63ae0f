package outage

import (
	"slices"
	"time"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file maintains status.outage of the NamespaceAffinities, which is the parameter of the admission policy of release
// 0.16.0. Delete it in the release after 0.17.0.
//
// A rollback restores that policy at once, but its leader only later. In between, cert-manager may not have filled the
// caBundle of the restored webhooks yet. Without a parameter, every Pod would then be admitted unchecked.

// expired turns off the copy of that policy in our chart, but not the original. A field that 0.16.0 does not know would not
// do: its leader would leave that field in place, so the next upgrade would start without any policy.
var expired = metav1.NewTime(time.Unix(0, 0))

// PreviousOutage implements reconcile.NamespaceAffinities.Outage, and is safe for concurrent use. Until Run has published
// the new parameter, it keeps what a leader of 0.16.0 has stored.
func (p *Planner) PreviousOutage(namespace string, stored *v1alpha1.NamespaceOutage) *v1alpha1.NamespaceOutage {
	waiting := p.waitAfterRollback.Load()
	switch {
	case waiting == nil:
		return stored
	case waiting.Has(namespace):
		return &v1alpha1.NamespaceOutage{UsesClasses: true, WaitUntil: expired}
	}
	return nil
}

// prepareRollback records the namespaces in which a published Outage makes no exception.
func (p *Planner) prepareRollback(namespaces []*corev1.Namespace, published settings.Outage) {
	waiting := sets.New[string]()
	for _, namespace := range namespaces {
		waiting.Insert(namespace.Name)
	}
	waiting.Delete(slices.Concat(published.Skipped, published.NeededNamespaces())...)
	p.waitAfterRollback.Store(&waiting)
}
