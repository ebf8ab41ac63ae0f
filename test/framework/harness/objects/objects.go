// Package objects builds the Kubernetes objects that many tests need. It imports no package of this
// project except the API types, so that the tests of every layer can use it.
package objects

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// Pod returns a Pod with one container and no scheduling constraints, after applying the changes in order.
func Pod(namespace, name string, changes ...func(*corev1.Pod)) *corev1.Pod {
	pod := &corev1.Pod{
		ObjectMeta: metav1.ObjectMeta{Namespace: namespace, Name: name},
		Spec:       corev1.PodSpec{Containers: []corev1.Container{{Name: "main", Image: "none"}}},
	}
	for _, change := range changes {
		change(pod)
	}
	return pod
}

// Class returns an AffinityClass that has only a nodeSelector.
func Class(name string, nodeSelector map[string]string) *v1alpha1.AffinityClass {
	return &v1alpha1.AffinityClass{
		ObjectMeta: metav1.ObjectMeta{Name: name},
		Spec:       v1alpha1.AffinityClassSpec{NodeSelector: nodeSelector},
	}
}

// Release returns a Flux HelmRelease with the given spec.
func Release(namespace, name string, spec map[string]any) *unstructured.Unstructured {
	release := &unstructured.Unstructured{Object: map[string]any{"spec": spec}}
	release.SetAPIVersion("helm.toolkit.fluxcd.io/v2")
	release.SetKind("HelmRelease")
	release.SetNamespace(namespace)
	release.SetName(name)
	return release
}

// Must stops the test if err is not nil.
func Must(t testing.TB, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
