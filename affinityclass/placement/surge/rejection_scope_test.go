package surge_test

import (
	"testing"

	"k8s.io/apimachinery/pkg/types"

	"github.com/cozystack/affinityclass/affinityclass/placement"
	"github.com/cozystack/affinityclass/affinityclass/placement/surge"
)

func TestClassify_ScopeAndRemedyByStage(t *testing.T) {
	there := types.NamespacedName{Namespace: "shop", Name: "db"}
	tests := []struct {
		reason placement.Reason
		class  surge.Class
		remedy string
	}{
		{placement.Reason{Stage: "pod_anti_affinity", TopologyKey: host, Blocking: there}, surge.NodeLevel, "an empty host would fit"},
		{placement.Reason{Stage: "pod_anti_affinity", TopologyKey: zoneKey, Blocking: there}, surge.Coarser, "no host in that " + zoneKey + " would fit"},
		{placement.Reason{Stage: "host_ports", Blocking: there}, surge.NodeLevel, "an empty host would fit"},
		{placement.Reason{Stage: "resources"}, surge.NodeLevel, "a host with more room would fit"},
		{placement.Reason{Stage: "topology_spread", TopologyKey: host}, surge.NodeLevel, "an empty host would fit"},
		{placement.Reason{Stage: "topology_spread", TopologyKey: zoneKey}, surge.Coarser, "no host in that " + zoneKey + " would fit"},
		{placement.Reason{Stage: "topology_spread", Lacks: "rack"}, surge.NodeLevel, "a host that its own constraints allow would fit"},
		{placement.Reason{Stage: "pod_affinity", TopologyKey: host}, surge.NodeLevel, "a host with a matching Pod would fit"},
		{placement.Reason{Stage: "pod_affinity", TopologyKey: "rack"}, surge.Coarser, "no host in that rack would fit"},
		{placement.Reason{Stage: "pod_affinity", TopologyKey: "rack", Term: "app=web on call on rack"}, surge.Coarser, "no host in that rack would fit"},
		{placement.Reason{Stage: "taints"}, surge.NodeLevel, "a host that its own constraints allow would fit"},
		{placement.Reason{Stage: "node_selector"}, surge.NodeLevel, "a host that its own constraints allow would fit"},
		{placement.Reason{Stage: "affinity_constraints"}, surge.NodeLevel, "a host with a matching Pod would fit"},
		{placement.Reason{Stage: "affinity_constraints", Blocking: there}, surge.NodeLevel, "an empty host would fit"},
		{placement.Reason{Stage: "volume_binding"}, surge.Coarser, "a new node like n1 would fit"},
		{placement.Reason{Stage: "unknown_stage"}, surge.Coarser, "a new node like n1 would fit"},
	}
	pod := types.NamespacedName{Namespace: "shop", Name: "p"}
	report := func(place surge.Place, new *surge.Twin) *surge.Report {
		place.Pod = pod
		return &surge.Report{Candidate: "n1", Elsewhere: []surge.Place{place}, New: new}
	}
	for _, tt := range tests {
		refused := surge.Refused{Pod: pod, Reason: &tt.reason, Class: surge.Classify(&tt.reason)}
		if remedy := report(surge.Place{}, &surge.Twin{}).Remedy(&refused); refused.Class != tt.class || remedy != tt.remedy {
			t.Errorf("%+v is %s (%s), want %s (%s)", tt.reason, refused.Class, remedy, tt.class, tt.remedy)
		}
		bound := &surge.Twin{Refused: []surge.Refused{refused}}
		if remedy := report(surge.Place{}, bound).Remedy(&refused); remedy != "no other host fits either" {
			t.Errorf("%+v: neither an existing nor a new node fits the Pod, but the remedy is: %s", tt.reason, remedy)
		}
		if remedy := report(surge.Place{Node: "n3"}, bound).Remedy(&refused); remedy == "no other host fits either" {
			t.Errorf("%+v: n3 fits the Pod, but the remedy is: %s", tt.reason, remedy)
		}
	}
}
