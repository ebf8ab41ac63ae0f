package envtest

import (
	"fmt"
	"strings"
	"testing"
	"time"

	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

type exemptionSpec = v1alpha1.AffinityExemptionSpec

func newExemption(usernames ...string) *v1alpha1.AffinityExemption {
	return &v1alpha1.AffinityExemption{
		ObjectMeta: metav1.ObjectMeta{Name: "importers.example.org"},
		Spec:       exemptionSpec{Usernames: usernames, Reason: "imports disks"},
	}
}

// exemptionWith returns a valid exemption with one change applied.
func exemptionWith(change func(*exemptionSpec)) *v1alpha1.AffinityExemption {
	e := newExemption("importer")
	change(&e.Spec)
	return e
}

func exemptionIn(namespaces ...string) *v1alpha1.AffinityExemption {
	return exemptionWith(func(s *exemptionSpec) { s.Namespaces = namespaces })
}

func exemptionWithReason(reason string) *v1alpha1.AffinityExemption {
	return exemptionWith(func(s *exemptionSpec) { s.Reason = reason })
}

func exemptionForOwner(group, kind string) *v1alpha1.AffinityExemption {
	return exemptionWith(func(s *exemptionSpec) { s.OwnerKind = &v1alpha1.OwnerKind{Group: group, Kind: kind} })
}

func exemptionForPods(key string, operator metav1.LabelSelectorOperator, values ...string) *v1alpha1.AffinityExemption {
	return exemptionWith(func(s *exemptionSpec) {
		one := v1alpha1.PodSelectorRequirement{Key: key, Operator: operator, Values: values}
		s.PodSelector = &v1alpha1.PodSelector{MatchExpressions: []v1alpha1.PodSelectorRequirement{one}}
	})
}

// generateNames returns count distinct names of the given length.
func generateNames(count, length int) []string {
	all := make([]string, count)
	for i := range all {
		all[i] = fmt.Sprintf("n%0*d", length-1, i)
	}
	return all
}

func TestValidationParity_Exemptions(t *testing.T) {
	t.Parallel()
	const star = "'*' is allowed only in system:serviceaccount:NAMESPACE:*"
	all := "system:serviceaccount:" + strings.Repeat("n", 63) + ":*"
	named := newExemption("importer")
	named.Name = "Importers"
	tests := []validationCase{
		{name: "a user", object: newExemption("kubernetes-admin")},
		{name: "a user whose name has anything in it", object: newExemption("https://issuer/# a@b é")},
		{name: "every account of a namespace", object: newExemption("system:serviceaccount:cdi:*")},
		{name: "every account of a namespace with a long name", object: newExemption(all)},
		{name: "every account of a namespace with too long a name", object: newExemption(strings.Replace(all, "n", "nn", 1)), wantErr: star},
		{name: "everybody", object: newExemption("*"), wantErr: star},
		{name: "every account", object: newExemption("system:serviceaccount:*"), wantErr: star},
		{name: "every account of every namespace", object: newExemption("system:serviceaccount:*:*"), wantErr: star},
		{name: "some accounts", object: newExemption("system:serviceaccount:cdi:cdi-*"), wantErr: star},
		{name: "accounts after a line", object: newExemption("a\nsystem:serviceaccount:cdi:*"), wantErr: star},
		{name: "accounts before a line", object: newExemption("system:serviceaccount:cdi:*\n"), wantErr: star},
		{name: "every account of no namespace", object: newExemption("system:serviceaccount::*"), wantErr: star},
		{name: "nodes", object: newExemption("system:node:*"), wantErr: star},
		{name: "nobody", object: newExemption(), wantErr: "spec.usernames"},
		{name: "an empty name", object: newExemption(""), wantErr: "spec.usernames[0]"},
		{name: "a name twice", object: newExemption("a", "a"), wantErr: "spec.usernames[1]: Duplicate"},
		{name: "a name of 512 characters", object: newExemption(strings.Repeat("é", 512))},
		{name: "a name of 513 characters", object: newExemption(strings.Repeat("é", 513)), wantErr: "spec.usernames[0]: Too long"},
		{name: "16 names", object: newExemption(generateNames(16, 512)...)},
		{name: "17 names", object: newExemption(generateNames(17, 8)...), wantErr: "spec.usernames: Too many"},
		{name: "256 namespaces", object: exemptionIn(generateNames(256, 63)...)},
		{name: "257 namespaces", object: exemptionIn(generateNames(257, 8)...), wantErr: "spec.namespaces: Too many"},
		{name: "a namespace twice", object: exemptionIn("a", "a"), wantErr: "spec.namespaces[1]: Duplicate"},
		{name: "a pattern of namespaces", object: exemptionIn("tenant-*"), wantErr: "patterns are not supported"},
		{name: "an empty namespace", object: exemptionIn(""), wantErr: "every namespace must be a DNS label"},
		{name: "a Job", object: exemptionForOwner("batch", "Job")},
		{name: "a kind of the core group", object: exemptionForOwner("", "ReplicationController")},
		{name: "a kind of 63 characters in a group of 253", object: exemptionForOwner(subdomain(253), strings.Repeat("K", 63))},
		{name: "a kind of 64 characters", object: exemptionForOwner("batch", strings.Repeat("K", 64)), wantErr: "spec.ownerKind.kind: Too long"},
		{name: "a group of 254 characters", object: exemptionForOwner(subdomain(254), "Job"), wantErr: "spec.ownerKind.group: Too long"},
		{name: "a group with its version", object: exemptionForOwner("batch/v1", "Job"), wantErr: "the group must be a DNS subdomain"},
		{name: "no kind", object: exemptionForOwner("batch", ""), wantErr: "the kind must be the name of a kind"},
		{name: "a kind in a letter that only looks like one", object: exemptionForOwner("batch", "\u212Aind"), wantErr: "the kind must be the name of a kind"},
		{name: "a kind and a line", object: exemptionForOwner("batch", "Job\n"), wantErr: "the kind must be the name of a kind"},
		{name: "Pods by label", object: exemptionForPods("app", "In", "importer", "")},
		{name: "Pods by comparison", object: exemptionForPods("n", "Gt", "1"), wantErr: "operator: Unsupported value"},
		{name: "Pods without values", object: exemptionForPods("app", "NotIn"), wantErr: "In and NotIn need a value"},
		{name: "Pods by nothing", object: exemptionWith(func(s *exemptionSpec) { s.PodSelector = &v1alpha1.PodSelector{} }), wantErr: "a podSelector needs a requirement"},
		{name: "no reason", object: exemptionWithReason(""), wantErr: "a reason must be given"},
		{name: "a blank reason", object: exemptionWithReason(" \n\t"), wantErr: "a reason must be given"},
		{name: "a reason of one no-break space", object: exemptionWithReason("\u00a0")},
		{name: "a reason of 256 characters", object: exemptionWithReason(strings.Repeat("é", 256))},
		{name: "a reason of 257 characters", object: exemptionWithReason(strings.Repeat("é", 257)), wantErr: "spec.reason: Too long"},
		{name: "a past expiry", object: exemptionWith(func(s *exemptionSpec) { s.Expires = &metav1.Time{Time: time.Unix(1, 0)} })},
		{name: "a name in capitals", object: named, wantErr: "metadata.name"},
	}
	c := adminClient(t)
	for _, test := range tests {
		test.check(t, c)
	}
}
