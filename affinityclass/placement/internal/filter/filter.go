// Package filter is yes or no for one node: one file a plugin, named as in
// kube-scheduler, each with PreFilter and Filter. A plugin knows no other; adding one is
// adding a file and a row. It reads package cluster, changes nothing, and is pure.
package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// Plugin is one rule of yes or no for a node, as of kube-scheduler. It is made for one
// Pod, keeps what it read before it looks at nodes, and knows no other plugin.
type Plugin interface {
	// PreFilter reads what the rule needs of the overlay, once for all nodes; those
	// given are still candidates. False skips the rule: it passes every node.
	PreFilter(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool
	// Filter says why the node is dropped; nil when it is not.
	Filter(n *cluster.NodeInfo) *Reason
}

// PreFilterExtensions are those of a rule that depends on other Pods.
type PreFilterExtensions interface {
	// Concerns says whether a Pod bears upon the rule, wherever it is placed.
	Concerns(p *cluster.Placed) bool
	// AddPod counts a Pod that concerns the rule and is placed after PreFilter.
	// RemovePod takes it back; the Pod still has its node.
	AddPod(p *cluster.Placed)
	RemovePod(p *cluster.Placed)
	// Relax supposes that others that concern the rule land where they help most.
	// AddPod may not follow.
	Relax(others []*cluster.Placed)
}

// Row is a plugin by the name that previews show, and by that of kube-scheduler, which one of
// ours has not.
type Row struct {
	Name, Known string
	Plugin
}

// Plugins are the filters in order, a new plugin in each. What the binary value of a Pod
// requires is judged last.
func Plugins(c *cluster.Cycle) []Row {
	if c.Pod.Kind == podinfo.Machine {
		return []Row{
			{StageNodeName, "", &nodeName{}}, {"node_ready", "", &nodeReady{}}, {StageUnschedulable, "", &nodeUnschedulable{}},
			{"architecture", "", &architecture{}}, {StageNodeSelector, "", &nodeAffinity{}}, {StageTaints, "", &taintToleration{}},
			{"cpu_pinning", "", &cpuPinning{}}, {StageResources, "", &nodeResourcesFit{}},
			{StageAffinity, "", &podAffinity{}}, {StageAntiAffinity, "", &podAntiAffinity{}}, {StageSpread, "", &podTopologySpread{}},
		}
	}
	rows := append(ofNode(),
		Row{StageResources, "NodeResourcesFit", &nodeResourcesFit{}},
		Row{StageHostPorts, "NodePorts", &nodePorts{}},
		Row{"volume_restrictions", "VolumeRestrictions", &volumeRestrictions{}},
		Row{StageVolumeLimits, "NodeVolumeLimits", &nodeVolumeLimits{}},
		Row{StageVolumeBinding, "VolumeBinding", &volumeBinding{}},
		Row{StageVolumeZone, "VolumeZone", &volumeZone{}},
		Row{StageDevices, "DynamicResources", &dynamicResources{}},
		Row{StageSpread, "PodTopologySpread", &podTopologySpread{}},
		Row{StageAffinity, "InterPodAffinity", &podAffinity{}},
		Row{StageAntiAffinity, "InterPodAffinity", &podAntiAffinity{}},
		Row{StageTags, "", &nodeTags{}},
	)
	if len(c.Pod.Features) > 0 {
		rows = append(rows, Row{"declared_features", "NodeDeclaredFeatures", &nodeDeclaredFeatures{}})
	}
	rows = slices.DeleteFunc(rows, func(row Row) bool { return c.Profile.Disabled[row.Known] })
	if c.Pod.Unreadable != nil || c.Pod.Unranked != nil {
		rows = append(rows, Row{"readable", "", &readable{}})
	}
	return rows
}

func ofNode() []Row {
	return []Row{
		{StageNodeName, "NodeName", &nodeName{}},
		{StageUnschedulable, "NodeUnschedulable", &nodeUnschedulable{}},
		{StageNodeSelector, "NodeAffinity", &nodeAffinity{}},
		{StageTaints, "TaintToleration", &taintToleration{}},
	}
}

// WithQuotas are the rules, and last the quotas, which hold for every node alike.
func WithQuotas(c *cluster.Cycle) []Row {
	rows := Plugins(c)
	if len(c.QuotasOf(c.Pod)) > 0 {
		rows = append(rows, Row{StageQuota, "", &resourceQuota{}})
	}
	return rows
}

// OfTags are those that bear on what a binary value requires: of the node alone, and
// last the tags.
func OfTags() []Row { return append(ofNode(), Row{StageTags, "", &nodeTags{}}) }

// Capacity are the plugins that judge the resources of nodes.
func Capacity(c *cluster.Cycle, nodes []*cluster.NodeInfo) []Row {
	return Asked(c, []Row{{Plugin: &nodeResourcesFit{}}, {Plugin: &cpuPinning{}}, {Plugin: &nodeVolumeLimits{}}}, nodes)
}

// Asked are those of some plugins whose PreFilter finds something to judge.
func Asked(c *cluster.Cycle, rows []Row, nodes []*cluster.NodeInfo) []Row {
	return slices.DeleteFunc(rows, func(row Row) bool { return !row.PreFilter(c, nodes) })
}

// Stage is one filter and the nodes it dropped. Without Explain a node is
// dropped by its first failing stage alone.
type Stage struct {
	Name      string
	Remaining int    // nodes left after this stage and all before
	Dropped   []Drop // sorted by node
}

// Drop is a node and why a stage dropped it.
type Drop struct {
	Node   string
	Reason *Reason
}

// Run passes nodes through the stages, until none is left. A node is dropped by the first
// stage that refuses it; where whole is asked for, every stage judges every node.
func Run(c *cluster.Cycle, rows []Row, nodes []*cluster.NodeInfo, whole bool) ([]Stage, []*cluster.NodeInfo) {
	var found []Stage
	left := nodes
	c.Spend(len(nodes) * c.Pod.FilterSteps())
	for _, row := range rows {
		asked := row.PreFilter(c, left)
		if !c.Spend(len(left) * c.NodeSteps) {
			return nil, nil
		}
		c.NodeSteps = 0
		if len(left) == 0 && !whole {
			continue // what the others had to do without is told all the same
		}
		stage := Stage{Name: row.Name}
		if asked {
			left, stage.Dropped = drop(c, row, left)
			c.Spend(len(stage.Dropped) * podinfo.DropSteps)
		}
		if asked && whole {
			_, stage.Dropped = drop(c, row, nodes)
		}
		stage.Remaining = len(left)
		found = append(found, stage)
	}
	return found, left
}

// commonRule is how long the text of a reason may be at no cost, in bytes.
const commonRule = 256

// manyDropped are enough nodes to guess how many of the others will follow, with a quarter to spare.
const manyDropped = 64

// drop tells the nodes that pass a plugin from the others.
func drop(c *cluster.Cycle, row Row, nodes []*cluster.NodeInfo) (kept []*cluster.NodeInfo, dropped []Drop) {
	from, plugin := 0, row.Plugin // those from here on have passed, and are not among the kept yet
	for i, n := range nodes {
		if c.Exhausted() {
			return nil, nil
		}
		reason := plugin.Filter(n)
		if reason == nil {
			continue
		}
		if kept == nil {
			kept = make([]*cluster.NodeInfo, 0, len(nodes))
		}
		if last := len(dropped) - 1; last < 0 || dropped[last].Reason != reason {
			c.Spend(max(0, len(reason.Rule)-commonRule) / 4) // it is held, and may repeat anything of the Pod
		}
		if len(dropped) == manyDropped { // append would leave four times as much behind
			dropped = slices.Grow(dropped, min(i, manyDropped*5/4)*(len(nodes)-i)/i)
		}
		reason.Stage = row.Name
		kept, dropped, from = append(kept, nodes[from:i]...), append(dropped, Drop{n.Name, reason}), i+1
	}
	if dropped == nil {
		return nodes, nil
	}
	return append(kept, nodes[from:]...), dropped
}

// First is why the first plugin that drops a node does; nil when none does.
func First(rows []Row, n *cluster.NodeInfo) *Reason {
	for _, row := range rows {
		if reason := row.Filter(n); reason != nil {
			reason.Stage = row.Name
			return reason
		}
	}
	return nil
}

// Unfit is why a node is none for a Pod that is on it, by what the node is: labels that it
// selects and the node has no more, and taints that put out whoever does not tolerate them.
func Unfit(c *cluster.Cycle, n *cluster.NodeInfo) []*Reason {
	bare := n.Clone()
	bare.Taints = podinfo.Untolerated(n.Taints, nil, v1.TaintEffectNoExecute)
	rows := []Row{{StageNodeSelector, "", &nodeAffinity{}}, {StageTaints, "", &taintToleration{}}}
	if c.Pod.Kind == podinfo.Machine {
		rows = append(rows, Row{"architecture", "", &architecture{}})
	}
	var reasons []*Reason
	for _, row := range Asked(c, rows, nil) {
		if reason := First([]Row{row}, bare); reason != nil {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}
