package review

import (
	"slices"

	corev1 "k8s.io/api/core/v1"
	"k8s.io/apimachinery/pkg/runtime/schema"

	"github.com/cozystack/affinityclass/affinityclass/policy"
)

// Rank is how an object stands to the policy, for who compares two verdicts on it.
type Rank int

// The ranks, from the best.
const (
	Clean Rank = iota
	OnlyRecorded
	WarnedOf
	Refused
	Untold
)

// RankOf is the rank of a verdict with its message.
func RankOf(kind Kind, message string) Rank {
	switch {
	case kind == Unknown:
		return Untold
	case kind == Denied:
		return Refused
	case kind == Warned:
		return WarnedOf
	case message != "":
		return OnlyRecorded
	}
	return Clean
}

// Outside says whether a Pod of the verdict runs, on a node, outside all that its tenant may use, or
// outside its class. The latter nobody can say of a release that changes its class.
func (v *Verdict) Outside(policies *policy.Snapshot, namespace string, node *corev1.Node) bool {
	classless := v.Reason == OwnerForbidden || v.Reason == OwnerUnreadable || v.Reason == ClassAwaited // the fence needs none
	tenancy := policies.Tenancy(namespace)
	if node == nil || v.Kind == Unknown && (!classless || tenancy.Missing) {
		return false
	}
	has := func(name string) bool {
		class, err := policies.Class(name)
		return err == nil && class.Has(node)
	}
	lacks := func(name string) bool {
		class, err := policies.Class(name)
		return err == nil && !class.Has(node)
	}
	return tenancy.Restricted && !slices.ContainsFunc(tenancy.Allowed, has) ||
		v.Reason != ClassChanging && slices.ContainsFunc(v.Facts.Classes, lacks)
}

// manager creates all Pods of built-in workloads where it has no accounts for its controllers
// (kube-controller-manager without --use-service-account-credentials).
const manager = "system:kube-controller-manager"

// Creators are the accounts of which one creates the Pods that such an object controls; none
// where that does not follow from its kind.
func Creators(controller schema.GroupKind) []string {
	name := map[schema.GroupKind]string{
		{Group: "apps", Kind: "ReplicaSet"}:  "replicaset-controller",
		{Group: "apps", Kind: "StatefulSet"}: "statefulset-controller",
		{Group: "apps", Kind: "DaemonSet"}:   "daemon-set-controller",
		{Group: "batch", Kind: "Job"}:        "job-controller",
		{Kind: "ReplicationController"}:      "replication-controller",
	}[controller]
	if name == "" {
		return nil
	}
	return []string{"system:serviceaccount:kube-system:" + name, manager}
}
