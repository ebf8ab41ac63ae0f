package source

import (
	"errors"
	"fmt"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/util/version"
	"k8s.io/client-go/discovery"

	"github.com/cozystack/affinityclass/affinityclass/state"
)

// MinKubernetesVersion is the kubeVersion of the chart.
const MinKubernetesVersion = "1.32"

// KubernetesVersion returns the version whose behaviour the API server has. cluster is nil for a snapshot, which shows
// only the versions of the kubelets. The newest is the best estimate, because no kubelet is newer than its API server.
func KubernetesVersion(cluster *Cluster, st *state.State) (*version.Version, error) {
	if cluster != nil {
		return cluster.serverVersion()
	}

	var newest *version.Version
	for _, node := range state.Objects[*corev1.Node](st, state.Node) {
		if kubelet, err := version.ParseGeneric(node.Status.NodeInfo.KubeletVersion); err == nil && (newest == nil || kubelet.GreaterThan(newest)) {
			newest = kubelet
		}
	}
	if newest == nil {
		return nil, errors.New("no Node in the snapshot has status.nodeInfo.kubeletVersion")
	}
	return newest, nil
}

func (c *Cluster) serverVersion() (*version.Version, error) {
	client, err := discovery.NewDiscoveryClientForConfig(c.Config)
	if err != nil {
		return nil, err
	}
	info, err := client.ServerVersion()
	if err != nil {
		return nil, fmt.Errorf("read the version of the API server: %w", err)
	}

	// With --emulated-version, an API server behaves as an older release.
	if emulated, err := version.ParseGeneric(info.EmulationMajor + "." + info.EmulationMinor); err == nil {
		return emulated, nil
	}
	return version.ParseGeneric(info.GitVersion)
}
