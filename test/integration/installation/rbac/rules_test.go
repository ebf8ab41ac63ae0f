package rbac_test

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/test/framework/controlplane"
)

const (
	ownersRole      = "ClusterRole affinity-webhook-owner-kinds"
	knownOwnersRole = "ClusterRole affinity-webhook-owner-kinds-known"
)

func TestRoles_GrantExactlyTheRequiredPermissions(t *testing.T) {
	var granted, wanted []permission
	for name, rules := range chartRoles(t) {
		for _, rule := range rules {
			if len(rule.NonResourceURLs) > 0 {
				t.Errorf("%s: unneeded rule for non-resource URLs: %v", name, rule)
			}
			if name != knownOwnersRole {
				granted = append(granted, expandRule(rule)...)
			}
		}
	}

	// This rule is the switch of waitForServer. It permits no request, so requirements does not list it.
	wanted = append(wanted, permission{"use", "namespaceaffinities.cozystack.io", ""})
	for _, requirement := range requirements {
		if requirement.resource != owners {
			wanted = append(wanted, requirement.permission)
		}
		if requirement.purpose == "" {
			t.Errorf("%s: the requirement has no purpose", requirement)
		}
	}
	if diff := cmp.Diff(sortedNames(wanted), sortedNames(granted)); diff != "" {
		t.Errorf("permissions of the server (-required +granted):\n%s", diff)
	}
}

// Listing would also reveal objects that own no Pod.
func TestOwnerKinds_GrantOnlyGet(t *testing.T) {
	all := chartRoles(t)
	if rules := all[ownersRole]; len(rules) != 0 {
		t.Errorf("%s is filled by aggregation, and has rules of its own: %v", ownersRole, rules)
	}
	if len(all[knownOwnersRole]) == 0 {
		t.Fatalf("%s has no rules", knownOwnersRole)
	}
	for _, rule := range all[knownOwnersRole] {
		for _, r := range expandRule(rule) {
			if r.verb != "get" || strings.Contains(r.resource, "*") || r.resource == "secrets" {
				t.Errorf("%s is granted", r)
			}
		}
	}
}

// An operator that `check` knows must not have its Pods denied because their owner is unreadable.
func TestOwnerKinds_CoverBuiltInWorkloadsAndOperatorTable(t *testing.T) {
	var granted []permission
	for _, rule := range chartRoles(t)[knownOwnersRole] {
		granted = append(granted, expandRule(rule)...)
	}
	// The CRDs of these kinds do not use the plural that Kubernetes would guess.
	irregular := map[string]string{"Elasticsearch": "elasticsearches", "EnterpriseSearch": "enterprisesearches", "Logstash": "logstashes", "Redis": "redis"}
	for _, kind := range slices.Concat(workload.BuiltInKinds(), workload.Operators().Kinds()) {
		plural, ok := irregular[kind.Kind]
		if !ok {
			guessed, _ := meta.UnsafeGuessKindToResource(kind.WithVersion("v1"))
			plural = guessed.Resource
		}
		if !slices.Contains(granted, permission{verb: "get", resource: qualified(plural, kind.Group)}) {
			t.Errorf("the server may not get %s: add {group: %s, resources: [%s]} to ownerKinds in values.yaml and run make generate", kind, kind.Group, plural)
		}
	}
}

// covers reports whether a request that used the permission falls under this requirement.
func (n requirement) covers(used permission, ownerPermissions []permission) bool {
	if n.resource == owners {
		return slices.Contains(ownerPermissions, permission{used.verb, used.resource, ""})
	}
	return n.verb == used.verb && n.resource == used.resource && (n.name == "" || n.name == used.name)
}

func readFile(t *testing.T, file string) string {
	t.Helper()
	root, err := controlplane.Root()
	if err != nil {
		t.Fatal(err)
	}
	text, err := os.ReadFile(filepath.Join(root, file))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}
