package podinfo

import (
	v1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/component-helpers/nodedeclaredfeatures"
	"k8s.io/component-helpers/nodedeclaredfeatures/types"
)

// This file determines which optional kubelet features a Pod needs its node to declare.

// schedulerVersion is the kube-scheduler version that this package models.
var schedulerVersion = version.MustParse("1.37.0")

// requiredNodeFeatures returns the features that a node must declare to run the Pod.
// Source: PreFilter of kube-scheduler's plugin nodedeclaredfeatures, v1.37.2.
func requiredNodeFeatures(spec *v1.PodSpec) []string {
	framework := nodedeclaredfeatures.DefaultFramework
	wanted, err := framework.InferForPodScheduling(&types.PodInfo{Spec: spec}, schedulerVersion)
	if err != nil || wanted.IsEmpty() {
		return nil
	}
	names, _ := framework.Unmap(wanted)
	return names
}
