package telemetry

import (
	"crypto/x509"
	"encoding/pem"
	"errors"
	"os"
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
)

// newCertificateExpiry exports the seconds until the serving certificate expires, which are negative
// once it has. It reads the file at each scrape, and exports nothing if the file cannot be read.
func newCertificateExpiry(dir string) prometheus.Collector {
	desc := prometheus.NewDesc("affinity_certificate_expiry_seconds",
		"Seconds until the serving certificate expires; negative if it has expired.", nil, nil)
	return gaugeCollector{desc, func(emit emitFunc) {
		if end, err := CertificateExpiry(dir); err == nil {
			emit(time.Until(end).Seconds())
		}
	}}
}

// CertificateExpiry returns when the serving certificate in dir expires.
func CertificateExpiry(dir string) (time.Time, error) {
	text, err := os.ReadFile(filepath.Join(dir, "tls.crt"))
	if err != nil {
		return time.Time{}, err
	}
	block, _ := pem.Decode(text)
	if block == nil {
		return time.Time{}, errors.New("the file holds no PEM certificate")
	}
	leaf, err := x509.ParseCertificate(block.Bytes)
	if err != nil {
		return time.Time{}, err
	}
	return leaf.NotAfter, nil
}
