// Command certmanager runs cert-manager's real controllers in one process, for tests: the
// SelfSigned and CA issuers, the Certificate and CertificateRequest controllers, and the CA
// injector. cert-manager's own binaries are not available as Go modules, so this program only wires
// up its packages.
//
//	KUBECONFIG=... certmanager [--health-address 127.0.0.1:PORT]
//
// It omits the other issuers, ACME, the Ingress and Gateway controllers, leader election, and
// cert-manager's validating webhook, so a duration below one hour is accepted here. Install the
// CRDs from deploy/crds in cert-manager's module before starting it.
package main
