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

// SourceBackend is the Backend that runs commands on a cluster or on files.
type SourceBackend struct {
	base     *source.Source
	proxied  bool
	logError func(string)
	cache    source.Cache // filled by Load
}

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
	src.Stderr = &messages
	src.Cache = b.cache
	src.Cache.Lease = &feed.SnapshotLease{}

	var report output.Report
	err := b.refreshSettings(ctx, src, request)
	if err == nil {
		report, err = request.run(ctx, src)
	}
	src.Cache.Lease.Return() // not deferred: a panic may leave the snapshot half modified

	if err != nil {
		messages.WriteString(output.Visible(err.Error()))
	}
	result := Result{Report: report, Error: strings.TrimSpace(messages.String()), Code: exit.CodeOf(err)}
	if apierrors.IsForbidden(err) {
		result.Forbidden = source.UnavailableResource(err)
	}

	// Log only failures to read the cluster. After a success (status 0), "" reports that the failure has ended.
	switch result.Code {
	case exit.CodeUnavailable:
		b.logError(result.Error)
	case 0:
		b.logError("")
	}
	return result
}

// refreshSettings reads the server's published settings if those from startup are not enough. Behind
// a proxy, none were read at startup. The status reports on the certificate, which is renewed while
// the UI runs.
func (b *SourceBackend) refreshSettings(ctx context.Context, src *source.Source, request Request) error {
	needsRefresh := b.proxied || request.Command == statusCommand
	if len(src.Files) > 0 || !needsRefresh {
		return nil
	}

	src.Settings = nil
	src.SettingsErr = nil
	return src.LoadSettings(ctx)
}

// QuotaKey identifies the user of a token with a SelfSubjectReview. All ServiceAccounts of a
// namespace, or of a top-level tenant and its children, share one key, because their owner can
// create any number of accounts and tokens.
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

// Watch implements Backend. It uses the shared cache for the kinds in it, and starts a watch with
// the user's permissions for the others. It polls if the user may not watch one of them.
func (b *SourceBackend) Watch(ctx context.Context, user User, resources []string, changed func(time.Time, error)) {
	cluster, err := b.sourceFor(user).Connect()
	if err != nil {
		changed(time.Now(), err)
		return
	}

	notify := mergeWatches(changed)
	shown := map[schema.GroupKind]bool{} // the kinds of the view that the shared cache has
	for _, resource := range resources {
		groupResource := schema.ParseGroupResource(resource)
		kind, err := cluster.Kinds.KindFor(groupResource.WithVersion(""))
		// Only whether the cache watches the kind matters, so any namespace will do.
		_, cached := b.cache.Mirror.List(kind.GroupKind(), metav1.NamespaceDefault)
		switch {
		case meta.IsNoMatchError(err): // the kind is not served, so there is nothing to watch
		case err != nil:
			notify(resource, time.Now(), err)
		case cached:
			shown[kind.GroupKind()] = true
		default:
			poll := sync.OnceFunc(func() {
				go wait.UntilWithContext(ctx, func(context.Context) { notify(resource, time.Now(), nil) }, pollInterval)
			})
			go feed.Changes(ctx, cluster.Config, feed.Resource{GroupVersionKind: kind, Resource: groupResource.Resource}, func(err error) {
				if apierrors.IsForbidden(err) { // the view may work without the kind
					poll()
					return
				}
				notify(resource, time.Now(), err)
			})
		}
	}

	if b.cache.Mirror != nil {
		last := b.cache.Mirror.Listen(ctx, func(kind schema.GroupKind, err error) {
			// Verdicts depend on more kinds than the view shows, so any change counts. An error counts
			// only for the view's own kinds.
			isChange := err == nil && len(shown) > 0
			if isChange || shown[kind] {
				notify(kind.String(), time.Now(), err)
			}
		})
		notify("", last, nil) // covers changes from before this call
	}
}

// mergeWatches combines the notifications of several watches. It reports an error for as long as any
// of them is failing.
func mergeWatches(changed func(time.Time, error)) func(watch string, at time.Time, err error) {
	var mu sync.Mutex
	var last time.Time
	lost := map[string]error{}
	return func(watch string, at time.Time, err error) {
		mu.Lock()
		defer mu.Unlock()

		if at.After(last) {
			last = at
		}
		if err == nil {
			delete(lost, watch)
		} else {
			lost[watch] = err
		}

		// Always report the same one of several errors, so that the message does not flicker.
		if len(lost) > 0 {
			err = lost[slices.Min(slices.Collect(maps.Keys(lost)))]
		}
		changed(last, err)
	}
}
