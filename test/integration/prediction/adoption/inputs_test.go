package adoption_test

import (
	"fmt"
	"strings"
	"testing"
)

// This file compares what impact predicts for the resources of operators, Pod Security and ServiceAccounts with what happens.

// expectImpact fails unless impact exits with a code, and its report has a text.
func (n namespace) expectImpact(change string, wantCode int, want string, flags ...string) {
	n.t.Helper()
	code, out, errs := n.run("affinityctl", change, append([]string{"impact", "-f", "-"}, flags...)...)
	if code != wantCode || !strings.Contains(out, want) {
		n.t.Fatalf("impact exits with %d, want %d and %q:\n%s%s", code, wantCode, want, out, errs)
	}
}

// injectByDefault turns injection on, and waits until new Pods get the default class dc2.
func (n namespace) injectByDefault() {
	n.t.Helper()
	n.kubectl("", "label", "namespace", n.name, "affinity.cozystack.io/inject=true", "--overwrite")
	n.kubectl("", "annotate", "namespace", n.name, "affinity.cozystack.io/default-class=dc2")
	n.awaitDryRun("", "", zone+": dc2")
}

// checkClassChanges names two classes on a resource whose only Pod runs in dc2, and deletes the Pod after each.
func (n namespace) checkClassChanges(resource, pod string) {
	n.t.Helper()
	for _, step := range []struct {
		class, node, report string
		code                int
	}{
		{"dc1", "dc1", "from class dc2 to dc1", 0},
		{"nowhere", unschedulable, "would stay Pending", 1},
	} {
		annotation := "affinity.cozystack.io/class=" + step.class
		change := n.kubectl("", "annotate", "--overwrite", resource, annotation, "--dry-run=client", "-o", "yaml")
		n.expectImpact(change, step.code, step.report, "--fail-on", "pending,unknown")

		n.kubectl("", "annotate", "--overwrite", resource, annotation)
		owners := n.kubectl("", "get", "pod", pod, "-o", "jsonpath={.metadata.ownerReferences}")
		n.awaitDryRun("ownerReferences: "+owners, "", zone+": "+step.class) // the server caches an owner for a few seconds
		n.kubectl("", "delete", "pod", pod, "--grace-period=1")
		n.awaitPods(pod, step.node)
	}
}

func TestImpact_ClassOfListedOperator(t *testing.T) {
	n := newNamespace(t, "listed")
	n.injectByDefault()
	n.apply("apiVersion: postgresql.cnpg.io/v1\nkind: Cluster\nmetadata: {name: pg}\nspec: {instances: 1}")
	n.kubectl("", "wait", "pod/pg-1", "--for=create", "--timeout=3m")
	n.kubectl("", "delete", "pods", "--field-selector=status.phase=Succeeded") // the Pod of its first Job
	n.awaitPods("pg-1", "dc2")

	n.checkClassChanges("cluster/pg", "pg-1")
}

// The server may read this kind, but no table has its paths. The test creates the StatefulSet in place of its operator.
func TestImpact_ClassOfUnlistedOperator(t *testing.T) {
	const group = "postgres-operator.crunchydata.com"
	n := newNamespace(t, "unlisted")
	n.injectByDefault()
	n.apply(fmt.Sprintf(`apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: postgresclusters.%[1]s}
spec: {group: %[1]s, scope: Namespaced, names: {kind: PostgresCluster, plural: postgresclusters},
  versions: [{name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}]}`, group))
	n.kubectl("", "wait", "crd/postgresclusters."+group, "--for=condition=Established", "--timeout=3m")

	uid := n.kubectl("apiVersion: "+group+"/v1\nkind: PostgresCluster\nmetadata: {name: pg}\nspec: {postgresVersion: 17}", "apply", "-f", "-", "-o", "jsonpath={.metadata.uid}")
	owner := fmt.Sprintf("ownerReferences: [{apiVersion: %s/v1, kind: PostgresCluster, name: pg, uid: %s, controller: true}]", group, uid)
	n.apply(strings.Replace(deployment(owner, "", ""), "kind: Deployment", "kind: StatefulSet", 1))
	n.awaitPods("web-0", "dc2")

	n.checkClassChanges("postgrescluster/pg", "web-0")
}

func TestImpact_RejectedPods(t *testing.T) {
	const recreate = "strategy: {type: Recreate}"
	for name, tt := range map[string]struct{ podFields, report string }{
		"security": {"hostPID: true", "hostPID=true"},
		"account":  {"serviceAccountName: sender", "ServiceAccount sender does not exist"},
	} {
		t.Run(name, func(t *testing.T) {
			n := newNamespace(t, "rejected-"+name)
			n.injectByDefault()
			n.apply(deployment("", recreate, ""))
			n.awaitPods("web", "dc2")

			labelled := func(level string) string {
				return n.kubectl("", "label", "namespace", n.name, "pod-security.kubernetes.io/enforce="+level, "--dry-run=client", "-o", "yaml")
			}
			n.expectImpact(labelled("restricted"), 1, "runAsNonRoot")
			n.expectImpact(labelled("baseline"), 0, "is safe")
			n.kubectl("", "label", "namespace", n.name, "pod-security.kubernetes.io/enforce=baseline")

			change := deployment("", recreate, tt.podFields)
			n.expectImpact(change, 1, tt.report)
			n.apply(change)
			n.kubectl("", "wait", "deployment/web", "--for=condition=ReplicaFailure", "--timeout=3m")
			n.awaitPods("web")
		})
	}
}
