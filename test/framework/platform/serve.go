package platform

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"k8s.io/client-go/rest"
	"k8s.io/client-go/tools/clientcmd"
	"k8s.io/client-go/tools/clientcmd/api"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// This file runs the real admission server as a process against a test control plane.

// Account is the user name of the server's ServiceAccount.
const Account = "system:serviceaccount:" + Namespace + ":affinity-webhook"

// Serve starts the server and waits until it is ready.
func (p *Platform) Serve(ctx context.Context) error {
	if err := p.Issue(time.Time{}); err != nil {
		return err
	}
	process, err := p.Process(ctx, Server, p.options)
	if err != nil {
		return err
	}
	return p.ControlPlane.Run(ctx, process)
}

// Process returns the definition of a server process on free ports, with the flags that the chart has for the options.
// It sets URL, Probes and Metrics to those ports. Use different names to run several replicas.
func (p *Platform) Process(ctx context.Context, name string, options Options) (controlplane.Process, error) {
	process, err := p.LocalProcess(name)
	if err != nil {
		return controlplane.Process{}, err
	}
	if err := options.configure(ctx, &process, filepath.Join(p.ControlPlane.Dir(), name+"-config.yaml")); err != nil {
		return controlplane.Process{}, err
	}
	process.Args = append(process.Args, options.Flags...)
	process.Env = append(process.Env, options.Env...)
	return process, nil
}

// LocalProcess is Process with only the flags that a server needs outside a Pod. It is for tests that take the other
// flags from an installed Deployment.
func (p *Platform) LocalProcess(name string) (controlplane.Process, error) {
	binary, err := controlplane.Binary(Server)
	if err != nil {
		return controlplane.Process{}, err
	}
	kubeconfig, err := p.Kubeconfig(name, Account, "system:serviceaccounts", "system:serviceaccounts:"+Namespace, "system:authenticated")
	if err != nil {
		return controlplane.Process{}, err
	}
	ports := make([]int, 3)
	for i := range ports {
		if ports[i], err = controlplane.FreePort(); err != nil {
			return controlplane.Process{}, err
		}
	}
	p.URL = fmt.Sprintf("https://127.0.0.1:%d", ports[0])
	p.Metrics = fmt.Sprintf("http://127.0.0.1:%d/metrics", ports[1])
	p.Probes = fmt.Sprintf("http://127.0.0.1:%d", ports[2])
	flags := []string{
		"--webhook-host=127.0.0.1", fmt.Sprintf("--webhook-port=%d", ports[0]),
		fmt.Sprintf("--metrics-bind-address=127.0.0.1:%d", ports[1]),
		fmt.Sprintf("--health-probe-bind-address=127.0.0.1:%d", ports[2]),
		"--cert-dir=" + p.certificates, "--leader-elect", "--leader-election-namespace=" + Namespace,
	}
	if ca := p.ControlPlane.WebhookClientCA(); ca != "" {
		flags = append(flags, "--client-ca="+ca)
	}
	return controlplane.Process{
		Name: name, Path: binary, Args: flags,
		Env:   []string{"KUBECONFIG=" + kubeconfig},
		Ready: controlplane.HTTPReady(p.Probes+"/readyz", p.ControlPlane.CA()),
	}, nil
}

// Kubeconfig writes a kubeconfig for the user and returns its path.
func (p *Platform) Kubeconfig(name, user string, groups ...string) (string, error) {
	config, err := p.ControlPlane.ConfigFor(user, groups...)
	if err != nil {
		return "", err
	}
	path := filepath.Join(p.ControlPlane.Dir(), name+".kubeconfig")
	if err := clientcmd.WriteToFile(*newKubeconfig(config), path); err != nil {
		return "", fmt.Errorf("write %s: %w", path, err)
	}
	return path, os.Chmod(path, 0o600)
}

func newKubeconfig(config *rest.Config) *api.Config {
	k := api.NewConfig()
	k.Clusters["demo"] = &api.Cluster{Server: config.Host, CertificateAuthorityData: config.CAData}
	k.AuthInfos["user"] = &api.AuthInfo{ClientCertificateData: config.CertData, ClientKeyData: config.KeyData}
	k.Contexts["demo"] = &api.Context{Cluster: "demo", AuthInfo: "user"}
	k.CurrentContext = "demo"
	return k
}
