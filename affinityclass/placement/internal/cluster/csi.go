package cluster

import (
	"slices"
	"strings"

	"github.com/go-logr/logr"
	v1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/component-helpers/storage/volume"
	translation "k8s.io/csi-translation-lib"
	"k8s.io/csi-translation-lib/plugins"

	"github.com/cozystack/affinityclass/affinityclass/placement/internal/podinfo"
)

// This file tracks the CSI volumes that are attached to each node.
// Some in-tree volume plugins, such as awsElasticBlockStore, were migrated to CSI drivers. kube-scheduler counts
// their volumes against the limits of those drivers, so this file also translates such volumes.

// Attached identifies a volume for counting against a CSI driver's per-node limit.
type Attached struct{ Driver, Handle string }

// translator maps in-tree volume plugins and their volumes to the CSI drivers that replace them.
var translator = translation.New()

// isCSIMigrationOn reports whether kube-scheduler treats an in-tree plugin's volumes as CSI
// volumes.
// Source: isCSIMigrationOn of kube-scheduler's plugin nodevolumelimits, v1.37.2.
func isCSIMigrationOn(plugin string) bool {
	return slices.Contains([]string{
		plugins.AWSEBSInTreePluginName, plugins.GCEPDInTreePluginName, plugins.AzureDiskInTreePluginName,
		plugins.CinderInTreePluginName, plugins.PortworxVolumePluginName,
	}, plugin)
}

// csiDriverName returns the name of the CSI driver for a provisioner, which may be an in-tree
// plugin.
func csiDriverName(provisioner string) string {
	if name, err := translator.GetCSINameFromInTreeName(provisioner); err == nil {
		return name
	}
	return provisioner
}

// CSI reports whether Driver is a possible CSI driver name. Driver may be the provisioner of a StorageClass,
// and a name with a slash, such as "kubernetes.io/no-provisioner", is not valid for a CSI driver.
func (a *Attached) CSI() bool { return !strings.Contains(a.Driver, "/") }

// Attached returns the CSI volume for an inline disk or a claim. It returns false if no CSI driver
// counts the volume. claim is ignored for an inline disk, and namespace is used only for one. node is the CSINode.
// If it is nil, in-tree volumes are not translated.
// Source: checkAttachableInlineVolume and getCSIDriverInfo of kube-scheduler's plugin nodevolumelimits, v1.37.2.
func (v *StorageView) Attached(podVolume *podinfo.Volume, claim *v1.PersistentVolumeClaim, namespace string, node *storagev1.CSINode) (Attached, bool) {
	if disk := podVolume.Disk; disk != nil {
		plugin, _ := translator.GetInTreePluginNameFromSpec(nil, disk) // on an error, plugin is "", which is not migrated
		if node == nil || !isCSIMigrationOn(plugin) {
			return Attached{}, false
		}
		return csiIdentity(translator.TranslateInTreeInlineVolumeToCSI(logr.Discard(), disk, namespace))
	}

	if claim == nil {
		return Attached{}, false
	}
	pv := v.Volume(claim.Spec.VolumeName)
	if pv == nil { // the claim is unbound, or its volume is not in the snapshot
		return v.attachedByClass(claim, node)
	}

	needsTranslation := pv.Spec.CSI == nil && node != nil && VolumePlugin(pv) != ""
	if needsTranslation {
		return csiIdentity(TranslatedVolume(pv))
	}
	return csiIdentity(pv, nil)
}

// csiIdentity returns the driver and handle of a volume. It returns false if the volume lacks either, or
// if its translation to CSI failed. translationErr is nil for a volume that needed no translation.
func csiIdentity(pv *v1.PersistentVolume, translationErr error) (Attached, bool) {
	if translationErr != nil || pv == nil || pv.Spec.CSI == nil {
		return Attached{}, false
	}
	found := Attached{Driver: pv.Spec.CSI.Driver, Handle: pv.Spec.CSI.VolumeHandle}
	return found, found.Driver != "" && found.Handle != ""
}

// attachedByClass identifies the volume of an unbound claim, using the provisioner of its
// StorageClass.
// Source: getCSIDriverInfoFromSC of kube-scheduler's plugin nodevolumelimits, v1.37.2.
func (v *StorageView) attachedByClass(claim *v1.PersistentVolumeClaim, node *storagev1.CSINode) (Attached, bool) {
	class := v.Class(volume.GetPersistentVolumeClaimClass(claim))
	if class == nil || class.Provisioner == "" {
		return Attached{}, false
	}

	// No CSI driver counts the volumes of an in-tree provisioner that was not migrated.
	isMigrated := node != nil && isCSIMigrationOn(class.Provisioner)
	if translator.IsMigratableIntreePluginByName(class.Provisioner) && !isMigrated {
		return Attached{}, false
	}
	// The volume does not exist yet, so make up a handle that is unique to the claim.
	return Attached{csiDriverName(class.Provisioner), "(of " + claim.Namespace + "/" + claim.Name + ")"}, true
}

// VolumePlugin returns the name of the volume's in-tree plugin if that was migrated to CSI, and ""
// otherwise.
func VolumePlugin(pv *v1.PersistentVolume) string {
	plugin, err := translator.GetInTreePluginNameFromSpec(pv, nil)
	if err != nil || !isCSIMigrationOn(plugin) {
		return ""
	}
	return plugin
}

// Migrated reports whether the node has migrated the in-tree plugin to CSI.
// Source: isPluginMigratedToCSIOnNode of kube-scheduler's plugin volumebinding, v1.37.2.
func Migrated(node *storagev1.CSINode, plugin string) bool {
	return node != nil && plugin != "" && slices.Contains(strings.Split(node.Annotations[v1.MigratedPluginsAnnotationKey], ","), plugin)
}

// TranslatedVolume converts an in-tree volume to its CSI form, which may use different topology
// labels.
func TranslatedVolume(pv *v1.PersistentVolume) (*v1.PersistentVolume, error) {
	return translator.TranslateInTreePVToCSI(logr.Discard(), pv)
}

// FindNodeDriver returns the CSINode's entry for a driver, or nil. The node may be nil.
func FindNodeDriver(node *storagev1.CSINode, driver string) *storagev1.CSINodeDriver {
	if node != nil {
		for i := range node.Spec.Drivers {
			if node.Spec.Drivers[i].Name == driver {
				return &node.Spec.Drivers[i]
			}
		}
	}
	return nil
}
