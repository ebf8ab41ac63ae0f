package nodepool

import (
	"slices"
	"strings"

	corev1 "k8s.io/api/core/v1"
)

// commonLabels has the labels that Karpenter sets with every provider.
var commonLabels = []string{
	corev1.LabelOSStable, corev1.LabelArchStable, corev1.LabelInstanceTypeStable, corev1.LabelWindowsBuild,
	corev1.LabelTopologyZone, corev1.LabelTopologyRegion,
	"karpenter.sh/capacity-type", "karpenter.sh/registered", "karpenter.sh/initialized",
}

const awsZoneIDLabel = "topology.k8s.aws/zone-id"

// providerLabels has the further labels of each provider. See labels.go under pkg/apis in
// https://github.com/aws/karpenter-provider-aws and https://github.com/Azure/karpenter-provider-azure.
var providerLabels = map[string][]string{
	autoModeGroup: {awsZoneIDLabel},
	"karpenter.k8s.aws": slices.Concat(
		[]string{awsZoneIDLabel},
		withPrefix("karpenter.k8s.aws/", `ec2nodeclass nitro-sandbox placement-group-id placement-group-partition
			capacity-reservation-id capacity-reservation-interruptible capacity-reservation-type`),
		withPrefix("karpenter.k8s.aws/instance-", `accelerator-count accelerator-manufacturer accelerator-name
			capability-flex category cpu cpu-manufacturer cpu-sustained-clock-speed-mhz ebs-bandwidth
			encryption-in-transit-supported family generation gpu-count gpu-manufacturer gpu-memory gpu-name
			hypervisor local-nvme memory network-bandwidth size tenancy`),
	),
	"karpenter.azure.com": slices.Concat(
		withPrefix("kubernetes.azure.com/", "cluster fips_enabled mode os-sku priority scalesetpriority sku-cpu sku-memory"),
		withPrefix("karpenter.azure.com/", "aksnodeclass placement-scope"),
		withPrefix("karpenter.azure.com/sku-", `cpu family gpu-count gpu-manufacturer gpu-name memory name
			networking-accelerated series storage-ephemeralos-maxsize storage-premium-capable storage-ultra-ssd version`),
	),
}

func withPrefix(prefix, names string) (keys []string) {
	for name := range strings.FieldsSeq(names) {
		keys = append(keys, prefix+name)
	}
	return keys
}

// provider returns the API group of the pool's NodeClass, which is also the prefix of the provider's labels.
func (p *Pool) provider() string { return p.object.Spec.Template.Spec.NodeClassRef.Group }

// isWellKnownLabel reports whether Karpenter can choose the label's value although the pool does not mention it.
func (p *Pool) isWellKnownLabel(key string) bool {
	listed, hasList := providerLabels[p.provider()]
	if slices.Contains(commonLabels, key) || slices.Contains(listed, key) {
		return true
	}
	if p.isAutoMode() && strings.HasPrefix(key, autoModeGroup+"/instance-") {
		return true
	}

	// A node tells a label that is newer than the list from a misspelled one.
	hasLabel := func(node *corev1.Node) bool { return node.Labels[key] != "" }
	return strings.HasPrefix(key, p.provider()+"/") && (!hasList || slices.ContainsFunc(p.nodes, hasLabel))
}
