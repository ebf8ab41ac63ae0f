package chains_test

import (
	"testing"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func TestDraw_Syntax(t *testing.T) {
	world := chains.Draw("pod shop/web-x < ReplicaSet <- Node a @ flux/web ->shop", "Pod shop/web-x @ shop/db !child")
	pod, set, node := world.Start, world.Find("ReplicaSet", "replicaset"), world.Find("Node", "a")
	web, db := world.Find("HelmRelease", "web"), world.Find("HelmRelease", "db")
	for what, holds := range map[string]bool{
		"the walk begins at the first hop":       pod.String() == "Pod shop/web-x",
		"< is a controller reference":            *pod.Owners[0].Controller && pod.Owners[0].UID == set.UID,
		"<- does not control":                    !*set.Owners[0].Controller && set.Owners[0].Name == "a",
		"a nameless hop is called like its kind": set.Name == "replicaset" && set.Namespace == "shop",
		"a Node has no namespace":                node.Namespace == "",
		"@ is a Flux label":                      node.Labels[lineage.LabelFluxNamespace] == "flux",
		"the last release is an application":     lineage.IsApplication(web) && web.Release.TargetNamespace == "shop",
		"a second line adds to the Pod":          pod.Labels[lineage.LabelFluxName] == "db" && len(pod.Owners) == 1,
		"!child is no application":               !lineage.IsApplication(db),
	} {
		if !holds {
			t.Errorf("expected: %s", what)
		}
	}
}

func TestDraw_PanicsOnInvalidDiagram(t *testing.T) {
	for _, diagram := range []string{"", "Pod < Gadget", "Pod < ReplicaSet !lost"} {
		func() {
			defer func() {
				if recover() == nil {
					t.Errorf("Draw(%q) did not panic", diagram)
				}
			}()
			chains.Draw(diagram)
		}()
	}
}
