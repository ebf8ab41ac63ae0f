package tasks_test

import (
	"fmt"
	"regexp"
	"strings"
)

// This file has the workloads on arm64 nodes with which TestQuickstart_WorksOnControlPlane follows the uninstall page.

const (
	ownToleration = "{key: own, operator: Exists}"
	armAffinity   = `affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution:
  {nodeSelectorTerms: [{matchExpressions: [{key: kubernetes.io/arch, operator: In, values: [arm64]}]}]}}}`

	// Server-side apply is the harder case, because the server cannot tell which fields come from the manifest.
	applyArmWorkloads = "kubectl apply --server-side -n arm -f arm/ && kubectl rollout status -n arm -f arm/ --timeout=2m"
	listArmPods       = `kubectl get pods -n arm -o 'jsonpath={range .items[*]}{.metadata.labels.app} {.spec.nodeName}{"\n"}{end}'`
)

func (s clusterShell) saveArmWorkload(kind, name, podSpec string) {
	s.t.Helper()
	s.save("arm/"+name+".yaml", fmt.Sprintf(`---
{apiVersion: apps/v1, kind: %s, metadata: {name: %s, annotations: {affinity.cozystack.io/class: arm64}},
  spec: {selector: {matchLabels: {app: %[2]s}}, template: {metadata: {labels: {app: %[2]s}},
  spec: {containers: [{name: app, image: app}], terminationGracePeriodSeconds: 0, %s}}}}`, kind, name, podSpec))
}

// fixArmWorkloads creates workloads for which the check before an uninstall must fail, and follows its advice.
func (s clusterShell) fixArmWorkloads(check string) {
	s.t.Helper()
	s.succeed("kubectl apply -f config/samples/arm64.yaml && kubectl create namespace arm")
	s.await("kubectl run probe -n arm --image=app --annotations=affinity.cozystack.io/class=arm64 --dry-run=server -o 'jsonpath={.spec.nodeSelector}' | grep arm64")
	s.saveArmWorkload("Deployment", "api", "")
	s.saveArmWorkload("DaemonSet", "agent", "tolerations: ["+ownToleration+"]")
	s.saveArmWorkload("DaemonSet", "plain", "")
	s.succeed(applyArmWorkloads)

	report, err := s.run(check)
	tolerations := regexp.MustCompile(`add exactly (\{.*\})`).FindAllStringSubmatch(report, -1)
	if err == nil || len(tolerations) != 1 || !strings.Contains(report, "with node affinity") || strings.Contains(report, "--fail-on") {
		s.t.Fatalf("the check must fail, and advise one toleration, node affinity and no flag of impact: %v\n%s", err, report)
	}

	s.saveArmWorkload("Deployment", "api", "nodeSelector: {kubernetes.io/arch: arm64}, tolerations: [{key: arch, value: arm64, effect: NoSchedule}]")
	s.saveArmWorkload("DaemonSet", "agent", "tolerations: ["+ownToleration+", "+tolerations[0][1]+"], "+armAffinity)
	s.saveArmWorkload("DaemonSet", "plain", "tolerations: ["+tolerations[0][1]+"], "+armAffinity)
	s.syncArmWorkloads()
}

// syncArmWorkloads applies the manifests, and checks that each workload then has one Pod, on the arm64 node.
func (s clusterShell) syncArmWorkloads() {
	s.t.Helper()
	s.succeed(applyArmWorkloads)
	s.expect(listArmPods, "agent dc3-arm\napi dc3-arm\nplain dc3-arm\n")
}
