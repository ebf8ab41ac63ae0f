package e2e_test

import (
	"fmt"
	"testing"

	appsv1 "k8s.io/api/apps/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"sigs.k8s.io/controller-runtime/pkg/client"

	"github.com/cozystack/affinityclass/webhook/review/verdict"
)

func ownerDenial(code int32, what string) denial {
	reasons := map[int32]metav1.StatusReason{
		403: metav1.StatusReasonForbidden, 409: metav1.StatusReasonConflict, 503: metav1.StatusReasonServiceUnavailable,
	}
	return denial{code, reasons[code], []metav1.CauseType{verdict.CauseOwner}, what}
}

// All of these get the same denial. A difference would reveal to a tenant which objects exist in
// other namespaces.
func TestDenial_SameForAllMissingOwners(t *testing.T) {
	t.Parallel()
	ns := governedWithClass(t, "codes-gone")
	here := createReplicaSet(t, ns, "here", nil)
	elsewhere := createReplicaSet(t, createNamespace(t, "codes-next", nil), "elsewhere", nil)
	want := ownerDenial(409, "Pod codes-gone/lost: an owner reference leads to no such object; recreate it under an owner that exists, or without the owner reference")
	for name, ref := range map[string]metav1.OwnerReference{
		"no object with the name":                        owner("apps/v1", "ReplicaSet", "gone", "gone"),
		"the right name with another UID":                owner("apps/v1", "ReplicaSet", here.Name, "other"),
		"an object of another namespace":                 replicaSetOwner(elsewhere),
		"a local name with a UID from another namespace": owner("apps/v1", "ReplicaSet", here.Name, elsewhere.UID),
		"the right name with another kind":               owner("apps/v1", "StatefulSet", here.Name, here.UID),
	} {
		t.Run(name, func(t *testing.T) { expectDenied(t, podOf(ns, "lost", ref), want) })
	}
}

func TestDenial_OwnerCycle(t *testing.T) {
	t.Parallel()
	ns := governedWithClass(t, "codes-cycle")
	first := createReplicaSet(t, ns, "first", nil)
	second := createReplicaSet(t, ns, "second", first)
	patch := client.MergeFrom(first.DeepCopy())
	first.OwnerReferences = []metav1.OwnerReference{replicaSetOwner(second)}
	if err := env.Client.Patch(t.Context(), first, patch); err != nil {
		t.Fatal(err)
	}
	expectDenied(t, podOf(ns, "dizzy", replicaSetOwner(second)), ownerDenial(409,
		"Pod codes-cycle/dizzy: the owner references form a cycle; recreate it under an owner that exists, or without the owner reference"))
}

func TestDenial_OwnerChainOverSixteenHops(t *testing.T) {
	t.Parallel()
	ns := governedWithClass(t, "codes-long")
	var chain []*appsv1.ReplicaSet
	var above *appsv1.ReplicaSet
	for i := range 17 {
		above = createReplicaSet(t, ns, fmt.Sprintf("hop-%d", i), above)
		chain = append(chain, above)
	}
	if got, denied := tryCreate(t, podOf(ns, "long", replicaSetOwner(chain[15]))); denied {
		t.Errorf("a chain of 16 owners: %+v", got)
	}
	expectDenied(t, podOf(ns, "longer", replicaSetOwner(chain[16])), ownerDenial(409,
		"Pod codes-long/longer: the chain of owners is over the bound of 16 hops, 32 reads or 8 owners that do not control; "+
			"recreate it under an owner that exists, or without the owner reference"))
}

// createReplicaSet creates a ReplicaSet with zero replicas. Its owner is above, unless that is nil.
func createReplicaSet(t *testing.T, in, name string, above *appsv1.ReplicaSet) *appsv1.ReplicaSet {
	t.Helper()
	w := workload{release: release{namespace: in}, name: name}
	set := w.replicaSet(0)
	set.Labels = nil
	if above != nil {
		set.OwnerReferences = []metav1.OwnerReference{replicaSetOwner(above)}
	}
	create(t, set)
	return set
}
