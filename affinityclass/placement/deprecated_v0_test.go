package placement

import (
	"reflect"
	"testing"

	v1 "k8s.io/api/core/v1"
	resourcev1 "k8s.io/api/resource/v1"
	schedulingv1 "k8s.io/api/scheduling/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"
	"k8s.io/apimachinery/pkg/types"
)

const (
	v0DaemonSet  = `{"apiVersion":"apps/v1","kind":"DaemonSet","metadata":{"name":"agent"},"spec":{"template":{"spec":{"containers":[{"name":"c"}]}}}}`
	v0Deployment = `{"apiVersion":"apps/v1","kind":"Deployment","metadata":{"name":"web"},"spec":{"replicas":3,"template":{"spec":{"containers":[{"name":"c"}]}}}}`
	v0Machine    = `{"apiVersion":"kairon.zyvor.dev/v1alpha1","kind":"Machine","metadata":{"namespace":"shop","name":"vm"},"spec":{}}`
)

func TestCount_ByKind(t *testing.T) {
	for object, want := range map[string]struct {
		count int
		fixed bool
	}{v0Deployment: {3, true}, v0DaemonSet: {1, false}, `{"apiVersion":"v1","kind":"Pod"}`: {1, true}} {
		if count, fixed, err := Count([]byte(object)); count != want.count || fixed != want.fixed || err != nil {
			t.Errorf("Count(%s) = %d, %t, %v; want %v", object, count, fixed, err, want)
		}
	}
	if _, _, err := Count([]byte("{")); err == nil {
		t.Error("Count accepted invalid JSON")
	}
}

func TestFromDaemonSet_IsNotBoundToOneNode(t *testing.T) {
	request, err := FromDaemonSet([]byte(v0DaemonSet))
	if err != nil {
		t.Fatal(err)
	}
	snapshot := NewSnapshot()
	for _, name := range []string{"a", "b"} {
		node := &v1.Node{ObjectMeta: metav1.ObjectMeta{Name: name}}
		node.Status.Allocatable = v1.ResourceList{v1.ResourcePods: Quantity(v1.ResourcePods, 10)}
		snapshot.SetNode(node)
	}
	if got := snapshot.Preview(request, Options{}).Candidates; len(got) != 2 {
		t.Errorf("candidates = %v, want both nodes", got)
	}
	if _, err := FromDaemonSet([]byte(v0Deployment)); err == nil {
		t.Error("FromDaemonSet accepted a Deployment")
	}
}

func TestFromMachine_NamesTheMachine(t *testing.T) {
	request, err := FromMachine([]byte(v0Machine))
	if err != nil {
		t.Fatal(err)
	}
	//nolint:staticcheck // tests the deprecated method
	if got := request.Ref(); got.Kind != "Machine" || got.Namespace != "shop" || got.Name != "vm" {
		t.Errorf("Ref() = %+v", got)
	}
}

func TestReason_Theirs(t *testing.T) {
	//nolint:staticcheck // tests the deprecated method
	if !(&Reason{Existing: true}).Theirs() || (&Reason{}).Theirs() {
		t.Error("Theirs does not follow Existing")
	}
}

func TestSnapshot_DeprecatedSettersMatchSetAndRemove(t *testing.T) {
	namespaced, global := metav1.ObjectMeta{Namespace: "shop", Name: "x"}, metav1.ObjectMeta{Name: "x"}
	key := types.NamespacedName{Namespace: "shop", Name: "x"}
	quota, claim := &v1.ResourceQuota{ObjectMeta: namespaced}, &resourcev1.ResourceClaim{ObjectMeta: namespaced}
	class, slice := &resourcev1.DeviceClass{ObjectMeta: global}, &resourcev1.ResourceSlice{ObjectMeta: global}

	got, want := NewSnapshot(), NewSnapshot()
	got.SetQuota(quota)
	got.SetResourceClaim(claim)
	got.SetDeviceClass(class)
	got.SetResourceSlice(slice)
	got.SetPriorityClass(PriorityClass{Name: "x", Value: 7, GlobalDefault: true})
	for _, object := range []metav1.Object{quota, claim, class, slice, &schedulingv1.PriorityClass{ObjectMeta: global, Value: 7, GlobalDefault: true}} {
		want.Set(object)
	}
	got.SetMachineQuota(MachineQuota{Namespace: "shop", Name: "x"})
	want.SetMachineQuota(MachineQuota{Namespace: "shop", Name: "x"})
	if !reflect.DeepEqual(got, want) {
		t.Fatal("the deprecated setters and Set leave different snapshots")
	}

	got.RemoveQuota(key)
	got.RemoveMachineQuota(key)
	got.RemoveResourceClaim(key)
	got.RemoveDeviceClass("x")
	got.RemoveResourceSlice("x")
	got.RemovePriorityClass("x")
	for _, kind := range []ObjectKind{ResourceQuotas, MachineQuotas, ResourceClaims} {
		want.Remove(kind, key)
	}
	for _, kind := range []ObjectKind{DeviceClasses, ResourceSlices, PriorityClasses} {
		want.Remove(kind, types.NamespacedName{Name: "x"})
	}
	if !reflect.DeepEqual(got, want) {
		t.Error("the deprecated removers and Remove leave different snapshots")
	}
}
