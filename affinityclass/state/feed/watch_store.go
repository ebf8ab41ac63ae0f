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

// follow is the store behind the reflector of one kind. What it is told goes into the
// State; it remembers names alone, to know what a new list no longer has, and of what was
// told only whether it is told again. One reflector calls it, from one goroutine.
type follow struct {
	of      *Watch
	kind    *state.Kind
	client  client.WithWatch
	options state.Options

	known  map[types.NamespacedName]memory
	seed   maphash.Seed
	absent atomic.Bool // not served, and a cluster may do without it
	synced atomic.Bool
	heard  atomic.Int64 // when the API server last told something, in Unix nanoseconds; 0 never
	// upTo is the resourceVersion up to which the State has all of the kind; empty where that
	// cannot be said, as while a list replaces what there was.
	upTo atomic.Value
}

// memory is who has a name, and a digest of what was last told of it, 0 for none.
type memory struct {
	uid    types.UID
	digest uint64
}

func newFollow(of *Watch, watcher client.WithWatch, kind *state.Kind) *follow {
	return &follow{of: of, kind: kind, client: watcher, options: of.state.Options(),
		known: map[types.NamespacedName]memory{}, seed: maphash.MakeSeed()}
}

// hasSynced stays true once it was: a server that waited for Flux to be installed could
// keep Flux's own Pods from starting, and what a new watch does not hold yet is read live.
func (f *follow) hasSynced() bool { return f.synced.Load() || f.absent.Load() }

// run follows the kind until ctx ends. What cannot be read now is tried again; the
// reflector logs it.
func (f *follow) run(ctx context.Context, log logr.Logger) {
	log = log.WithValues("kind", f.kind.Kind)
	if !f.await(ctx, log) {
		return
	}
	list := &cache.ListWatch{ListWithContextFunc: f.list, WatchFuncWithContext: f.watch}
	cache.NewReflectorWithOptions(list, f.kind.New(), f, cache.ReflectorOptions{Logger: &log, Name: "state"}).RunWithContext(ctx)
}

// list reads a page and cuts it at once: where the API server does not stream its lists,
// the reflector holds all pages together.
func (f *follow) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	list, asked, err := f.ask(options)
	if err == nil {
		err = f.served(ctx, func() error { return f.client.List(ctx, list, asked) })
	}
	if err != nil {
		return nil, err
	}
	return list, meta.EachListItem(list, func(object runtime.Object) error {
		if typed, ok := object.(client.Object); ok {
			f.kind.Cut(f.options, typed)
		}
		return nil
	})
}

func (f *follow) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	list, asked, err := f.ask(options)
	if err != nil {
		return nil, err
	}
	var w watch.Interface
	err = f.served(ctx, func() error {
		var err error
		w, err = f.client.Watch(ctx, list, asked)
		return err
	})
	if err == nil && options.SendInitialEvents == nil { // else it is a list, which counts once it is whole
		f.hear()
	}
	return w, err
}

// served asks again, at the pace of look, while the API server says that there is no such
// kind: it may come back, and nothing is forgotten for it meanwhile, since an API server
// that is coming up says so too.
func (f *follow) served(ctx context.Context, ask func() error) error {
	for {
		err := ask()
		if !apierrors.IsNotFound(err) && !meta.IsNoMatchError(err) {
			return err
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(look):
		}
	}
}

func (f *follow) ask(options metav1.ListOptions) (client.ObjectList, *client.ListOptions, error) {
	list, err := Cluster{Mapper: f.client.RESTMapper()}.emptyList(f.kind)
	if err != nil {
		return nil, nil, err
	}
	selected, err := fields.ParseSelector(fieldsOf(f.kind))
	return list, &client.ListOptions{Raw: &options, FieldSelector: selected, Limit: options.Limit, Continue: options.Continue}, err
}

// Add records an object, new or changed. One that counts no longer is as good as deleted,
// and a name used again replaces who had it. Most of what changes of an object nobody
// reads: then readers are not held up.
func (f *follow) Add(object any) error {
	typed, err := f.read(object)
	if err != nil {
		return err
	}
	key := client.ObjectKeyFromObject(typed)
	if !f.kind.Counts(f.options, typed) {
		f.drop(key)
		return nil
	}
	f.bound(key, typed)
	f.kind.Cut(f.options, typed)
	now, err := f.remember(typed)
	if err != nil {
		return err
	}
	if before, ok := f.known[key]; ok && before == now && now.digest != 0 {
		return nil
	}
	f.known[key] = now
	defer f.of.told()
	return f.of.state.Set(f.kind.GroupKind(), typed)
}

// bound tells of a Pod that is new among those with a node. What a list has was bound at
// another time.
func (f *follow) bound(key types.NamespacedName, object client.Object) {
	pod, is := object.(*corev1.Pod)
	if upTo, _ := f.upTo.Load().(string); is && upTo != "" && f.of.Bound != nil && f.known[key].uid != pod.UID {
		f.of.Bound(pod)
	}
}

