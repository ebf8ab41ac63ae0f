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

// watchStore is the reflector store for one kind. It writes objects through to the State and keeps
// only a fingerprint of each, to detect deletions in a new list and to skip updates that change
// nothing. Only one reflector goroutine updates it.
type watchStore struct {
	owner   *Watch
	kind    *state.Kind
	client  client.WithWatch
	options state.Options

	known         map[types.NamespacedName]fingerprint
	seed          maphash.Seed
	justListed    bool        // no watch has been requested since the last list
	watchDeadline time.Time   // when the last requested watch times out
	absent        atomic.Bool // the kind is optional and not served
	synced        atomic.Bool
	lastContact   atomic.Int64 // the last list, event or bookmark, in Unix nanoseconds, or 0
	// resourceVersion is the version up to which the State has every change of the kind. It is
	// empty when that is unknown, such as during Replace.
	resourceVersion atomic.Value
}

// fingerprint is an object's UID and a hash of its stripped content. A digest of 0 means no hash.
type fingerprint struct {
	uid    types.UID
	digest uint64
}

func newWatchStore(owner *Watch, watcher client.WithWatch, kind *state.Kind) *watchStore {
	return &watchStore{owner: owner, kind: kind, client: watcher, options: owner.state.Options(),
		known: map[types.NamespacedName]fingerprint{}, seed: maphash.MakeSeed()}
}

// hasSynced reports whether the kind has been listed, or was absent when the API server last answered.
func (s *watchStore) hasSynced() bool { return s.synced.Load() || s.absent.Load() }

// run watches the kind until ctx ends. The reflector logs and retries failures.
func (s *watchStore) run(ctx context.Context, log logr.Logger) {
	log = log.WithValues("kind", s.kind.Kind)
	if !s.waitUntilServed(ctx, log) {
		return
	}
	list := cache.ToListWatcherWithWatchListSemantics(&cache.ListWatch{ListWithContextFunc: s.list, WatchFuncWithContext: s.watch}, s)
	cache.NewReflectorWithOptions(list, s.kind.New(), s, cache.ReflectorOptions{Logger: &log, Name: "state", Backoff: &relistBackoff}).RunWithContext(ctx)
}

// IsWatchListSemanticsUnSupported makes the reflector use a plain list for Tenants. Cozystack's API
// server can take a minute to end a streamed list, and the reflector applies no event until then.
func (s *watchStore) IsWatchListSemanticsUnSupported() bool { return s.mustRelist() }

// list reads one page and strips it immediately, because the reflector holds all pages in memory
// when the API server does not stream lists.
func (s *watchStore) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	options = s.beginList(options)
	if s.kind.GroupKind() == state.Pod {
		return s.listPackedPods(ctx)
	}
	list, asked, err := s.buildListRequest(options)
	if err == nil {
		err = s.retryWhileNotServed(ctx, func() error { return s.client.List(ctx, list, asked) })
	}
	if err != nil {
		return nil, err
	}
	s.justListed = true
	return list, meta.EachListItem(list, func(object runtime.Object) error {
		if typed, ok := object.(client.Object); ok {
			s.kind.Cut(s.options, typed)
		}
		return nil
	})
}

// watch opens a watch, or a streamed list that continues as a watch.
func (s *watchStore) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	isList := options.SendInitialEvents != nil
	if isList {
		options = s.beginList(options)
	}
	list, asked, err := s.buildListRequest(options)
	if err != nil {
		return nil, err
	}
	var w watch.Interface
	err = s.retryWhileNotServed(ctx, func() error {
		if !isList && !s.canResume() {
			s.resourceVersion.Store("")
			return apierrors.NewResourceExpired("the watch cannot be resumed") // makes the reflector list again
		}
		s.recordWatchRequest(options)
		var err error
		w, err = s.client.Watch(ctx, list, asked)
		return err
	})
	return w, err
}

// retryWhileNotServed repeats a request while the API server reports that the kind does not exist.
// The cached objects are kept meanwhile, because an API server that is starting reports the same.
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

// Add stores a new or changed object, and removes one that is no longer relevant, such as a
// finished Pod. It skips an update that changes no kept field, so that most updates do not block
// readers.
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

// notifyIfBound calls Watch.Bound for a Pod that is newly scheduled. It skips Pods from a list,
// because they were bound at an unknown time.
func (s *watchStore) notifyIfBound(key types.NamespacedName, object client.Object) {
	pod, is := object.(*corev1.Pod)
	if upTo, _ := s.resourceVersion.Load().(string); is && upTo != "" && s.owner.Bound != nil && s.known[key].uid != pod.UID {
		s.owner.Bound(pod)
	}
}

