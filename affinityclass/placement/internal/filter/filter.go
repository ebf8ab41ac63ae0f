package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
	"github.com/cozystack/affinityclass/affinityclass/taints"
)

// Plugin is one filter rule. An instance serves one Pod and keeps the state computed by PreFilter.
type Plugin interface {
	// PreFilter computes the state that Filter needs. The nodes are the remaining candidates. It
	// returns false if every node passes, so that Filter can be skipped.
	PreFilter(c *cluster.Cycle, nodes []*cluster.NodeInfo) bool
	// Filter returns the reason for dropping the node, or nil if the node passes.
	Filter(n *cluster.NodeInfo) *Reason
}

// quickPlugin is implemented by plugins that can test a node much faster than they can explain why it fails.
type quickPlugin interface {
	// passes reports whether Filter would return nil.
	passes(n *cluster.NodeInfo) bool
}

// PreFilterExtensions is implemented by plugins whose result depends on other Pods.
type PreFilterExtensions interface {
	// Concerns reports whether p can affect the result on any node.
	Concerns(p *cluster.Placed) bool
	// AddPod updates the state for a relevant Pod that was placed after PreFilter. RemovePod undoes
	// that, and needs p.Node to still be set.
	AddPod(p *cluster.Placed)
	RemovePod(p *cluster.Placed)
	// Relax assumes that the other relevant Pods are placed where they help most. AddPod must not
	// be called afterwards.
	Relax(others []*cluster.Placed)
}

// Row is a plugin with its stage name (Name) and its kube-scheduler plugin name (SchedulerName), if
// it has one.
type Row struct {
	Name, SchedulerName string
	Plugin
}

// Passes reports whether a node passes the plugin, without finding out why it fails.
func (r Row) Passes(n *cluster.NodeInfo) bool {
	if plugin, ok := r.Plugin.(quickPlugin); ok {
		return plugin.passes(n)
	}
	return r.Filter(n) == nil
}

