package volumes

import (
	"slices"

	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/placement"
)

// NeededDrivers returns the CSI drivers that the volumes of a Pod need on its node.
//
// It leaves out the driver of a claim if no CSINode lists it, because the name may be that of a provisioner which is
// no CSI driver.
func NeededDrivers(snapshot *placement.Snapshot, request *placement.Request) (drivers []string) {
	pod := request.Pod
	cycle := snapshot.NewOverlay(0).NewCycle(request, metav1.NamespaceAll)
	storage := cycle.Storage

	for i := range request.Volumes {
		volume := &request.Volumes[i]
		// An empty CSINode, unlike nil, translates an in-tree volume to the driver that has replaced its plugin.
		if attached, isCSI := storage.Attached(volume, cycle.Claim(volume), pod.Namespace, &storagev1.CSINode{}); isCSI && storage.Serves(attached.Driver) {
			drivers = append(drivers, attached.Driver)
		}
	}
	for i := range pod.Spec.Volumes {
		if inline := pod.Spec.Volumes[i].CSI; inline != nil {
			drivers = append(drivers, inline.Driver)
		}
	}

	slices.Sort(drivers)
	return slices.Compact(drivers)
}

// MissingDriver returns the first of the drivers that a CSINode lacks, or "". Nothing is known to be missing on a node
// whose CSINode is nil.
func MissingDriver(node *storagev1.CSINode, drivers []string) string {
	for _, driver := range drivers {
		if node != nil && !hasDriver(node, driver) {
			return driver
		}
	}
	return ""
}

func hasDriver(node *storagev1.CSINode, driver string) bool {
	return slices.ContainsFunc(node.Spec.Drivers, func(d storagev1.CSINodeDriver) bool { return d.Name == driver })
}
