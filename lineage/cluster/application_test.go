package cluster_test

import (
	"testing"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// listedReleases is a release cache that can also list.
type listedReleases struct{ staticReleases }

func (w listedReleases) Releases(namespaces []string) (found []*lineage.Object) {
	for _, object := range w.Objects {
		if object.Release != nil && object.Namespace == namespaces[0] {
			found = append(found, object)
		}
	}
	return found
}

func TestReads_FindsReleaseByApplicationLabels(t *testing.T) {
	application := lineage.Application{Group: "apps.cozystack.io", Kind: "Kubernetes", Name: "dev"}
	world := chains.Draw("Pod shop/x < Deployment x @ shop/kubernetes-dev")
	world.Find("HelmRelease", "kubernetes-dev").Labels = application.Labels()
	server := serve(t, world)
	other := application
	other.Kind = "Redis"
	for name, releases := range map[string]cluster.Releases{"cached": listedReleases{staticReleases{world}}, "live": nil} {
		reader := newReader(t, server, cluster.Options{Releases: releases})
		trace := func(namespace string, of lineage.Application) lineage.Outcome {
			return lineage.Trace(t.Context(), &lineage.Object{Namespace: namespace, Name: "worker", Labels: of.Labels()}, reader.Begin(namespace))
		}
		if resolved, ok := trace("shop", application).(lineage.Resolved); !ok || resolved.Release.Name != "kubernetes-dev" {
			t.Errorf("%s: got %+v", name, trace("shop", application))
		}
		for _, outcome := range []lineage.Outcome{trace("other", application), trace("shop", other)} {
			if _, ok := outcome.(lineage.Unmanaged); !ok {
				t.Errorf("%s: labels of no release in the namespace gave %+v", name, outcome)
			}
		}
	}
}
