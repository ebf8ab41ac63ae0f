package clusterwide_test

import (
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"
	"k8s.io/apimachinery/pkg/runtime"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

// The scheduler places a copy of the chart's Deployment. It prefers a larger node, unless the replicas spread.
func TestServerReplicas_SpreadOverHostsAndZones(t *testing.T) {
	c := start(t)
	rendered, err := platform.Rendered(t.Context(), nil, "server/deployment.yaml")
	objects.Must(t, err)

	for pool, tt := range map[string]struct {
		zones map[string]string // by the node's number of CPUs
		want  []string
	}{
		"zoneless": {map[string]string{"1": "", "64": ""}, []string{"zoneless-1", "zoneless-64"}},
		"mixed":    {map[string]string{"1": "", "64": "a"}, []string{"mixed-1", "mixed-64"}},
		"zonal":    {map[string]string{"1": "a", "2": "b", "64": "b"}, []string{"zonal-1", "zonal-64"}},
	} {
		var nodes []controlplane.NodeSpec
		for size, zone := range tt.zones {
			spec := node(pool+"-"+size, pool)
			spec.Capacity = corev1.ResourceList{"cpu": resource.MustParse(size), "memory": resource.MustParse(size + "Gi"), "pods": resource.MustParse("10")}
			if zone != "" {
				spec.Labels[corev1.LabelTopologyZone] = zone
			}
			nodes = append(nodes, spec)
		}
		objects.Must(t, c.ControlPlane.AddNodes(t.Context(), nodes))
		c.createNamespace(t, pool, "")

		var server appsv1.Deployment
		objects.Must(t, runtime.DefaultUnstructuredConverter.FromUnstructured(rendered[0].Object, &server))
		server.Namespace = pool
		server.Spec.Template.Labels["app"] = "server"
		server.Spec.Template.Spec.ServiceAccountName = ""
		server.Spec.Template.Spec.NodeSelector = map[string]string{"pool": pool}
		objects.Must(t, c.Client.Create(t.Context(), &server))
		c.awaitNodes(t, pool, "server", tt.want...)
	}
}