// remember digests an object that is cut, if its encoding is the same for equal objects.
// Its version says only that it changed.
func (f *follow) remember(object client.Object) (memory, error) {
	encoded, ok := object.(interface{ Marshal() ([]byte, error) })
	if !ok {
		return memory{uid: object.GetUID()}, nil
	}
	version := object.GetResourceVersion()
	object.SetResourceVersion("")
	text, err := encoded.Marshal()
	object.SetResourceVersion(version)
	if err != nil {
		return memory{}, fmt.Errorf("encode %s %s: %w", f.kind.Kind, client.ObjectKeyFromObject(object), err)
	}
	return memory{object.GetUID(), max(1, maphash.Bytes(f.seed, text))}, nil
}

// Update is Add.
func (f *follow) Update(object any) error { return f.Add(object) }

// Delete forgets an object, unless another has taken its name since.
func (f *follow) Delete(object any) error {
	if missed, ok := object.(cache.DeletedFinalStateUnknown); ok {
		object = missed.Obj
	}
	typed, err := f.read(object)
	if err != nil {
		return err
	}
	if key := client.ObjectKeyFromObject(typed); f.known[key].uid == typed.GetUID() {
		f.drop(key)
	}
	return nil
}

// Replace takes a whole list: what it does not have is gone, although the watch did not
// say so. Readers may see some of it before the rest, never an object half.
func (f *follow) Replace(objects []any, version string) error {
	f.upTo.Store("") // the list may be older than what is replaced
	listed := make(map[types.NamespacedName]bool, len(objects))
	for _, object := range objects {
		typed, err := f.read(object)
		if err != nil {
			return err
		}
		listed[client.ObjectKeyFromObject(typed)] = true
	}
	for key := range f.known {
		if !listed[key] {
			f.drop(key)
		}
	}
	for _, object := range objects {
		if err := f.Add(object); err != nil {
			return err
		}
	}
	f.upTo.Store(version)
	f.hear()
	f.of.state.SetUnread(f.kind.GroupKind(), "", nil)
	f.synced.Store(true)
	return nil
}

// Resync does nothing: the State has no handlers to tell again.
func (f *follow) Resync() error { return nil }

// Transformer cuts objects while a streamed list is not complete yet.
func (f *follow) Transformer() cache.TransformFunc {
	return func(object any) (any, error) {
		if typed, ok := object.(client.Object); ok {
			f.kind.Cut(f.options, typed)
		}
		return object, nil
	}
}

// UpdateResourceVersion is called for each event of a watch, when the State has it. An API
// server sends a bookmark about once a minute where there is none other.
func (f *follow) UpdateResourceVersion(version string) {
	f.upTo.Store(version)
	f.hear()
}

// hear notes that the API server has told something of the kind, if only that there is
// nothing new.
func (f *follow) hear() { f.heard.Store(time.Now().UnixNano()) }

func (f *follow) drop(key types.NamespacedName) {
	if _, ok := f.known[key]; !ok {
		return
	}
	delete(f.known, key)
	defer f.of.told()
	f.of.state.Gone(f.kind.GroupKind(), key)
}

func (f *follow) read(object any) (client.Object, error) {
	typed, ok := object.(client.Object)
	if !ok || !f.kind.Is(typed) {
		return nil, fmt.Errorf("a %T among objects of kind %s", object, f.kind.Kind)
	}
	return typed, nil
}

// glance is how often it is looked whether a watch has reached a version.
const glance = 5 * time.Millisecond

// reach waits until the State has all of the kind up to a version; false when ctx ended
// before.
func (f *follow) reach(ctx context.Context, version string) bool {
	for !f.has(version) {
		select {
		case <-ctx.Done():
			return false
		case <-time.After(glance):
		}
	}
	return true
}

// has says whether the State has all of the kind up to a version.
func (f *follow) has(version string) bool {
	upTo, _ := f.upTo.Load().(string)
	order, err := resourceversion.CompareResourceVersion(upTo, version)
	return err == nil && order >= 0
}

// look is how often a kind that is not served is asked for: the server is to come up by
// itself when it is.
const look = 2 * time.Second

// await waits until the API server serves the kind; false when ctx ended before.
func (f *follow) await(ctx context.Context, log logr.Logger) bool {
	for {
		err := f.mapped(ctx)
		f.absent.Store(f.kind.Optional && meta.IsNoMatchError(err))
		if err == nil {
			return true
		}
		log.Info("waiting for a kind to be served", "error", err.Error())
		select {
		case <-ctx.Done():
			return false
		case <-time.After(look):
		}
	}
}

// mapped says why the kind cannot be asked for. That a cluster does without it is first believed of
// an API server that has called itself ready before.
func (f *follow) mapped(ctx context.Context) error {
	err := mapped(f.client.RESTMapper(), f.kind)
	if !f.kind.Optional || !meta.IsNoMatchError(err) || f.absent.Load() || f.of.Ready == nil {
		return err
	}
	if err := f.of.Ready(ctx); err != nil {
		return err
	}
	return mapped(f.client.RESTMapper(), f.kind)
}
