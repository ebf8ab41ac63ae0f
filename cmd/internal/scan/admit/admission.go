package admit

import (
	"github.com/cozystack/affinityclass/cmd/internal/scan/internal/nodelimit"
	"github.com/cozystack/affinityclass/cmd/internal/scan/inventory"
)

// Admission is the output of the admit stage: what admission would do with every Pod and template of a scan.
type Admission struct {
	Cluster   *inventory.Cluster
	Inventory *inventory.Inventory
	Items     []*Item // the templates by kind, and then the Pods
	Workloads []*Workload
	Storage   []Storage
}

// Storage is a workload of which only the volumes are checked, such as the StatefulSet of an operator. It has no entry in
// Workloads, because the resource that controls it stands for it there.
type Storage struct {
	Item       *Item     // it has no Workload
	Controller *Workload // its topmost controller; nil if that was not scanned
}

// LimitOf returns the nodes to which the policy limits the next Pod of a Pod or template.
func (r *Admission) LimitOf(it *Item) nodelimit.Limit {
	return r.Cluster.LimitOf(it.Object.Namespace, it.Current().Review.Verdict)
}
