package check

import (
	"slices"
	"strings"

	"k8s.io/apimachinery/pkg/runtime/schema"
)

// This file identifies custom resources that create no Pods although they have Pod fields. A policy
// quotes such fields, and a network or node configuration selects nodes.

// podlessDomains lists the API groups, with their subgroups, whose kinds create no Pods. The value lists
// the exceptions, which can create Pods.
var podlessDomains = map[string][]string{
	// Admission policies and tenancy
	"kyverno.io": nil, "gatekeeper.sh": nil, "jspolicy.com": nil, "kubewarden.io": {"PolicyServer"}, "wgpolicyk8s.io": nil,
	"capsule.clastix.io": {"TenantResource", "GlobalTenantResource"}, "hnc.x-k8s.io": nil, "quota.openshift.io": nil,
	// Networks
	"cilium.io": nil, "isovalent.com": nil, "projectcalico.org": nil, "antrea.io": nil, "k8s.ovn.org": nil, "policy.networking.k8s.io": nil,
	"kubeovn.io": {"VpcDns", "VpcEgressGateway", "VpcNatGateway"}, "metallb.io": {"MetalLB"}, "nmstate.io": {"NMState"},
	"sriovnetwork.openshift.io": {"SriovOperatorConfig"},
	// Nodes, quotas and scaling
	"karpenter.sh": nil, "karpenter.k8s.aws": nil, "karpenter.azure.com": nil, "nfd.k8s-sigs.io": nil, "machineconfiguration.openshift.io": nil,
	"kueue.x-k8s.io": nil, "autoscaling.k8s.io": nil, "keda.sh": {"ScaledJob", "KedaController"},
	// Image automation
	"image.toolkit.fluxcd.io": nil,
}

// isPodless reports whether a custom kind is known to create no Pods.
func isPodless(kind schema.GroupKind) bool {
	// Try the group and then its parents: policies.kyverno.io, kyverno.io, io.
	domain := kind.Group
	for domain != "" {
		if exceptions, known := podlessDomains[domain]; known {
			return !slices.Contains(exceptions, kind.Kind)
		}
		_, domain, _ = strings.Cut(domain, ".")
	}
	return false
}
