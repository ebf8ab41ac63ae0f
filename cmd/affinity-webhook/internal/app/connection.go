package app

import (
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"os"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	apierrors "k8s.io/apimachinery/pkg/api/errors"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/cmd/internal/settings"
)

// This file makes a replica that has lost the API server act like a dead one, so that the other replica takes over.
// Otherwise it would reject every new workload, and admit other Pods by a policy that gets ever older.

// maxDisconnectedTime is how long a replica answers from its caches without a connection. It covers the switch to
// another API server.
const maxDisconnectedTime = 15 * time.Second

// tokenCheckTimeout leaves time to answer within the shortest timeout of a webhook entry.
const tokenCheckTimeout = 500 * time.Millisecond

var (
	errDisconnected  = errors.New("this replica of the affinity webhook has lost its connection to the API server")
	errTokenRejected = errors.New(settings.TokenRejected)
)

// detectLostPacketsEarly makes client-go close a connection whose packets are dropped after 15 seconds instead of 45. It
// reads these variables when it creates a transport, and has no other setting for its pings.
func detectLostPacketsEarly() error {
	return errors.Join(setEnvDefault("HTTP2_READ_IDLE_TIMEOUT_SECONDS", "5"), setEnvDefault("HTTP2_PING_TIMEOUT_SECONDS", "10"))
}

func setEnvDefault(name, value string) error {
	if os.Getenv(name) != "" {
		return nil
	}
	return os.Setenv(name, value)
}

// connection tracks whether the replica can read from the API server.
type connection struct {
	disconnectedSince func() (time.Time, bool)
	// send sends any request to the API server, through a transport from watchResponses.
	send func(context.Context) error
	log  logr.Logger

	// isUnauthorized is true if the last response had status 401. The watches do not show that, because an open watch
	// outlives its token by minutes.
	isUnauthorized atomic.Bool
	isLost         atomic.Bool // the result of the last check
}

// watchResponses is a wrapper for rest.Config.Wrap.
func (c *connection) watchResponses(next http.RoundTripper) http.RoundTripper {
	return watchedTransport{next: next, isUnauthorized: &c.isUnauthorized}
}

type watchedTransport struct {
	next           http.RoundTripper
	isUnauthorized *atomic.Bool
}

func (t watchedTransport) RoundTrip(request *http.Request) (*http.Response, error) {
	response, err := t.next.RoundTrip(request)
	if err == nil {
		t.isUnauthorized.Store(response.StatusCode == http.StatusUnauthorized)
	}
	return response, err
}

// WrappedRoundTripper lets client-go reach the transport below, to close its idle connections.
func (t watchedTransport) WrappedRoundTripper() http.RoundTripper { return t.next }

// check returns an error if the replica has lost the API server, and logs each change. It is a readiness check.
func (c *connection) check(request *http.Request) error {
	err := c.findFault(request.Context())
	if hasChanged := c.isLost.CompareAndSwap(err == nil, err != nil); hasChanged && err != nil {
		c.log.Error(err, "this replica is not ready and reviews no request until it can read from the API server again")
	} else if hasChanged {
		c.log.Info("this replica can read from the API server again")
	}
	return err
}

func (c *connection) findFault(ctx context.Context) error {
	// An API server that cannot reach etcd also answers 401, so ask again.
	if c.isUnauthorized.Load() {
		ctx, cancel := context.WithTimeout(ctx, tokenCheckTimeout)
		defer cancel()
		if c.send(ctx) != nil && c.isUnauthorized.Load() {
			return errTokenRejected
		}
	}

	if since, isDisconnected := c.disconnectedSince(); isDisconnected && time.Since(since) > maxDisconnectedTime {
		return errDisconnected
	}
	return nil
}

// guard fails every call while check fails, and closes its connection. Being unready is not enough, because the API server
// keeps a connection for as long as it gets responses.
func (c *connection) guard(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		err := c.check(r)
		if err == nil {
			next.ServeHTTP(w, r)
			return
		}

		// The API server passes the message on to the user only if the body is a Status.
		status := apierrors.NewServiceUnavailable(err.Error()).Status()
		status.TypeMeta = metav1.TypeMeta{APIVersion: "v1", Kind: "Status"}
		w.Header().Set("Content-Type", "application/json")
		w.Header().Set("Connection", "close")
		w.WriteHeader(http.StatusServiceUnavailable)
		_ = json.NewEncoder(w).Encode(status) // the call has failed in any case
	})
}
