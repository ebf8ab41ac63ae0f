package status

import (
	"context"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file finds the two deletions that helm upgrade cannot repair.

const classCRD = "affinityclasses.cozystack.io"

// addDeletedCRD adds a finding to the server check if the AffinityClass CRD is being deleted. The finalizer of a class
// in use keeps the CRD in that state, and the API server still lists such classes, so the other checks can pass.
func addDeletedCRD(ctx context.Context, c *Check, reader client.Reader) {
	crd := &metav1.PartialObjectMetadata{TypeMeta: metav1.TypeMeta{APIVersion: "apiextensions.k8s.io/v1", Kind: "CustomResourceDefinition"}}
	err := reader.Get(ctx, client.ObjectKey{Name: classCRD}, crd)
	switch {
	case apierrors.IsForbidden(err): // usually only an admin may read it
	case apierrors.IsNotFound(err), meta.IsNoMatchError(err): // discovery shows a missing CRD
	case err != nil:
		c.add(Finding{Result: Unknown, Reason: reasonUnread, Message: "get CRD " + classCRD + ": " + err.Error(), Fix: "try again"})
	case crd.DeletionTimestamp != nil:
		c.add(Finding{
			Result: Problem, Reason: reasonCRDTerminating,
			Message: "the AffinityClass CRD is being deleted, so no class can be created, and only those with a finalizer remain",
			Fix:     "save the remaining classes and recreate the CRD: follow docs/operations/outages.md#the-crd-was-deleted",
		})
	}
}

// isNamespaceDeleted reports whether a namespace is known to be gone or terminating.
func isNamespaceDeleted(ctx context.Context, reader client.Reader, name string) bool {
	namespace := &corev1.Namespace{}
	err := reader.Get(ctx, client.ObjectKey{Name: name}, namespace)
	return apierrors.IsNotFound(err) || namespace.DeletionTimestamp != nil
}
