package cmd_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

// waitingPod returns a Pod without a node that has received an injection.
func waitingPod(annotations, injection, spec string) string {
	metadata := fmt.Sprintf("annotations: {affinity.cozystack.io/injected: '%s', %s}", injection, annotations)
	return clitest.Object("v1", "Pod", "guest", metadata, "spec: {containers: [{name: a}], "+spec+"}")
}

func TestImpact_UnscheduledPodKeepsItsConstraints(t *testing.T) {
	t.Parallel()
	const nodePool = `{"apiVersion":"karpenter.sh/v1","kind":"NodePool","metadata":{"name":"p"},"spec":{"template":{"metadata":{"labels":{"zone":"dc3"}}}}}`
	zones := func(values string) string {
		return "nodeSelector: null, nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [" + values + "]}]}]"
	}
	own := func(values string) string { return clitest.Class("own", zones(values)) }
	inZone := func(zone string) string {
		return waitingPod(policy.ClassAnnotation+": own", `{"classes":["own"],"nodeSelector":{"zone":"`+zone+`"}}`, "nodeSelector: {zone: "+zone+"}")
	}
	withoutClaim := strings.Replace(inZone("dc1"), "containers:", "volumes: [{name: a, persistentVolumeClaim: {claimName: lost}}], containers:", 1)
	reserved := func(values, grant string) string {
		return clitest.Class("gpu", zones(values)+", tolerations: [{key: gpu, operator: Exists}], exclusive: {taints: [{key: gpu, effect: NoSchedule}], namespaces: ["+grant+"]}")
	}
	tolerating := func(key string) string {
		const excluded = "{nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: NotIn, values: [old]}]}]}"
		return waitingPod("", "{}", "tolerations: [{key: "+key+", operator: Exists}], affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "+excluded+"}}")
	}

	for name, test := range map[string]struct {
		before []string
		change string
		nodes  string // those that the Pod may no longer use; empty if the change passes
	}{
		"a reservation grows":            {[]string{reserved("old", "ml"), tolerating("gpu")}, reserved("old, new", "ml"), "reserved for class gpu"},
		"it has a grant":                 {[]string{reserved("old", "shop"), tolerating("gpu")}, reserved("old, new", "shop"), ""},
		"it does not tolerate the taint": {[]string{reserved("old", "ml"), tolerating("spot")}, reserved("old, new", "ml"), ""},
		"it loses its grant":             {[]string{reserved("new", "shop"), tolerating("gpu")}, reserved("new", "ml"), "reserved for class gpu"},
		"the change is unrelated":        {[]string{reserved("new", "ml"), tolerating("gpu")}, own("dc1"), ""},
		"its class moves":                {[]string{own("dc1"), inZone("dc1")}, own("dc2"), `outside class "own"`},
		"its class leaves a NodePool":    {[]string{own("dc3"), inZone("dc3")}, own("dc2"), `outside class "own"`},
		"its claim does not exist":       {[]string{own("dc1"), withoutClaim}, own("dc2"), `outside class "own"`},
		"its class grows":                {[]string{own("dc1"), inZone("dc1")}, own("dc1, dc2"), ""},
		"a typo is corrected":            {[]string{own("cd1"), inZone("cd1")}, own("dc1"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			cluster := apiserver.New(t, clitest.TwoZones(clitest.Injecting, "", test.before...))
			cluster.Serve(chains.Kind{GroupVersionKind: state.NodePool.WithVersion("v1"), Resource: "nodepools", ClusterScoped: true})
			cluster.Add(t, []byte(nodePool))

			args := []string{"impact", "-f", "-", "--kubeconfig", cluster.Kubeconfig(t, "")}
			code, out, errs := clitest.Invoke(t, test.change, args...)
			if (code != 0) != strings.HasPrefix(test.nodes, "reserved") {
				t.Errorf("exit status %d without the finding outside:\n%s%s", code, out, errs)
			}

			code, out, errs = clitest.Invoke(t, test.change, append(args, "--fail-on", "+outside")...)

			isRight := code == 0
			if test.nodes != "" {
				isRight = code == 1 && strings.Contains(out, test.nodes) && strings.Contains(out, "delete the Pod and create it again")
			}
			if !isRight {
				t.Errorf("exit status %d:\n%s%s", code, out, errs)
			}
		})
	}
}
