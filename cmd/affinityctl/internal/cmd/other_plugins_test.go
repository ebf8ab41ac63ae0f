package cmd_test

import (
	"strings"
	"testing"

	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
)

// The stand-in API server rejects dry runs, so these tests show what is reported while the doubt remains.

const (
	defaultsToDC1 = "affinity.cozystack.io/default-class: dc1"
	oneContainer  = "containers: [{name: c}], "
)

// currentStatefulSet returns a StatefulSet whose Pod comes from its current template.
func currentStatefulSet(template, pod, node string) string {
	return strings.NewReplacer("status: {replicas: 1}", "status: {replicas: 1, updateRevision: r1}", "ownerReferences:", "labels: {controller-revision-hash: r1}, ownerReferences:").
		Replace(clitest.StatefulSet("", oneContainer+template, oneContainer+pod, node))
}

func TestOtherPlugins_EveryViewNamesConstraint(t *testing.T) {
	t.Parallel()
	const (
		selector   = "nodeSelector: {zone: dc1}"
		affinity   = "affinity: {nodeAffinity: {requiredDuringSchedulingIgnoredDuringExecution: {nodeSelectorTerms: [{matchExpressions: [{key: zone, operator: In, values: [dc1]}]}]}}}"
		tainted    = "{apiVersion: v1, kind: Node, metadata: {name: n3, labels: {zone: dc1}}, spec: {taints: [{key: team, effect: NoSchedule}]}}"
		toleration = ", tolerations: [{key: team, operator: Exists}]"
	)
	for _, tt := range []struct{ name, labels, template, pod, node, want string }{
		{"a needed selector", clitest.DenyingWithoutInjection, "", selector, "n1", "need nodeSelector zone=dc1"},
		{"a needed affinity", clitest.DenyingWithoutInjection, "", affinity, "n1", "need a required node affinity"},
		{"a needed toleration", clitest.DenyingWithoutInjection, selector, selector + toleration, "n3", "need a toleration of team"},
		{"a conflicting selector", clitest.Injecting, "", "nodeSelector: {zone: dc2}", "n2", "template lacks nodeSelector zone=dc2"},
		{"a selector that leaves no node", clitest.Injecting, "", "nodeSelector: {disk: ssd}", "n2", "includes nodeSelector disk=ssd"},
		{"injection replaces the selector", clitest.Injecting, "", selector, "n1", ""},
		{"the template has the selector", clitest.DenyingWithoutInjection, selector, selector, "n1", ""},
	} {
		kubeconfig := apiserver.New(t, clitest.TwoZones(tt.labels, defaultsToDC1, tainted, currentStatefulSet(tt.template, tt.pod, tt.node))).Kubeconfig(t, "shop")
		for _, command := range []string{"status -o json", "audit", "workloads", "adopt shop", "why statefulset/db", "why pod/db-0"} {
			_, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "--kubeconfig", kubeconfig)...)
			if !strings.Contains(out, tt.want) || strings.Contains(out, "template lacks") != (tt.want != "") {
				t.Errorf("%s: %s: want %q in\n%s%s", tt.name, command, tt.want, out, errs)
			}
		}
	}
}

func TestOtherPlugins_AnnotationIsUnknown(t *testing.T) {
	t.Parallel()
	const prefix = "scheduler.alpha.kubernetes.io/"
	for annotation, unknown := range map[string]bool{
		prefix + "node-selector: zone=dc2":                         true,
		prefix + "node-selector: disk=ssd":                         true,
		prefix + "node-selector: malformed":                        true,
		prefix + "node-selector: zone=dc1":                         false,
		"openshift.io/node-selector: zone=dc2":                     true,
		"openshift.io/node-selector: ''":                           false,
		prefix + `tolerationsWhitelist: '[{"key":"a"}]'`:           true,
		prefix + `tolerationsWhitelist: '[{"operator":"Exists"}]'`: false,
		prefix + `defaultTolerations: '[{"key":"a"}]'`:             true,
	} {
		kubeconfig := apiserver.New(t, clitest.TwoZones("", defaultsToDC1+", "+annotation, currentStatefulSet("", "", "n1"))).Kubeconfig(t, "shop")
		for flag, fails := range map[string]bool{"--force=false": unknown, "--force": false, "--fail-on=unknown": unknown, "--fail-on=denied,pending": false, "--fail-on=none": false} {
			code, out, errs := clitest.Invoke(t, "", "adopt", "shop", "--inject", flag, "--kubeconfig", kubeconfig)
			if (code != 0) != fails || strings.Contains(out, "its Namespace has the annotation") != unknown {
				t.Errorf("%s, %s: exit code %d:\n%s%s", annotation, flag, code, out, errs)
			}
		}
	}
}

func TestOtherPlugins_ImpactOfClearingAnnotation(t *testing.T) {
	t.Parallel()
	for labels, want := range map[string]int{clitest.DenyingWithoutInjection: 1, clitest.Injecting: 0} {
		world := clitest.TwoZones(labels, defaultsToDC1+", openshift.io/node-selector: zone=dc1", currentStatefulSet("", "nodeSelector: {zone: dc1}", "n1"))
		change, _, _ := strings.Cut(strings.Replace(world, "zone=dc1", "''", 1), "\n---\n")
		code, out, errs := clitest.Invoke(t, change, "impact", "-f", "-", "--kubeconfig", apiserver.New(t, world).Kubeconfig(t, "shop"))
		if code != want || strings.Contains(out, "template lacks") != (want == 1) {
			t.Errorf("%s: exit code %d:\n%s%s", labels, code, out, errs)
		}
	}
}
