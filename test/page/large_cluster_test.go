package page

import (
	"errors"
	"fmt"
	"os"
	"strconv"
	"testing"

	"k8s.io/apimachinery/pkg/apis/meta/v1/unstructured"
	"k8s.io/client-go/util/workqueue"

	"github.com/cozystack/affinityclass/test/controlplane"
	"github.com/cozystack/affinityclass/test/platform"
)

// The size of the large cluster. Each release has a Deployment with ten Pods.
const (
	largeNodes      = 5000
	largeReleases   = 5000
	largeNamespaces = 500
	largeZones      = 5
)

const (
	largeClass     = `{"apiVersion":"cozystack.io/v1alpha1","kind":"AffinityClass","metadata":{"name":"$zone"},"spec":{"nodeSelector":{"topology.kubernetes.io/zone":"$zone"}}}`
	largeNamespace = `{"apiVersion":"v1","kind":"Namespace","metadata":{"name":"$space","labels":{"affinity.cozystack.io/enforce":"deny"}}}`
	largeNode      = `{"apiVersion":"v1","kind":"Node","metadata":{"name":"node-$n","labels":{"kubernetes.io/hostname":"node-$n","kubernetes.io/os":"linux","topology.kubernetes.io/zone":"$zone"}},
		"status":{"allocatable":{"cpu":"32","memory":"128Gi","pods":"110"},"addresses":[{"type":"Hostname","address":"node-$n"}],"conditions":[{"type":"Ready","status":"True"}]}}`
	largeRelease = `{"apiVersion":"helm.toolkit.fluxcd.io/v2","kind":"HelmRelease","metadata":{"name":"app-$n","namespace":"$space","labels":{"apps.cozystack.io/affinity-class":"$zone"}},
		"spec":{"interval":"5m","chartRef":{"kind":"HelmChart","name":"web"}}}`
	largeSpec = `"nodeSelector":{"topology.kubernetes.io/zone":"$zone"},"containers":[{"name":"main","image":"example.com/web:1",
		"env":[{"name":"DATABASE","value":"db.$space"},{"name":"LOG","value":"info"}],"resources":{"requests":{"cpu":"250m","memory":"256Mi"},"limits":{"memory":"1Gi"}}}]`
	largeTemplate   = `"spec":{"replicas":10,"selector":{"matchLabels":{"app":"app-$n"}},"template":{"metadata":{"labels":{"app":"app-$n"}},"spec":{` + largeSpec + `}}}`
	largeDeployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"app-$n","namespace":"$space","labels":{"helm.toolkit.fluxcd.io/name":"app-$n","helm.toolkit.fluxcd.io/namespace":"$space"}},` + largeTemplate + `}`
	largeSet        = `{"apiVersion":"apps/v1","kind":"ReplicaSet","metadata":{"name":"app-$n-5d8f","namespace":"$space",
		"ownerReferences":[{"apiVersion":"apps/v1","kind":"Deployment","name":"app-$n","uid":"$owner","controller":true}]},` + largeTemplate + `}`
	largePod = `{"apiVersion":"v1","kind":"Pod","metadata":{"generateName":"app-$n-5d8f-","namespace":"$space","labels":{"app":"app-$n"},
		"ownerReferences":[{"apiVersion":"apps/v1","kind":"ReplicaSet","name":"app-$n-5d8f","uid":"$owner","controller":true}]},"spec":{"nodeName":"$node",` + largeSpec + `}}`
)

// serveLargeCluster starts a real API server and creates the large cluster on it.
func serveLargeCluster(b *testing.B) *platform.Platform {
	b.Helper()
	p, err := platform.Prepare(b.Context(), controlplane.ForTest(b, controlplane.Options{Components: controlplane.APIOnly()}))
	if err != nil {
		b.Fatal(err)
	}
	create := func(text string, n int, owner string, node int) string {
		values := map[string]string{"n": strconv.Itoa(n), "zone": fmt.Sprint("zone-", n%largeZones), "space": fmt.Sprint("space-", n%largeNamespaces),
			"owner": owner, "node": fmt.Sprint("node-", node%largeNodes)}
		object := &unstructured.Unstructured{}
		if err := errors.Join(object.UnmarshalJSON([]byte(os.Expand(text, func(key string) string { return values[key] }))), p.Client.Create(b.Context(), object)); err != nil {
			b.Error(err)
		}
		return string(object.GetUID())
	}
	for text, count := range map[string]int{largeClass: largeZones, largeNamespace: largeNamespaces, largeNode: largeNodes} {
		workqueue.ParallelizeUntil(b.Context(), 8, count, func(n int) { create(text, n, "", 0) })
	}
	workqueue.ParallelizeUntil(b.Context(), 8, largeReleases, func(n int) {
		create(largeRelease, n, "", 0)
		set := create(largeSet, n, create(largeDeployment, n, "", 0), 0)
		for i := range 10 {
			create(largePod, n, set, n+i*7*largeZones)
		}
	})
	return p
}
