package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/component-helpers/scheduling/corev1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// volumeBinding implements kube-scheduler's VolumeBinding filter. The node must have access to the
// volume of each bound claim. Each unbound claim needs an accessible volume, or a StorageClass that
// can provision one there.
type volumeBinding struct {
	*cluster.Cycle
	view           *cluster.StorageView // the view that the fields below were computed from
	reason         *Reason              // if set, applies to every node
	bound          []boundClaim
	delayed        []*v1.PersistentVolumeClaim
	volumes        map[string][]*v1.PersistentVolume // by StorageClass, for the delayed claims
	labelsOnlyNode v1.Node                           // scratch node with labels only, for matching volume affinity
}

// Entries that this plugin can add to Preview.Unmodelled.
const (
	UnmodelledImmediateBinding = "claims that are bound before their Pod has a node"
	UnmodelledVolumeTopology   = "which nodes can reach a volume that is not provisioned yet"
)

// boundClaim holds the access rules of a bound volume, with and without CSI migration.
type boundClaim struct {
	plugin          string // in-tree plugin that a node may have migrated to CSI
	plain, migrated *accessRule
}

func (f *volumeBinding) PreFilter(c *cluster.Cycle, _ []*cluster.NodeInfo) bool {
	if !slices.ContainsFunc(c.Pod.Volumes, func(v podinfo.Volume) bool { return v.Disk == nil }) {
		return false
	}
	f.Cycle = c
	f.loadClaims()
	for _, of := range f.volumes {
		c.NodeSteps += 4 * len(of)
	}
	c.NodeSteps += 4 * len(f.bound)
	return true
}

// loadClaims classifies the Pod's claims. It runs again whenever the storage view changes.
func (f *volumeBinding) loadClaims() {
	*f = volumeBinding{Cycle: f.Cycle, view: f.Storage, volumes: map[string][]*v1.PersistentVolume{}}
	for i := range f.Pod.Volumes {
		if v := &f.Pod.Volumes[i]; v.Disk == nil && f.reason == nil {
			f.reason = f.classifyClaim(v)
		}
	}
}

// classifyClaim records a volume's claim as bound or delayed. It returns a reason if the claim
// rules out every node.
func (f *volumeBinding) classifyClaim(v *podinfo.Volume) *Reason {
	claim := f.Claim(v)
	if claim == nil {
		if f.Unread(cluster.PersistentVolumeClaims) {
			return nil
		}
		name := f.Pod.Object.Namespace + "/" + v.Claim(f.Pod.Object.Name)
		if v.Ephemeral {
			return &Reason{Rule: "claim " + name + " has not been created for the Pod yet"}
		}
		return &Reason{Rule: "claim " + name + " does not exist", Mend: "create claim " + name}
	}
	if isNewClaim(claim) && !v.Ephemeral {
		f.Unread(cluster.PersistentVolumeClaims) // the claim may already exist and be bound
	}
	switch {
	case claim.Status.Phase == v1.ClaimLost:
		return claimReason(claim, "has lost its volume "+claim.Spec.VolumeName)
	case claim.DeletionTimestamp != nil:
		return claimReason(claim, "is being deleted")
	case v.Ephemeral && !f.Owns(claim):
		return claimReason(claim, "is not owned by this Pod")
	case isBound(claim):
		return f.addBoundClaim(claim)
	default:
		return f.addUnboundClaim(claim)
	}
}

// isNewClaim reports whether a claim has not been created yet. Every stored claim has a phase.
func isNewClaim(claim *v1.PersistentVolumeClaim) bool { return claim.Status.Phase == "" }

// isBound reports whether a claim's binding is complete. A claim from a manifest that has a
// volumeName and no phase counts as bound.
func isBound(claim *v1.PersistentVolumeClaim) bool {
	return claim.Spec.VolumeName != "" && (metav1.HasAnnotation(claim.ObjectMeta, volume.AnnBindCompleted) || claim.Status.Phase != v1.ClaimPending)
}

