package main

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"os"
	"slices"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"github.com/spf13/pflag"
)

// clients are who may ask: an AdmissionReview is believed as it comes.
type clients struct {
	ca     string   // file of the CA that signs their certificates; empty: whoever reaches the port
	names  []string // their common names; empty: whomever that CA knows
	walled bool     // somebody else keeps others from the port
}

func (c *clients) addFlags(f *pflag.FlagSet) {
	f.StringVar(&c.ca, "client-ca", "", "file of the CA whose certificates the API server calls with, read at each connection; without one whoever reaches the port is answered")
	f.StringSliceVar(&c.names, "client-allowed-names", nil, "common names of these certificates; empty for any that the CA signed")
	f.BoolVar(&c.walled, "network-policy", false, "a NetworkPolicy lets nobody but the API server reach the port, so do without the warning that --client-ca is not set")
}

// check refuses names that nothing would be held to.
func (c *clients) check() error {
	if c.ca == "" && len(c.names) > 0 {
		return errors.New("--client-allowed-names needs --client-ca")
	}
	return nil
}

// announce says at start who may ask.
func (c *clients) announce(log logr.Logger) {
	switch {
	case c.ca != "":
		log.Info("only clients with a certificate are answered", "ca", c.ca, "names", c.names)
	case c.walled:
		log.Info("a NetworkPolicy is to keep all but the API server from the port")
	default:
		log.Info("WARNING: whoever reaches the port is answered and believed: set --client-ca, or a NetworkPolicy")
	}
}

// demand asks for certificates. One that is not good ends the connection. A client that has
// none is refused when it asks something, and told why.
func (c *clients) demand(config *tls.Config) {
	if c.ca == "" {
		return
	}
	config.ClientAuth = tls.RequestClientCert
	config.VerifyConnection = func(state tls.ConnectionState) error {
		if len(state.PeerCertificates) == 0 {
			return nil
		}
		return c.verify(state.PeerCertificates)
	}
}

func (c *clients) verify(chain []*x509.Certificate) error {
	text, err := os.ReadFile(c.ca)
	if err != nil {
		return fmt.Errorf("read the CA of clients: %w", err)
	}
	roots, between := x509.NewCertPool(), x509.NewCertPool()
	if !roots.AppendCertsFromPEM(text) {
		return fmt.Errorf("read the CA of clients: %s: %w", c.ca, errNoCertificate)
	}
	for _, certificate := range chain[1:] {
		between.AddCert(certificate)
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: between, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if _, err := chain[0].Verify(options); err != nil {
		return err
	}
	if name := chain[0].Subject.CommonName; len(c.names) > 0 && !slices.Contains(c.names, name) {
		return fmt.Errorf("%q is none of --client-allowed-names", name)
	}
	return nil
}

// only answers nobody without a certificate, and reads nothing of what they send.
func (c *clients) only(hook http.Handler, refused prometheus.Counter) http.Handler {
	if c.ca == "" {
		return hook
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil || len(r.TLS.PeerCertificates) == 0 {
			refused.Inc()
			w.Header().Set("Connection", "close")
			http.Error(w, "only clients with a certificate are answered: have the API server call with one", http.StatusUnauthorized)
			return
		}
		hook.ServeHTTP(w, r)
	})
}
