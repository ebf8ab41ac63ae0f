package rights_test

import (
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"k8s.io/apimachinery/pkg/api/meta"

	"github.com/cozystack/affinityclass/affinityclass/workload"
	"github.com/cozystack/affinityclass/test/controlplane"
)

const (
	ownersRole     = "ClusterRole affinity-webhook-owner-kinds"
	ownersOfOurs   = "ClusterRole affinity-webhook-owner-kinds-known"
	securityModel  = "docs/security.md"
	rightsHeadline = "## What the server may do"
)

func TestEachRuleHasACallThatNeedsIt(t *testing.T) {
	var granted, wanted []right
	for name, rules := range roles(t) {
		for _, rule := range rules {
			if len(rule.NonResourceURLs) > 0 {
				t.Errorf("%s: a rule on paths, which nothing needs: %v", name, rule)
			}
			if name != ownersOfOurs {
				granted = append(granted, rightsOf(rule)...)
			}
		}
	}
	for _, need := range needed {
		if need.resource != owners {
			wanted = append(wanted, need.right)
		}
		if need.call == "" {
			t.Errorf("%s: no call is said to need it", need)
		}
	}
	if diff := cmp.Diff(sorted(wanted), sorted(granted)); diff != "" {
		t.Errorf("rights of the server (-needed by a call +granted):\n%s", diff)
	}
}

// Owners may be read one by one: listing would tell of objects that own no Pod.
func TestOwnersAreOnlyGot(t *testing.T) {
	all := roles(t)
	if rules := all[ownersRole]; len(rules) != 0 {
		t.Errorf("%s is filled by aggregation, and has rules of its own: %v", ownersRole, rules)
	}
	if len(all[ownersOfOurs]) == 0 {
		t.Fatalf("%s has no rules", ownersOfOurs)
	}
	for _, rule := range all[ownersOfOurs] {
		for _, r := range rightsOf(rule) {
			if r.verb != "get" || strings.Contains(r.resource, "*") || r.resource == "secrets" {
				t.Errorf("%s is granted", r)
			}
		}
	}
}

// An operator that `check` knows must not have its Pods denied because their owner is unreadable.
func TestOwnerKinds_CoverBuiltInWorkloadsAndOperatorTable(t *testing.T) {
	var granted []right
	for _, rule := range roles(t)[ownersOfOurs] {
		granted = append(granted, rightsOf(rule)...)
	}
	// The CRDs of these kinds do not use the plural that Kubernetes would guess.
	irregular := map[string]string{"Elasticsearch": "elasticsearches", "EnterpriseSearch": "enterprisesearches", "Logstash": "logstashes", "Redis": "redis"}
	for _, kind := range slices.Concat(workload.BuiltInKinds(), workload.Operators().Kinds()) {
		plural, ok := irregular[kind.Kind]
		if !ok {
			guessed, _ := meta.UnsafeGuessKindToResource(kind.WithVersion("v1"))
			plural = guessed.Resource
		}
		if !slices.Contains(granted, right{verb: "get", resource: qualified(plural, kind.Group)}) {
			t.Errorf("the server may not get %s: add {group: %s, resources: [%s]} to ownerKinds in values.yaml and run make generate", kind, kind.Group, plural)
		}
	}
}

// covers tells whether a call rests on this right.
func (n need) covers(used right, ofOwners []right) bool {
	if n.resource == owners {
		return slices.Contains(ofOwners, right{used.verb, used.resource, ""})
	}
	return n.verb == used.verb && n.resource == used.resource && (n.name == "" || n.name == used.name)
}

// A row of the security model: verb, resource, name of the object, call.
var row = regexp.MustCompile("(?m)^\\| `(\\w+)` \\| `([^`]+)`(?: `([^`]+)`)? \\| ([^|]+) \\|$")

func TestTheSecurityModelNamesEachRightAndItsCall(t *testing.T) {
	_, section, found := strings.Cut(read(t, securityModel), rightsHeadline)
	if !found {
		t.Fatalf("%s has no section %q", securityModel, rightsHeadline)
	}
	section, _, _ = strings.Cut(section, "\n## ")
	var told, known []string
	for _, cells := range row.FindAllStringSubmatch(section, -1) {
		told = append(told, right{cells[1], cells[2], cells[3]}.String()+": "+cells[4])
	}
	for _, need := range needed {
		known = append(known, need.String()+": "+need.call)
	}
	if diff := cmp.Diff(known, told); diff != "" {
		t.Errorf("the table of %s (-needed +told):\n%s", securityModel, diff)
	}
}

func read(t *testing.T, file string) string {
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
