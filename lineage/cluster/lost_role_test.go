package cluster_test

import (
	"errors"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"

	"github.com/cozystack/affinityclass/lineage"
	"github.com/cozystack/affinityclass/lineage/cluster"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

func TestReads_LostRoleIsTemporary(t *testing.T) {
	world := chains.Draw("Pod shop/p < ReplicaSet r < Deployment d < Kafka k")
	for name, tt := range map[string]struct {
		mayReadWorkloads bool
		forbidden        []string
		kind, name       string
		isTemporary      bool
	}{
		"a built-in workload":                {true, []string{"deployments"}, "Deployment", "d", true},
		"an operator's kind":                 {true, []string{"kafkas"}, "Kafka", "k", false},
		"an operator's kind, without a role": {true, []string{"kafkas", "replicasets"}, "Kafka", "k", true},
		"a user who has no such role":        {false, []string{"deployments", "replicasets"}, "Deployment", "d", false},
	} {
		t.Run(name, func(t *testing.T) {
			server := serve(t, world)
			server.Refuse(func(path string) *apierrors.StatusError {
				if slices.ContainsFunc(tt.forbidden, func(resource string) bool { return strings.Contains(path, "/"+resource+"/") }) {
					return forbidden
				}
				return nil
			})

			reader := newReader(t, server, cluster.Options{MayReadWorkloads: tt.mayReadWorkloads})
			_, err := reader.Begin("shop").Get(t.Context(), refOf(world.Find(tt.kind, tt.name)))
			isLasting := errors.Is(err, lineage.ErrForbidden) || apierrors.IsForbidden(err)
			if isTemporary(err) != tt.isTemporary || isLasting == tt.isTemporary {
				t.Errorf("got the error %v, want a temporary one: %t", err, tt.isTemporary)
			}
		})
	}
}
