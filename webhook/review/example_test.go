package review_test

import (
	"context"
	"fmt"
	"log"
	"strings"

	"github.com/cozystack/affinityclass/affinityclass/manifest"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/webhook/review"
)

// constantPolicies has one policy. In the server, Current reads a cache, and Live reads the API server.
type constantPolicies struct{ snapshot *policy.Snapshot }

func (p constantPolicies) Current(context.Context, string) (*policy.Snapshot, error) {
	return p.snapshot, nil
}

func (p constantPolicies) Live(context.Context, string, []string) (*policy.Snapshot, error) {
	return p.snapshot, nil
}

// A Pod of a HelmRelease is admitted only if it stays inside the class of that release.
func ExampleReviewer_Pod() {
	owners, err := manifest.Read("release.yaml", strings.NewReader(`
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: web
  namespace: shop
  labels: {apps.cozystack.io/affinity-class: dc1}
`))
	if err != nil {
		log.Fatal(err)
	}
	class := &v1alpha1.AffinityClass{}
	class.Name = "dc1"
	class.Spec.NodeSelector = map[string]string{"zone": "dc1"}
	reviewer := review.New(review.Files(manifest.NewIndex(owners...)), constantPolicies{policy.New(class)}, review.Options{})

	for _, zone := range []string{"dc1", "dc2"} {
		request := &review.Request{Namespace: "shop", Mode: policy.Deny}
		request.Pod.Metadata = review.Metadata{Name: "web-0", Labels: map[string]string{lineage.LabelFluxName: "web"}}
		request.Pod.Spec.NodeSelector = map[string]string{"zone": zone}

		verdict := reviewer.Pod(context.Background(), request)
		fmt.Printf("%s: %s (%s)\n", zone, verdict.Kind, verdict.Reason)
		if !verdict.Admits() {
			fmt.Println(verdict.Code, verdict.Problem)
		}
	}
	// Output:
	// dc1: Allowed (ContractKept)
	// dc2: Denied (ContractBroken)
	// 403 its nodeSelector zone=dc2 conflicts with class "dc1" (zone=dc1)
}
