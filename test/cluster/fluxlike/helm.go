package main

import (
	"crypto/sha256"
	"fmt"

	v2 "github.com/fluxcd/helm-controller/api/v2"
	"helm.sh/helm/v4/pkg/action"
	"helm.sh/helm/v4/pkg/kube"
	"k8s.io/apimachinery/pkg/api/meta"
	"k8s.io/client-go/discovery"
	"k8s.io/client-go/discovery/cached/memory"
	"k8s.io/client-go/rest"
	"k8s.io/client-go/restmapper"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"
)

// maxReleaseName is Helm's own limit.
const maxReleaseName = 53

// helmFor returns a new Helm configuration for one attempt, so that no attempt uses discovery data
// cached by an earlier one.
func (r *reconciler) helmFor(release *v2.HelmRelease) (*action.Configuration, error) {
	helm := action.NewConfiguration()
	getter := &clients{config: r.config, namespace: release.GetReleaseNamespace()}
	if err := helm.Init(getter, release.GetStorageNamespace(), "secret"); err != nil {
		return nil, fmt.Errorf("configure Helm: %w", err)
	}
	// Init uses its namespace both for release storage and for objects without a namespace. Override
	// the second use here.
	if client, ok := helm.KubeClient.(*kube.Client); ok {
		client.Namespace = release.GetReleaseNamespace()
	}
	return helm, nil
}

// releaseName returns the Helm release name, shortened to Helm's limit.
func releaseName(release *v2.HelmRelease) string {
	name := release.GetReleaseName()
	if len(name) <= maxReleaseName {
		return name
	}
	return fmt.Sprintf("%s-%.6x", name[:40], sha256.Sum256([]byte(name)))
}

// clients provides Helm with its API server clients.
type clients struct {
	config    *rest.Config
	namespace string
	discovery discovery.CachedDiscoveryInterface
}

// ToRESTConfig implements genericclioptions.RESTClientGetter.
func (c *clients) ToRESTConfig() (*rest.Config, error) {
	return rest.CopyConfig(c.config), nil
}

// ToDiscoveryClient implements genericclioptions.RESTClientGetter.
func (c *clients) ToDiscoveryClient() (discovery.CachedDiscoveryInterface, error) {
	if c.discovery == nil {
		client, err := discovery.NewDiscoveryClientForConfig(c.config)
		if err != nil {
			return nil, err
		}
		c.discovery = memory.NewMemCacheClient(client)
	}
	return c.discovery, nil
}

// ToRESTMapper implements genericclioptions.RESTClientGetter.
func (c *clients) ToRESTMapper() (meta.RESTMapper, error) {
	client, err := c.ToDiscoveryClient()
	if err != nil {
		return nil, err
	}
	return restmapper.NewDeferredDiscoveryRESTMapper(client), nil
}

// ToRawKubeConfigLoader implements genericclioptions.RESTClientGetter. The result provides only the
// namespace.
func (c *clients) ToRawKubeConfigLoader() clientcmd.ClientConfig {
	overrides := &clientcmd.ConfigOverrides{Context: api.Context{Namespace: c.namespace}}
	return clientcmd.NewDefaultClientConfig(*api.NewConfig(), overrides)
}
