package filter

import (
	"slices"

	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/component-helpers/storage/volume"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/cluster"
	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// volumeBinding implements kube-scheduler's VolumeBinding filter. The node must have access to the
// volume of each bound claim. Each unbound claim needs an accessible volume, or a StorageClass that
// can provision one there.
//
// PreFilter sorts the claims into bound and delayed ones. Filter checks the bound ones, and searches storage
// for the delayed ones (volume_binding_search.go). A missing object is a failure only if its kind was loaded.
//
// Two methods of the Cycle mark the result as incomplete. Unread reports whether a kind was not loaded, and if so
// records it; some calls are made only for that record. Unsure records a feature that cannot be evaluated.
//
// Source: VolumeBinding.PreFilter and volumeBinder.FindPodVolumes of its plugin volumebinding, v1.37.2.
type volumeBinding struct {
	*cluster.Cycle
	view           *cluster.StorageView // the view that the fields below were computed from
	reason         *Reason              // if set, applies to every node
	bound          []boundClaim
	delayed        []*v1.PersistentVolumeClaim       // unbound WaitForFirstConsumer claims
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
	isClaim := func(v podinfo.Volume) bool { return v.Disk == nil } // as opposed to an inline disk
	if !slices.ContainsFunc(c.Pod.Volumes, isClaim) {
		return false
	}
	f.Cycle = c
	f.loadClaims()

	// Add the cost of filtering one node, which counts against the work limit.
	const stepsPerVolume = 4
	for _, volumes := range f.volumes {
		c.NodeSteps += stepsPerVolume * len(volumes)
	}
	c.NodeSteps += stepsPerVolume * len(f.bound)
	return true
}

// loadClaims classifies the Pod's claims. It runs again whenever the storage view changes.
func (f *volumeBinding) loadClaims() {
	*f = volumeBinding{Cycle: f.Cycle, view: f.Storage, volumes: map[string][]*v1.PersistentVolume{}}
	for i := range f.Pod.Volumes {
		v := &f.Pod.Volumes[i]
		if v.Disk != nil {
			continue // an inline disk has no claim
		}
		f.reason = f.classifyClaim(v)
		if f.reason != nil {
			return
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
		return &Reason{Rule: "claim " + name + " does not exist", Remedy: "create claim " + name}
	}

	// If claims were not loaded, one that seems new may already exist and be bound, because a StatefulSet reuses
	// the claim of an earlier Pod. An ephemeral claim is never reused.
	if isNewClaim(claim) && !v.Ephemeral {
		f.Unread(cluster.PersistentVolumeClaims)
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

	accessRuleOf := func(pv *v1.PersistentVolume) *accessRule {
		if pv.Spec.NodeAffinity == nil || pv.Spec.NodeAffinity.Required == nil {
			return nil
		}
		rule := newAccessRule(describeVolume(claim, pv.Name)+" is", pv.Spec.NodeAffinity.Required)
		rule.matches = f.VolumeMatches(rule.wanted)
		return rule
	}
	b := boundClaim{plugin: cluster.VolumePlugin(pv), plain: accessRuleOf(pv)}
	b.migrated = b.plain // unless the volume can be translated to CSI
	isMigratable := b.plugin != ""
	if isMigratable {
		if translated, err := cluster.TranslatedVolume(pv); err == nil {
			b.migrated = accessRuleOf(translated)
		}
		f.Unread(cluster.CSINodes) // they say which nodes have migrated the plugin
	}
	f.bound = append(f.bound, b)
	return nil
}

// addUnboundClaim records a WaitForFirstConsumer claim. Any other claim must be bound before the
// Pod can be scheduled, so addUnboundClaim returns a reason for it.
func (f *volumeBinding) addUnboundClaim(claim *v1.PersistentVolumeClaim) *Reason {
	className := volume.GetPersistentVolumeClaimClass(claim)
	class := f.Storage.Class(className)
	if class == nil {
		mayHaveClass := className != "" || isNewClaim(claim) // a new claim gets the default StorageClass
		if mayHaveClass && f.Unread(cluster.StorageClasses) {
			return nil
		}
		if className != "" {
			reason := claimReason(claim, "needs StorageClass "+className+", which does not exist")
			reason.Remedy = "create StorageClass " + className
			return reason
		}
	}

	// A claim that names its volume does not wait for the scheduler, whatever its StorageClass says.
	namesVolume := claim.Spec.VolumeName != ""
	if waitsForFirstConsumer(class) && !namesVolume {
		return f.addDelayedClaim(claim, class)
	}

	// The claim is bound independently of the scheduler. A new claim will be bound once it is created, to a
	// volume whose location cannot be predicted. An existing claim that is still unbound blocks the Pod.
	if isNewClaim(claim) {
		f.Unsure(UnmodelledImmediateBinding)
		f.ImmediateClaim = claim.Namespace + "/" + claim.Name
		return nil
	}
	return claimReason(claim, "is not bound and does not use WaitForFirstConsumer")
}

// waitsForFirstConsumer reports whether a StorageClass, which may be nil, delays binding.
func waitsForFirstConsumer(class *storagev1.StorageClass) bool {
	return class != nil && class.VolumeBindingMode != nil && *class.VolumeBindingMode == storagev1.VolumeBindingWaitForFirstConsumer
}

// addDelayedClaim records a claim that is bound when the scheduler picks a node. It returns a reason if
// the scheduler never does.
func (f *volumeBinding) addDelayedClaim(claim *v1.PersistentVolumeClaim, class *storagev1.StorageClass) *Reason {
	// A claim that already has a selected node no longer needs the scheduler.
	if f.Pod.BypassesScheduler() && !metav1.HasAnnotation(claim.ObjectMeta, volume.AnnSelectedNode) {
		reason := claimReason(claim, "waits for the scheduler, which does not see a Pod with spec.nodeName")
		reason.Remedy = "select the node with a nodeSelector instead of spec.nodeName"
		return reason
	}

	f.delayed = append(f.delayed, claim)
	f.volumes[class.Name] = f.Storage.VolumesOf(class.Name)

	// Record the kind that the result depends on, if it was not loaded.
	if class.Provisioner == volume.NotSupportedProvisioner {
		f.Unread(cluster.PersistentVolumes)
	} else if reportsCapacity(f.Driver(class.Provisioner)) {
		f.Unread(cluster.CSIStorageCapacities)
	}
	return nil
}

func (f *volumeBinding) Filter(n *cluster.NodeInfo) *Reason {
	// A simulation may have bound claims since PreFilter. Every such change replaces f.Storage.
	if f.view != f.Storage {
		f.loadClaims()
	}
	if f.reason != nil {
		return f.reason
	}

	for _, b := range f.bound {
		rule := f.accessRuleOn(n, b)
		allows := func(n *cluster.NodeInfo) bool {
			f.labelsOnlyNode.Labels = n.Node.Labels
			return rule.allows(&f.labelsOnlyNode)
		}
		if rule != nil && !rule.matches.Of(n, allows) {
			return rule.reason
		}
	}
	if len(f.delayed) == 0 {
		return nil
	}

	found, reason := f.findBindings(n)
	f.Bindings[n] = found // for the score plugins
	return reason
}

// accessRuleOn returns the access rule of a bound volume, in its CSI form if the node has migrated the plugin. It is nil if
// every node has access.
func (f *volumeBinding) accessRuleOn(n *cluster.NodeInfo, b boundClaim) *accessRule {
	if b.plugin != "" && cluster.Migrated(f.Storage.Node(n.Name), b.plugin) {
		return b.migrated
	}
	return b.plain
}

func claimReason(claim *v1.PersistentVolumeClaim, problem string) *Reason {
	return &Reason{Rule: "claim " + claim.Namespace + "/" + claim.Name + " " + problem}
}

func describeVolume(claim *v1.PersistentVolumeClaim, name string) string {
	return "volume " + name + " of claim " + claim.Namespace + "/" + claim.Name
}
