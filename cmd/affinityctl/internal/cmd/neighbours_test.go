package cmd_test

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apierrors "k8s.io/apimachinery/pkg/api/errors"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
)

// These tests have two namespaces that share the node "new" of servePools. The team "first" runs there, and the
// team "second" moves there.

func teamNamespace(name, labels, class string) string {
	return fmt.Sprintf("---\n{apiVersion: v1, kind: Namespace, metadata: {name: %s, labels: {%s}, annotations: {%s: %q}}}", name, labels, policy.DefaultClassAnnotation, class)
}

func requesting(cpus int) string {
	return fmt.Sprintf("containers: [{name: a, resources: {requests: {cpu: '%d'}}}]", cpus)
}

// teamDeployment returns a Deployment with one Pod on a node. fields are further fields of its spec.
func teamDeployment(namespace, name, node, podSpec, fields string) string {
	body := fmt.Sprintf("spec: {replicas: 1, template: {spec: {%s}}, %s}, status: {replicas: 1, updatedReplicas: 1}", podSpec, fields)
	all := []string{
		clitest.Object("apps/v1", "Deployment", name, "", body),
		clitest.Object("apps/v1", "ReplicaSet", name+"-1", clitest.OwnedBy("apps/v1", "Deployment", name), body),
		clitest.Object("v1", "Pod", name+"-1-a", clitest.OwnedBy("apps/v1", "ReplicaSet", name+"-1"), "spec: {nodeName: "+node+", "+podSpec+"}"),
	}
	return strings.ReplaceAll(strings.Join(all, "\n---\n"), "namespace: shop", "namespace: "+namespace)
}

func firstTeam(cpus int, fields string) string {
	ledger := teamDeployment("first", "ledger", "new", "nodeSelector: {pool: new}, "+requesting(cpus), fields)
	return teamNamespace("first", clitest.Injecting, "new") + "\n---\n" + ledger
}

func secondTeam(labels, class string, cpus int) string {
	return teamNamespace("second", labels, class) + "\n---\n" + teamDeployment("second", "api", "old", requesting(cpus), "")
}

func TestImpact_NewcomerStallsOtherNamespace(t *testing.T) {
	t.Parallel()
	const stalls = `any(.conclusions[]; .object.name == "ledger" and .result == "MayStayPending" and (.problem | contains("second/api")))`
	const isQuiet = `all(.conclusions[]?; .object.name != "ledger")`
	for _, tt := range []struct {
		name, first       string
		arriving          int // CPUs
		moveCode, addCode int
		want              string // a jq expression
	}{
		{"no room for the surge Pod", firstTeam(4, ""), 3, 1, 1, stalls},
		{"room for the surge Pod", firstTeam(4, ""), 2, 0, 0, isQuiet},
		{"the rollout needs no surge Pod", firstTeam(4, "strategy: {type: Recreate}"), 3, 0, 0, isQuiet},
		// The moved workload lacks room for its own next rollout.
		{"the rollout stalls already", firstTeam(6, ""), 3, 1, 0, isQuiet + ` and all(.conclusions[]?; .result == "Capacity" or .result == "Runs")`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			kubeconfig := servePools(t, tt.first, secondTeam(clitest.Injecting, "", tt.arriving)).Kubeconfig(t, "")
			moveNamespace := teamNamespace("second", clitest.Injecting, "new")
			addWorkload := "---\n{apiVersion: apps/v1, kind: Deployment, metadata: {name: api2, namespace: second}, spec: {selector: {matchLabels: {a: b}}, " +
				"template: {metadata: {labels: {a: b}}, spec: {nodeSelector: {pool: new}, " + requesting(tt.arriving) + "}}}}"

			for change, code := range map[string]int{moveNamespace: tt.moveCode, addWorkload: tt.addCode} {
				args := []string{"impact", "-f", "-", "--fail-on", "pending,unknown", "--kubeconfig", kubeconfig}
				clitest.ExpectJSON(t, change, code, tt.want, args...)
				clitest.ExpectJSON(t, change, code, tt.want, append(args, "-n", "second")...)
			}
		})
	}
}

