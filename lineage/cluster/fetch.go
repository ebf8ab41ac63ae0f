package cluster

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/validate/content"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/labels"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/lineage"
)

// This file reads one owner object from the API server. Start reading at readLive. It finds the API resource of the
// kind, waits for the rate limit of the requesting namespace, fetches the object and caches it.
//
// The top of reads.go explains the times in a readResult.

// maxNameLength is the maximum length of a real name, kind or group. The API server does not
// enforce it in owner references.
const maxNameLength = 253

var errSecret = fmt.Errorf("%w: Secrets are never read", lineage.ErrForbidden)

var errListedButUnserved = errors.New("the API server lists the kind but does not serve it")

// validateRef rejects, without an API request, references that cannot exist or must not be read.
func validateRef(ref lineage.Ref) error {
	switch {
	case ref.GroupKind == schema.GroupKind{Group: corev1.GroupName, Kind: "Secret"}:
		return wrapReadError(ref, errSecret)
	case ref.Kind == "" || len(ref.Kind) > maxNameLength || len(ref.Group) > maxNameLength:
		return fmt.Errorf("read owner: %w", lineage.ErrNoKind)
	case ref.Name == "" || len(ref.Name) > maxNameLength || len(content.IsPathSegmentName(ref.Name)) > 0:
		return fmt.Errorf("read owner of kind %s: invalid name: %w", ref.Kind, lineage.ErrNotFound)
	}
	return nil
}

// readLive reads one object from the API server, subject to the limits of the requesting namespace.
func (r *Reader) readLive(ctx context.Context, requester string, ref lineage.Ref) readResult {
	ref.Group = strings.Clone(ref.Group) // the cache must not retain an arbitrarily long apiVersion string
	limiter := r.shares.limiterFor(requester)

	found, err := r.kinds.find(ctx, requester, ref.GroupKind)
	if err != nil {
		return readResult{err: wrapReadError(ref, err), begun: Now()}
	}
	if found.namespaced && ref.Namespace == "" { // a cluster-scoped object cannot have a namespaced owner
		return readResult{err: wrapReadError(ref, lineage.ErrNotFound), begun: Now()}
	}

	leave, err := limiter.enter(ctx)
	if err != nil {
		return readResult{err: wrapReadError(ref, err), begun: Now()}
	}
	defer leave()

	read := r.fetchConfirmingForbidden(ctx, found, ref)
	if isUnserved(read.err) {
		read = r.refetch(ctx, requester, found, ref)
	}
	if r.mayReadWorkloads && apierrors.IsForbidden(read.err) {
		read.err = cmp.Or(r.checkRole(ctx, ref.GroupKind), read.err)
	}
	read.err = classifyError(ref, read.err)
	r.cache.add(ref, read)
	return read
}

// refetch repeats discovery and the read after the API server returned 404 for the resource path.
// The version may have been removed while the object is still served in another.
func (r *Reader) refetch(ctx context.Context, requester string, stale resource, ref lineage.Ref) readResult {
	found, err := r.kinds.rediscover(ctx, requester, ref.GroupKind)
	switch {
	case err != nil:
		return readResult{err: err, begun: Now()}
	case found == stale:
		return readResult{err: errListedButUnserved, begun: Now()}
	}

	read := r.fetchConfirmingForbidden(ctx, found, ref)
	if isUnserved(read.err) {
		read.err = errListedButUnserved
	}
	return read
}

// fetch makes one request. It requests only metadata, except for a HelmRelease, whose spec and
// status are needed too.
func (r *Reader) fetch(ctx context.Context, found resource, ref lineage.Ref) readResult {
	read := readResult{begun: Now(), at: time.Now()}
	switch {
	case isApplicationRef(ref):
		read.object, read.err = r.findApplicationRelease(ctx, found, ref)
	case ref.GroupKind == lineage.HelmRelease:
		read.object, read.err = r.fetchRelease(ctx, found, ref)
	default:
		read.object, read.err = r.fetchMetadata(ctx, found, ref)
	}

	r.observer.LiveRead(ref.GroupKind, observedResult(ref, read))
	return read
}

