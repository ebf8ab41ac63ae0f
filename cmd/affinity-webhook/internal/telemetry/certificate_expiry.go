package telemetry

import (
	"path/filepath"
	"time"

	"github.com/prometheus/client_golang/prometheus"
	"k8s.io/client-go/util/cert"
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
	chain, err := cert.CertsFromFile(filepath.Join(dir, "tls.crt"))
	if err != nil {
		return time.Time{}, err
	}
	return chain[0].NotAfter, nil
}
