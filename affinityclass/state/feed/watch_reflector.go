package feed

import (
	"context"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/fields"
	"k8s.io/apimachinery/pkg/runtime"
	"k8s.io/apimachinery/pkg/util/wait"
	"k8s.io/apimachinery/pkg/watch"
	"k8s.io/client-go/tools/cache"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// This file runs the reflector of one kind, and makes its list and watch requests. run first waits until the
// API server serves the kind. It then starts a client-go reflector, which calls list and watch below, and
// passes their results to the store methods in watch_store.go. A kind is absent if it is optional and the
// cluster does not serve it.

// retryInterval is how often a kind that is not served is checked again, so that installing a CRD
// needs no restart.
const retryInterval = 2 * time.Second

// maxAbsentInterval is the longest wait between two checks for an optional kind. Most clusters never
// install one.
const maxAbsentInterval = time.Minute

// run watches the kind until ctx ends. The reflector logs and retries failures.
func (s *watchStore) run(ctx context.Context, log logr.Logger) {
	log = log.WithValues("kind", s.kind.Kind)
	if !s.waitUntilServed(ctx, log) {
		return
	}

	// s has two roles below. The source asks it whether to stream lists (IsWatchListSemanticsUnSupported), and
	// the reflector uses it as its store.
	source := cache.ToListWatcherWithWatchListSemantics(&cache.ListWatch{ListWithContextFunc: s.list, WatchFuncWithContext: s.watch}, s)
	options := cache.ReflectorOptions{Logger: &log, Name: "state", Backoff: &relistBackoff}
	if s.standsForConnection() {
		options.Backoff = &reconnectBackoff
	}
	cache.NewReflectorWithOptions(source, s.kind.New(), s, options).RunWithContext(ctx)
}

// waitUntilServed waits until the API server serves the kind, and logs each new cause once. It returns
// false if ctx ends first.
func (s *watchStore) waitUntilServed(ctx context.Context, log logr.Logger) bool {
	interval := retryInterval
	logged := "" // the last cause that was logged
	for {
		err := s.checkServed(ctx)
		if err == nil {
			s.absent.Store(false)
			hadToWait := logged != ""
			if hadToWait {
				log.Info("the kind is served now")
			}
			return true
		}

		// Any other error leaves open whether the kind is served.
		notServed := meta.IsNoMatchError(err)
		if notServed {
			s.absent.Store(s.kind.Optional)
		}

		if cause := err.Error(); cause != logged {
			if notServed && s.kind.Optional {
				log.Info("the cluster does not serve this optional kind; it will be watched if it is installed")
			} else {
				log.Info("waiting for a kind to be served", "error", cause)
			}
			logged = cause
		}

		select {
		case <-ctx.Done():
			return false
		case <-time.After(interval):
		}

		// Back off only for an absent kind. Do not back off for the kind that holds the Tenants, because their
		// restrictions are not enforced until it is watched.
		isTenantSource := s.kind.GroupKind() == s.options.Tenants.Kind().GroupKind()
		if s.absent.Load() && !isTenantSource {
			interval = min(2*interval, maxAbsentInterval)
		} else {
			interval = retryInterval
		}
	}
}

// checkServed returns an error if the kind is not served.
func (s *watchStore) checkServed(ctx context.Context) error {
	err := checkMapping(s.client.RESTMapper(), s.kind)
	becameAbsent := s.kind.Optional && meta.IsNoMatchError(err) && !s.absent.Load()
	if !becameAbsent || s.owner.Ready == nil {
		return err
	}

	// An API server that is starting does not serve its CRDs yet. So before an optional kind is first reported
	// as absent, confirm that the server is ready, and check again.
	if err := s.owner.Ready(ctx); err != nil {
		return err
	}
	return checkMapping(s.client.RESTMapper(), s.kind)
}

// IsWatchListSemanticsUnSupported makes the reflector use a plain list for Tenants. Cozystack's API
// server can take a minute to end a streamed list, and the reflector applies no event until then.
func (s *watchStore) IsWatchListSemanticsUnSupported() bool { return s.mustRelist() }

// list reads one page and strips the unused fields of its objects immediately, because the reflector holds all
// pages in memory when the API server does not stream lists. For Pods, it reads all pages in one call.
func (s *watchStore) list(ctx context.Context, options metav1.ListOptions) (runtime.Object, error) {
	options = s.beginList(options)
	if err := s.waitUntilConnected(ctx); err != nil {
		return nil, err
	}
	if s.kind.GroupKind() == state.Pod {
		return s.listPackedPods(ctx)
	}

	list, listOptions, err := s.buildListRequest(options)
	if err != nil {
		return nil, err
	}
	err = s.retryWhileNotServed(ctx, func() error { return s.client.List(ctx, list, listOptions) })
	if err != nil {
		return nil, err
	}

	s.justListed = true // lets the next watch start from this list; see canResume
	return list, meta.EachListItem(list, func(object runtime.Object) error {
		if typed, ok := object.(client.Object); ok {
			s.kind.Strip(s.options, typed)
		}
		return nil
	})
}

// watch opens a watch, or a streamed list that continues as a watch.
func (s *watchStore) watch(ctx context.Context, options metav1.ListOptions) (watch.Interface, error) {
	// The reflector sets SendInitialEvents only when it asks for a streamed list.
	isList := options.SendInitialEvents != nil
	if isList {
		options = s.beginList(options)
		if err := s.waitUntilConnected(ctx); err != nil {
			return nil, err
		}
	}
	list, listOptions, err := s.buildListRequest(options)
	if err != nil {
		return nil, err
	}

	var w watch.Interface
	err = s.retryWhileNotServed(ctx, func() error {
		if !isList && !s.canResume() {
			// Events may have been missed, so the State is no longer known to be complete.
			s.forgetVersion()
			return apierrors.NewResourceExpired("the watch cannot be resumed") // makes the reflector list again
		}

		s.recordWatchRequest(options)
		var err error
		w, err = s.client.Watch(ctx, list, listOptions)
		return err
	})
	return w, err
}

// retryWhileNotServed repeats a request while the API server reports that the kind does not exist.
// The cached objects are kept meanwhile, because an API server that is starting reports the same.
func (s *watchStore) retryWhileNotServed(ctx context.Context, request func() error) error {
	return wait.PollUntilContextCancel(ctx, retryInterval, true, func(context.Context) (bool, error) {
		err := request()
		if apierrors.IsNotFound(err) || meta.IsNoMatchError(err) {
			return false, nil
		}
		return true, err
	})
}

// buildListRequest returns an empty list of the kind, and the reflector's options with the kind's field selector.
func (s *watchStore) buildListRequest(options metav1.ListOptions) (client.ObjectList, *client.ListOptions, error) {
	list, err := Cluster{Mapper: s.client.RESTMapper()}.emptyList(s.kind)
	if err != nil {
		return nil, nil, err
	}
	selected, err := fields.ParseSelector(watchFieldSelector(s.kind))
	// The client overwrites Limit and Continue in Raw with its own fields, so they are set twice.
	return list, &client.ListOptions{Raw: &options, FieldSelector: selected, Limit: options.Limit, Continue: options.Continue}, err
}
