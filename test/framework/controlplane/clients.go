package controlplane

import (
	"fmt"

	"k8s.io/client-go/kubernetes/scheme"
	"k8s.io/client-go/rest"
	"sigs.k8s.io/controller-runtime/pkg/client"
)

// This file provides the URL, kubeconfigs and clients with which tests reach the control plane.

// URL returns the API server's URL.
func (cp *ControlPlane) URL() string { return "https://" + cp.address(APIServer) }

// EtcdURL returns the URL of etcd's client API.
func (cp *ControlPlane) EtcdURL() string { return "http://" + cp.address(Etcd) }

// Dir returns the directory that holds the logs (NAME.log), certificates and kubeconfigs.
func (cp *ControlPlane) Dir() string { return cp.dir }

// CA returns the authority that signs all of the control plane's certificates. Use it to issue a
// webhook's serving certificate.
func (cp *ControlPlane) CA() *Authority { return cp.authority }

// Kubeconfig returns the path of the administrator's kubeconfig.
func (cp *ControlPlane) Kubeconfig() string { return cp.kubeconfig(adminName) }

// RESTConfig returns a client configuration for the administrator, who is in system:masters.
func (cp *ControlPlane) RESTConfig() (*rest.Config, error) {
	admin := administrator()
	return cp.ConfigFor(admin.user, admin.groups...)
}

// ConfigFor returns a client configuration that authenticates as the given user with a client
// certificate. Client-side rate limiting is off, so that it does not slow tests down.
func (cp *ControlPlane) ConfigFor(user string, groups ...string) (*rest.Config, error) {
	pair, err := cp.authority.IssueClient(user, groups...)
	if err != nil {
		return nil, fmt.Errorf("create a configuration for %s: %w", user, err)
	}
	return &rest.Config{
		Host:  cp.URL(),
		QPS:   -1,
		Burst: -1,
		TLSClientConfig: rest.TLSClientConfig{
			CAData:   cp.authority.CertPEM(),
			CertData: pair.Cert,
			KeyData:  pair.Key,
		},
	}, nil
}

// Client returns an administrator's client for the built-in kinds.
func (cp *ControlPlane) Client() (client.Client, error) {
	config, err := cp.RESTConfig()
	if err != nil {
		return nil, err
	}
	admin, err := client.New(config, client.Options{Scheme: scheme.Scheme})
	if err != nil {
		return nil, fmt.Errorf("create a client of the control plane: %w", err)
	}
	return admin, nil
}
