// Package httpserver serves the webhooks over HTTPS. It reloads the serving certificate,
// authenticates clients, and shuts down without losing requests.
package httpserver

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/apimachinery/pkg/util/wait"
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// Options configure a Server.
type Options struct {
	Host       string // empty for all interfaces
	Port       int
	CertDir    string // holds tls.crt and tls.key
	ClientAuth ClientAuth
}

// Server is the HTTPS server of the webhooks. It implements controller-runtime's webhook.Server.
// It replaces the default implementation, which does not expose its connections and so cannot
// drain them.
type Server struct {
	address      string
	certDir      string
	mux          *http.ServeMux
	clientAuth   ClientAuth
	unauthorized prometheus.Counter
	drainer      drainer
	serving      atomic.Bool
	log          logr.Logger
}

const (
	// idleTimeout is longer than client-go's 90 seconds, so that the client closes an idle
	// connection and not the server. See drainer for the reason.
	idleTimeout       = 2 * time.Minute
	readHeaderTimeout = 32 * time.Second
)

// New returns a Server and registers its metric with registry.
func New(o Options, registry prometheus.Registerer) *Server {
	unauthorized := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "affinity_unauthorized_total",
		Help: "Requests rejected because --client-ca is set and the client presented no certificate.",
	})
	registry.MustRegister(unauthorized)
	return &Server{
		address: net.JoinHostPort(o.Host, strconv.Itoa(o.Port)), certDir: o.CertDir,
		mux: http.NewServeMux(), clientAuth: o.ClientAuth, unauthorized: unauthorized, log: ctrl.Log.WithName("webhook"),
	}
}

// NeedLeaderElection returns false, because every replica serves requests.
func (*Server) NeedLeaderElection() bool { return false }

// WebhookMux returns the server's mux.
func (s *Server) WebhookMux() *http.ServeMux { return s.mux }

// Register serves handler at path, to authenticated clients only if ClientAuth requires that.
func (s *Server) Register(path string, handler http.Handler) {
	s.mux.Handle(path, s.drainer.closeWhenDraining(s.clientAuth.requireCertificate(path, handler, s.unauthorized)))
}

// StartedChecker returns a health check that passes once the server is listening.
func (s *Server) StartedChecker() healthz.Checker {
	return func(*http.Request) error {
		if !s.serving.Load() {
			return errors.New("the webhook server is not listening yet")
		}
		return nil
	}
}

// Start waits for the serving certificate and serves until ctx ends. It then drains the
// connections.
func (s *Server) Start(ctx context.Context) error {
	s.clientAuth.logMode(s.log)
	certificate := s.waitForCertificate(ctx)
	if certificate == nil {
		return nil
	}

	config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}, GetCertificate: certificate.GetCertificate}
	s.clientAuth.configureTLS(config)
	listener, err := tls.Listen("tcp", s.address, config)
	if err != nil {
		return err
	}

	go func() {
		if err := certificate.Start(ctx); err != nil {
			s.log.Error(err, "cannot watch the serving certificate; it will not be reloaded when it is renewed")
		}
	}()
	return s.serve(ctx, listener)
}

func (s *Server) serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: s.mux, ConnState: s.drainer.trackConnection, IdleTimeout: idleTimeout, ReadHeaderTimeout: readHeaderTimeout}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	s.serving.Store(true)
	s.log.Info("serving", "address", s.address)

	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		left := s.drainer.drain()
		s.log.Info("drained", "connectionsLeft", left)
		return server.Shutdown(context.WithoutCancel(ctx)) // the manager's shutdown timeout applies
	}
}

// waitForCertificate waits until the certificate can be loaded, and returns nil if ctx ends first.
// The issuer may be slower than the server, and exiting would put the Pod into CrashLoopBackOff.
func (s *Server) waitForCertificate(ctx context.Context) *certwatcher.CertWatcher {
	var watcher *certwatcher.CertWatcher
	var lastError string
	// The only error is the end of ctx, which leaves watcher nil.
	_ = wait.PollUntilContextCancel(ctx, time.Second, true, func(context.Context) (bool, error) {
		var err error
		watcher, err = certwatcher.New(filepath.Join(s.certDir, "tls.crt"), filepath.Join(s.certDir, "tls.key"))
		if err != nil && err.Error() != lastError {
			lastError = err.Error()
			s.log.Info("waiting for the certificate", "error", lastError)
		}
		return err == nil, nil
	})
	return watcher
}