// fingerprint hashes a stripped object, ignoring its resourceVersion. Only types with a
// deterministic protobuf encoding get a hash.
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

// Update is the same as Add.
func (s *watchStore) Update(object any) error { return s.Add(object) }

// Delete removes an object, unless a newer object has taken its name.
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

// Replace loads a complete list and removes the objects that are not in it. Readers may see a
// partly applied list, but never a partly updated object.
func (s *watchStore) Replace(objects []any, version string) error {
	s.resourceVersion.Store("") // the list may be older than the current content
	listed := make(map[types.NamespacedName]bool, len(objects))
	for _, object := range objects {
		if packed, ok := object.(*packedPod); ok {
			listed[packed.key] = true
			continue
		}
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
		if packed, ok := object.(*packedPod); ok {
			pod := &corev1.Pod{}
			if err := pod.Unmarshal(packed.encoded); err != nil {
				return fmt.Errorf("decode Pod %s: %w", packed.key, err)
			}
			object = pod
		}
		if err := s.Add(object); err != nil {
			return err
		}
	}
	s.resourceVersion.Store(version)
	s.recordContact()
	s.owner.state.SetUnread(s.kind.GroupKind(), "", nil)
	listedBefore := s.synced.Swap(true)
	if listedBefore && s.kind.GroupKind() == state.Namespace && s.owner.Relisted != nil {
		s.owner.Relisted()
	}
	return nil
}

// Resync does nothing, because the State has no event handlers.
func (s *watchStore) Resync() error { return nil }

// Transformer strips the objects that the reflector buffers during a streamed list, and packs Pods.
func (s *watchStore) Transformer() cache.TransformFunc {
	return func(object any) (any, error) {
		if pod, ok := object.(*corev1.Pod); ok {
			return s.packPod(pod)
		}
		if typed, ok := object.(client.Object); ok {
			s.kind.Cut(s.options, typed)
		}
		return object, nil
	}
}

// UpdateResourceVersion is called after each watch event has been applied. On an idle watch the API
// server sends a bookmark about once a minute.
func (s *watchStore) UpdateResourceVersion(version string) {
	s.resourceVersion.Store(version)
	s.recordContact()
}

// recordContact records that the API server has just sent a list, an event or a bookmark. Opening a
// watch does not count, because the API server also accepts a watch to which it will send nothing.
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
		return nil, fmt.Errorf("unexpected %T in the watch of kind %s", object, s.kind.Kind)
	}
	return typed, nil
}

// versionPollInterval is how often waitForVersion checks the watch's progress.
const versionPollInterval = 5 * time.Millisecond

// waitForVersion waits until hasVersion is true. It returns false if ctx ends first.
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

// hasVersion reports whether the State has every change of the kind up to a resourceVersion.
func (s *watchStore) hasVersion(version string) bool {
	upTo, _ := s.resourceVersion.Load().(string)
	order, err := resourceversion.CompareResourceVersion(upTo, version)
	return err == nil && order >= 0
}

// retryInterval is how often a kind that is not served is checked again, so that installing a CRD
// needs no restart. It is also the minimum delay in retryWatch.
const retryInterval = 2 * time.Second

// maxAbsentInterval is the longest wait between two checks for an optional kind. Most clusters never
// install one.
const maxAbsentInterval = time.Minute

// waitUntilServed waits until the API server serves the kind, and logs each new cause once. It returns
// false if ctx ends first.
func (s *watchStore) waitUntilServed(ctx context.Context, log logr.Logger) bool {
	for interval, logged := retryInterval, ""; ; {
		err := s.checkServed(ctx)
		notServed := meta.IsNoMatchError(err)
		if err == nil || notServed { // any other error leaves open whether the kind is served
			s.absent.Store(s.kind.Optional && notServed)
		}
		switch {
		case err == nil && logged != "":
			log.Info("the kind is served now")
			return true
		case err == nil:
			return true
		case err.Error() == logged:
		case s.absent.Load() && notServed:
			log.Info("the cluster does not serve this optional kind; it will be watched if it is installed")
		default:
			log.Info("waiting for a kind to be served", "error", err.Error())
		}
		logged = err.Error()
		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval):
		}
		// Tenants do not back off, because their restrictions are not enforced until they are watched.
		if interval = min(2*interval, maxAbsentInterval); !s.absent.Load() || s.kind.GroupKind() == s.options.Tenants.Kind().GroupKind() {
			interval = retryInterval
		}
	}
}

// checkServed returns an error if the kind is not served. Before it first reports an optional kind
// as missing, it confirms that the API server is ready and checks again.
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