// addBoundClaim records which nodes can access the claim's volume.
func (f *volumeBinding) addBoundClaim(claim *v1.PersistentVolumeClaim) *Reason {
	pv := f.Storage.Volume(claim.Spec.VolumeName)
	if pv == nil {
		if f.Unread(cluster.PersistentVolumes) {
			return nil
		}
		return &Reason{Rule: describeVolume(claim, claim.Spec.VolumeName) + " does not exist"}
	}
	if cluster.HasUnknownTopology(pv) {
		f.Unsure(UnmodelledVolumeTopology)
	}
	reachOf := func(pv *v1.PersistentVolume) *accessRule {
		if pv.Spec.NodeAffinity == nil {
			return nil
		}
		return newAccessRule(describeVolume(claim, pv.Name)+" is", pv.Spec.NodeAffinity.Required)
	}
	b := boundClaim{plugin: cluster.VolumePlugin(pv), plain: reachOf(pv)}
	if b.migrated = b.plain; b.plugin != "" {
		if translated, err := cluster.TranslatedVolume(pv); err == nil {
			b.migrated = reachOf(translated)
		}
		f.Unread(cluster.CSINodes)
	}
	f.bound = append(f.bound, b)
	return nil
}

// addUnboundClaim records a WaitForFirstConsumer claim. Any other claim must be bound before the
// Pod can be scheduled.
func (f *volumeBinding) addUnboundClaim(claim *v1.PersistentVolumeClaim) *Reason {
	name := volume.GetPersistentVolumeClaimClass(claim)
	class := f.Storage.Class(name)
	if class == nil && (name != "" || isNewClaim(claim)) && f.Unread(cluster.StorageClasses) {
		return nil
	}
	switch {
	case class == nil && name != "":
		reason := claimReason(claim, "needs StorageClass "+name+", which does not exist")
		reason.Mend = "create StorageClass " + name
		return reason
	case class != nil && class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer && claim.Spec.VolumeName == "":
		if f.Pod.BypassesScheduler() && !metav1.HasAnnotation(claim.ObjectMeta, volume.AnnSelectedNode) {
			reason := claimReason(claim, "waits for the scheduler, which does not see a Pod with spec.nodeName")
			reason.Mend = "select the node with a nodeSelector instead of spec.nodeName"
			return reason
		}
		f.delayed, f.volumes[name] = append(f.delayed, claim), f.Storage.VolumesOf(name)
		if class.Provisioner == volume.NotSupportedProvisioner {
			f.Unread(cluster.PersistentVolumes)
		} else if reportsCapacity(f.Driver(class.Provisioner)) {
			f.Unread(cluster.CSIStorageCapacities)
		}
	case isNewClaim(claim):
		f.Unsure(UnmodelledImmediateBinding)
	default:
		return claimReason(claim, "is not bound and does not use WaitForFirstConsumer")
	}
	return nil
}

func (f *volumeBinding) Filter(n *cluster.NodeInfo) *Reason {
	if f.view != f.Storage {
		f.loadClaims()
	}
	if f.reason != nil {
		return f.reason
	}
	f.labelsOnlyNode.Labels = n.Node.Labels
	if reason := checkAccess(f.accessRulesOn(n), &f.labelsOnlyNode); reason != nil || len(f.delayed) == 0 {
		return reason
	}
	found, reason := f.findBindings(n)
	f.Bindings[n] = found
	return reason
}

// accessRulesOn returns the access rules of the bound volumes, in their CSI form where the node has
// migrated the plugin.
func (f *volumeBinding) accessRulesOn(n *cluster.NodeInfo) []*accessRule {
	all := make([]*accessRule, len(f.bound))
	for i, b := range f.bound {
		if all[i] = b.plain; b.plugin != "" && cluster.Migrated(f.Storage.Node(n.Name), b.plugin) {
			all[i] = b.migrated
		}
	}
	return all
}

func claimReason(claim *v1.PersistentVolumeClaim, problem string) *Reason {
	return &Reason{Rule: "claim " + claim.Namespace + "/" + claim.Name + " " + problem}
}

func describeVolume(claim *v1.PersistentVolumeClaim, name string) string {
	return "volume " + name + " of claim " + claim.Namespace + "/" + claim.Name
}

// claimSteps is the base cost of one claim on one node. The claim's selector is parsed again for
// each node, which adds one step per byte.
const claimSteps = 8