// isApplicationRef reports whether ref identifies a HelmRelease by its application labels, and not by its name.
func isApplicationRef(ref lineage.Ref) bool { return ref.Application != lineage.Application{} }

func (r *Reader) fetchRelease(ctx context.Context, found resource, ref lineage.Ref) (*lineage.Object, error) {
	release, err := r.dynamic.Resource(found.GroupVersionResource).Namespace(found.namespaceOf(ref)).Get(ctx, ref.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}
	return lineage.FromRelease(release, release.Object), nil
}

func (r *Reader) fetchMetadata(ctx context.Context, found resource, ref lineage.Ref) (*lineage.Object, error) {
	meta, err := r.metadata.Resource(found.GroupVersionResource).Namespace(found.namespaceOf(ref)).Get(ctx, ref.Name, metav1.GetOptions{})
	if err != nil {
		return nil, err
	}

	object := lineage.FromMeta(ref.GroupKind, meta)
	object.Labels = lineage.OwnerLabels(meta.Labels)
	object.Annotations = lineage.OwnerAnnotations(meta.Annotations)
	return object, nil
}

// namespaceOf returns the namespace in which to read ref, which is empty for a cluster-scoped resource.
func (r resource) namespaceOf(ref lineage.Ref) string {
	if !r.namespaced {
		return ""
	}
	return ref.Namespace
}

// maxApplicationReleases limits the list of releases that have one application's labels. There is
// normally one, but a tenant can create many.
const maxApplicationReleases = 4

// findApplicationRelease lists the releases that have the labels of ref.Application.
func (r *Reader) findApplicationRelease(ctx context.Context, found resource, ref lineage.Ref) (*lineage.Object, error) {
	notFound := apierrors.NewNotFound(found.GroupResource(), ref.Name)
	selector, err := labels.ValidatedSelectorFromSet(ref.Application.Labels())
	if err != nil {
		return nil, notFound // no stored release has an invalid label
	}

	list, err := r.dynamic.Resource(found.GroupVersionResource).Namespace(ref.Namespace).
		List(ctx, metav1.ListOptions{LabelSelector: selector.String(), Limit: maxApplicationReleases})
	if err != nil {
		return nil, err
	}

	var candidates []*lineage.Object
	for i := range list.Items {
		candidates = append(candidates, lineage.FromRelease(&list.Items[i], list.Items[i].Object))
	}
	if release := ref.Application.Release(candidates); release != nil {
		return release, nil
	}
	return nil, notFound
}

// observedResult returns the result for the Observer. A release that does not deploy into the
// requesting namespace counts as not found, so that metrics do not reveal that it exists.
func observedResult(ref lineage.Ref, read readResult) string {
	if read.object != nil && read.object.Release != nil && isForeign(ref, read.object) {
		return ResultNotFound
	}
	return resultOf(read.err)
}

// isUnserved reports whether err is a 404 for the resource path rather than for the object. Only
// a 404 for the object comes with a Status body.
func isUnserved(err error) bool {
	return apierrors.IsNotFound(err) && apierrors.HasStatusCause(err, metav1.CauseTypeUnexpectedServerResponse)
}

// classifyError wraps an API error in the matching lineage sentinel. Any other error is left as a
// temporary failure.
func classifyError(ref lineage.Ref, err error) error {
	switch {
	case err == nil:
		return nil
	case apierrors.IsNotFound(err):
		return wrapReadError(ref, lineage.ErrNotFound)
	case apierrors.IsForbidden(err):
		return wrapReadError(ref, fmt.Errorf("%w: %w", lineage.ErrForbidden, err))
	}
	return wrapReadError(ref, err)
}

func resultOf(err error) string {
	switch {
	case err == nil:
		return ResultFound
	case apierrors.IsNotFound(err):
		return ResultNotFound
	case apierrors.IsForbidden(err):
		return ResultForbidden
	}
	return ResultError
}
