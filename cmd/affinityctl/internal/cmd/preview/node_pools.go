package preview

import (
	"cmp"
	"context"

	"k8s.io/apimachinery/pkg/util/sets"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/scan"
	"github.com/cozystack/affinityclass/cmd/internal/scan/evaluate"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// This file asks a scan which NodePools may add a node. The scan also knows the volumes of a Pod, and whether Karpenter
// has refused it. It reads the cluster again, so it runs only if there are NodePools and a Pod fits nowhere.

// addNodePools sets the NodePools of the items. Call it after scanStored.
func (s *previewState) addNodePools(ctx context.Context, src *source.Source, items []Item, fromManifests bool) (err error) {
	// A manifest may cure a refusal. So the present scan describes only that of an existing Pod.
	existingPods := sets.New[inventory.Object]()
	for _, d := range s.documents {
		if d.Object.UID != "" && s.existing.podUIDs.Has(d.Object.UID) {
			existingPods.Insert(inventory.ObjectOf(d))
		}
	}

	workloads := map[*Item]inventory.Object{}
	namespaces := sets.New[string]()
	for i := range items {
		item := &items[i]
		switch {
		case item.needsNode == nil:
		case !fromManifests, existingPods.Has(item.workload), s.afterChange != nil:
			workloads[item] = cmp.Or(item.workload, inventory.Object(item.Object))
			namespaces.Insert(item.Object.Namespace)
		default:
			workloads[item] = inventory.Object{}
		}
	}
	if len(workloads) == 0 || s.Count(state.NodePool) == 0 {
		return nil
	}

	scanned := s.afterChange
	if scanned == nil {
		if scanned, err = s.scanPresent(ctx, src, sets.List(namespaces)); err != nil {
			return err
		}
	}
	for item, object := range workloads {
		item.NodePools = scanned.NodePoolsFor(item.needsNode, object)
	}
	return nil
}

// scanPresent scans the namespaces as they are now, with their Events.
func (s *previewState) scanPresent(ctx context.Context, src *source.Source, namespaces []string) (*scan.Scan, error) {
	in, err := src.WithoutWarnings().OpenInventory(ctx, source.InventoryOptions{}, evaluate.Options{Running: true})
	if err != nil {
		return nil, err
	}

	for _, namespace := range namespaces {
		if !s.isSnapshot() { // a snapshot is loaded whole, and need not have the Namespace
			err = in.LoadPolicy(ctx, namespace)
		}
		if err := cmp.Or(err, in.LoadWorkloads(ctx, namespace)); err != nil {
			return nil, err
		}
	}
	return in.Scan(ctx, in.Evaluator)
}
