package ui

import (
	"context"
	"maps"
	"reflect"
	"slices"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file tells an open page when to refresh, and when its data may be out of date.

// Watch calls changed whenever an object of the resources or the server's settings change, or the cluster is lost,
// until ctx ends. It listens to the shared cache for the kinds that the cache has, and starts a watch with the user's
// permissions for each other kind.
func (b *SourceBackend) Watch(ctx context.Context, user User, resources []string, changed func(time.Time, error)) {
	notify := mergeWatches(changed)
	go b.pollSettings(ctx, user, func(at time.Time, err error) { notify("settings", at, err) })

	// A page can be opened during an outage, so repeat the discovery until it succeeds.
	var cluster *source.Cluster
	var served []feed.Resource
	const immediately = true
	err := wait.PollUntilContextCancel(ctx, pollInterval, immediately, func(context.Context) (bool, error) {
		var err error
		cluster, served, err = b.discover(user, resources)
		notify("discovery", time.Time{}, err)
		return err == nil, nil
	})
	if err != nil {
		return // ctx has ended
	}

	cachedKinds := map[schema.GroupKind]bool{} // those of the resources that the shared cache has
	for _, resource := range served {
		// List is called only to find out whether the cache has the kind, so any namespace will do. It returns
		// false if there is no cache.
		if _, cached := b.cache.Mirror.List(resource.GroupKind(), metav1.NamespaceDefault); cached {
			cachedKinds[resource.GroupKind()] = true
		} else {
			go watchOrPoll(ctx, cluster, resource, func(err error) { notify(resource.GroupKind().String(), time.Now(), err) })
		}
	}

	if len(cachedKinds) > 0 {
		b.listenToCache(ctx, cachedKinds, notify)
	}
}

// discover connects to the cluster, and returns those of the resources that it serves.
func (b *SourceBackend) discover(user User, resources []string) (cluster *source.Cluster, served []feed.Resource, err error) {
	cluster, err = b.sourceFor(user).Connect()
	if err != nil {
		return nil, nil, err
	}

	for _, resource := range resources {
		groupResource := schema.ParseGroupResource(resource)
		kind, err := cluster.Kinds.KindFor(groupResource.WithVersion(""))
		if meta.IsNoMatchError(err) {
			continue
		}
		if err != nil {
			return nil, nil, err
		}
		served = append(served, feed.Resource{GroupVersionKind: kind, Resource: groupResource.Resource})
	}
	return cluster, served, nil
}

// pollSettings reads the server's settings once every pollInterval until ctx ends. It calls notify when they change,
// when the read fails, and when it succeeds again.
//
// A watch would show the changes too, but it cannot tell a quiet cluster from a connection that hangs.
func (b *SourceBackend) pollSettings(ctx context.Context, user User, notify func(changed time.Time, lost error)) {
	tracker := &b.settings
	if b.proxied {
		tracker = &settingsTracker{}
	}

	var reported time.Time // the last change that was passed to notify
	wasLost := false
	wait.UntilWithContext(ctx, func(ctx context.Context) {
		src := b.sourceFor(user)
		if err := src.ReloadSettings(ctx); err != nil {
			wasLost = true
			notify(time.Time{}, err)
			return
		}

		changed := tracker.record(src.Settings)
		if wasLost { // anything may have changed in the meantime
			changed = time.Now()
		}
		if changed.After(reported) {
			notify(changed, nil)
			reported, wasLost = changed, false
		}
	}, pollInterval)
}

// settingsTracker notices changes of the server's settings. It is safe for concurrent use.
type settingsTracker struct {
	mu      sync.Mutex
	hasRead bool
	last    *settings.Settings
	changed time.Time
}

// record stores the settings that were just read, and returns when they were last seen to change. That time is zero
// if they have never changed.
func (t *settingsTracker) record(read *settings.Settings) time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()

	if t.hasRead && !reflect.DeepEqual(t.last, read) {
		t.changed = time.Now()
	}
	t.hasRead, t.last = true, read
	return t.changed
}

// watchOrPoll reports the changes of one resource until ctx ends. It calls notify with nil for a change, and with the
// error if the watch fails. A forbidden watch is not a failure, because the page may work without that resource. A
// goroutine then reports a change once every pollInterval, so that the page still refreshes.
func watchOrPoll(ctx context.Context, cluster *source.Cluster, resource feed.Resource, notify func(error)) {
	startPolling := sync.OnceFunc(func() {
		go wait.UntilWithContext(ctx, func(context.Context) { notify(nil) }, pollInterval)
	})
	feed.Changes(ctx, cluster.Config, resource, func(err error) {
		if apierrors.IsForbidden(err) {
			startPolling()
			return
		}
		notify(err)
	})
}

// listenToCache passes the notifications of the shared cache on to notify. pageKinds are the cached kinds that the
// page has asked to watch.
func (b *SourceBackend) listenToCache(ctx context.Context, pageKinds map[schema.GroupKind]bool, notify watchNotifier) {
	lastChange := b.cache.Mirror.Listen(ctx, func(kind schema.GroupKind, err error) {
		// A change of any kind refreshes the page, because verdicts depend on more kinds than it shows. For example, a
		// new AffinityExemption changes the verdicts of Pods. A failed watch is reported only for one of pageKinds.
		isChange := err == nil
		if isChange || pageKinds[kind] {
			notify(kind.String(), time.Now(), err)
		}
	})

	// The cache may have changed between the rendering of the page and this call. No single watch reports that change,
	// so the name is empty.
	notify("", lastChange, nil)
}

// watchNotifier receives a notification from the named watch: the time of a change, and an error if the watch is failing.
type watchNotifier func(watch string, at time.Time, err error)

// mergeWatches combines the notifications of several watches into calls of changed. Each call has the time of the
// latest change, and an error for as long as any of the watches is failing.
func mergeWatches(changed func(time.Time, error)) watchNotifier {
	var mu sync.Mutex
	var last time.Time
	failing := map[string]error{}
	return func(watch string, at time.Time, err error) {
		mu.Lock()
		defer mu.Unlock()

		if at.After(last) {
			last = at
		}
		if err == nil {
			delete(failing, watch)
		} else {
			failing[watch] = err
		}

		// Always report the same one of several errors, so that the message does not flicker.
		var reported error
		if len(failing) > 0 {
			firstWatch := slices.Min(slices.Collect(maps.Keys(failing)))
			reported = failing[firstWatch]
		}
		changed(last, reported)
	}
}
