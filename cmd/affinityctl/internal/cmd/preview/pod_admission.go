package preview

import (
	"cmp"
	"context"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/change"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
	"github.com/cozystack/affinityclass/lineage"
)

// This file applies Pod Security and the lookup of ServiceAccounts to the previewed Pods.

// newAdmissionChecker returns the checker for s.documents.
func (s *previewState) newAdmissionChecker(src *source.Source) *change.AdmissionChecker {
	checker := &change.AdmissionChecker{}
	for _, d := range s.documents {
		checker.Applied = append(checker.Applied, *d)
	}

	if s.cluster != nil {
		checker.Accounts, checker.ListPods = s.cluster.Objects(), s.cluster.Objects().List
		return checker
	}

	accounts := inventory.FileObjects{}
	accounts[source.ServiceAccount] = s.model.Owners.Find(func(o *lineage.Object) bool { return o.GroupKind == source.ServiceAccount })
	checker.Accounts, checker.ListPods = accounts, src.ListWorkloadsInFiles()
	return checker
}

// checkAdmission records in the requests of a document that the API server would reject them. If it cannot read
// their ServiceAccount, it records that too, and returns an error.
func (s *previewState) checkAdmission(ctx context.Context, checker *change.AdmissionChecker, d *manifest.Document, requests []*placement.Request) error {
	var labels map[string]string
	if namespace, exists := state.Object[*corev1.Namespace](s.State, state.Namespace, client.ObjectKey{Name: d.Object.Namespace}); exists {
		labels = namespace.Labels
	}
	var stored []*manifest.Document
	if isBuiltInWorkload(d.Object.GroupKind) {
		stored, _ = s.findStoredVersion(ctx, d.Object) // without it, the workload is checked as a new one
	}

	result := checker.Check(ctx, cmp.Or(stored...), d, labels)
	for _, request := range requests {
		admission := &request.Admission
		admission.Rejected = cmp.Or(admission.Rejected, result.Rejection.Problem)
		if result.Err != nil {
			admission.Unread = append(admission.Unread, "ServiceAccount "+result.UnreadAccount)
		}
	}
	if result.Err != nil {
		return fmt.Errorf("cannot determine whether ServiceAccount %s exists: %w", result.UnreadAccount, result.Err)
	}
	return nil
}
