package preview

import (
	"cmp"
	"context"
	"sync"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/version"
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
	checker.Version = sync.OnceValues(func() (*version.Version, error) { return source.KubernetesVersion(s.cluster, s.State) })
	for _, d := range s.documents {
		checker.Applied = append(checker.Applied, *d)
	}

	checker.Accounts, checker.ListPods = s.storedObjects(source.ServiceAccount), src.ListWorkloadsInFiles()
	if s.cluster != nil {
		checker.ListPods = s.cluster.Objects().List
	}
	return checker
}

// storedObjects returns the objects of the cluster, or those of one kind in the snapshot.
func (s *previewState) storedObjects(kind schema.GroupKind) inventory.Objects {
	if s.cluster != nil {
		return s.cluster.Objects()
	}
	return inventory.FileObjects{kind: s.model.Owners.Find(func(o *lineage.Object) bool { return o.GroupKind == kind })}
}

// checkAdmission records in the requests of a document that the API server would reject them. If that is
// unknown, it records that too, and returns an error.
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
			admission.Unread = append(admission.Unread, result.Unread)
		}
	}
	return result.Err
}
