package fixbuilder

import "testing"

func TestIsPlatformLabel(t *testing.T) {
	for key, want := range map[string]bool{
		"kubernetes.io/arch":                          true,
		"beta.kubernetes.io/os":                       true,
		"node.kubernetes.io/windows-build":            true,
		"nvidia.com/gpu.product":                      true,
		"cloud.google.com/gke-accelerator":            true,
		"karpenter.k8s.aws/instance-gpu-name":         true,
		"feature.node.kubernetes.io/pci-0300.present": true,
		"topology.kubernetes.io/zone":                 false,
		"kubernetes.io/hostname":                      false,
		"example.org/search":                          false,
		"example.org/cost":                            false,
	} {
		if got := IsPlatformLabel(key); got != want {
			t.Errorf("%s: got %v, want %v", key, got, want)
		}
	}
}
