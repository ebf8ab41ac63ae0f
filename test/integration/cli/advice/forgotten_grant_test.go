package advice_test

import (
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/webhook/fix"
)

// A developer names a reserved class whose grant the admin has forgotten, and then names another class without reading
// the condition of that fix. A workload that cannot run there must not look healthy, and an admin must see the grant again.
func TestDeveloper_FollowsFirstFixAfterForgottenGrant(t *testing.T) {
	var err error
	kubeconfigs[developer], err = installed.Kubeconfig(developer, developer)
	objects.Must(t, err)

	const pool = "ungranted"
	node := taintedNode(pool, corev1.ResourceList{"example.com/gpu": resource.MustParse("8")})
	node.Labels[corev1.LabelArchStable] = "arm64"
	objects.Must(t, cp.AddNodes(t.Context(), []controlplane.NodeSpec{node}))
	cluster := &namespace{t, "default"}
	cluster.run(admin, applyCommand, "{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: ungranted}, spec: {nodeSelector: {pool: ungranted},"+
		" tolerations: [{key: ungranted, operator: Exists}], exclusive: {taints: [{key: ungranted, effect: NoSchedule}]}}}")
	defer cluster.run(admin, "kubectl delete --wait=false affinityclass/ungranted node/ungranted", "")

	for _, c := range []struct {
		name, podSpec string
		needsPool     bool
	}{
		{"plain", containers, false},
		{"gpu", "containers: [{name: main, image: app, resources: {limits: {example.com/gpu: 1}}}]", true},
		{"arm64", "nodeSelector: {kubernetes.io/arch: arm64}", true},
	} {
		t.Run(c.name, func(t *testing.T) {
			n := &namespace{t, "forgotten-grant-" + c.name}
			objects.Must(t, cp.CreateNamespace(t.Context(), n.name, nil))
			n.run(admin, "kubectl create rolebinding -n $NS edit --clusterrole=edit --user="+developer, "")
			harness.Eventually(t, func() error {
				_, err := shell(t.Context(), developer, n.name, applyCommand, statefulSet(names(pool), c.podSpec))
				return err
			})
			defer n.run(admin, "kubectl delete -n $NS statefulset/app", "")

			for _, actor := range []string{developer, admin} {
				n.awaitConclusion(actor, "Denied, with another class only on a condition, and then the grant", func(found finding) bool {
					return found.Result == "Denied" && len(found.Fixes) > 1 && strings.HasPrefix(found.Fixes[0].Text, "if it can run") &&
						!strings.Contains(found.Fixes[0].Text, "dc1") && found.Fixes[1].Kind == fix.GrantClass
				})
			}

			n.run(developer, "kubectl annotate --overwrite -n $NS statefulset app "+prefix+"class=dc1", "")
			if !c.needsPool {
				n.awaitRunning("app", "dc1 dc1")
				return
			}

			n.awaitPending()
			n.awaitConclusion(developer, "Pending", func(found finding) bool { return found.Result == "Pending" })
			n.awaitConclusion(admin, "Pending, with the grant after another fix", func(found finding) bool {
				isGrant := func(f fix.Fix) bool { return f.Kind == fix.GrantClass && f.Object.Name == pool }
				return found.Result == "Pending" && slices.IndexFunc(found.Fixes, isGrant) > 0
			})
		})
	}
}

// awaitConclusion runs affinityctl why until its conclusion about the StatefulSet app is as described.
func (n *namespace) awaitConclusion(actor, description string, matches func(finding) bool) {
	n.t.Helper()
	harness.Eventually(n.t, func() error {
		var report struct{ Conclusions []finding }
		out, err := shell(n.t.Context(), actor, n.name, "affinityctl why statefulset/app -n $NS -o json", "")
		if invalid := json.Unmarshal(out, &report); invalid != nil { // why also fails for a denied workload
			return errors.Join(err, invalid)
		}
		if !matches(report.Conclusions[0]) {
			return fmt.Errorf("the %s gets %+v, want %s", actor, report.Conclusions[0], description)
		}
		n.t.Logf("the %s gets %+v", actor, report.Conclusions[0])
		return nil
	})
}
