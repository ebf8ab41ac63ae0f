package controlplane

import (
	"context"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	storagev1 "k8s.io/api/storage/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/util/wait"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file creates the objects that tests expect in a cluster, such as the default StorageClass
// and namespaces.

// VolumeClass is the name of the default StorageClass. KWOK binds the claims that use it.
const VolumeClass = "kwok-volume"

// createDefaults creates the default StorageClass and waits for the default ServiceAccount.
func (cp *ControlPlane) createDefaults(ctx context.Context) error {
	admin, err := cp.Client()
	if err != nil {
		return err
	}
	if cp.options.has(Kwok) {
		if err := admin.Create(ctx, volumeClass()); err != nil {
			return fmt.Errorf("create StorageClass %s: %w", VolumeClass, err)
		}
	}
	return cp.awaitServiceAccount(ctx, admin, metav1.NamespaceDefault)
}

// volumeClass returns the StorageClass that KWOK's volume stages expect.
func volumeClass() *storagev1.StorageClass {
	return &storagev1.StorageClass{
		ObjectMeta: metav1.ObjectMeta{
			Name:        VolumeClass,
			Annotations: map[string]string{"storageclass.kubernetes.io/is-default-class": "true"},
		},
		Provisioner: "kwok.x-k8s.io/volume",
	}
}

// CreateNamespace creates a namespace and waits for its default ServiceAccount, without which
// the API server rejects Pods.
func (cp *ControlPlane) CreateNamespace(ctx context.Context, name string, labels map[string]string) error {
	admin, err := cp.Client()
	if err != nil {
		return err
	}
	namespace := &corev1.Namespace{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: labels}}
	if err := admin.Create(ctx, namespace); err != nil {
		return fmt.Errorf("create namespace %s: %w", name, err)
	}
	return cp.awaitServiceAccount(ctx, admin, name)
}

func (cp *ControlPlane) awaitServiceAccount(ctx context.Context, reader client.Reader, namespace string) error {
	if !cp.options.has(ControllerManager) {
		return nil // Nothing creates the ServiceAccount, and the API server does not require it.
	}
	key := client.ObjectKey{Namespace: namespace, Name: "default"}
	return await(ctx, "service account "+key.String(), func(ctx context.Context) error {
		return reader.Get(ctx, key, &corev1.ServiceAccount{})
	})
}

// await polls check until it returns nil. After a minute it returns the last error.
func await(ctx context.Context, what string, check func(context.Context) error) error {
	var last error
	err := wait.PollUntilContextTimeout(ctx, pollInterval, time.Minute, true, func(ctx context.Context) (bool, error) {
		last = check(ctx)
		return last == nil, nil
	})
	if err != nil {
		return fmt.Errorf("wait for %s: %w", what, errors.Join(err, last))
	}
	return nil
}
