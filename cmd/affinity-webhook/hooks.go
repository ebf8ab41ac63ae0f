package main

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
	ctrl "sigs.k8s.io/controller-runtime"
	"sigs.k8s.io/controller-runtime/pkg/certwatcher"
	"sigs.k8s.io/controller-runtime/pkg/healthz"
)

// hooks is the server of the webhooks' port, for a manager of controller-runtime. That has one of
// its own, which shows nobody its connections, and so cannot be drained.
type hooks struct {
	address   string
	certDir   string
	paths     *http.ServeMux
	clients   *clients
	strangers prometheus.Counter
	drain     drain
	serving   atomic.Bool
	log       logr.Logger
}

const (
	// longestIdle is more than the 90 s after which client-go closes a connection: see drain.
	longestIdle   = 2 * time.Minute
	longestHeader = 32 * time.Second
)

func newHooks(o *options, registry prometheus.Registerer) *hooks {
	strangers := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "affinity_unauthorized_total",
		Help: "Requests that were refused for want of the certificate that --client-ca asks for.",
	})
	registry.MustRegister(strangers)
	return &hooks{
		address: net.JoinHostPort(o.webhookHost, strconv.Itoa(o.webhookPort)), certDir: o.certDir,
		paths: http.NewServeMux(), clients: &o.clients, strangers: strangers, log: ctrl.Log.WithName("webhook"),
	}
}

// NeedLeaderElection is false: every replica answers.
func (*hooks) NeedLeaderElection() bool { return false }

// WebhookMux has the paths.
func (h *hooks) WebhookMux() *http.ServeMux { return h.paths }

// Register puts a hook on its path, for those who may ask.
func (h *hooks) Register(path string, hook http.Handler) {
	h.paths.Handle(path, h.drain.closing(h.clients.only(hook, h.strangers)))
}

// StartedChecker passes once the port is served.
func (h *hooks) StartedChecker() healthz.Checker {
	return func(*http.Request) error {
		if !h.serving.Load() {
			return errors.New("the port of the webhooks is not served yet")
		}
		return nil
	}
}

// Start serves once there is a certificate, until ctx has ended and callers are drained.
func (h *hooks) Start(ctx context.Context) error {
	h.clients.announce(h.log)
	certificate := h.certificate(ctx)
	if certificate == nil {
		return nil
	}
	config := &tls.Config{MinVersion: tls.VersionTLS12, NextProtos: []string{"h2"}, GetCertificate: certificate.GetCertificate}
	h.clients.demand(config)
	listener, err := tls.Listen("tcp", h.address, config)
	if err != nil {
		return err
	}
	go func() {
		if err := certificate.Start(ctx); err != nil {
			h.log.Error(err, "a renewed certificate will not be seen")
		}
	}()
	return h.serve(ctx, listener)
}

func (h *hooks) serve(ctx context.Context, listener net.Listener) error {
	server := &http.Server{Handler: h.paths, ConnState: h.drain.follow, IdleTimeout: longestIdle, ReadHeaderTimeout: longestHeader}
	failed := make(chan error, 1)
	go func() { failed <- server.Serve(listener) }()
	h.serving.Store(true)
	h.log.Info("serving", "address", h.address)
	select {
	case err := <-failed:
		return err
	case <-ctx.Done():
		h.log.Info("drained", "connectionsLeft", h.drain.run())
		return server.Shutdown(context.WithoutCancel(ctx)) // the manager bounds it
	}
}

// certificate waits for one; nil when ctx ends first. Whoever issues it may be later than we are,
// and a process that ended for that would come back ever later.
func (h *hooks) certificate(ctx context.Context) *certwatcher.CertWatcher {
	for said := ""; ; {
		watcher, err := certwatcher.New(filepath.Join(h.certDir, "tls.crt"), filepath.Join(h.certDir, "tls.key"))
		if err == nil {
			return watcher
		}
		if said != err.Error() {
			said = err.Error()
			h.log.Info("waiting for the certificate", "error", said)
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Second):
		}
	}
}
