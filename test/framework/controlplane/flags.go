package controlplane

import (
	"fmt"
	"slices"
	"strings"
)

// This file builds the command-line flags of each control plane component.

const (
	serviceNetwork = "172.30.0.0/16"
	podNetwork     = "10.0.0.1/8"
	// leaseSeconds is the duration of a KWOK node's lease. It equals the kubelet's default.
	leaseSeconds = 40
)

// portNames returns the names of the ports to reserve: one for each component, and etcd's peer
// port, which etcd requires even without peers.
func portNames() []string { return append(Everything(), etcdPeer) }

const etcdPeer = "etcd-peer"

func (cp *ControlPlane) address(server string) string {
	return fmt.Sprintf("127.0.0.1:%d", cp.ports[server].number)
}

// component returns the process definition of a control plane component.
func (cp *ControlPlane) component(name string) (Process, error) {
	path, err := Binary(name)
	if err != nil {
		return Process{}, err
	}
	args, err := cp.arguments(name)
	if err != nil {
		return Process{}, err
	}
	return Process{
		Name:  name,
		Path:  path,
		Args:  append(args, cp.options.Flags[name]...),
		Env:   Env("HOME=" + cp.dir), // KWOK reads configuration from HOME
		Ready: cp.probe(name),
	}, nil
}

func (cp *ControlPlane) arguments(name string) ([]string, error) {
	switch name {
	case Etcd:
		return cp.etcdArguments(), nil
	case APIServer:
		forEtcd, err := flagsForEtcd()
		return append(cp.apiServerArguments(), forEtcd...), err
	case ControllerManager:
		return cp.controllerManagerArguments(), nil
	case Scheduler:
		return append(cp.clientArguments(Scheduler), cp.servingArguments(Scheduler)...), nil
	case Kwok:
		return cp.kwokArguments()
	}
	return nil, fmt.Errorf("unknown component %s; valid components are %s", name, strings.Join(Everything(), ", "))
}

func (cp *ControlPlane) etcdArguments() []string {
	client, peer := "http://"+cp.address(Etcd), "http://"+cp.address(etcdPeer)
	return []string{
		"--name=default",
		"--data-dir=" + cp.path(etcdData),
		"--listen-client-urls=" + client,
		"--advertise-client-urls=" + client,
		"--listen-peer-urls=" + peer,
		"--initial-advertise-peer-urls=" + peer,
		"--initial-cluster=default=" + peer,
		"--unsafe-no-fsync",
		"--log-level=warn",
	}
}

const etcdData = "etcd-data"

func (cp *ControlPlane) apiServerArguments() []string {
	args := []string{
		"--etcd-servers=http://" + cp.address(Etcd),
		"--advertise-address=127.0.0.1",
		// The kubernetes Service needs no endpoints, because no container really runs.
		"--endpoint-reconciler-type=none",
		"--service-cluster-ip-range=" + serviceNetwork,
		"--client-ca-file=" + cp.path("ca.crt"),
		"--service-account-key-file=" + cp.path("accounts.pub"),
		"--service-account-signing-key-file=" + cp.path("accounts.key"),
		"--service-account-issuer=https://kubernetes.default.svc.cluster.local",
		"--authorization-mode=Node,RBAC",
		"--allow-privileged=true",
		"--requestheader-client-ca-file=" + cp.path("ca.crt"),
		"--requestheader-allowed-names=front-proxy-client",
		"--requestheader-extra-headers-prefix=X-Remote-Extra-",
		"--requestheader-group-headers=X-Remote-Group",
		"--requestheader-username-headers=X-Remote-User",
		"--proxy-client-cert-file=" + cp.path("proxy.crt"),
		"--proxy-client-key-file=" + cp.path("proxy.key"),
	}
	if cp.options.has(ControllerManager) {
		args = append(args, "--enable-admission-plugins=NodeRestriction")
	} else {
		// Without controllers, nothing creates ServiceAccounts or removes the not-ready taint, so
		// these plugins would block every Pod.
		args = append(args, "--disable-admission-plugins=ServiceAccount,TaintNodesByCondition")
	}
	if cp.options.Audit {
		args = append(args, "--audit-policy-file="+cp.path("audit-policy.yaml"), "--audit-log-path="+cp.AuditLog())
	}
	if cp.options.WebhookClientCertificate {
		args = append(args, "--admission-control-config-file="+cp.path(admissionConfigFile))
	}
	return append(args, cp.servingArguments(APIServer)...)
}

func (cp *ControlPlane) controllerManagerArguments() []string {
	return slices.Concat(cp.clientArguments(ControllerManager), cp.servingArguments(ControllerManager), []string{
		"--controllers=*",
		"--use-service-account-credentials=true",
		"--service-account-private-key-file=" + cp.path("accounts.key"),
		"--root-ca-file=" + cp.path("ca.crt"),
		// The defaults (20 and 30) double the time until the first Pods run.
		"--kube-api-qps=500",
		"--kube-api-burst=1000",
	})
}

func (cp *ControlPlane) kwokArguments() ([]string, error) {
	stages, err := kwokStages()
	if err != nil {
		return nil, err
	}
	args := []string{
		"--kubeconfig=" + cp.kubeconfig(Kwok),
		"--manage-nodes-with-annotation-selector=" + fakeNode + "=" + fakeNodeValue,
		fmt.Sprintf("--node-lease-duration-seconds=%d", leaseSeconds),
		"--node-ip=127.0.0.1",
		"--cidr=" + podNetwork,
		"--server-address=" + cp.address(Kwok),
	}
	for _, stage := range stages {
		args = append(args, "--config="+stage)
	}
	return args, nil
}

func (cp *ControlPlane) clientArguments(component string) []string {
	kubeconfig := cp.kubeconfig(component)
	return []string{
		"--kubeconfig=" + kubeconfig,
		"--authentication-kubeconfig=" + kubeconfig,
		"--authorization-kubeconfig=" + kubeconfig,
		"--leader-elect=false",
	}
}

func (cp *ControlPlane) servingArguments(component string) []string {
	return []string{
		"--bind-address=127.0.0.1",
		fmt.Sprintf("--secure-port=%d", cp.ports[component].number),
		"--tls-cert-file=" + cp.path("serving.crt"),
		"--tls-private-key-file=" + cp.path("serving.key"),
	}
}
