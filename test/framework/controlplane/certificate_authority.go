package controlplane

import (
	"crypto"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"fmt"
	"math/big"
	"net"
	"time"
)

// This file implements the certificate authority that issues the TLS certificates of a test control
// plane.

// lifetime is the default validity of a certificate. A demo may run for days.
const lifetime = 30 * 24 * time.Hour

// backdate is subtracted from a certificate's start time to tolerate clock skew.
const backdate = time.Minute

// Authority is an in-memory certificate authority. It uses ECDSA keys, because generating RSA
// keys is slow.
type Authority struct {
	certificate *x509.Certificate
	key         crypto.Signer
	pem         []byte
}

// Pair is a PEM-encoded certificate and its private key.
type Pair struct{ Cert, Key []byte }

// NewAuthority returns a self-signed authority with a new key.
func NewAuthority(name string) (*Authority, error) {
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return nil, fmt.Errorf("generate the key of authority %s: %w", name, err)
	}
	template := certificateTemplate(pkix.Name{CommonName: name}, time.Now().Add(lifetime))
	template.IsCA, template.BasicConstraintsValid = true, true
	template.KeyUsage = x509.KeyUsageCertSign | x509.KeyUsageDigitalSignature
	raw, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		return nil, fmt.Errorf("sign the certificate of authority %s: %w", name, err)
	}
	parsed, err := x509.ParseCertificate(raw)
	if err != nil {
		return nil, fmt.Errorf("read the certificate of authority %s: %w", name, err)
	}
	return &Authority{certificate: parsed, key: key, pem: certPEM(raw)}, nil
}

// CertPEM returns the authority's certificate, for example for a webhook's caBundle.
func (a *Authority) CertPEM() []byte { return a.pem }

// IssueServing issues a server certificate for the given host names and IP addresses.
func (a *Authority) IssueServing(hosts ...string) (Pair, error) {
	return a.IssueServingUntil(time.Now().Add(lifetime), hosts...)
}

// IssueServingUntil is like IssueServing with an explicit expiry time, which may be in the past.
func (a *Authority) IssueServingUntil(end time.Time, hosts ...string) (Pair, error) {
	if len(hosts) == 0 {
		return Pair{}, fmt.Errorf("issue a serving certificate: no host given")
	}
	template := certificateTemplate(pkix.Name{CommonName: hosts[0]}, end)
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageServerAuth}
	for _, host := range hosts {
		if ip := net.ParseIP(host); ip != nil {
			template.IPAddresses = append(template.IPAddresses, ip)
			continue
		}
		template.DNSNames = append(template.DNSNames, host)
	}
	return a.issue(template)
}

// IssueClient issues a client certificate that authenticates a user and its groups.
func (a *Authority) IssueClient(user string, groups ...string) (Pair, error) {
	template := certificateTemplate(pkix.Name{CommonName: user, Organization: groups}, time.Now().Add(lifetime))
	template.ExtKeyUsage = []x509.ExtKeyUsage{x509.ExtKeyUsageClientAuth}
	return a.issue(template)
}

func (a *Authority) issue(template *x509.Certificate) (Pair, error) {
	name := template.Subject.CommonName
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		return Pair{}, fmt.Errorf("generate the key of %s: %w", name, err)
	}
	raw, err := x509.CreateCertificate(rand.Reader, template, a.certificate, key.Public(), a.key)
	if err != nil {
		return Pair{}, fmt.Errorf("sign the certificate of %s: %w", name, err)
	}
	keyPEM, err := privatePEM(key)
	if err != nil {
		return Pair{}, fmt.Errorf("write the key of %s: %w", name, err)
	}
	return Pair{Cert: certPEM(raw), Key: keyPEM}, nil
}

func certificateTemplate(subject pkix.Name, end time.Time) *x509.Certificate {
	serial, _ := rand.Int(rand.Reader, new(big.Int).Lsh(big.NewInt(1), 127)) // rand.Reader never returns an error.
	start := time.Now().Add(-backdate)
	if !end.After(start) {
		start = end.Add(-time.Hour)
	}
	return &x509.Certificate{
		SerialNumber: serial,
		Subject:      subject,
		NotBefore:    start,
		NotAfter:     end,
		KeyUsage:     x509.KeyUsageDigitalSignature,
	}
}

func certPEM(raw []byte) []byte {
	return pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: raw})
}

func privatePEM(key any) ([]byte, error) {
	raw, err := x509.MarshalPKCS8PrivateKey(key)
	if err != nil {
		return nil, err
	}
	return pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: raw}), nil
}
