package source

import (
	"context"
	"sync"

	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// WorkloadLister lists complete Pods and built-in workloads.
type WorkloadLister func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error

// ListWorkloadsInFiles returns a WorkloadLister for a snapshot. A loaded snapshot has only the fields that affect
// scheduling, and few commands need more. The lister therefore reads the files again when it is first called.
func (s *Source) ListWorkloadsInFiles() WorkloadLister {
	quiet := s.WithoutWarnings()
	read := sync.OnceValues(func() (inventory.FileObjects, error) {
		objects := inventory.FileObjects{}
		return objects, quiet.EachDocument(func(d *manifest.Document) error {
			if kind := d.Object.GroupKind; kind == state.Pod || workload.Path(kind) != "" {
				objects.Add(d)
			}
			return nil
		})
	})

	return func(ctx context.Context, kind schema.GroupKind, namespace string, visit func(*manifest.Document) error) error {
		objects, err := read()
		if err != nil {
			return err
		}
		return objects.List(ctx, kind, namespace, visit)
	}
}

// ListWorkloads returns a WorkloadLister for the cluster or the snapshot.
func (in *Inventory) ListWorkloads() WorkloadLister {
	if in.isSnapshot() {
		return in.source.ListWorkloadsInFiles()
	}
	return in.Cluster.Objects().List
}
