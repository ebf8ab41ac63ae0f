// Package restricted_test checks that a tenant cannot leave its allowed nodes, the union of the classes that its
// Tenant allows. A user with full access to the tenant's namespace tries to get a Pod onto a node
// outside the allowed nodes, or to learn about another tenant.
//
// Each named attack runs twice. In a restricted tenant it must leave no Pod that could run outside. In
// an otherwise identical tenant without a restriction it must leave one, which shows that the attack
// works.
package restricted_test

import (
	"context"
	"flag"
	"fmt"
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/test/framework/harness"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
	"github.com/cozystack/affinityclass/test/framework/platform"
)

const zone = "topology.kubernetes.io/zone"

var (
	cp  *controlplane.ControlPlane
	env *platform.Platform
)

func TestMain(m *testing.M) {
	flag.Parse()
	if err := flag.Set("test.parallel", "8"); err != nil { // the subtests mostly wait
		panic(err)
	}
	harness.Main(m, &cp, clusterOptions, setUpCluster)
}

// No scheduler is needed: the tests work out from a Pod's constraints where it could run.
var clusterOptions = controlplane.Options{Components: []string{controlplane.Etcd, controlplane.APIServer, controlplane.ControllerManager}}

func setUpCluster(ctx context.Context) (err error) {
	if env, err = platform.Install(ctx, cp, platform.Options{}); err != nil {
		return err
	}
	return createPolicyAndNodes(ctx)
}

func createPolicyAndNodes(ctx context.Context) error {
	for _, name := range []string{"dc1", "dc2", "dc3", "lenient"} {
		class := objects.Class(name, map[string]string{zone: name})
		if name == "lenient" {
			class.Spec.NodeSelector[zone], class.Spec.EnforcementAction = "dc3", v1alpha1.Warn
		}
		if err := env.Client.Create(ctx, class); err != nil {
			return fmt.Errorf("create AffinityClass %s: %w", name, err)
		}
	}
	for name, datacenter := range map[string]string{"in1": "dc1", "far": "dc3"} { // for DaemonSets
		node := &corev1.Node{ObjectMeta: metav1.ObjectMeta{Name: name, Labels: map[string]string{zone: datacenter}}}
		if err := env.Client.Create(ctx, node); err != nil {
			return fmt.Errorf("create Node %s: %w", name, err)
		}
	}
	if err := cp.CreateNamespace(ctx, "tenant-root", nil); err != nil {
		return err
	}
	exemption := &v1alpha1.AffinityExemption{}
	exemption.Name = "importer"
	exemption.Spec.Usernames, exemption.Spec.Reason = []string{"system:serviceaccount:platform:importer"}, "imports disks"
	exemption.Spec.PodSelector = &v1alpha1.PodSelector{MatchLabels: map[string]string{"app": "importer"}}
	return env.Client.Create(ctx, exemption)
}
