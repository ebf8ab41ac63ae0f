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
// has refused it. A new scan reads the cluster again, so it runs only if there are NodePools and a Pod fits
// nowhere.

// addNodePoolsAfter sets the NodePools of the items from the scan after applying the manifests.
func (s *previewState) addNodePoolsAfter(after *scan.Scan, items []Item) {
	for _, item := range s.findPoolCandidates(items) {
		item.NodePools = after.NodePoolsFor(item.needsNode, item.scannedObject())
	}
}

// addPresentNodePools sets the NodePools of the items from a new scan of the cluster as it is now.
func (s *previewState) addPresentNodePools(ctx context.Context, src *source.Source, items []Item, fromManifests bool) error {
	candidates := s.findPoolCandidates(items)
	if len(candidates) == 0 {
		return nil
	}

	// A manifest may remove the reason why Karpenter has refused a workload. So among the manifests, the present scan
	// describes only those of existing Pods.
	existingPods := sets.New[inventory.Object]()
	for _, d := range s.documents {
		if d.Object.UID != "" && s.existing.podUIDs.Has(d.Object.UID) {
			existingPods.Insert(inventory.ObjectOf(d))
		}
	}
	isScanned := func(item *Item) bool { return !fromManifests || existingPods.Has(item.workload) }

	namespaces := sets.New[string]()
	for _, item := range candidates {
		if isScanned(item) {
			namespaces.Insert(item.Object.Namespace)
		}
	}
	present, err := s.scanPresent(ctx, src, sets.List(namespaces))
	if err != nil {
		return err
	}

	var newObject inventory.Object // stands for nothing in the scan
	for _, item := range candidates {
		if isScanned(item) {
			item.NodePools = present.NodePoolsFor(item.needsNode, item.scannedObject())
		} else {
			item.NodePools = present.NodePoolsFor(item.needsNode, newObject)
		}
	}
	return nil
}

// findPoolCandidates returns the items that a new node of a NodePool could help.
func (s *previewState) findPoolCandidates(items []Item) (candidates []*Item) {
	if s.Count(state.NodePool) == 0 {
		return nil
	}
	for i := range items {
		if items[i].needsNode != nil {
			candidates = append(candidates, &items[i])
		}
	}
	return candidates
}

// scannedObject returns the object under which a scan knows the item: its workload, or else the Pod itself.
func (i *Item) scannedObject() inventory.Object {
	return cmp.Or(i.workload, inventory.Object(i.Object))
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