// Plugins returns new instances of the filters for the request, in evaluation order. Binary
// affinity comes after the standard filters.
func Plugins(c *cluster.Cycle) []Row {
	if c.Pod.Kind == podinfo.Machine {
		return machinePlugins(c)
	}

	const mostRows = 20 // so that the slice is allocated once
	rows := append(appendNodePropertyPlugins(make([]Row, 0, mostRows)),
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

	// The kubelet's checks come last, so that they see the nodes that the scheduler may choose.
	object := c.Pod.Pod // the API object that the request was built from
	if object != nil && object.Spec.OS != nil {
		rows = append(rows, Row{StageOS, "", &nodeOS{}})
	}
	runtimePlugin := runtimeFeaturesOf(object) // zero if the Pod needs no feature of the container runtime
	if runtimePlugin != (runtimeFeatures{}) {
		rows = append(rows, Row{StageRuntime, "", runtimePlugin})
	}

	// A Pod that sets spec.nodeName skips the scheduler, so the scheduler's profile does not apply to it.
	if c.Pod.BypassesScheduler() {
		rows = slices.DeleteFunc(rows, func(row Row) bool { return onlyScheduler[row.Name] })
	} else {
		rows = slices.DeleteFunc(rows, func(row Row) bool { return c.Profile.Disabled[row.SchedulerName] })

		// Unreadable and Unranked are the errors of terms that the scheduler cannot parse.
		hasInvalidTerm := c.Pod.Unreadable != nil || c.Pod.Unranked != nil
		if hasInvalidTerm {
			rows = append(rows, Row{"readable", "", &validTerms{}})
		}
	}

	// A Pod that admission rejects is never created, so that reason goes before all others.
	if c.Pod.Admission.Rejected != "" {
		rows = slices.Insert(rows, 0, Row{StageAdmission, "", &admission{}})
	}
	return rows
}

// ExtensionsOf returns the plugins whose PreFilter depends on other Pods.
func ExtensionsOf(rows []Row) []PreFilterExtensions {
	extensions := make([]PreFilterExtensions, 0, 4)
	for _, row := range rows {
		if extension, ok := row.Plugin.(PreFilterExtensions); ok {
			extensions = append(extensions, extension)
		}
	}
	return extensions
}

// machinePlugins returns the filters for a Kairon Machine (a virtual machine).
func machinePlugins(c *cluster.Cycle) []Row {
	rows := []Row{
		{StageNodeName, "", &nodeName{}},
		{"node_ready", "", &nodeReady{}},
		{StageUnschedulable, "", &nodeUnschedulable{}},
		{"architecture", "", &architecture{}},
		{StageNodeSelector, "", &nodeAffinity{}},
		{StageTaints, "", &taintToleration{}},
		{"cpu_pinning", "", &cpuPinning{}},
		{StageResources, "", &nodeResourcesFit{}},
		{StageAffinity, "", &podAffinity{}},
		{StageAntiAffinity, "", &podAntiAffinity{}},
		{StageSpread, "", &podTopologySpread{}},
	}
	if anyNodeHas(c, capableLabel) {
		const indexOfArchitecture = 3
		rows = slices.Insert(rows, indexOfArchitecture, Row{"capable", "", &capable{}})
	}
	return rows
}

// onlyScheduler holds the stages that do not apply to a Pod that bypasses the scheduler. The
// kubelet repeats the other checks, or fails to start the Pod.
var onlyScheduler = map[string]bool{StageUnschedulable: true, StageSpread: true, StageAffinity: true, StageAntiAffinity: true}

func appendNodePropertyPlugins(rows []Row) []Row {
	return append(rows,
		Row{StageNodeName, "NodeName", &nodeName{}},
		Row{StageUnschedulable, "NodeUnschedulable", &nodeUnschedulable{}},
		Row{StageNodeSelector, "NodeAffinity", &nodeAffinity{}},
		Row{StageTaints, "TaintToleration", &taintToleration{}},
	)
}

// WithQuotas returns Plugins followed by the quota filter, if a quota applies.
func WithQuotas(c *cluster.Cycle) []Row {
	rows := Plugins(c)
	if len(c.QuotasOf(c.Pod)) > 0 {
		rows = append(rows, Row{StageQuota, "", &resourceQuota{}})
	}
	return rows
}

// BinaryAffinityPlugins returns the filters on node properties followed by the binary affinity
// filter.
func BinaryAffinityPlugins() []Row {
	return append(appendNodePropertyPlugins(nil), Row{StageTags, "", &nodeTags{}})
}

// CapacityPlugins returns the filters that check node capacity, after running their PreFilter.
func CapacityPlugins(c *cluster.Cycle, nodes []*cluster.NodeInfo) []Row {
	return RunPreFilters(c, []Row{{Plugin: &nodeResourcesFit{}}, {Plugin: &cpuPinning{}}, {Plugin: &nodeVolumeLimits{}}}, nodes)
}

// RunPreFilters runs PreFilter on each plugin and returns those that apply.
// It reuses the memory of rows, so the caller must use only the returned slice.
func RunPreFilters(c *cluster.Cycle, rows []Row, nodes []*cluster.NodeInfo) []Row {
	return slices.DeleteFunc(rows, func(row Row) bool { return !row.PreFilter(c, nodes) })
}

// Stage is one filter and the nodes it dropped. Without Explain, a node appears only in the first
// stage that it fails.
type Stage struct {
	Name      string
	Remaining int    // nodes left after this and all earlier stages
	Dropped   []Drop // sorted by node
}

// Drop is a node and the reason why a stage dropped it.
type Drop struct {
	Node   string
	Reason *Reason
}

// Options configures Run.
type Options struct {
	// Explain makes every stage evaluate every node. Otherwise a node is evaluated only until its first failure.
	Explain bool
	// SkipReasons leaves Stage.Dropped empty, which saves most of the work for a node that fails.
	SkipReasons bool
}

// Run passes nodes through the filters and returns the stages and the remaining nodes.
// It returns nil if the step limit is exceeded.
// Source: findNodesThatFitPod of k8s.io/kubernetes/pkg/scheduler, v1.37.2.
func Run(c *cluster.Cycle, rows []Row, nodes []*cluster.NodeInfo, options Options) ([]Stage, []*cluster.NodeInfo) {
	c.Spend(len(nodes) * c.Pod.FilterSteps())

	var stages []Stage
	remaining := nodes
	for _, row := range rows {
		// PreFilter adds the plugin's cost for one node to c.NodeSteps. Charge it, and reset it for the next.
		applies := row.PreFilter(c, remaining)
		if !c.Spend(len(remaining) * c.NodeSteps) {
			return nil, nil
		}
		c.NodeSteps = 0
		if len(remaining) == 0 && !options.Explain {
			continue // keep running PreFilter, which records unloaded kinds and unmodelled features
		}

		stage := Stage{Name: row.Name}
		if applies && options.SkipReasons {
			remaining = row.keepPassing(remaining)
		} else if applies {
			remaining, stage.Dropped = partitionNodes(c, row, remaining)
			c.Spend(len(stage.Dropped) * podinfo.DropSteps)
			// To explain, replace the list with every node that fails this stage, even if an earlier one dropped it.
			if options.Explain {
				_, stage.Dropped = partitionNodes(c, row, nodes)
			}
		}
		stage.Remaining = len(remaining)
		stages = append(stages, stage)
	}
	return stages, remaining
}

// freeRuleBytes is the length up to which a reason's text costs no steps.
const freeRuleBytes = 256

// dropSampleSize is the number of dropped nodes after which the total is estimated, to size the
// slice once.
const dropSampleSize = 64

// partitionNodes splits nodes into those that pass the plugin and those that do not. It allocates nothing
// if all nodes pass.
func partitionNodes(c *cluster.Cycle, row Row, nodes []*cluster.NodeInfo) (kept []*cluster.NodeInfo, dropped []Drop) {
	plugin := row.Plugin
	uncopied := 0 // nodes[uncopied:i] passed but are not in kept yet
	for i, n := range nodes {
		if c.Exhausted() {
			return nil, nil
		}
		reason := plugin.Filter(n)
		if reason == nil {
			continue
		}
		reason.Stage = row.Name

		// The preview retains the text of each distinct reason, which can quote large parts of the Pod.
		// So charge steps for a long text, except if the node shares its Reason with the previous one.
		sameAsPrevious := len(dropped) > 0 && dropped[len(dropped)-1].Reason == reason
		if !sameAsPrevious {
			const bytesPerStep = 4
			c.Spend(max(0, len(reason.Rule)-freeRuleBytes) / bytesPerStep)
		}

		// Grow the slice once, because repeated growth by append would create four times as much garbage.
		// Assume that the other nodes fail at the rate of the first i, plus a quarter, but at most at 100%.
		if len(dropped) == dropSampleSize {
			paddedDrops := min(i, dropSampleSize*5/4)
			nodesLeft := len(nodes) - i
			dropped = slices.Grow(dropped, nodesLeft*paddedDrops/i)
		}
		dropped = append(dropped, Drop{Node: n.Name, Reason: reason})

		if kept == nil {
			kept = make([]*cluster.NodeInfo, 0, len(nodes))
		}
		kept = append(kept, nodes[uncopied:i]...)
		uncopied = i + 1
	}

	if dropped == nil {
		return nodes, nil
	}
	return append(kept, nodes[uncopied:]...), dropped
}

// KeepPassing returns the nodes that pass the plugins, without finding out why the others fail. It allocates nothing if
// all nodes pass.
func KeepPassing(rows []Row, nodes []*cluster.NodeInfo) []*cluster.NodeInfo {
	for _, row := range rows {
		nodes = row.keepPassing(nodes)
	}
	return nodes
}

func (r Row) keepPassing(nodes []*cluster.NodeInfo) []*cluster.NodeInfo {
	// This is Passes, with one type assertion for all nodes.
	quick, isQuick := r.Plugin.(quickPlugin)
	fails := func(n *cluster.NodeInfo) bool {
		if isQuick {
			return !quick.passes(n)
		}
		return r.Filter(n) != nil
	}

	first := slices.IndexFunc(nodes, fails)
	if first < 0 {
		return nodes
	}
	kept := append(make([]*cluster.NodeInfo, 0, len(nodes)-1), nodes[:first]...)
	for _, n := range nodes[first+1:] {
		if !fails(n) {
			kept = append(kept, n)
		}
	}
	return kept
}

// FirstFailure returns the reason from the first plugin that drops the node, or nil.
func FirstFailure(rows []Row, n *cluster.NodeInfo) *Reason {
	for _, row := range rows {
		if reason := row.Filter(n); reason != nil {
			reason.Stage = row.Name
			return reason
		}
	}
	return nil
}

// Unfit returns the reasons why a Pod no longer fits the node it runs on: labels that no longer
// match, and untolerated taints.
func Unfit(c *cluster.Cycle, n *cluster.NodeInfo) []*Reason {
	// A NoSchedule taint keeps only the replacement away. That does not matter if the taint passes, as that of a cordon does,
	// or for a static Pod, which the kubelet starts without the scheduler.
	isStatic := c.Pod.Pod != nil && metav1.HasAnnotation(c.Pod.Pod.ObjectMeta, v1.MirrorPodAnnotationKey)
	node := n.Clone()
	node.Taints = slices.DeleteFunc(slices.Clone(n.Taints), func(t v1.Taint) bool {
		return t.Effect != v1.TaintEffectNoExecute && (isStatic || taints.IsTransient(t.Key))
	})

	rows := []Row{{StageNodeSelector, "", &nodeAffinity{}}, {StageTaints, "", &taintToleration{}}}
	if c.Pod.Kind == podinfo.Machine {
		rows = append(rows, Row{"architecture", "", &architecture{}})
	}

	var reasons []*Reason
	for _, row := range RunPreFilters(c, rows, nil) {
		if reason := FirstFailure([]Row{row}, node); reason != nil {
			reasons = append(reasons, reason)
		}
	}
	return reasons
}
