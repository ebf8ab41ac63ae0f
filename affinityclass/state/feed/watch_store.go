package feed

import (
	"context"
	"fmt"
	"hash/maphash"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	corev1 "k8s.io/api/core/v1"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/types"
	"k8s.io/apimachinery/pkg/util/resourceversion"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// watchStore is the store behind the reflector of one kind. What it is told goes into the
// State; it remembers names alone, to know what a new list no longer has, and of what was
// told only whether it is told again. One reflector calls it, from one goroutine.
type watchStore struct {
	owner   *Watch
	kind    *state.Kind
	client  client.WithWatch
	options state.Options

	known       map[types.NamespacedName]fingerprint
	seed        maphash.Seed
	absent      atomic.Bool // not served, and a cluster may do without it
	synced      atomic.Bool
	lastContact atomic.Int64 // when the API server last told something, in Unix nanoseconds; 0 never
	// resourceVersion is the resourceVersion up to which the State has all of the kind; empty where that
	// cannot be said, as while a list replaces what there was.
	resourceVersion atomic.Value
}

// fingerprint is who has a name, and a digest of what was last told of it, 0 for none.
type fingerprint struct {
	uid    types.UID
	digest uint64
}

func newWatchStore(owner *Watch, watcher client.WithWatch, kind *state.Kind) *watchStore {
	return &watchStore{owner: owner, kind: kind, client: watcher, options: owner.state.Options(),
		known: map[types.NamespacedName]fingerprint{}, seed: maphash.MakeSeed()}
}

// hasSynced stays true once it was: a server that waited for Flux to be installed could
// keep Flux's own Pods from starting, and what a new watch does not hold yet is read live.
func (s *watchStore) hasSynced() bool { return s.synced.Load() || s.absent.Load() }

// run follows the kind until ctx ends. What cannot be read now is tried again; the
// reflector logs it.
func (s *watchStore) run(ctx context.Context, log logr.Logger) {
	log = log.WithValues("kind", s.kind.Kind)
	if !s.waitUntilServed(ctx, log) {
		return
	}
	list := &cache.ListWatch{ListWithContextFunc: s.list, WatchFuncWithContext: s.watch}
	cache.NewReflectorWithOptions(list, s.kind.New(), s, cache.ReflectorOptions{Logger: &log, Name: "state"}).RunWithContext(ctx)
}

// list reads a page and cuts it at once: where the API server does not stream its lists,
// the reflector holds all pages together.
func (s *watchStore) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	list, asked, err := s.buildListRequest(options)
	if err == nil {
		err = s.retryWhileNotServed(ctx, func() error { return s.client.List(ctx, list, asked) })
	}
	if err != nil {
		return nil, err
	}
	return list, meta.EachListItem(list, func(object runtime.Object) error {
		if typed, ok := object.(client.Object); ok {
			s.kind.Cut(s.options, typed)
		}
		return nil
	})
}

func (s *watchStore) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	list, asked, err := s.buildListRequest(options)
	if err != nil {
		return nil, err
	}
	var w watch.Interface
	err = s.retryWhileNotServed(ctx, func() error {
		var err error
		w, err = s.client.Watch(ctx, list, asked)
		return err
	})
	if err == nil && options.SendInitialEvents == nil { // else it is a list, which counts once it is whole
		s.recordContact()
	}
	return w, err
}

// retryWhileNotServed asks again, at the pace of look, while the API server says that there is no such
// kind: it may come back, and nothing is forgotten for it meanwhile, since an API server
// that is coming up says so too.
func (s *watchStore) retryWhileNotServed(ctx context.Context, ask func() error) error {
	for {
		err := ask()
		if !apierrors.IsNotFound(err) && !meta.IsNoMatchError(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(retryInterval):
		}
	}
}

func (s *watchStore) buildListRequest(options metav1.ListOptions) (client.ObjectList, *client.ListOptions, error) {
	list, err := Cluster{Mapper: s.client.RESTMapper()}.emptyList(s.kind)
	if err != nil {
		return nil, nil, err
	}
	selected, err := fields.ParseSelector(watchFieldSelector(s.kind))
	return list, &client.ListOptions{Raw: &options, FieldSelector: selected, Limit: options.Limit, Continue: options.Continue}, err
}

// Add records an object, new or changed. One that counts no longer is as good as deleted,
// and a name used again replaces who had it. Most of what changes of an object nobody
// reads: then readers are not held up.
func (s *watchStore) Add(object any) error {
	typed, err := s.checkType(object)
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(typed)
	if !s.kind.Counts(s.options, typed) {
		s.drop(key)
		return nil
	}
	s.notifyIfBound(key, typed)
	s.kind.Cut(s.options, typed)
	now, err := s.fingerprint(typed)
	if err != nil {
		return err
	}
	if before, ok := s.known[key]; ok && before == now && now.digest != 0 {
		return nil
	}
	s.known[key] = now
	defer s.owner.recordPolicyChange()
	return s.owner.state.Set(s.kind.GroupKind(), typed)
}

// notifyIfBound tells of a Pod that is new among those with a node. What a list has was bound at
// another time.
func (s *watchStore) notifyIfBound(key types.NamespacedName, object client.Object) {
	pod, is := object.(*corev1.Pod)
	if upTo, _ := s.resourceVersion.Load().(string); is && upTo != "" && s.owner.Bound != nil && s.known[key].uid != pod.UID {
		s.owner.Bound(pod)
	}
}

