package main

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file gives a measured Pod a claim. The server reads it to decide whether the Pod can require the default class.

// claimState says whether a Pod has a claim, and whether that has a volume.
type claimState int

const (
	noClaim      claimState = iota
	unboundClaim            // its volume will be created for the Pod's node
	boundClaim              // its volume is in the zone of the default class
)

// mountClaim creates a claim with its StorageClass, and with its volume if it is bound, and adds the claim to the Pod.
func (c *creationCluster) mountClaim(ctx context.Context, pod *corev1.Pod, state claimState) error {
	if state == noClaim {
		return nil
	}
	name := pod.Namespace // unique, as the cluster-scoped objects need
	size := corev1.ResourceList{corev1.ResourceStorage: resource.MustParse("1Gi")}
	modes := []corev1.PersistentVolumeAccessMode{corev1.ReadWriteOnce}
	class := &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{Name: name}, Provisioner: "disk.example.org", VolumeBindingMode: new(storagev1.VolumeBindingWaitForFirstConsumer),
	}
	claim := &corev1.PersistentVolumeClaim{
		ObjectMeta: metav1.ObjectMeta{Namespace: pod.Namespace, Name: name},
		Spec:       corev1.PersistentVolumeClaimSpec{StorageClassName: &name, AccessModes: modes, Resources: corev1.VolumeResourceRequirements{Requests: size}},
	}
	objects := []client.Object{class, claim}

	if state == boundClaim {
		claim.Spec.VolumeName = name
		inZone := corev1.NodeSelectorRequirement{Key: corev1.LabelTopologyZone, Operator: corev1.NodeSelectorOpIn, Values: []string{defaultClass}}
		terms := []corev1.NodeSelectorTerm{{MatchExpressions: []corev1.NodeSelectorRequirement{inZone}}}
		objects = append(objects, &corev1.PersistentVolume{
			ObjectMeta: metav1.ObjectMeta{Name: name},
			Spec: corev1.PersistentVolumeSpec{
				StorageClassName: name, AccessModes: modes, Capacity: size,
				ClaimRef:               &corev1.ObjectReference{Namespace: pod.Namespace, Name: name},
				NodeAffinity:           &corev1.VolumeNodeAffinity{Required: &corev1.NodeSelector{NodeSelectorTerms: terms}},
				PersistentVolumeSource: corev1.PersistentVolumeSource{CSI: &corev1.CSIPersistentVolumeSource{Driver: class.Provisioner, VolumeHandle: name}},
			},
		})
	}

	for _, object := range objects {
		if err := c.platform.Client.Create(ctx, object); err != nil {
			return err
		}
	}
	source := corev1.VolumeSource{PersistentVolumeClaim: &corev1.PersistentVolumeClaimVolumeSource{ClaimName: name}}
	pod.Spec.Volumes = append(pod.Spec.Volumes, corev1.Volume{Name: "data", VolumeSource: source})
	return nil
}
