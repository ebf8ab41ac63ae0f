package differential_test

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

// This file stands in for a CSI driver, and for the kubelet of the Pods with the label unmanagedKey. KWOK
// would start a Pod without its disk, and complete the Pod of a Job at once. The real attach-detach
// controller decides which node gets a disk.

func mergePatch(text string) client.Patch { return client.RawPatch(types.MergePatchType, []byte(text)) }

// enableAttachment hands the disks of a node to the attach-detach controller, as a kubelet does.
func (c *cluster) enableAttachment(node string) {
	c.t.Helper()
	patch := mergePatch(`{"metadata":{"annotations":{"volumes.kubernetes.io/controller-managed-attach-detach":"true"}}}`)
	objects.Must(c.t, c.api.Patch(c.t.Context(), &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: node}}, patch))
}

// startPods starts the scheduled Pods whose disks are attached. It returns the Multi-Attach error of each Pod
// that waits for a disk which another Pod still uses.
func (c *cluster) startPods(pods []corev1.Pod) (stalled map[types.UID]string) {
	c.t.Helper()
	stalled = map[types.UID]string{}
	attachments := c.attachDisks()
	for i := range pods {
		pod := &pods[i]
		if pod.Labels[unmanagedKey] == "" || pod.Spec.NodeName == "" || pod.Status.Phase != corev1.PodPending {
			continue
		}
		claim := c.unattachedClaim(pod, attachments)
		holdsDisk := func(other corev1.Pod) bool {
			return other.Namespace == pod.Namespace && other.Spec.NodeName != pod.Spec.NodeName && isServing(&other) && slices.Contains(claimsOf(&other), claim)
		}
		switch {
		case claim == "":
			started := pod.DeepCopy()
			started.Status.Phase = corev1.PodRunning
			started.Status.Conditions = append(started.Status.Conditions, corev1.PodCondition{Type: corev1.PodReady, Status: corev1.ConditionTrue, LastTransitionTime: metav1.Now()})
			_ = c.api.Status().Update(c.t.Context(), started) // the Pod may have changed; the next call tries again
		case slices.ContainsFunc(pods, holdsDisk):
			stalled[pod.UID] = c.multiAttachError(pod)
		}
	}
	return stalled
}

type attachment struct{ volume, node string }

// attachDisks completes the attachments that the controller has asked for, and returns all of them.
func (c *cluster) attachDisks() map[attachment]bool {
	c.t.Helper()
	var list storagev1.VolumeAttachmentList
	objects.Must(c.t, c.api.List(c.t.Context(), &list))
	attached := map[attachment]bool{}
	for i := range list.Items {
		item := &list.Items[i]
		attached[attachment{*item.Spec.Source.PersistentVolumeName, item.Spec.NodeName}] = true
		if !item.Status.Attached {
			objects.Must(c.t, client.IgnoreNotFound(c.api.Status().Patch(c.t.Context(), item, mergePatch(`{"status":{"attached":true}}`))))
		}
	}
	return attached
}

func claimsOf(pod *corev1.Pod) (names []string) {
	for _, volume := range pod.Spec.Volumes {
		if volume.PersistentVolumeClaim != nil {
			names = append(names, volume.PersistentVolumeClaim.ClaimName)
		}
	}
	return names
}

// unattachedClaim returns a claim of a Pod whose CSI volume is not attached to the Pod's node, or "".
func (c *cluster) unattachedClaim(pod *corev1.Pod, attached map[attachment]bool) string {
	c.t.Helper()
	for _, name := range claimsOf(pod) {
		claim := &corev1.PersistentVolumeClaim{ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: name}}
		c.refresh(claim)
		volume := &corev1.PersistentVolume{ObjectMeta: metav1.ObjectMeta{Name: claim.Spec.VolumeName}}
		c.refresh(volume)
		if volume.Spec.CSI != nil && !attached[attachment{volume.Name, pod.Spec.NodeName}] {
			return name
		}
	}
	return ""
}

const multiAttach = "Multi-Attach error: "

// multiAttachError returns the controller's Event about a Pod's disk, or "" if there is none yet. The
// controller reports a disk once for each node, so the Event may be that of an earlier Pod of the workload.
func (c *cluster) multiAttachError(pod *corev1.Pod) string {
	c.t.Helper()
	var events corev1.EventList
	objects.Must(c.t, c.api.List(c.t.Context(), &events, client.InNamespace(pod.Namespace), client.MatchingFields{"reason": "FailedAttachVolume"}))
	for _, event := range events.Items {
		if workloadName.FindString(event.InvolvedObject.Name) == workloadName.FindString(pod.Name) {
			return multiAttach + event.Message
		}
	}
	return ""
}
