package tasks_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

// Flux and Argo CD pass their patches to kustomize, which kubectl runs here.
func TestGuides_OneClassForApplication(t *testing.T) {
	t.Parallel()
	cp := controlplane.ForTest(t, controlplane.Options{})
	admin := newShell(t, "").adminOf(installFromPage(t, cp, quickstartPage))
	addNodes(t, cp, []controlplane.NodeSpec{{Name: "general"}, {Name: "web", Labels: map[string]string{"pool": "web"}}})
	admin.succeed(`kubectl create namespace shop; kubectl apply -f - <<END
{apiVersion: cozystack.io/v1alpha1, kind: AffinityClass, metadata: {name: web}, spec: {nodeSelector: {pool: web}}}
---
{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: servicemonitors.monitoring.coreos.com},
  spec: {group: monitoring.coreos.com, scope: Namespaced, names: {kind: ServiceMonitor, plural: servicemonitors},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object}}}]}}
END
kubectl wait crd servicemonitors.monitoring.coreos.com --for=condition=Established`)

	const pod = `template: {metadata: {labels: {app: NAME}}, spec: {containers: [{name: c, image: nginx}]}}`
	const task = `template: {metadata: {labels: {app: NAME}}, spec: {restartPolicy: Never, containers: [{name: c, image: nginx}]}}`
	const replicas = "selector: {matchLabels: {app: NAME}}, " + pod
	documents := []string{"apiVersion: monitoring.coreos.com/v1\nkind: ServiceMonitor\nmetadata: {name: metrics}\n"}
	for _, w := range []struct{ group, kind, spec string }{
		{"apps", "Deployment", replicas},
		{"apps", "StatefulSet", replicas},
		{"apps", "DaemonSet", replicas},
		{"batch", "Job", task},
		{"batch", "CronJob", `schedule: "@yearly", jobTemplate: {spec: {` + task + `}}`},
	} {
		document := "apiVersion: " + w.group + "/v1\nkind: " + w.kind + "\nmetadata: {name: NAME}\nspec: {" + w.spec + "}\n"
		documents = append(documents, strings.ReplaceAll(document, "NAME", strings.ToLower(w.kind)))
	}
	admin.save("app.yaml", strings.Join(documents, "---\n"))

	admin.save("kustomization.yaml", "resources: [app.yaml]\ncommonAnnotations: {affinity.cozystack.io/class: web}\n")
	admin.expect("kubectl apply -k . -n shop --dry-run=server 2>&1 | grep -o 'servicemonitors.* is forbidden' | grep -o forbidden", "forbidden\n")

	recipe, _ := splitAt(t, textFrom(t, "docs/guides/integrations.md", "### One class for an application"), "### ")
	admin.follow(recipe)
	admin.succeed("kubectl apply -k . -n shop; kubectl create job scheduled -n shop --from=cronjob/cronjob")
	admin.expect(`kubectl get pods -n shop -o 'jsonpath={range .items[*]}{.metadata.labels.app} {.spec.nodeName} [{.spec.nodeSelector.pool}]{"\n"}{end}' | sort`,
		"cronjob web [web]\ndaemonset general []\ndaemonset web []\ndeployment web [web]\njob web [web]\nstatefulset web [web]\n")
}
