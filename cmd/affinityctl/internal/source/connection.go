package source

import (
	"context"
	"fmt"
	"net/http"
	"slices"
	"time"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	utilnet "k8s.io/apimachinery/pkg/util/net"
	"k8s.io/client-go/discovery"
	_ "k8s.io/client-go/plugin/pkg/client/auth" // the auth providers that kubectl accepts, such as oidc
	"k8s.io/client-go/rest"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/affinityclass/state/feed"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/exit"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/output"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/source/listcache"
)

// This file configures all requests to the API server, and sends the first one of each command.

// DefaultRequestTimeout applies unless --request-timeout is set. It limits one request, such as one
// page of a list. Watches have no timeout.
const DefaultRequestTimeout = 30 * time.Second

// configureClient sets the rate limit and the timeout of a client, and shows its requests on the progress line.
//
// DefaultRequestTimeout is applied here, and not as the default value of --request-timeout, because client-go ignores
// the in-cluster configuration if that flag has a value.
func (s *Source) configureClient(config *rest.Config) *rest.Config {
	config.QPS, config.Burst = qps, burst
	if *s.Timeout == "" {
		config.Timeout = DefaultRequestTimeout
	}
	if s.lists != nil {
		s.lists.Intercept(config)
	}

	config.Wrap(feed.DepthLimitTransport)
	progress := output.NewProgress(s.Stderr)
	config.Wrap(func(next http.RoundTripper) http.RoundTripper { return progressTransport{next, progress} })
	return config
}

// CacheLists makes all clients of s take their lists from a cache. Sources with the same user share them, so user
// must identify the credentials of s. Call it before Connect.
func (s *Source) CacheLists(cache *listcache.Cache, user string) error {
	config, err := s.Fork().ToRESTConfig()
	if err == nil {
		s.lists, err = cache.NewReader(user, config)
	}
	if err != nil {
		return exit.Unavailable(err)
	}
	return nil
}

// ListVersion describes the lists that s has taken from the cache so far. Without a cache, they have the present time.
func (s *Source) ListVersion() listcache.Version {
	if s.lists == nil {
		return listcache.Version{At: time.Now()}
	}
	return s.lists.Version()
}

// progressTransport shows each request on the progress line until its response begins.
type progressTransport struct {
	next     http.RoundTripper
	progress *output.Progress
}

func (t progressTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	done := t.progress.Await(fmt.Sprintf("the API server %s: %s %s", request.URL.Host, request.Method, request.URL.Path))
	defer done()
	return t.next.RoundTrip(request)
}

// WrappedRoundTripper lets client-go cancel a request that timed out.
func (t progressTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

// LacksCRDs reports whether the cluster is known not to serve AffinityClasses.
//
// It fails only if the API server does not answer in time, so that the command does not wait again
// for each of its requests. Those requests report any other error.
func (s *Source) LacksCRDs(ctx context.Context) (bool, error) {
	cluster, err := s.connectSeparately()
	if err != nil {
		return false, nil
	}
	if err := logIn(ctx, cluster.Config); err != nil {
		return false, nil
	}
	client, err := discovery.NewDiscoveryClientForConfig(cluster.Config)
	if err != nil {
		return false, nil
	}

	kind := state.Lookup(state.AffinityClass).GroupVersionKind
	var served metav1.APIResourceList
	err = client.RESTClient().Get().AbsPath("/apis", kind.Group, kind.Version).Do(ctx).Into(&served)
	switch {
	case utilnet.IsTimeout(err):
		return false, exit.Unavailable(fmt.Errorf("the API server did not answer in time; check the connection, or raise --request-timeout: %w", err))
	case err != nil:
		return apierrors.IsNotFound(err), nil // NotFound means that the API group version is not served
	}
	return !slices.ContainsFunc(served.APIResources, func(r metav1.APIResource) bool { return r.Kind == kind.Kind }), nil
}

// logIn runs the credential plugin or auth provider of a kubeconfig, which may wait for the user. Otherwise
// client-go would run it within the timeout of the first request. client-go caches the credentials for all later clients.
func logIn(ctx context.Context, config *rest.Config) error {
	if config.ExecProvider == nil && config.AuthProvider == nil {
		return nil
	}

	// Pass a request through the authentication wrappers, but not to the server.
	authenticating, err := rest.HTTPWrappersForConfig(config, discardingTransport{})
	if err != nil {
		return err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, "/", nil)
	if err != nil {
		return err
	}
	response, err := authenticating.RoundTrip(request)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

// discardingTransport answers a request without sending it.
type discardingTransport struct{}

func (discardingTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	return &http.Response{StatusCode: http.StatusNoContent, Header: http.Header{}, Body: http.NoBody, Request: request}, nil
}
