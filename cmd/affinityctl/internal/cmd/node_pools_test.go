package cmd_test

import (
	"os"
	"strings"
	"testing"

	rbacv1 "k8s.io/api/rbac/v1"
	"k8s.io/component-helpers/auth/rbac/validation"
	"sigs.k8s.io/yaml"

	"github.com/cozystack/affinityclass/affinityclass/state"
	"github.com/cozystack/affinityclass/cmd/affinityctl/internal/clitest"
	"github.com/cozystack/affinityclass/test/framework/harness/apiserver"
	"github.com/cozystack/affinityclass/test/framework/harness/chains"
)

const unreadNodePools = "NodePools were not read"

func TestNodePools_ReportSaysIfForbidden(t *testing.T) {
	t.Parallel()
	for access, want := range map[string]int{"not installed": 0, "readable": 0, "forbidden": 1} {
		cluster := apiserver.New(t, poolWorld("", replicated("", "", "a")))
		if access != "not installed" {
			cluster.Serve(chains.Kind{GroupVersionKind: state.NodePool.WithVersion("v1"), Resource: "nodepools", ClusterScoped: true})
		}
		if access == "forbidden" {
			cluster.Forbid("nodepools")
		}

		for _, args := range [][]string{{"impact", "-f", "-"}, {"audit", "-A"}, {"adopt", "shop"}} {
			_, out, errs := clitest.Invoke(t, clitest.Class("new", "nodeSelector: {pool: new}"), append(args, "--kubeconfig", cluster.Kubeconfig(t, ""))...)
			if got := strings.Count(out+errs, unreadNodePools); got != want {
				t.Errorf("%s: %s mentions unread NodePools %d times, want %d:\n%s%s", access, args[0], got, want, out, errs)
			}
		}
	}
}

func TestNodePools_KarpenterEventsAreListedOnlyIfNeeded(t *testing.T) {
	t.Parallel()
	for access, want := range map[string]int{"not installed": 3, "forbidden": 5} {
		cluster := apiserver.New(t, poolWorld("", pendingInPool("1")))
		if access == "forbidden" {
			cluster.Serve(chains.Kind{GroupVersionKind: state.NodePool.WithVersion("v1"), Resource: "nodepools", ClusterScoped: true})
			cluster.Forbid("nodepools")
		}

		_, out, errs := clitest.Invoke(t, "", "audit", "-A", "--kubeconfig", cluster.Kubeconfig(t, ""))
		if got := cluster.RequestCount("/api/v1/events"); got != want {
			t.Errorf("%s: got %d lists of Events, want %d:\n%s%s", access, got, want, out, errs)
		}
	}
}

func TestNodePools_ReportSaysIfSnapshotLacksThem(t *testing.T) {
	t.Parallel()
	for labels, want := range map[string]bool{"pool: q": false, "karpenter.sh/nodepool: q": true} {
		_, _, errs := clitest.Invoke(t, poolWorld("", sizedNode("q1", labels, ""), replicated("", "", "a")), "audit", "--snapshot", "-")
		if strings.Contains(errs, unreadNodePools) != want {
			t.Errorf("a node with %s: want a warning: %t, got %q", labels, want, errs)
		}
	}
}

func TestNodePools_SampleAccountMayListThem(t *testing.T) {
	t.Parallel()
	text, err := os.ReadFile("../../config/samples/policy-repo/gate-account.yaml")
	if err != nil {
		t.Fatal(err)
	}

	var granted []rbacv1.PolicyRule
	for document := range strings.SplitSeq(string(text), "\n---\n") {
		var role rbacv1.ClusterRole
		if err := yaml.Unmarshal([]byte(document), &role); err != nil {
			t.Fatal(err)
		}
		granted = append(granted, role.Rules...)
	}

	needed := []rbacv1.PolicyRule{{Verbs: []string{"list"}, APIGroups: []string{state.NodePool.Group}, Resources: []string{"nodepools"}}}
	if covers, missing := validation.Covers(granted, needed); !covers {
		t.Errorf("the account lacks %v", missing)
	}
}
