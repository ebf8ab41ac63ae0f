package failstatic

import (
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/cmd/internal/decisions"
)

// This file reads, writes and deletes AffinityReplays. Such an object holds the decisions of one namespace, which
// the admission policies replay while the server is down.

const writeTimeout = 10 * time.Second

// storedObject identifies what a worker wrote last.
type storedObject struct {
	digest          [sha256.Size]byte
	resourceVersion string // empty if there is no object
}

func newObject(namespace string) *unstructured.Unstructured {
	object := &unstructured.Unstructured{}
	object.SetGroupVersionKind(decisions.Kind)
	object.SetNamespace(namespace)
	object.SetName(decisions.Name)
	return object
}

// load returns the samples of the stored decisions.
func (w *worker) load(ctx context.Context) (*sampleSet, error) {
	object := newObject(w.namespace)
	err := w.Reader.Get(ctx, client.ObjectKeyFromObject(object), object)
	if apierrors.IsNotFound(err) {
		return &sampleSet{}, nil
	}
	if err != nil {
		return nil, fmt.Errorf("read the AffinityReplay: %w", err)
	}

	spec, err := decisions.Decode(object)
	if err != nil {
		w.log.Info("the stored decisions are invalid; replacing them", "namespace", w.namespace, "error", err.Error())
		return &sampleSet{}, nil
	}
	return inheritedSamples(spec, time.Now()), nil
}

// store writes the spec unless it is stored already. A namespace without samples has no object.
func (w *worker) store(ctx context.Context, spec *decisions.Spec) error {
	text, err := json.Marshal(spec)
	if err != nil {
		return err
	}
	next := &storedObject{digest: sha256.Sum256(text)}
	if last := w.stored.Load(); last != nil && last.digest == next.digest {
		return nil
	}

	w.stored.Store(nil) // the stored object is not known until the write succeeds
	if spec.IsEmpty() {
		err = w.remove(ctx, w.namespace)
	} else {
		next.resourceVersion, err = w.replace(ctx, text)
	}

	switch {
	// A namespace that is being deleted accepts no new objects and no new Pods, so there is nothing to retry.
	case err == nil, apierrors.HasStatusCause(err, corev1.NamespaceTerminatingCause):
		w.stored.Store(next)
		return nil
	case apierrors.IsForbidden(err), apierrors.IsInvalid(err), apierrors.IsBadRequest(err), apierrors.IsRequestEntityTooLargeError(err):
		// A retry would fail too. Delete the stored decisions, because they may admit Pods that the server now denies.
		return errors.Join(err, w.remove(ctx, w.namespace))
	}
	return err
}

// replace creates the object or replaces all of it, and returns its resourceVersion.
func (w *worker) replace(ctx context.Context, spec json.RawMessage) (string, error) {
	if err := w.writes.Wait(ctx); err != nil {
		return "", err
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()

	object := newObject(w.namespace)
	object.Object["spec"] = spec
	// Keep the object out of backups. Only the server may create it, so restoring it would be denied.
	object.SetLabels(map[string]string{"velero.io/exclude-from-backup": "true"})

	existing := &metav1.PartialObjectMetadata{}
	existing.SetGroupVersionKind(decisions.Kind)
	err := w.Reader.Get(ctx, client.ObjectKeyFromObject(object), existing)
	switch {
	case apierrors.IsNotFound(err):
		err = w.Client.Create(ctx, object)
	case err == nil:
		object.SetResourceVersion(existing.ResourceVersion)
		err = w.Client.Update(ctx, object)
	}
	if err != nil {
		return "", fmt.Errorf("write the AffinityReplay: %w", err)
	}
	return object.GetResourceVersion(), nil
}

// remove deletes the AffinityReplay of a namespace, if there is one.
func (t *term) remove(ctx context.Context, namespace string) error {
	if err := t.writes.Wait(ctx); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, writeTimeout)
	defer cancel()
	if err := t.Client.Delete(ctx, newObject(namespace)); client.IgnoreNotFound(err) != nil {
		return fmt.Errorf("delete the AffinityReplay of namespace %s: %w", namespace, err)
	}
	return nil
}
