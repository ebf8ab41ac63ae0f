package httpserver

import (
	"crypto/tls"
	"crypto/x509"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/go-logr/logr"
	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/util/cert"
)

// ClientAuth decides which clients may call the webhooks. It matters because the server cannot
// verify the contents of an AdmissionReview, such as the user that it names.
type ClientAuth struct {
	// CAFile holds the CA that signs client certificates. If it is empty, any client is accepted.
	CAFile string
	// AllowedNames are the accepted common names. If it is empty, any name is accepted.
	AllowedNames []string
	// ExemptPaths are served to clients without a certificate too.
	ExemptPaths []string
	// NetworkPolicy declares that a NetworkPolicy protects the port. It only silences a warning.
	NetworkPolicy bool
}

// Validate rejects allowed names without a CA, because they would not be enforced. It also rejects a CA file that
// cannot be used. Otherwise the replica would become ready, replace a working one, and reject every client.
func (c *ClientAuth) Validate() error {
	if c.CAFile == "" {
		if len(c.AllowedNames) > 0 {
			return errors.New("--client-allowed-names needs --client-ca")
		}
		return nil
	}

	if _, err := cert.NewPool(c.CAFile); err != nil {
		return fmt.Errorf("read --client-ca: %w", err)
	}
	return nil
}

// logMode logs which clients are accepted.
func (c *ClientAuth) logMode(log logr.Logger) {
	switch {
	case c.CAFile != "":
		log.Info("requiring client certificates", "ca", c.CAFile, "names", c.AllowedNames, "exceptPaths", c.ExemptPaths)
	case c.NetworkPolicy:
		log.Info("not requiring client certificates; relying on a NetworkPolicy to protect the webhook port")
	default:
		log.Info("WARNING: the webhook port accepts requests from any client; set --client-ca or use a NetworkPolicy")
	}
}

// configureTLS requests client certificates. An invalid certificate fails the handshake. A client
// without one may connect, so that requireCertificate can tell it what is wrong.
func (c *ClientAuth) configureTLS(config *tls.Config) {
	if c.CAFile == "" {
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

// verify checks a client's certificate chain and its name. It reads the CA each time, so a new CA needs no restart.
func (c *ClientAuth) verify(chain []*x509.Certificate) error {
	roots, err := cert.NewPool(c.CAFile)
	if err != nil {
		return fmt.Errorf("read --client-ca: %w", err)
	}

	intermediates := x509.NewCertPool()
	for _, certificate := range chain[1:] {
		intermediates.AddCert(certificate)
	}
	options := x509.VerifyOptions{Roots: roots, Intermediates: intermediates, KeyUsages: []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}}
	if _, err := chain[0].Verify(options); err != nil {
		return err
	}

	name := chain[0].Subject.CommonName
	if len(c.AllowedNames) > 0 && !slices.Contains(c.AllowedNames, name) {
		return fmt.Errorf("the client's common name %q is not in --client-allowed-names", name)
	}
	return nil
}

// IsAuthenticated reports whether the client of a request has presented a certificate of the CA. An invalid
// certificate would have failed the handshake.
func (c *ClientAuth) IsAuthenticated(r *http.Request) bool {
	return c.CAFile != "" && r.TLS != nil && len(r.TLS.PeerCertificates) > 0
}

// requireCertificate rejects requests without a client certificate, without reading their body.
func (c *ClientAuth) requireCertificate(path string, next http.Handler, unauthorized prometheus.Counter) http.Handler {
	if c.CAFile == "" || slices.Contains(c.ExemptPaths, path) {
		return next
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !c.IsAuthenticated(r) {
			unauthorized.Inc()
			w.Header().Set("Connection", "close")
			http.Error(w, "a client certificate is required; configure the API server to present one to this webhook", http.StatusUnauthorized)
			return
		}
		next.ServeHTTP(w, r)
	})
}
