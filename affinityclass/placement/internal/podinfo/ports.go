package podinfo

import (
	"cmp"
	"strconv"

	v1 "k8s.io/api/core/v1"
)

// HostPort is a port that a Pod binds on its node.
type HostPort struct {
	ip       string // anyAddress if hostIP is not set
	protocol v1.Protocol
	port     int32
}

const anyAddress = "0.0.0.0"

func (p HostPort) String() string {
	text := strconv.Itoa(int(p.port)) + "/" + string(p.protocol)
	if p.ip != anyAddress {
		text = p.ip + ":" + text
	}
	return text
}

// Conflicts reports whether two ports have the same number and protocol and overlapping addresses.
// Source: HostPortInfo.CheckConflict of k8s.io/kube-scheduler/framework, v0.37.2.
func (p HostPort) Conflicts(other HostPort) bool {
	return p.port == other.port && p.protocol == other.protocol &&
		(p.ip == other.ip || p.ip == anyAddress || other.ip == anyAddress)
}

// HostPorts returns the host ports of a Pod's containers and sidecars. Other init containers do not
// count.
func HostPorts(object *v1.Pod) []HostPort {
	var ports []HostPort
	for _, c := range object.Spec.InitContainers {
		if c.RestartPolicy != nil && *c.RestartPolicy == v1.ContainerRestartPolicyAlways {
			ports = appendPorts(ports, c.Ports)
		}
	}
	for _, c := range object.Spec.Containers {
		ports = appendPorts(ports, c.Ports)
	}
	return ports
}

func appendPorts(ports []HostPort, of []v1.ContainerPort) []HostPort {
	for _, p := range of {
		if p.HostPort > 0 {
			ports = append(ports, HostPort{cmp.Or(p.HostIP, anyAddress), cmp.Or(p.Protocol, v1.ProtocolTCP), p.HostPort})
		}
	}
	return ports
}
