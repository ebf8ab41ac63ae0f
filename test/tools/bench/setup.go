package main

import (
	"encoding/json"

	admissionv1 "k8s.io/api/admission/v1"
	appsv1 "k8s.io/api/apps/v1"
	authenticationv1 "k8s.io/api/authentication/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// This file defines the objects with which Pod creation is measured.

const namespace = "bench"

func classOfZone(zone string) *v1alpha1.AffinityClass {
	class := &v1alpha1.AffinityClass{ObjectMeta: metav1.ObjectMeta{Name: zone}}
	class.Spec.NodeSelector = map[string]string{corev1.LabelTopologyZone: zone}
	return class
}

func release() *unstructured.Unstructured {
	u := &unstructured.Unstructured{Object: map[string]any{
		"apiVersion": "helm.toolkit.fluxcd.io/v2", "kind": "HelmRelease",
		"spec": map[string]any{"interval": "1h", "chart": map[string]any{"spec": map[string]any{
			"chart": "web", "sourceRef": map[string]any{"kind": "HelmRepository", "name": "charts"}}}},
	}}
	u.SetNamespace(namespace)
	u.SetName("web")
	u.SetLabels(map[string]string{
		"apps.cozystack.io/application.group": "apps.cozystack.io", "apps.cozystack.io/application.kind": "Web",
		"apps.cozystack.io/application.name": "web", "apps.cozystack.io/affinity-class": "dc1",
	})
	return u
}

func deployment() *appsv1.Deployment {
	labels := map[string]string{"app": "web"}
	none := int32(0)
	return &appsv1.Deployment{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: "web", Labels: map[string]string{"helm.toolkit.fluxcd.io/name": "web"}},
		Spec: appsv1.DeploymentSpec{Replicas: &none, Selector: &metav1.LabelSelector{MatchLabels: labels},
			Template: corev1.PodTemplateSpec{ObjectMeta: metav1.ObjectMeta{Labels: labels},
				Spec: corev1.PodSpec{Containers: []corev1.Container{{Name: "web", Image: "web"}}}}},
	}
}

// pod returns a Pod of about 3 KB, typical of a web application's chart.
func pod(set *appsv1.ReplicaSet) *corev1.Pod {
	isController := true
	probe := &corev1.Probe{ProbeHandler: corev1.ProbeHandler{Exec: &corev1.ExecAction{Command: []string{"/bin/check", "--live"}}}, PeriodSeconds: 10}
	container := corev1.Container{
		Name: "web", Image: "nginx:1.29", Args: []string{"--config=/etc/web/config.yaml", "--verbose"},
		Ports: []corev1.ContainerPort{{Name: "http", ContainerPort: 8080}},
		Env:   []corev1.EnvVar{{Name: "DATABASE_HOST", Value: "db.bench.svc"}, {Name: "LOG_LEVEL", Value: "info"}},
		Resources: corev1.ResourceRequirements{Requests: corev1.ResourceList{
			corev1.ResourceCPU: resource.MustParse("250m"), corev1.ResourceMemory: resource.MustParse("256Mi")}},
		VolumeMounts:  []corev1.VolumeMount{{Name: "config", MountPath: "/etc/web"}, {Name: "token", MountPath: "/var/run/secrets/token", ReadOnly: true}},
		LivenessProbe: probe, ReadinessProbe: probe, TerminationMessagePath: "/dev/termination-log", ImagePullPolicy: corev1.PullIfNotPresent,
	}
	second, third := container, container
	second.Name, second.Ports = "metrics", []corev1.ContainerPort{{Name: "metrics", ContainerPort: 9090}}
	third.Name, third.Ports = "proxy", []corev1.ContainerPort{{Name: "https", ContainerPort: 8443}}
	return &corev1.Pod{
		TypeMeta: metav1.TypeMeta{APIVersion: "v1", Kind: "Pod"},
		ObjectMeta: metav1.ObjectMeta{GenerateName: set.Name + "-", Name: set.Name + "-x2x4z", Namespace: set.Namespace,
			Labels:          map[string]string{"app": "web", "pod-template-hash": "7c9"},
			OwnerReferences: []metav1.OwnerReference{{APIVersion: "apps/v1", Kind: "ReplicaSet", Name: set.Name, UID: set.UID, Controller: &isController}}},
		Spec: corev1.PodSpec{
			NodeSelector: map[string]string{"topology.kubernetes.io/zone": "dc1"},
			Containers:   []corev1.Container{container, second, third},
			Volumes:      []corev1.Volume{{Name: "config"}, {Name: "token"}}, ServiceAccountName: "web",
		},
	}
}

func reviewOf(pod *corev1.Pod) ([]byte, error) {
	raw, err := json.Marshal(pod)
	if err != nil {
		return nil, err
	}
	return json.Marshal(admissionv1.AdmissionReview{
		TypeMeta: metav1.TypeMeta{APIVersion: "admission.k8s.io/v1", Kind: "AdmissionReview"},
		Request: &admissionv1.AdmissionRequest{
			UID: "705ab4f5-6393-11e8-b7cc-42010a800002", Namespace: pod.Namespace, Name: pod.Name, Operation: admissionv1.Create,
			Kind:     metav1.GroupVersionKind{Version: "v1", Kind: "Pod"},
			Resource: metav1.GroupVersionResource{Version: "v1", Resource: "pods"},
			UserInfo: authenticationv1.UserInfo{Username: "system:serviceaccount:kube-system:replicaset-controller",
				Groups: []string{"system:serviceaccounts", "system:authenticated"}},
			Object: runtime.RawExtension{Raw: raw},
		},
	})
}
