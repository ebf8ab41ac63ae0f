package controlplane

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"io"
	"net/http"
	"time"
)

// probe returns a readiness check that calls the component's health endpoint.
func (cp *ControlPlane) probe(component string) func(context.Context) error {
	switch component {
	case Etcd:
		return HTTPReady("http://"+cp.address(Etcd)+"/health", nil)
	case Kwok:
		return HTTPReady("http://"+cp.address(Kwok)+"/healthz", nil)
	case APIServer, Scheduler:
		return HTTPReady("https://"+cp.address(component)+"/readyz", cp.authority)
	default:
		return HTTPReady("https://"+cp.address(component)+"/healthz", cp.authority)
	}
}

// HTTPReady returns a Process.Ready function that succeeds when url responds with 200. For an
// HTTPS URL, authority must have signed the server's certificate.
func HTTPReady(url string, authority *Authority) func(context.Context) error {
	roots := x509.NewCertPool()
	if authority != nil {
		roots.AddCert(authority.certificate)
	}
	client := &http.Client{
		Timeout: 5 * time.Second,
		Transport: &http.Transport{
			TLSClientConfig: &tls.Config{RootCAs: roots, MinVersion: tls.VersionTLS12},
			// An idle connection would delay the server's shutdown.
			DisableKeepAlives: true,
		},
	}
	return func(ctx context.Context) error { return checkURL(ctx, client, url) }
}

func checkURL(ctx context.Context, client *http.Client, url string) error {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return fmt.Errorf("get %s: %w", url, err)
	}
	response, err := client.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode == http.StatusOK {
		return nil
	}
	body, _ := io.ReadAll(io.LimitReader(response.Body, maxTailBytes)) // The body only adds detail to the error.
	return fmt.Errorf("get %s: %s: %s", url, response.Status, body)
}