// fingerprint digests an object that is cut, if its encoding is the same for equal objects.
// Its version says only that it changed.
func (s *watchStore) fingerprint(object client.Object) (fingerprint, error) {
	encoded, ok := object.(interface{ Marshal() ([]byte, error) })
	if !ok {
		return fingerprint{uid: object.GetUID()}, nil
	}
	version := object.GetResourceVersion()
	object.SetResourceVersion("")
	text, err := encoded.Marshal()
	object.SetResourceVersion(version)
	if err != nil {
		return fingerprint{}, fmt.Errorf("encode %s %s: %w", s.kind.Kind, client.ObjectKeyFromObject(object), err)
	}
	return fingerprint{object.GetUID(), max(1, maphash.Bytes(s.seed, text))}, nil
}

// Update is Add.
func (s *watchStore) Update(object any) error { return s.Add(object) }

// Delete forgets an object, unless another has taken its name since.
func (s *watchStore) Delete(object any) error {
	if missed, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = missed.Obj
	}
	typed, err := s.checkType(object)
	if err != nil {
		return err
	}
	if key := client.ObjectKeyFromObject(typed); s.known[key].uid == typed.GetUID() {
		s.drop(key)
	}
	return nil
}

// Replace takes a whole list: what it does not have is gone, although the watch did not
// say so. Readers may see some of it before the rest, never an object half.
func (s *watchStore) Replace(objects []any, version string) error {
	s.resourceVersion.Store("") // the list may be older than what is replaced
	listed := make(map[types.NamespacedName]bool, len(objects))
	for _, object := range objects {
		typed, err := s.checkType(object)
		if err != nil {
			return err
		}
		listed[client.ObjectKeyFromObject(typed)] = true
	}
	for key := range s.known {
		if !listed[key] {
			s.drop(key)
		}
	}
	for _, object := range objects {
		if err := s.Add(object); err != nil {
			return err
		}
	}
	s.resourceVersion.Store(version)
	s.recordContact()
	s.owner.state.SetUnread(s.kind.GroupKind(), "", nil)
	s.synced.Store(true)
	return nil
}

// Resync does nothing: the State has no handlers to tell again.
func (s *watchStore) Resync() error { return nil }

// Transformer cuts objects while a streamed list is not complete yet.
func (s *watchStore) Transformer() cache.TransformFunc {
	return func(object any) (any, error) {
		if typed, ok := object.(client.Object); ok {
			s.kind.Cut(s.options, typed)
		}
		return object, nil
	}
}

// UpdateResourceVersion is called for each event of a watch, when the State has it. An API
// server sends a bookmark about once a minute where there is none other.
func (s *watchStore) UpdateResourceVersion(version string) {
	s.resourceVersion.Store(version)
	s.recordContact()
}

// recordContact notes that the API server has told something of the kind, if only that there is
// nothing new.
func (s *watchStore) recordContact() { s.lastContact.Store(time.Now().UnixNano()) }

func (s *watchStore) drop(key types.NamespacedName) {
	if _, ok := s.known[key]; !ok {
		return
	}
	delete(s.known, key)
	defer s.owner.recordPolicyChange()
	s.owner.state.Gone(s.kind.GroupKind(), key)
}

func (s *watchStore) checkType(object any) (client.Object, error) {
	typed, ok := object.(client.Object)
	if !ok || !s.kind.Is(typed) {
		return nil, fmt.Errorf("a %T among objects of kind %s", object, s.kind.Kind)
	}
	return typed, nil
}

// versionPollInterval is how often it is looked whether a watch has reached a version.
const versionPollInterval = 5 * time.Millisecond

// waitForVersion waits until the State has all of the kind up to a version; false when ctx ended
// before.
func (s *watchStore) waitForVersion(ctx context.Context, version string) bool {
	for !s.hasVersion(version) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(versionPollInterval):
		}
	}
	return true
}

// hasVersion says whether the State has all of the kind up to a version.
func (s *watchStore) hasVersion(version string) bool {
	upTo, _ := s.resourceVersion.Load().(string)
	order, err := resourceversion.CompareResourceVersion(upTo, version)
	return err == nil && order >= 0
}

// retryInterval is how often a kind that is not served is asked for: the server is to come up by
// itself when it is.
const retryInterval = 2 * time.Second

// waitUntilServed waits until the API server serves the kind; false when ctx ended before.
func (s *watchStore) waitUntilServed(ctx context.Context, log logr.Logger) bool {
	for {
		err := s.checkServed(ctx)
		s.absent.Store(s.kind.Optional && meta.IsNoMatchError(err))
		if err == nil {
			return true
		}
		log.Info("waiting for a kind to be served", "error", err.Error())
		select {
		case <-ctx.Done():
			return false
		case <-time.After(retryInterval):
		}
	}
}

// checkServed says why the kind cannot be asked for. That a cluster does without it is first believed of
// an API server that has called itself ready before.
func (s *watchStore) checkServed(ctx context.Context) error {
	err := checkMapping(s.client.RESTMapper(), s.kind)
	if !s.kind.Optional || !meta.IsNoMatchError(err) || s.absent.Load() || s.owner.Ready == nil {
		return err
	}
	if err := s.owner.Ready(ctx); err != nil {
		return err
	}
	return checkMapping(s.client.RESTMapper(), s.kind)
}
