package tasks_test

import (
	"strings"
	"testing"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/api/resource"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// The plugin ExtendedResourceToleration gives every Pod that requests a GPU the toleration of the reserved taint.
func TestGuides_ReserveByExistingTaint(t *testing.T) {
	t.Parallel()
	const gpu, label = "nvidia.com/gpu", "node.kubernetes.io/gpu"
	flags := map[string][]string{controlplane.APIServer: {"--enable-admission-plugins=ExtendedResourceToleration"}}
	cp := controlplane.ForTest(t, controlplane.Options{Flags: flags})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addGPUNode := func(name string, labels map[string]string) {
		t.Helper()
		addNodes(t, cp, []controlplane.NodeSpec{{
			Name: name, Labels: labels, Capacity: corev1.ResourceList{gpu: resource.MustParse("2")},
			Taints: []corev1.Taint{{Key: gpu, Value: "present", Effect: corev1.TaintEffectNoSchedule}},
		}})
	}
	deploy := func(namespace, name, gpus, selector string) {
		t.Helper()
		admin.succeed(`echo '{apiVersion: apps/v1, kind: Deployment, metadata: {name: ` + name + `}, spec: {selector: {matchLabels: {app: ` + name + `}},
			template: {metadata: {labels: {app: ` + name + `}}, spec: {nodeSelector: {` + selector + `},
			containers: [{name: c, image: nginx, resources: {limits: {` + gpu + `: ` + gpus + `}}}]}}}}' | kubectl apply -n ` + namespace + ` -f -`)
	}
	// A Pod without a node shows the scheduler's reason, so that it differs from one that the scheduler has not seen.
	expectNode := func(name, node string) {
		t.Helper()
		admin.expect(`kubectl get pods -A -l app=`+name+` -o 'jsonpath={.items[*].spec.nodeName}{.items[*].status.conditions[?(@.type=="PodScheduled")].reason}'`, node)
	}
	const unschedulable, selectsPool = corev1.PodReasonUnschedulable, label + `: "true"`

	addNodes(t, cp, []controlplane.NodeSpec{{Name: "general"}})
	addGPUNode("reserved-1", map[string]string{label: "true"})
	admin.succeed("kubectl create namespace ml; kubectl create namespace shop")
	deploy("ml", "train", "1", selectsPool)
	expectNode("train", "reserved-1")

	// The reader puts the taint of the pool in the sample.
	admin.save("gpus.yaml", strings.Replace(readPage(t, "config/samples/reserved-gpus.yaml"), "key: gpu,", "key: "+gpu+",", 1))
	recipe := strings.NewReplacer("-f config/samples/reserved-gpus.yaml", "-f gpus.yaml", `"key":"gpu"`, `"key":"`+gpu+`"`).
		Replace(section(t, classesGuide, "## Reserve a pool by the taint that it has"))

	// 1. A Pod of another team that already waits could take the pool, so the recipe stops.
	deploy("shop", "early", "2", "")
	expectNode("early", unschedulable)
	if output, err := admin.run("affinityctl impact -f gpus.yaml"); err == nil || !strings.Contains(output, "shop/early") {
		t.Fatalf("impact must fail for shop/early, but got error %v and:\n%s", err, output)
	}
	admin.succeed("kubectl delete deployment early -n shop --cascade=foreground")

	// 2. The team's workload needs no edit, and the other team does not get the free GPU.
	admin.follow(recipe)
	admin.succeed("kubectl rollout restart deployment train -n ml; kubectl rollout status deployment train -n ml")
	expectNode("train", "reserved-1")
	deploy("shop", "guest", "1", "")
	expectNode("guest", unschedulable)

	// 3. Another pool with the same taint stays open to that team.
	addGPUNode("shared-1", nil)
	expectNode("guest", "shared-1")

	// 4. A waiting Pod takes a new node that lacks its label, and not one that has it.
	deploy("shop", "waiting", "2", "")
	expectNode("waiting", unschedulable)
	addGPUNode("reserved-2", map[string]string{label: "true"})
	deploy("ml", "large", "2", selectsPool) // it is newer than the waiting Pod, and so shows that the node is still free
	expectNode("large", "reserved-2")
	addGPUNode("reserved-3", nil)
	expectNode("waiting", "reserved-3")
}
