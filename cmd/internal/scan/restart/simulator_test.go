package restart

import (
	"fmt"
	"testing"

	"github.com/cozystack/affinityclass/cmd/internal/scan/admit"
)

func TestInputOf_SpreadsAmongPodsOfOneController(t *testing.T) {
	const (
		workload = `{apiVersion: apps/v1, kind: %s, metadata: {name: web, namespace: shop, uid: web},
			spec: {replicas: 1, template: {metadata: {labels: {app: web}}, spec: {containers: [{name: main}]}}}}`
		primary = `{apiVersion: v1, kind: Pod, spec: {nodeName: a, containers: [{name: main}]}, metadata: {name: web-0, namespace: shop, uid: web-0,
			labels: {app: web, role: primary, topology.kubernetes.io/zone: z1},
			ownerReferences: [{apiVersion: apps/v1, kind: StatefulSet, name: web, uid: web, controller: true}]}}`
	)
	for _, tt := range []struct {
		name    string
		objects []string
		want    string
	}{
		{"labels of the old Pod do not count", []string{fmt.Sprintf(workload, "StatefulSet"), primary}, "app=web"},
		{"other Deployments and revisions do not count", []string{fmt.Sprintf(workload, "Deployment")}, "app=web,pod-template-hash=restarted"},
	} {
		t.Run(tt.name, func(t *testing.T) {
			admitted := admitObjects(t, tt.objects...)
			rollout := planner{admitted}.planRollout(admitted.Workloads[0], Moves, everyPod)

			input, err := Simulator{Admitted: admitted, Lookups: loadedPlacement{}}.inputOf(rollout, admit.WithPolicy)
			if err != nil {
				t.Fatal(err)
			}
			if got := input.Replicas[0].Request.Controlled.String(); got != tt.want {
				t.Errorf("got selector %s, want %s", got, tt.want)
			}
		})
	}
}
