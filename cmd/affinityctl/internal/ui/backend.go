package ui

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/api/meta"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"
	"k8s.io/apimachinery/pkg/util/wait"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	tenantv1 "github.com/cozystack/affinityclass/affinityclass/tenant/v1alpha1"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source"
)

// This file connects the web UI to the commands of affinityctl. Run executes a command for a page, and Watch tells an
// open page when to refresh. The UI runs in one of three ways:
//
//   - On files. The data never changes.
//   - On a cluster, for one user. Commands use the kubeconfig, and share a cache that watches keep current.
//   - On a cluster, behind an authenticating proxy. Each request brings its user's token, and there is no shared cache.

// SourceBackend is the Backend that runs commands on a cluster or on files.
type SourceBackend struct {
	base     *source.Source // the cluster or the files to read; each request works on a copy
	proxied  bool           // the UI runs behind a proxy
	logError func(string)   // gets a failure to read the cluster, or noFailure
	cache    source.Cache   // the shared cache; Load fills it, unless the UI runs on a cluster behind a proxy
}

// noFailure tells logError that the cluster could be read, so that any earlier failure has ended.
const noFailure = ""

// NewSourceBackend returns a backend that reads what base reads. If proxied is set, each request
// uses its user's token instead of the credentials of base. logError receives every failure to
// read the cluster, and "" after a success.
func NewSourceBackend(base *source.Source, proxied bool, logError func(string)) *SourceBackend {
	return &SourceBackend{base: base, proxied: proxied, logError: logError}
}

// sourceFor returns a new source with the permissions of user.
func (b *SourceBackend) sourceFor(user User) *source.Source {
	if b.proxied {
		return b.base.ForkWithToken(user.Token)
	}
	return b.base.Fork()
}

// Run runs a command with the permissions of user.
func (b *SourceBackend) Run(ctx context.Context, user User, request Request) Result {
	if err := checkInputLimits(request.Stdin); err != nil {
		return Result{Error: err.Error(), Code: exit.CodeUsage}
	}

	var messages strings.Builder
	src := b.sourceFor(user)
	src.Namespace = &request.Namespace
	src.Stdin = strings.NewReader(request.Stdin)
	src.StdinName = manifestName
	src.Stderr = &messages
	src.Cache = b.cache

	// A command that simulates scheduling takes this lease to get exclusive use of the cached placement snapshot.
	src.Cache.Lease = &feed.SnapshotLease{}

	var report output.Report
	err := b.refreshSettings(ctx, src, request)
	if err == nil {
		report, err = request.run(ctx, src)
	}

	// Do not defer this call. After a panic, the snapshot may be half modified, and no other request may reuse it.
	src.Cache.Lease.Return()

	if err != nil {
		messages.WriteString(output.Visible(err.Error()))
	} else {
		src.WarnOfAssumedSettings()
	}
	result := Result{Report: report, Error: strings.TrimSpace(messages.String()), Code: exit.CodeOf(err)}
	if apierrors.IsForbidden(err) {
		result.Forbidden = source.UnavailableResource(err)
	}

	// Log only failures to read the cluster. Other errors, such as invalid input, appear only on the page.
	const codeSuccess = 0
	switch result.Code {
	case exit.CodeUnavailable:
		b.logError(result.Error)
	case codeSuccess:
		b.logError(noFailure)
	}
	return result
}

// refreshSettings replaces src.Settings with the settings that the admission server publishes now. Most requests can
// keep the settings that the UI read at startup. There are two exceptions:
//
//   - Behind a proxy, the UI read none at startup.
//   - The status command checks the expiry date of the server's certificate, which is among the settings. The
//     certificate may have been renewed since startup.
func (b *SourceBackend) refreshSettings(ctx context.Context, src *source.Source, request Request) error {
	needsRefresh := b.proxied || request.Command == statusCommand
	readsFiles := len(src.Files) > 0
	if readsFiles || !needsRefresh {
		return nil
	}

	src.Settings = nil
	src.SettingsErr = nil
	return src.LoadSettings(ctx)
}

// QuotaKey returns the key under which the requests of a token are limited, or "" if the API server rejects the
// token. It identifies the user with a SelfSubjectReview. All ServiceAccounts of a namespace, or of a top-level
// tenant and its children, share one key, because their owner can create any number of accounts and tokens.
func (b *SourceBackend) QuotaKey(ctx context.Context, token string) (string, error) {
	cluster, err := b.sourceFor(User{Token: token}).Connect()
	if err != nil {
		return "", err
	}

	user, err := identify(ctx, cluster)
	switch {
	case apierrors.IsUnauthorized(err):
		return "", nil
	case err != nil:
		return "", fmt.Errorf("authenticate the token with the API server: %w", err)
	}

	if namespace, _, isServiceAccount := affinityclass.ServiceAccount(user.Username); isServiceAccount {
		return "accounts of " + tenantv1.Top(namespace), nil
	}
	return "user " + user.Username, nil
}

// Watch calls changed whenever an object of the resources changes, or a watch fails, until ctx ends. It listens to the
// shared cache for the kinds that the cache has, and starts a watch with the user's permissions for each other kind.
func (b *SourceBackend) Watch(ctx context.Context, user User, resources []string, changed func(time.Time, error)) {
	cluster, err := b.sourceFor(user).Connect()
	if err != nil {
		changed(time.Now(), err)
		return
	}

	notify := mergeWatches(changed)
	cachedKinds := map[schema.GroupKind]bool{} // those of the resources that the shared cache has
	for _, resource := range resources {
		groupResource := schema.ParseGroupResource(resource)
		kind, err := cluster.Kinds.KindFor(groupResource.WithVersion(""))

		// List is called only to find out whether the cache has the kind, so any namespace will do. It returns
		// false if there is no cache. If KindFor failed, the switch ignores the result.
		_, cached := b.cache.Mirror.List(kind.GroupKind(), metav1.NamespaceDefault)
		switch {
		case meta.IsNoMatchError(err): // the kind is not served, so there is nothing to watch
		case err != nil:
			notify(resource, time.Now(), err)
		case cached:
			cachedKinds[kind.GroupKind()] = true
		default:
			watched := feed.Resource{GroupVersionKind: kind, Resource: groupResource.Resource}
			go watchOrPoll(ctx, cluster, watched, func(err error) { notify(resource, time.Now(), err) })
		}
	}

	hasSharedCache := b.cache.Mirror != nil
	if hasSharedCache {
		b.listenToCache(ctx, cachedKinds, notify)
	}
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
	pageUsesCache := len(pageKinds) > 0
	lastChange := b.cache.Mirror.Listen(ctx, func(kind schema.GroupKind, err error) {
		// A change of any kind refreshes the page, because verdicts depend on more kinds than it shows. For example, a
		// new AffinityExemption changes the verdicts of Pods. A failed watch is reported only for one of pageKinds.
		isChange := err == nil
		refreshesPage := isChange && pageUsesCache
		if refreshesPage || pageKinds[kind] {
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
