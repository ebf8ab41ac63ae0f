package policy_test

import (
	"testing"

	corev1 "k8s.io/api/core/v1"
	metav1 "k8s.io/apimachinery/pkg/apis/meta/v1"

	"github.com/cozystack/affinityclass/affinityclass/policy"
	"github.com/cozystack/affinityclass/affinityclass/v1alpha1"
)

// A watch that missed the deletion lists the new class as a change of the old one.
func TestAClassOfTheSameGenerationMayBeAnother(t *testing.T) {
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
