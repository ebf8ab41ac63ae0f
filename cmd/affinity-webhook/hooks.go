package main

import (
	"context"
	"crypto/tls"
	"net/http"
	"path/filepath"
	"time"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	ctrl "sigs.k8s.io/controller-runtime"
	ctrlwebhook "sigs.k8s.io/controller-runtime/pkg/webhook"
)

// hooks is the server of the webhooks' port.
type hooks struct {
	ctrlwebhook.Server
	paths     *http.ServeMux
	clients   *clients
	strangers prometheus.Counter
	drain     drain
	certDir   string
	log       logr.Logger
}

func newHooks(o *options, registry prometheus.Registerer) *hooks {
	strangers := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "affinity_unauthorized_total",
		Help: "Requests that were refused for want of the certificate that --client-ca asks for.",
	})
	registry.MustRegister(strangers)
	paths := http.NewServeMux()
	server := ctrlwebhook.NewServer(ctrlwebhook.Options{
		Host: o.webhookHost, Port: o.webhookPort, CertDir: o.certDir, TLSOpts: []func(*tls.Config){modern, o.clients.demand},
		WebhookMux: paths,
	})
	return &hooks{Server: server, paths: paths, clients: &o.clients, strangers: strangers, certDir: o.certDir, log: ctrl.Log.WithName("webhook")}
}

// Register puts a hook on its path, for those who may ask. It goes without the metrics of
// controller-runtime, which take a thirtieth of a review to tell what ours and the API server's do.
func (h *hooks) Register(path string, hook http.Handler) {
	h.paths.Handle(path, h.drain.closing(h.clients.only(hook, h.strangers)))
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
