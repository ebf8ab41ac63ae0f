package tasks_test

import (
	"encoding/json"
	"strings"
	"testing"

	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
	"github.com/cozystack/affinityclass/webhook/fix"
)

func TestGuides_ReservePoolInUse(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, []controlplane.NodeSpec{{Name: "general"}, {Name: "gpu", Labels: map[string]string{"node.kubernetes.io/gpu": "true"}}})
	admin.succeed(`kubectl create namespace ml; kubectl create namespace monitoring; kubectl apply -f - <<END
{apiVersion: apps/v1, kind: Deployment, metadata: {name: train, namespace: ml}, spec: {selector: {matchLabels: {app: train}},
  template: {metadata: {labels: {app: train}}, spec: {nodeSelector: {node.kubernetes.io/gpu: "true"}, containers: [{name: c, image: nginx}]}}}}
---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: exporter, namespace: monitoring}, spec: {selector: {matchLabels: {app: exporter}},
  template: {metadata: {labels: {app: exporter}}, spec: {tolerations: [{operator: Exists}], containers: [{name: c, image: nginx}]}}}}
END`)
	const awaitRollouts = "kubectl rollout status deployment/train -n ml; kubectl rollout status daemonset/exporter -n monitoring"
	admin.succeed(awaitRollouts)

	check, apply := splitAt(t, section(t, classesGuide, "## Reserve a pool that is in use"), "This DaemonSet")
	admin.follow(check)

	// Each part fails alone, and its first fix names another.
	for file, want := range map[string]string{
		"taint.yaml":                        "pass the taint together with their class, and with the annotation",
		"config/samples/reserved-gpus.yaml": "the taint gpu:NoSchedule in the same change, and name the class on the workloads",
		"train.yaml":                        "create class gpu in the same change; if it reserves nodes, pass their taint too",
	} {
		output, err := admin.run("affinityctl impact -f " + file)
		_, firstFix, _ := strings.Cut(strings.Join(strings.Fields(output), " "), " fix: ")
		if firstFix, _, _ = strings.Cut(firstFix, " fix: "); err == nil || !strings.Contains(firstFix, want) {
			t.Errorf("%s alone: got error %v, want a failure whose first fix has %q:\n%s", file, err, want, output)
		}
	}

	// The guide's exemption is the one that impact prints.
	output, _ := admin.run("affinityctl impact -f taint.yaml -f config/samples/reserved-gpus.yaml -f train.yaml -o json 2>/dev/null")
	var report struct{ Conclusions []struct{ Fixes []fix.Fix } }
	if err := json.Unmarshal([]byte(output), &report); err != nil || len(report.Conclusions) == 0 {
		t.Fatalf("got error %v for:\n%s", err, output)
	}
	ways := fix.Recommend(report.Conclusions[0].Fixes).Ways
	if len(ways) != 2 {
		t.Fatalf("got the fixes %+v, want a restart and an exemption", ways)
	}
	if manifest, err := yaml.JSONToYAML([]byte(ways[1].Manifest)); err != nil || !strings.Contains(apply, "# exporter.yaml\n"+string(manifest)+"```") {
		t.Fatalf("the guide lacks the manifest of the fix %+v", ways[1])
	}

	const podNames = "kubectl get pods -A -l 'app in (train,exporter)' -o name"
	before := admin.succeed(podNames)
	admin.follow(apply)
	if after := admin.succeed(podNames); after != before {
		t.Errorf("the recipe replaced Pods: got\n%s\nwant\n%s", after, before)
	}

	// Both workloads keep their nodes through a restart, and the pool is closed to the rest of the DaemonSet's namespace.
	admin.succeed("kubectl rollout restart deployment/train -n ml; kubectl rollout restart daemonset/exporter -n monitoring; " + awaitRollouts)
	const nodes = " -o custom-columns=NODE:.spec.nodeName --no-headers | sort | xargs"
	admin.expect("kubectl get pods -n ml"+nodes, "gpu\n")
	admin.expect("kubectl get pods -n monitoring"+nodes, "general gpu\n")
	const guest = `{"spec":{"nodeSelector":{"node.kubernetes.io/gpu":"true"},"tolerations":[{"operator":"Exists"}]}}`
	admin.expect("kubectl run guest -n monitoring --image=nginx --labels=app=exporter --dry-run=server --overrides='"+guest+"' 2>&1 | grep -o 'denied the request'",
		"denied the request\n")
	admin.await("affinityctl status")
}
