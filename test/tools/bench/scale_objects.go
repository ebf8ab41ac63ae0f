package main

import (
	"fmt"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/util/intstr"
)

// This file defines the nodes and workloads with which scale is measured.

func zoneName(zone int) string { return fmt.Sprint("zone-", zone) }
func nodeName(n int) string    { return fmt.Sprintf("worker-%04d.example.com", n) }

func imageName(n int) string   { return fmt.Sprintf("example.com/shop/service-%d:1.4.2", n) }
func imageDigest(n int) string { return fmt.Sprintf("example.com/shop/service-%d@sha256:%064x", n, n) }

// scaleNode returns a ready node that has 20 of the cluster's 500 images.
func scaleNode(n int) *corev1.Node {
	node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: nodeName(n), Labels: map[string]string{
		corev1.LabelHostname: nodeName(n), corev1.LabelTopologyZone: zoneName(n % zones), corev1.LabelTopologyRegion: "region-1",
		corev1.LabelOSStable: "linux", corev1.LabelArchStable: "amd64", corev1.LabelInstanceTypeStable: "standard-32",
		"beta.kubernetes.io/os": "linux", "beta.kubernetes.io/arch": "amd64", "example.com/pool": "general",
	}}}
	capacity := corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("32"), corev1.ResourceMemory: resource.MustParse("128Gi"), corev1.ResourcePods: resource.MustParse("110")}
	node.Status = corev1.NodeStatus{Capacity: capacity, Allocatable: capacity, Conditions: []corev1.NodeCondition{{Type: corev1.NodeReady, Status: corev1.ConditionTrue}}}
	for i := range 20 {
		image := (7*n + i) % 500
		node.Status.Images = append(node.Status.Images, corev1.ContainerImage{Names: []string{imageDigest(image), imageName(image)}, SizeBytes: 100 << 20})
	}
	return node
}

// scaleDeployment returns the n-th Deployment of a namespace. One in five has a required anti-affinity,
// and one in five a required spread.
func scaleDeployment(namespace string, n int) *appsv1.Deployment {
	name := fmt.Sprint("service-", n)
	selector := &metav1.LabelSelector{MatchLabels: map[string]string{"app.kubernetes.io/name": name, "app.kubernetes.io/instance": "shop"}}
	memory := resource.MustParse("256Mi")
	spec := corev1.PodSpec{
		Containers: []corev1.Container{{
			Name: "main", Image: imageName(n), Args: []string{"--config=/etc/service/config.yaml"},
			Ports: []corev1.ContainerPort{{Name: "http", ContainerPort: 8080}},
			Env:   []corev1.EnvVar{{Name: "DATABASE_HOST", Value: "database.shop.svc"}, {Name: "LOG_LEVEL", Value: "info"}},
			Resources: corev1.ResourceRequirements{
				Requests: corev1.ResourceList{corev1.ResourceCPU: resource.MustParse("250m"), corev1.ResourceMemory: memory},
				Limits:   corev1.ResourceList{corev1.ResourceMemory: memory},
			},
			VolumeMounts:   []corev1.VolumeMount{{Name: "cache", MountPath: "/var/cache/service"}},
			ReadinessProbe: &corev1.Probe{ProbeHandler: corev1.ProbeHandler{HTTPGet: &corev1.HTTPGetAction{Path: "/readyz", Port: intstr.FromString("http")}}},
		}},
		Volumes: []corev1.Volume{{Name: "cache"}},
	}
	switch n % 5 {
	case 0:
		spec.Affinity = &corev1.Affinity{PodAntiAffinity: &corev1.PodAntiAffinity{
			RequiredDuringSchedulingIgnoredDuringExecution: []corev1.PodAffinityTerm{{LabelSelector: selector, TopologyKey: corev1.LabelHostname}},
		}}
	case 1:
		spec.TopologySpreadConstraints = []corev1.TopologySpreadConstraint{{LabelSelector: selector, TopologyKey: corev1.LabelHostname, MaxSkew: 1, WhenUnsatisfiable: corev1.DoNotSchedule}}
	}
	all := labels.Merge(selector.MatchLabels, labels.Set{"app.kubernetes.io/version": "1.4.2", "app.kubernetes.io/managed-by": "Helm", "helm.sh/chart": "service-1.4.2"})
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name, Labels: all},
		Spec:       appsv1.DeploymentSpec{Replicas: new(int32(replicas)), Selector: selector, Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: all}, Spec: spec}},
	}
}

// setRunning sets the status that a kubelet reports for a ready Pod.
func setRunning(pod *corev1.Pod) {
	now, status := metav1.Now(), &pod.Status
	status.Phase, status.StartTime, status.HostIP, status.PodIP = corev1.PodRunning, &now, "192.0.2.10", "198.51.100.20"
	for _, condition := range []corev1.PodConditionType{corev1.PodReadyToStartContainers, corev1.PodInitialized, corev1.PodReady, corev1.ContainersReady, corev1.PodScheduled} {
		status.Conditions = append(status.Conditions, corev1.PodCondition{Type: condition, Status: corev1.ConditionTrue, LastTransitionTime: now})
	}
	for i, c := range pod.Spec.Containers {
		status.ContainerStatuses = append(status.ContainerStatuses, corev1.ContainerStatus{
			Name: c.Name, Image: c.Image, ImageID: imageDigest(i), ContainerID: fmt.Sprintf("containerd://%064x", i), Ready: true, Started: new(true),
			State: corev1.ContainerState{Running: &corev1.ContainerStateRunning{StartedAt: now}}, Resources: &c.Resources, AllocatedResources: c.Resources.Requests,
		})
	}
}
