package main

import (
	"context"
	"crypto/tls"
	"net/http"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlwebhook "sigs.k8s.io/controller-runtime/pkg/webhook"
)

// hooks is the server of the webhooks' port.
type hooks struct {
	ctrlwebhook.Server
	clients *clients
	drain   drain
	certDir string
	log     logr.Logger
}

func newHooks(o *options) *hooks {
	server := ctrlwebhook.NewServer(ctrlwebhook.Options{
		Host: o.webhookHost, Port: o.webhookPort, CertDir: o.certDir, TLSOpts: []func(*tls.Config){modern, o.clients.demand},
	})
	return &hooks{Server: server, clients: &o.clients, certDir: o.certDir, log: ctrl.Log.WithName("webhook")}
}

// Register puts a hook on its path, for those who may ask.
func (h *hooks) Register(path string, hook http.Handler) {
	h.Server.Register(path, h.drain.closing(h.clients.only(hook)))
}

// Start serves once there is a certificate, until ctx has ended and callers are drained. Whoever issues
// it may be later than we are; a process that ended for that would come back ever later.
func (h *hooks) Start(ctx context.Context) error {
	h.clients.announce(h.log)
	said := ""
	for {
		_, err := tls.LoadX509KeyPair(filepath.Join(h.certDir, "tls.crt"), filepath.Join(h.certDir, "tls.key"))
		if err == nil {
			return h.Server.Start(h.drain.after(ctx))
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
