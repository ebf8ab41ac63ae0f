package policy_test

import (
	"errors"
	"testing"

	"github.com/google/go-cmp/cmp"
	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass"
	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
	"github.com/cozystack/affinityclass/test/framework/harness/objects"
)

func class(name, zone string) *v1alpha1.AffinityClass {
	if zone == "" {
		return objects.Class(name, nil)
	}
	return objects.Class(name, map[string]string{"zone": zone})
}

func TestSnapshot_IsImmutable(t *testing.T) {
	before := policy.New(class("dc1", "dc1"))
	added := before.With(class("dc2", "dc2"))
	removed := added.Without("dc1")
	for name, tt := range map[string]struct {
		snapshot *policy.Snapshot
		want     []string
	}{
		"before": {before, []string{"dc1"}}, "added": {added, []string{"dc1", "dc2"}}, "removed": {removed, []string{"dc2"}},
	} {
		if diff := cmp.Diff(tt.want, tt.snapshot.Names()); diff != "" {
			t.Errorf("%s: %s", name, diff)
		}
	}
}

func TestClass(t *testing.T) {
	snapshot := policy.New(class("dc1", "dc1"), class("empty", ""))
	if got, err := snapshot.Class("dc1"); err != nil || got.Name() != "dc1" {
		t.Errorf("got %v, %v", got, err)
	}
	if _, err := snapshot.Class("dc9"); !errors.Is(err, policy.ErrClassNotFound) {
		t.Errorf("an absent class: got %v", err)
	}
	if _, err := snapshot.Class("empty"); !errors.Is(err, affinityclass.ErrNoSelector) {
		t.Errorf("a class without a selector is there, and holds nothing: got %v", err)
	}
	var zero policy.Snapshot
	if _, err := zero.Class("dc1"); !errors.Is(err, policy.ErrClassNotFound) {
		t.Errorf("the zero snapshot: got %v", err)
	}
	if got := zero.With(class("dc1", "dc1")).Names(); len(got) != 1 {
		t.Errorf("the zero snapshot cannot grow: %v", got)
	}
}

// A watch that missed the deletion reports a recreated class as an update with the same generation.
func TestSnapshot_DetectsRecreatedClass(t *testing.T) {
	in := func(zone string) *v1alpha1.AffinityClass {
		class := &v1alpha1.AffinityClass{Spec: v1alpha1.AffinityClassSpec{NodeSelector: map[string]string{"zone": zone}}}
		class.Name, class.Generation = "near", 1
		return class
	}
	before := policy.New(in("a"))
	if before.With(in("a")) != before {
		t.Error("the same class makes another snapshot")
	}
	class, err := before.With(in("b")).Class("near")
	if err != nil || !class.Has(&corev1.Node{ObjectMeta: metav1.ObjectMeta{Labels: map[string]string{"zone": "b"}}}) {
		t.Errorf("the class has the nodes of the one before: %v", err)
	}
}