func TestAdopt_NewcomerStallsOtherNamespace(t *testing.T) {
	t.Parallel()
	kubeconfig := servePools(t, firstTeam(4, ""), secondTeam("", "new", 3)).Kubeconfig(t, "")
	clitest.ExpectJSON(t, "", 1, `.conclusions[0].problem | contains("first/ledger")`, "adopt", "second", "--inject", "--kubeconfig", kubeconfig)
}

func TestRestart_NotPrintedBesideItsVictim(t *testing.T) {
	t.Parallel()
	cronJob := teamNamespace("first", clitest.Injecting, "new") + "\n---\n{apiVersion: batch/v1, kind: CronJob, metadata: {name: ledger, namespace: first, uid: ledger}, " +
		"spec: {jobTemplate: {spec: {template: {spec: {" + requesting(8) + "}}}}}}"

	for _, tt := range []struct {
		kind, first string
		arriving    int    // CPUs
		result      string // of the first team's workload
	}{
		{"cronjob", cronJob, 2, "Runs"},
		{"cronjob", cronJob, 3, "Pending"},
		{"deployment", firstTeam(4, ""), 2, "Runs"},
		{"deployment", firstTeam(4, ""), 3, "MayStayPending"},
	} {
		t.Run(tt.kind+" "+tt.result, func(t *testing.T) {
			kubeconfig := servePools(t, tt.first, secondTeam(clitest.Injecting, "new", tt.arriving)).Kubeconfig(t, "")
			expect := func(command, want string) {
				_, out, errs := clitest.Invoke(t, "", append(strings.Fields(command), "-o", "json", "--kubeconfig", kubeconfig)...)
				if err := clitest.CheckJQ(want, out); err != nil {
					t.Errorf("%s: %s: %v\n%s%s", command, want, err, out, errs)
				}
			}

			for _, command := range []string{"status", "status -n first", "audit -n first", "why -n first " + tt.kind + "/ledger"} {
				expect(command, fmt.Sprintf(`[.conclusions[] | select(.object.name == "ledger") | .result] == [%q]`, tt.result))
			}
			for _, command := range []string{"status", "status -n second", "audit -n second", "workloads -n second", "why -n second deployment/api"} {
				expect(command, fmt.Sprintf(`any(.. | .command? // empty; contains("rollout restart")) == %t`, tt.result == "Runs"))
			}
		})
	}
}

func TestWhy_NamesUnreadNeighbours(t *testing.T) {
	t.Parallel()
	for _, resource := range []string{"pods", "deployments"} {
		cluster := servePools(t, firstTeam(4, ""), secondTeam(clitest.Injecting, "new", 3))
		cluster.Refuse(func(path string) *apierrors.StatusError {
			if !slices.Contains([]string{"/api/v1/" + resource, "/apis/apps/v1/" + resource}, path) {
				return nil
			}
			return apierrors.NewForbidden(schema.GroupResource{Resource: resource}, "", errors.New("not in all namespaces"))
		})
		kubeconfig := cluster.Kubeconfig(t, "")

		hasNote := fmt.Sprintf(`any(.notes[]; contains("other namespaces") and contains(%q))`, resource)
		clitest.ExpectJSON(t, "", 0, hasNote, "why", "deployment/ledger", "-n", "first", "--kubeconfig", kubeconfig)

		_, out, _ := clitest.Invoke(t, "", "why", "deployment/api", "-n", "second", "--kubeconfig", kubeconfig)
		if !strings.Contains(out, "second/api") || strings.Contains(out, "rollout restart") {
			t.Errorf("without the %s of other namespaces, want a report without a restart:\n%s", resource, out)
		}
	}
}
