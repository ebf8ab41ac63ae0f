package adoption_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/test/framework/harness"
)

// TestImpact_MergeMatchesKubectlApply compares the report on a manifest with the report on the object that the API
// server makes of it. That object has a UID, so impact does not merge it.
func TestImpact_MergeMatchesKubectlApply(t *testing.T) {
	for side, flags := range map[string][]string{"client": nil, "server": {"--server-side", "--force-conflicts"}} {
		t.Run(side, func(t *testing.T) {
			n := newNamespace(t, "apply-"+side)
			apply := slices.Concat([]string{"apply", "-f", "-"}, flags)
			compare := func(name, manifest, want string) {
				t.Helper()
				stored := n.kubectl(manifest, append(slices.Clip(apply), "--dry-run=server", "-o", "yaml")...)
				_, expected, _ := n.run("affinityctl", stored, "impact", "-f", "-")
				_, got, errs := n.run("affinityctl", manifest, "impact", "-f", "-")
				if got != expected || !strings.Contains(got, want) || !strings.Contains(stored, "uid: ") {
					t.Errorf("%s: want %q. For the manifest:\n%s%s\nFor the stored object:\n%s\n%s", name, want, got, errs, expected, stored)
				}
			}
			class := func(fields string) string {
				return fmt.Sprintf("apiVersion: cozystack.io/v1alpha1\nkind: AffinityClass\nmetadata: {name: %s}\nspec: {nodeSelector: {%s: dc2}, %s}", n.name, zone, fields)
			}
			settings := func(annotations string) string {
				return fmt.Sprintf("apiVersion: v1\nkind: Namespace\nmetadata: {name: %s, labels: {affinity.cozystack.io/inject: 'true'}, annotations: {%s}}", n.name, annotations)
			}
			const (
				spread = "topologySpread: [{topologyKey: kubernetes.io/hostname}]"
				toDC1  = "annotations: {affinity.cozystack.io/class: dc1}"
				inDC2  = "nodeSelector: {" + zone + ": dc2}"
				apart  = "affinity: {podAntiAffinity: {requiredDuringSchedulingIgnoredDuringExecution: [{topologyKey: " + zone + ", labelSelector: {matchLabels: {app: web}}}]}}"
			)
			allowed := "affinity.cozystack.io/allowed-classes: 'dc1," + n.name + "'"
			n.kubectl(class(spread), apply...)
			n.kubectl(settings(allowed+", affinity.cozystack.io/default-class: "+n.name), apply...)
			n.awaitDryRun("", "", zone+": dc2")
			n.kubectl(deployment("", "", inDC2), apply...)
			n.kubectl("", "scale", "deployment/web", "--replicas=2")
			n.kubectl("", "rollout", "status", "deployment/web")
			n.awaitPods("web", "dc2", "dc2")

			compare("an unchanged workload keeps its defaults", deployment("", "", inDC2), "affects no existing workload")
			compare("an unchanged class keeps its defaults", class(spread), "affects no existing workload")
			compare("a list of a custom resource is removed", class(""), "The class changes its")
			compare("an applied annotation is removed", settings(allowed), "no longer applies")
			compare("an applied selector is removed", deployment(toDC1, "", ""), "to dc1 in a rollout that starts at once")
			compare("scaled replicas stay", deployment(toDC1, "", apart), "would stay Pending")

			n.kubectl("", "patch", "deployment/web", "-p", "spec: {template: {spec: {affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: "+
				"{nodeSelectorTerms: [{matchExpressions: [{key: "+zone+", operator: In, values: [dc2]}]}]}}}}}}")
			n.kubectl("", "rollout", "status", "deployment/web")
			n.awaitPods("web", "dc2", "dc2")
			compare("a patched affinity stays", deployment(toDC1, "", ""), "would be denied")
		})
	}
}

func TestImpact_NamesIdleCustomWorkload(t *testing.T) {
	n := newNamespace(t, "idle-custom")
	n.apply(`apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: scaledjobs.keda.sh}
spec:
  group: keda.sh
  scope: Namespaced
  names: {kind: ScaledJob, plural: scaledjobs}
  versions: [{name: v1alpha1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]`)
	const job = "apiVersion: keda.sh/v1alpha1\nkind: ScaledJob\nmetadata: {name: nightly}\nspec: {jobTargetRef: {template: {spec: {containers: [{name: main}]}}}}"
	change := n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=dc1", "--dry-run=client", "-o", "yaml")
	harness.Eventually(t, func() error { // until the kind is served, and the server has published its settings
		_, _, errs := n.run("kubectl", job, "apply", "-f", "-")
		var report impactReport
		code := n.affinityctl(change, &report, "impact", "-f", "-")
		if code != 1 || report.Summary.Unknown != 1 || report.Changes[0].Object.Name != "nightly" {
			return fmt.Errorf("exit code %d: %+v %s", code, report, errs)
		}
		return nil
	})
}