// findBindings finds storage on a node for each delayed claim, smallest claim first. It returns a
// reason if some claim cannot be satisfied.
func (f *volumeBinding) findBindings(n *cluster.NodeInfo) ([]cluster.Binding, *Reason) {
	var found []cluster.Binding
	var free, lacking []*v1.PersistentVolumeClaim
	for _, claim := range f.delayed {
		switch node, selected := claim.Annotations[volume.AnnSelectedNode]; {
		case !selected:
			free = append(free, claim)
		case node != n.Name:
			return nil, claimReason(claim, "is about to be bound for node "+node)
		default:
			lacking = append(lacking, claim)
		}
	}
	slices.SortStableFunc(free, func(a, b *v1.PersistentVolumeClaim) int {
		return a.Spec.Resources.Requests.Storage().Cmp(*b.Spec.Resources.Requests.Storage())
	})
	taken := map[string]*v1.PersistentVolume{}
	for _, claim := range free {
		among, selector := f.volumes[volume.GetPersistentVolumeClaimClass(claim)], claim.Spec.Selector.Size()
		if !f.Spend(claimSteps + selector + len(among)*(1+selector/64)) {
			return nil, nil
		}
		pv, err := volume.FindMatchingVolume(claim, among, n.Node, taken, true, true)
		switch {
		case err != nil:
			return nil, claimReason(claim, "has an invalid selector")
		case pv == nil:
			lacking = append(lacking, claim)
		default:
			taken[pv.Name] = pv
			found = append(found, cluster.Binding{Claim: claim, Volume: pv})
		}
	}
	for _, claim := range lacking {
		room, reason := f.checkProvisioning(claim, n)
		if reason != nil {
			return nil, reason
		}
		found = append(found, cluster.Binding{Claim: claim, Room: room})
	}
	return found, nil
}

// checkProvisioning returns a reason if the claim's StorageClass cannot provision a volume for the
// node. Otherwise it returns the capacity that would be used, if the driver reports any.
func (f *volumeBinding) checkProvisioning(claim *v1.PersistentVolumeClaim, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	class := f.Storage.Class(volume.GetPersistentVolumeClaimClass(claim))
	if class.Provisioner == "" || class.Provisioner == volume.NotSupportedProvisioner {
		if !f.Storage.Read(cluster.PersistentVolumes) {
			return nil, nil
		}
		return nil, claimReason(claim, "has no matching volume on this node, and StorageClass "+class.Name+" does not provision volumes")
	}
	if allowed := selectorForTopologies(class.AllowedTopologies); allowed != nil {
		if ok, err := corev1.MatchNodeSelectorTerms(n.Node, allowed); !ok || err != nil {
			reason := claimReason(claim, "needs StorageClass "+class.Name+", which is only at "+podinfo.SelectorText(allowed))
			reason.Term = podinfo.SelectorText(allowed)
			return nil, reason
		}
	}
	return f.findCapacity(claim, class, n)
}

// findCapacity returns a CSIStorageCapacity that fits the claim, or a reason if there is none. Both
// are nil if the capacity is not known.
func (f *volumeBinding) findCapacity(claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass, n *cluster.NodeInfo) (*storagev1.CSIStorageCapacity, *Reason) {
	size, asks := claim.Spec.Resources.Requests[v1.ResourceStorage]
	if !asks || !reportsCapacity(f.Storage.Driver(class.Provisioner)) || !f.Storage.Read(cluster.CSIStorageCapacities) {
		return nil, nil
	}
	for _, c := range f.Storage.Capacities(class.Name) {
		most := c.Capacity
		if c.MaximumVolumeSize != nil {
			most = c.MaximumVolumeSize
		}
		if most == nil || most.Value() < size.Value() || c.NodeTopology == nil {
			continue
		}
		if !f.Spend(c.NodeTopology.Size()) {
			return nil, nil
		}
		if nodes, err := metav1.LabelSelectorAsSelector(c.NodeTopology); err == nil && nodes.Matches(labels.Set(n.Node.Labels)) {
			return c, nil
		}
	}
	return nil, claimReason(claim, "requests "+size.String()+", and StorageClass "+class.Name+" has too little capacity for this node")
}

// reportsCapacity reports whether the driver publishes CSIStorageCapacity objects.
func reportsCapacity(driver *storagev1.CSIDriver) bool {
	return driver != nil && driver.Spec.StorageCapacity != nil && *driver.Spec.StorageCapacity
}

// selectorForTopologies converts a StorageClass's allowedTopologies to a node selector. Nil means
// all nodes.
func selectorForTopologies(allowed []v1.TopologySelectorTerm) *v1.NodeSelector {
	if len(allowed) == 0 {
		return nil
	}
	all := &v1.NodeSelector{}
	for _, term := range allowed {
		var next v1.NodeSelectorTerm
		for _, r := range term.MatchLabelExpressions {
			next.MatchExpressions = append(next.MatchExpressions, v1.NodeSelectorRequirement{Key: r.Key, Operator: v1.NodeSelectorOpIn, Values: r.Values})
		}
		all.NodeSelectorTerms = append(all.NodeSelectorTerms, next)
	}
	return all
}
